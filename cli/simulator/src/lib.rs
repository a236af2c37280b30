//! Synthetic hospitals, whose traffic the demo, the tests and `wardmesh simulate` use.
//!
//! A [`Scenario`] is one site, a [`Group`] is several with a data centre, and an [`Episode`] adds a routine or an attack.
//! The generators are pure, and [`run`] writes their frames to a file. Devices, products and the patient are invented.
//! This crate uses only `common`, so it shares no parser with the sensor.
//!
//! # Example
//!
//! The same scenario gives the same frames, byte for byte:
//!
//! ```
//! let scenario = wardmesh_simulator::Scenario::of_site("north", 1);
//! assert!(scenario.traffic().take(100).eq(scenario.traffic().take(100)));
//! ```

mod administration;
mod arp;
mod astm;
mod carescape;
mod dhcp;
mod dicom;
mod dimse;
mod dns;
mod episode;
mod exchange;
mod fleets;
mod group;
mod hl7;
mod hospital;
mod http;
mod intellivue;
mod internet;
mod intruder;
mod intrusion;
mod kerberos;
mod lldp;
mod mdns;
mod medibus;
mod ordinary_it;
mod patient;
mod pcap;
mod poct1a;
mod rng;
mod role;
mod router;
mod schedule;
mod subnets;
mod tcp;
#[cfg(test)]
mod tests;
mod tls;
mod traffic;
mod tunnel;
mod view;
mod visitors;
mod wire;

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

use anyhow::Context;
use wardmesh_common::time::Timestamp;

pub use episode::Episode;
pub use exchange::Exchange;
pub use group::DemoGroup;
pub use group::{Conversation, Endpoint, Group, GroupHost, Overlap, Sensor, Site, Volume};
pub use tcp::End;
pub use traffic::Traffic;
pub use view::{Frames, SimulatedDevice, View};

use hospital::{Hospital, Layout};

/// The longest scenario, minutes: a week. Longer ones belong into several files.
const MINUTES_MAX: u32 = 7 * 24 * 60;
/// The highest rate, per mille: a device's shortest interval, 20 seconds, becomes a fifth of a
/// second.
const RATE_MAX: u32 = 100_000;
/// The latest start, seconds since the epoch: pcap counts them in 32 bits, and the capture lasts.
const START_MAX: u64 = u32::MAX as u64 - MINUTES_MAX as u64 * 60;

/// What is to be generated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scenario {
    /// The site's name: lower-case letters, digits and hyphens. Sites `a`, `b` and `c` share
    /// visitors.
    pub site: String,
    /// Decides addresses, contents and times; the same seed gives the same bytes.
    pub seed: u64,
    /// Devices of the site's own, servers included; 18 to 60,000.
    pub devices: u32,
    /// Length of the capture, minutes; 1 to 10,080 (a week).
    pub minutes: u32,
    /// How often devices speak, in per mille of the usual rate; 1 to 100,000.
    pub rate_per_mille: u32,
    /// When the capture begins; until the end of January 2106, since pcap counts 32 bits of
    /// seconds.
    pub start: Timestamp,
}

impl Scenario {
    /// The usual five minutes of a site with 26 devices, from 2026-01-05T08:00:00Z.
    #[must_use]
    pub fn of_site(site: &str, seed: u64) -> Self {
        let start = Timestamp::from_parts(1_767_600_000, 0);
        let site = site.to_owned();
        Self { site, seed, devices: 26, minutes: 5, rate_per_mille: 1_000, start }
    }

    /// Writes the frames as a pcap file and returns how many there are.
    ///
    /// # Errors
    /// Where the file cannot be written; its path is named.
    pub fn write(&self, path: &Path) -> anyhow::Result<u64> {
        let mut traffic = self.traffic();
        save_as(path, &mut traffic)?;
        Ok(traffic.counts().frames)
    }

    /// The frames, Ethernet without check sequence, in the order of time. Made as they are asked
    /// for.
    ///
    /// A field outside its range is taken for the range's nearer end.
    #[must_use]
    pub fn traffic(&self) -> Traffic {
        Traffic::new(&self.clamped(), Layout::Basic)
    }

    fn hospital(&self, layout: Layout) -> Hospital {
        Hospital::new(&self.site, self.seed, self.clamped().devices, layout)
    }

    fn clamped(&self) -> Self {
        Self {
            site: self.site.clone(),
            seed: self.seed,
            devices: self.devices.clamp(hospital::DEVICES_MIN, hospital::DEVICES_MAX),
            minutes: self.minutes.clamp(1, MINUTES_MAX),
            rate_per_mille: self.rate_per_mille.clamp(1, RATE_MAX),
            start: self.start.min(Timestamp::from_parts(START_MAX, 0)),
        }
    }
}

/// What a scenario came to.
struct Counts {
    devices: usize,
    frames: u64,
}

