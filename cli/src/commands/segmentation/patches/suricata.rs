//! Runs Suricata on a capture file as if it were inline. It opens no interface and no socket.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::Command;

use anyhow::{Context, ensure};
use serde::Deserialize;

use super::capture::Connection;

/// Replaces the installed configuration, whose own rules and outputs would change the result.
const CONFIGURATION: &str = "%YAML 1.1
---
exception-policy: ignore
classification-file: /dev/null
reference-config-file: /dev/null
threshold-file: /dev/null
unix-command: {enabled: no}
stream: {drop-invalid: no}
outputs:
  - eve-log:
      enabled: yes
      filename: eve.json
      types:
        - flow
        - drop: {flows: all}
";

#[derive(Deserialize)]
struct Logged {
    event_type: String,
    #[serde(flatten)]
    connection: Option<Connection>,
    #[serde(default)]
    drop: serde_json::Value,
    #[serde(default)]
    flow: serde_json::Value,
}

#[derive(Default)]
pub(super) struct Verdicts {
    pub(super) passed: BTreeSet<Connection>,
    pub(super) dropped: BTreeSet<Connection>,
    /// The server sent a datagram, or more than the one packet that refuses a TCP connection.
    pub(super) answered: BTreeSet<Connection>,
}

pub(super) fn run(program: &Path, rules: &str, capture: &Path) -> anyhow::Result<Verdicts> {
    let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
    let [configuration, rule_file, log] =
        ["suricata.yaml", "patch.rules", "eve.json"].map(|name| folder.path().join(name));
    fs::write(&configuration, CONFIGURATION)?;
    fs::write(&rule_file, rules)?;
    let mut command = Command::new(program);
    command.args(["-k", "none", "--runmode", "single", "--simulate-ips", "--init-errors-fatal"]);
    for (flag, path) in
        [("-r", capture), ("-c", &configuration), ("-S", &rule_file), ("-l", folder.path())]
    {
        command.arg(flag).arg(path);
    }
    let output = command.output().with_context(|| {
        format!(
            "cannot run '{}': install Suricata 7 or later, or give --suricata",
            program.display()
        )
    })?;
    ensure!(
        output.status.success(),
        "Suricata failed: {:.2000}",
        String::from_utf8_lossy(&output.stderr).trim()
    );

    let mut verdicts = Verdicts::default();
    for line in BufReader::new(File::open(log).context("Suricata wrote no log")?).lines() {
        let Logged { event_type, connection, drop, flow } =
            serde_json::from_str(&line?).context("Suricata's log is not JSON")?;
        let connection = connection.map(|mut one| {
            one.protocol.make_ascii_lowercase();
            one
        });
        match event_type.as_str() {
            "flow" => {
                let is_answered = |one: &Connection| {
                    flow["pkts_toclient"].as_u64() > Some((one.protocol == "tcp").into())
                };
                verdicts.answered.extend(connection.clone().filter(is_answered));
                verdicts.passed.extend(connection);
            }
            // Later packets of a dropped flow, in either direction.
            _ if drop["reason"] == "flow drop" => {}
            _ => verdicts.dropped.extend(connection),
        }
    }
    verdicts.passed = &verdicts.passed - &verdicts.dropped;
    Ok(verdicts)
}
