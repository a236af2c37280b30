//! Finding titles from apply version 2. The rules' own titles are hashed under version 1 and cannot change.

use wardmesh_common::id::SiteId;
use wardmesh_common::rule::RuleName;

use super::{Subject, Verdict};

/// `1 device`, `2 devices`.
pub(crate) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Site names, separated by commas.
pub(crate) fn site_list(sites: &[SiteId]) -> String {
    sites.iter().map(SiteId::as_str).collect::<Vec<_>>().join(", ")
}

pub(crate) fn indicator(value: &str, devices: usize, sites: &[SiteId]) -> String {
    let of =
        if devices == 0 { String::new() } else { format!(" of {}", counted(devices, "device")) };
    format!("Indicator {value} matched traffic{of} at {}", site_list(sites))
}

/// The title that replaces a verdict's own, if any.
pub(crate) fn plain(subject: &Subject<'_>, verdict: &Verdict) -> Option<String> {
    let about = &verdict.subject;
    Some(match subject {
        Subject::Device(_) => {
            let what = match verdict.rule {
                RuleName::IdentityMoved => "moved between sites",
                RuleName::IdentityConcurrent => "was active at several sites at once",
                _ => "is probably a vendor default that several devices share",
            };
            format!("{about} {what}: {}", site_list(&verdict.sites))
        }
        Subject::Sensor(watch) => {
            format!("Sensor {} at {} {}", watch.name, watch.site, health(verdict)?)
        }
        Subject::NodeCertificate { name, .. } => format!("Node {name} {}", health(verdict)?),
        Subject::Site(site) if site.sensors == 0 => format!("Site {about} has no sensors left"),
        Subject::Site(_) if verdict.over => format!("Site {about} is monitored again"),
        Subject::Site(_) => format!("Site {about} is not monitored: no sensor reports traffic"),
        Subject::Volume(volume) => {
            let (name, path) = (volume.name, volume.path.unwrap_or("The volume"));
            match (volume.site, volume.enough) {
                (Some(site), _) if let Some(loss) = volume.loss => {
                    format!("Sensor {name} at {site} {loss}: its spool was full or damaged")
                }
                (Some(site), _) => {
                    format!("Sensor {name} at {site} ran out of disk space for its spool")
                }
                (None, true) => {
                    format!("{path} of node {about} ({name}) has free disk space again")
                }
                (None, false) => format!("{path} of node {about} ({name}) is out of disk space"),
            }
        }
        Subject::Kin(kin) if verdict.over => {
            format!("No outlier among {} {about} devices", kin.devices)
        }
        Subject::Kin(kin) => format!(
            "{} among {} {about} devices: {}",
            counted(verdict.devices.len(), "outlier"),
            kin.devices,
            verdict.detail.get("difference")?
        ),
        Subject::Spread(_) => campaign(verdict),
        Subject::NodeClock(_) | Subject::Incident(_) | Subject::Sighted(_) => return None,
    })
}

fn health(verdict: &Verdict) -> Option<&'static str> {
    Some(match (verdict.rule, verdict.over) {
        (RuleName::SensorSilent, false) => "has stopped reporting",
        (RuleName::SensorSilent, true) => "is reporting again",
        (RuleName::SensorBlind, false) => "receives no traffic from its mirror port or TAP",
        (RuleName::SensorBlind, true) => "receives traffic again",
        (RuleName::SensorCloned, _) => "runs twice with one identity",
        (RuleName::SensorForked, _) => "was restored from an older image; unsent events are lost",
        (RuleName::TokenReused, _) => "had its enrolment token tried by another machine",
        (RuleName::CertificateEnds, false) => "has not renewed a certificate that expires soon",
        _ => return None,
    })
}

fn campaign(verdict: &Verdict) -> String {
    let onsets = verdict.detail.iter().filter_map(|(key, at)| Some((at, key.strip_prefix("at.")?)));
    let mut onsets: Vec<_> = onsets.collect();
    onsets.sort_unstable();
    let order: Vec<_> = onsets.into_iter().map(|(_, site)| site).collect();
    format!("{} at {} sites: first {}", verdict.subject, verdict.sites.len(), order.join(", then "))
}