/// Generate a pcap file of synthetic hospital traffic
///
/// Devices: CT, MR, PACS, infusion pumps and their server, patient monitors, ventilators
/// and their central station, an HL7 engine, an EHR, laboratory and point-of-care
/// analysers, PCs, a printer, a camera, a switch and a router.
///
/// Protocols: DHCP, ARP, DNS, mDNS, LLDP, TLS, HTTP, DICOM, HL7, ASTM, POCT1-A, IntelliVue,
/// CARESCAPE and MEDIBUS. The same flags produce identical files.
///
/// With --group, the sites share a data centre, and each run writes one sensor's capture.
///
/// Otherwise all sites use 10.20.0.0/16. An ultrasound scanner spends the first 40% of the time at
/// site a and the last 40% at site b. Pumps at sites b and c share a MAC address. Both
/// scenarios need the same --start and --minutes at each site. All patients are named
/// CANARY.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// Write the capture to this file, overwriting it if it exists
    #[arg(short, long, value_name = "FILE")]
    pub output: PathBuf,
    /// Name the site (1 to 16 lower-case letters, digits and hyphens)
    #[arg(long, default_value = "a", value_parser = site)]
    pub site: String,
    /// Seed the generator of addresses, payloads and timing
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Simulate this many devices, counting servers but not visitors (18 to 60000)
    #[arg(long, value_name = "N", default_value_t = 26,
        value_parser = within(hospital::DEVICES_MIN, hospital::DEVICES_MAX))]
    pub devices: u32,
    /// Set the capture duration in minutes (1 to 10080)
    #[arg(long, value_name = "M", default_value_t = 5, value_parser = within(1, MINUTES_MAX))]
    pub minutes: u32,
    /// Scale the traffic rate (0.001 to 100); at 1 a pump reports every 20 seconds
    #[arg(long, value_name = "R", default_value = "1", value_parser = rate_per_mille)]
    pub rate: u32,
    /// Start the capture at this time (RFC 3339)
    #[arg(long, value_name = "TIME", default_value = "2026-01-05T08:00:00Z", value_parser = start)]
    pub start: Timestamp,
    /// Simulate a hospital with departments and choose where it is captured
    #[arg(long, value_name = "VIEW", group = "vantage")]
    view: Option<View>,
    /// Simulate hospitals that share a data centre and choose the sensor
    #[arg(long, value_name = "SENSOR", group = "vantage", conflicts_with_all = ["site", "ordinary_it"])]
    group: Option<Sensor>,
    /// Add loss, skewed clocks, a split mirror and a site behind NAT (needs --group)
    #[arg(long, requires = "group", conflicts_with = "view")]
    imperfect: bool,
    /// Add a routine operation or an attack (repeatable; needs --view or --group)
    #[arg(long, value_name = "EPISODE", requires = "vantage", value_delimiter = ',')]
    episode: Vec<Episode>,
    /// Add logons, backups, patching, a help desk, a proxy and a day ward, by the UTC calendar (needs --view)
    #[arg(long, requires = "view")]
    ordinary_it: bool,
    /// Add pumps, beds, cabinets and badges that never name themselves (needs --view or --group)
    #[arg(long, requires = "vantage")]
    fleets: bool,
}

impl Args {
    fn episodes(&self) -> Vec<Episode> {
        let mut episodes = self.episode.clone();
        if self.ordinary_it {
            episodes.push(Episode::OrdinaryIt);
        }
        if self.fleets {
            episodes.push(Episode::Fleets);
        }
        episodes
    }

    /// The group that the flags describe, which must have `sensor`.
    fn group_with(&self, sensor: Sensor) -> anyhow::Result<Group> {
        anyhow::ensure!(
            self.devices >= group::DEVICES_MIN,
            "--devices {} is too few for --group: use at least {}",
            self.devices,
            group::DEVICES_MIN
        );
        anyhow::ensure!(
            self.episode.iter().all(|one| matches!(one, Episode::Worm | Episode::Intrusion)),
            "--group has only the episodes worm and intrusion: use --view for the others"
        );
        let group = Group {
            rate_per_mille: self.rate,
            has_fleets: self.fleets,
            scan_minute: self.episode.contains(&Episode::Worm).then_some(self.minutes / 2),
            intrusion_minute: self
                .episode
                .contains(&Episode::Intrusion)
                .then_some(self.minutes / 4),
            ..Group::new(self.seed, self.devices, self.minutes, self.start)
        };
        let group = if self.imperfect { group.imperfect() } else { group };
        anyhow::ensure!(
            group.sensors().contains(&sensor),
            "the group has no sensor {sensor}: add --imperfect to the command for each sensor"
        );
        Ok(group)
    }
}

impl From<&Args> for Scenario {
    fn from(args: &Args) -> Self {
        Self {
            site: args.site.clone(),
            seed: args.seed,
            devices: args.devices,
            minutes: args.minutes,
            rate_per_mille: args.rate,
            start: args.start,
        }
    }
}

