//! `wardmesh debug bundle`: a support bundle. It has counts of devices and findings, but not their data, and no secrets.

use std::io;
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::GzEncoder;
use wardmesh_common::atomic_file::{self, PRIVATE};
use wardmesh_common::clock;
use wardmesh_common::config::{Layers, Origin};

use crate::access::Consistency;
use crate::commands::prelude::*;
use crate::commands::system::{doctor, status};

/// What stands for a value that must not leave its machine.
const REDACTED: &str = "(redacted)";

/// Parts of keys whose values are secrets; the paths of files that hold such are none.
const SECRETS: &[&str] = &["token", "secret", "password"];

/// Create a support bundle
#[derive(clap::Args, Debug)]
#[command(after_help = "Example:\n  wardmesh debug bundle wardmesh-debug.tar.gz")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Write a support bundle with cluster status, members, metrics and versions
    ///
    /// The bundle contains the names and addresses of sites, sensors, nodes and unseen networks. Devices and
    /// findings appear only as counts.
    #[command(after_help = "Examples:\n  wardmesh debug bundle wardmesh-debug.tar.gz\n  \
        wardmesh debug bundle debug.tar.gz --config /etc/wardmesh-aggregator/aggregator.toml\n  \
        kubectl -n wardmesh exec wardmesh-0 -- /wardmesh debug bundle - > debug.tar.gz")]
    Bundle {
        /// Write the tar.gz archive to this file, or - for standard output
        file: PathBuf,
        /// Include this node configuration, with secrets redacted
        #[arg(short, long, value_name = "FILE")]
        config: Option<PathBuf>,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the file or the output; what of the cluster cannot be asked is left out and named.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let Verb::Bundle { file, config } = &args.verb;
    let mut parts = of_cluster(&args.access);
    if let Some(config) = config {
        parts.push(("configuration.txt".to_owned(), configuration(config)?.into_bytes()));
    }
    if file == Path::new("-") {
        return Ok(pack(out, &parts)?);
    }
    save(file, &parts).with_context(|| file.display().to_string())?;
    let names: Vec<_> = parts.iter().map(|(name, _)| name).collect();
    let told = json!({"file": file.display().to_string(), "holds": names});
    Ok(output::thing(&told, args.access.output, out)?)
}

fn of_cluster(access: &Access) -> Vec<(String, Vec<u8>)> {
    let access = Access { consistency: Some(Consistency::Local), ..access.clone() };
    let mut lines = String::new();
    doctor::look(&access, &mut |finding| lines.push_str(&format!("{finding}\n")));
    let known = status::known(&access.client());
    let mut parts =
        vec![json_part("status.json", &known), ("doctor.txt".to_owned(), lines.into_bytes())];
    for member in known["members"].as_array().into_iter().flatten() {
        let name = format!("node-{}", at(member, "/id"));
        let Some(client) = doctor::way_to(&access, member) else {
            note(&format!("{}: its API cannot be reached from here", at(member, "/name")));
            continue;
        };
        for (file, path) in [("version", "/version"), ("log", "/api/v1/cluster")] {
            if let Ok(answer) = client.get(path, &[]) {
                parts.push(json_part(&format!("{name}/{file}.json"), &answer));
            }
        }
        let metrics = doctor::metrics(&client).unwrap_or_default();
        parts.push((format!("{name}/metrics.txt"), metrics.into_bytes()));
    }
    parts
}

fn json_part(name: &str, value: &Value) -> (String, Vec<u8>) {
    (name.to_owned(), format!("{value:#}\n").into_bytes())
}

/// Every value that is set, and by which layer.
fn configuration(file: &Path) -> Result<String, Failure> {
    let layers = Layers::of_process(Some(file), Vec::new());
    let origins = layers.origins().map_err(|cause| Failure::unreadable(file.display(), &cause))?;
    Ok(origins.into_iter().map(line).collect())
}

fn line(Origin { key, value, layer }: Origin) -> String {
    let is_secret = SECRETS.iter().any(|secret| key.to_lowercase().contains(secret));
    let is_path = value.starts_with("\"/");
    let value =
        if is_secret && !is_path || value.contains("-----BEGIN") { REDACTED } else { &value };
    format!("{key} = {value}  ({layer})\n")
}

/// Writes a file, whole or not at all.
fn save(file: &Path, parts: &[(String, Vec<u8>)]) -> anyhow::Result<()> {
    Ok(atomic_file::replace(file, PRIVATE, |draft| pack(draft, parts))?)
}

/// Writes a compressed archive.
fn pack(out: &mut dyn Write, parts: &[(String, Vec<u8>)]) -> io::Result<()> {
    let mut archive = tar::Builder::new(GzEncoder::new(out, Compression::default()));
    let now = clock::now().as_nanos() / 1_000_000_000;
    for (name, bytes) in parts {
        let mut header = tar::Header::new_gnu();
        header.set_size(bytes.len() as u64);
        header.set_mode(0o600);
        header.set_mtime(now);
        archive.append_data(&mut header, format!("wardmesh-debug/{name}"), bytes.as_slice())?;
    }
    archive.into_inner()?.finish().map(drop)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::panic)]

    use std::io::Read;

    use super::*;
    use crate::testing::{Fake, run_line};

    #[test]
    fn no_secret_of_a_configuration_is_packed() {
        let shown = |key: &str, value: &str| {
            let (key, value, layer) = (key.to_owned(), value.to_owned(), "x.toml".to_owned());
            line(Origin { key, value, layer })
        };
        assert_eq!(
            shown("http.admin_token", "\"hunter2\""),
            "http.admin_token = (redacted)  (x.toml)\n"
        );
        assert!(shown("http.admin_token", "\"/run/token\"").contains("/run/token"));
        assert!(shown("oidc.client_SECRET", "\"hunter2\"").contains(REDACTED));
        assert!(shown("raft.identity.key", "\"-----BEGIN PRIVATE KEY-----\"").contains(REDACTED));
        assert!(shown("raft.identity.key", "\"raft.key\"").contains("raft.key"));
    }

    #[test]
    fn a_bundle_has_counts_and_no_device() {
        let server = Fake::serve(|line, _| {
            let path = line.split(['?', ' ']).nth(1).unwrap_or_default();
            let data = match path {
                "/api/v1/cluster" => {
                    return (200, json!({"cluster": "c-1", "leader": 1}).to_string());
                }
                "/api/v1/totals" => return (200, json!({"by_class": {"pump": 1}}).to_string()),
                "/api/v1/devices" => json!([{"class": "pump", "name": "PUMP-OF-ROOM-7"}]),
                _ => json!([]),
            };
            (200, json!({"data": data}).to_string())
        });
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("debug.tar.gz");
        let line = ["wardmesh", "debug", "bundle", file.to_str().unwrap(), "--server", &server.url];
        run_line(line, &mut Vec::new()).unwrap();
        let packed = flate2::read::GzDecoder::new(std::fs::File::open(&file).unwrap());
        let mut archive = tar::Archive::new(packed);
        let mut texts = Vec::new();
        for entry in archive.entries().unwrap() {
            let mut entry = entry.unwrap();
            let mut text = format!("{}\n", entry.path().unwrap().display());
            entry.read_to_string(&mut text).unwrap();
            texts.push(text);
        }
        let all = texts.join("\n");
        assert!(all.contains("wardmesh-debug/status.json") && all.contains("\"pump\": 1"), "{all}");
        assert!(!all.contains("PUMP-OF-ROOM-7"), "{all}");
    }
}
