//! `query --cves`: filters generated NVD feeds with the real command, and asks about the stored CVEs.

use std::fs::{self, File};
use std::io::{BufReader, BufWriter, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::ensure;
use flate2::bufread::GzDecoder;
use flate2::write::GzEncoder;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use wardmesh_benches::process::Usage;
use wardmesh_benches::report::{Report, Target};
use wardmesh_benches::stopwatch::Stopwatch;
use wardmesh_common::event::Attribute;

use super::{Aim, PAGE, once};

/// Records for each one that the filter keeps.
const RECORDS_PER_KEPT: u64 = 8;

const YEARS: u64 = 25;

/// The products of the kept records, in turn. The devices run the first four.
const WATCHED: [&str; 10] = [
    "o:microsoft:windows_7",
    "o:microsoft:windows_10",
    "a:apache:http_server",
    "a:openbsd:openssh",
    "o:linux:linux_kernel",
    "o:linux:linux_kernel",
    "o:google:android",
    "o:apple:macos",
    "a:openssl:openssl",
    "o:freebsd:freebsd",
];

/// Half of the devices run Windows. The others have one of 60 versions of each of two servers.
pub(super) fn banner(station: u64) -> Attribute {
    let release = station / 4 % 60;
    let (key, value) = match station % 4 {
        0 => ("smb.native_os", "Windows 7 Professional 7601 Service Pack 1".to_owned()),
        1 => ("smb.native_os", "Windows 10 Pro 19041".to_owned()),
        2 => ("http.server", format!("Apache/2.4.{release}")),
        _ => ("ssh.server", format!("OpenSSH_{}.{}p1", 4 + release / 10, release % 10)),
    };
    Attribute { key: key.into(), values: vec![value] }
}

fn id(number: u64) -> String {
    format!("CVE-{}-{}", 2002 + number % YEARS, 10_000 + number / YEARS)
}

/// A record of about 4 KB, the mean size of NVD's.
fn record(number: u64) -> Value {
    let kept = number / RECORDS_PER_KEPT;
    let product = match number % RECORDS_PER_KEPT {
        0 => WATCHED[(kept % WATCHED.len() as u64) as usize].to_owned(),
        _ => format!("a:maker_{}:product_{}", number % 20_000, number % 90_000),
    };
    let matches = (0..6).map(|at| {
        let mut one = json!({"vulnerable": true, "criteria": format!("cpe:2.3:{product}:*:*:*:*:*:*:*:*"),
            "matchCriteriaId": format!("{:036X}", number.wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ at)});
        if !product.contains("windows") {
            one["versionStartIncluding"] = format!("{}.0", 2 + at).into();
            one["versionEndExcluding"] = format!("{}.4.{}", 2 + at, kept % 61).into();
        }
        one
    });
    let references = (0..12).map(|at| {
        json!({"url": format!("https://lists.example.org/security/{number}/{at}"), "source": "cna@example.org",
            "tags": ["Mailing List", "Third Party Advisory"]})
    });
    let vector = format!(
        "CVSS:3.1/AV:{}/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H",
        ["N", "L", "A"][(kept % 3) as usize]
    );
    let description =
        format!("Flaw {number} lets an attacker run code through a crafted request. ").repeat(6);
    json!({"cve": {
        "id": id(number), "published": "2024-01-01T00:00:00.000", "lastModified": "2025-01-01T00:00:00.000",
        "vulnStatus": "Analyzed", "descriptions": [{"lang": "en", "value": description}, {"lang": "es", "value": description}],
        "metrics": {"cvssMetricV31": [{"type": "Primary", "cvssData": {"vectorString": vector, "baseScore": 4.0 + (kept % 59) as f64 / 10.0}}]},
        "configurations": [{"nodes": [{"operator": "OR", "negate": false, "cpeMatch": Vec::from_iter(matches)}]}],
        "references": Vec::from_iter(references),
    }})
}

/// A file with one further CVE of Windows 7, and the CVE's ID.
pub(super) fn new_file(number: u64) -> (String, Value) {
    let number = number * RECORDS_PER_KEPT * WATCHED.len() as u64;
    (id(number), json!({"format": "NVD_CVE", "vulnerabilities": [record(number)]}))
}

fn write_feeds(folder: &Path, records: u64) -> anyhow::Result<Vec<PathBuf>> {
    fs::create_dir(folder)?;
    let feeds = (0..YEARS).map(|year| {
        let path = folder.join(format!("nvdcve-2.0-{}.json.gz", 2002 + year));
        let mut out =
            BufWriter::new(GzEncoder::new(File::create(&path)?, flate2::Compression::fast()));
        out.write_all(br#"{"format":"NVD_CVE","vulnerabilities":["#)?;
        for number in (year..records).step_by(YEARS as usize) {
            out.write_all(if number == year { b"" } else { b"," })?;
            serde_json::to_writer(&mut out, &record(number))?;
        }
        out.write_all(b"]}")?;
        out.into_inner().map_err(|cause| cause.into_error())?.finish()?;
        Ok(path)
    });
    feeds.collect()
}

/// The CPU seconds that unpacking the feeds and parsing each record into a JSON value takes.
fn unpack_and_parse(feeds: &[PathBuf]) -> anyhow::Result<f64> {
    let begun = Stopwatch::start();
    for path in feeds {
        let mut text = String::new();
        GzDecoder::new(BufReader::new(File::open(path)?)).read_to_string(&mut text)?;
        let list = &text[text.find('[').unwrap_or(0)..text.len() - 1];
        for record in serde_json::from_str::<Vec<&RawValue>>(list)? {
            std::hint::black_box(serde_json::from_str::<Value>(record.get())?);
        }
    }
    Ok(begun.elapsed().as_secs_f64())
}

/// Runs `advisories import`, and returns its last usage.
fn import(address: &str, folder: &Path) -> anyhow::Result<Usage> {
    let mut command = Command::new(std::env::current_exe()?);
    command.env_clear().args([
        "advisories",
        "import",
        "--timeout",
        "300",
        "--server",
        &format!("http://{address}"),
    ]);
    let (mut child, mut usage) =
        (command.arg(folder).stdout(Stdio::null()).spawn()?, Usage::default());
    loop {
        if let Some(status) = child.try_wait()? {
            ensure!(status.success(), "the import failed: {status}");
            return Ok(usage);
        }
        usage = Usage::of(child.id()).unwrap_or(usage);
        std::thread::sleep(Duration::from_millis(10));
    }
}

pub(super) fn paths() -> Vec<(&'static str, String, Aim)> {
    let paths = [
        ("a CVE of Windows 7", format!("exposures?advisory={}&", id(0))),
        (
            "a CVE of some versions of a server",
            format!("exposures?advisory={}&", id(32 * RECORDS_PER_KEPT)),
        ),
        ("the top 100 exposures", "exposures?".to_owned()),
        ("the top 100 exposures, grouped", "exposures?group=software&".to_owned()),
        ("the top 100 by risk", "risks?".to_owned()),
    ];
    paths.map(|(what, path)| (what, format!("/api/v1/{path}limit={PAGE}"), Aim::Search)).into()
}

/// Imports feeds of which `cves` records are stored, through the node at `address`.
pub(super) fn load(
    address: &str,
    folder: &Path,
    cves: u64,
    report: &mut Report,
) -> anyhow::Result<()> {
    let (folder, records) = (folder.join("nvd"), cves * RECORDS_PER_KEPT);
    let floor = unpack_and_parse(&write_feeds(&folder, records)?)?;
    let (begun, usage) = (Instant::now(), import(address, &folder)?);
    report.section(format!("filtering {records} records"));
    report.figure("import, wall time with the cluster's work", begun.elapsed().as_secs_f64(), "s");
    report.figure("import, the command's CPU time", usage.cpu_seconds, "s");
    report.target(
        "against unpacking and parsing",
        usage.cpu_seconds / floor,
        "times",
        Target::AtMost(3.0),
    );
    report.target(
        "the command's peak memory",
        (usage.peak_bytes >> 20) as f64,
        "MiB",
        Target::AtMost(512.0),
    );
    report.summary("filter_ratio", usage.cpu_seconds / floor);
    let feeds: Value = serde_json::from_str(&once(address, "/api/v1/feeds")?)?;
    let nvd = feeds["feeds"].as_array().into_iter().flatten().find(|feed| feed["feed"] == "nvd");
    ensure!(
        nvd.is_some_and(|feed| feed["entries"] == cves),
        "not {cves} records were stored: {nvd:?}"
    );
    Ok(())
}

/// Builds the node's indexes. Returns the seconds that this took.
pub(super) fn warm(address: &str) -> anyhow::Result<f64> {
    let begun = Instant::now();
    for path in ["/api/v1/risks?limit=1", "/api/v1/exposures?limit=1"] {
        once(address, path)?;
    }
    Ok(begun.elapsed().as_secs_f64())
}