/// Writes the capture and says on stderr, in one line, what is in it.
///
/// # Errors
///
/// When the file cannot be written; the message names it.
pub fn run(args: &Args) -> anyhow::Result<()> {
    let episodes = args.episodes();
    anyhow::ensure!(
        !episodes.contains(&Episode::Fleets) || args.devices <= fleets::DEVICES_MAX,
        "--devices {} leaves no addresses for --fleets: use at most {}",
        args.devices,
        fleets::DEVICES_MAX
    );
    let group = args.group.map(|sensor| args.group_with(sensor)).transpose()?;
    let path = args.output.display();
    let file = File::create(&args.output).with_context(|| format!("cannot create {path}"))?;
    let mut out = BufWriter::new(file);
    let scenario = Scenario::from(args);
    let written = match (group.zip(args.group), args.view) {
        (Some((group, sensor)), _) => write_group(&group, sensor, &mut out),
        (None, Some(view)) => write_view(&scenario, view, &episodes, &mut out),
        (None, None) => write(&scenario, &mut out),
    };
    let counts = written.with_context(|| format!("cannot write {path}"))?;
    let site = args.group.map_or(args.site.as_str(), |sensor| sensor.site().name());
    let seed = args.seed;
    let summary = format!(
        "{path}: site {site}, seed {seed}: {} devices, {} frames in {} minutes from {}\n",
        counts.devices, counts.frames, args.minutes, args.start
    );
    // The capture is written; a closed stderr does not undo that.
    let _ = std::io::stderr().write_all(summary.as_bytes());
    Ok(())
}

/// Writes a scenario as a capture.
fn write(scenario: &Scenario, out: &mut impl Write) -> std::io::Result<Counts> {
    let mut traffic = scenario.traffic();
    save(&mut traffic, out)?;
    Ok(traffic.counts())
}

fn write_view(
    scenario: &Scenario,
    view: View,
    episodes: &[Episode],
    out: &mut impl Write,
) -> std::io::Result<Counts> {
    let mut frames = 0;
    save(scenario.view_with(view, episodes).inspect(|_| frames += 1), out)?;
    Ok(Counts { devices: scenario.hospital_for(view, episodes).devices.len(), frames })
}

fn write_group(group: &Group, sensor: Sensor, out: &mut impl Write) -> std::io::Result<Counts> {
    let mut frames = 0;
    save(group.capture(sensor).inspect(|_| frames += 1), out)?;
    Ok(Counts { devices: group.hosts().len(), frames })
}

/// Writes frames as a capture: classic pcap with nanoseconds.
///
/// # Errors
/// Where `out` cannot be written, or a frame is of after 2106.
pub fn save(
    frames: impl IntoIterator<Item = (Timestamp, Vec<u8>)>,
    out: &mut impl Write,
) -> std::io::Result<()> {
    pcap::header(out)?;
    for (at, frame) in frames {
        pcap::record(out, at, &frame)?;
    }
    out.flush()
}

/// As [`save`], to a file; an existing one is replaced.
///
/// # Errors
/// Where the file cannot be written; its path is named.
pub fn save_as(
    path: &Path,
    frames: impl IntoIterator<Item = (Timestamp, Vec<u8>)>,
) -> anyhow::Result<()> {
    let file = File::create(path).map(BufWriter::new);
    let written = file.and_then(|mut out| save(frames, &mut out));
    written.with_context(|| format!("cannot write {}", path.display()))
}

fn site(text: &str) -> Result<String, String> {
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    let good = (1..=16).contains(&text.len()) && text.bytes().all(allowed);
    let good = good && !text.starts_with('-') && !text.ends_with('-');
    good.then(|| text.to_owned())
        .ok_or_else(|| "a site is 1 to 16 of a-z, 0-9 and inner hyphens".to_owned())
}

fn within(low: u32, high: u32) -> clap::builder::RangedI64ValueParser<u32> {
    clap::value_parser!(u32).range(i64::from(low)..=i64::from(high))
}

fn rate_per_mille(text: &str) -> Result<u32, String> {
    let rate: f64 = text.parse().map_err(|_| "a rate is a number such as 1 or 2.5".to_owned())?;
    let good = (0.001..=f64::from(RATE_MAX) / 1_000.0).contains(&rate);
    good.then(|| (rate * 1_000.0).round() as u32)
        .ok_or_else(|| format!("a rate lies between 0.001 and {}", RATE_MAX / 1_000))
}

fn start(text: &str) -> Result<Timestamp, String> {
    let start: Timestamp = text.parse().map_err(|error| format!("{error}"))?;
    let good = start <= Timestamp::from_parts(START_MAX, 0);
    good.then_some(start).ok_or_else(|| "a capture begins before February 2106".to_owned())
}
