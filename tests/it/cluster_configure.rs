//! The files and commands of `cluster configure` start a cluster, which the CLI reaches through a proxy.

use std::path::Path;
use std::process::{Child, Command, Stdio};

use wardmesh_cli::local::ports;

use crate::harness::firewall::Firewall;
use crate::harness::{PROGRAM, wait_until};

struct Node(Child);

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Standard output on success, or else standard error.
fn run(folder: &Path, line: &str, variables: &[(&str, &str)]) -> Result<String, String> {
    let mut command = Command::new(PROGRAM);
    command.current_dir(folder).args(line.split(' ')).envs(variables.iter().copied());
    let (output, text) = (command.output().unwrap(), |bytes| String::from_utf8(bytes).unwrap());
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

#[test]
fn the_printed_steps_start_three_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let run = |line: &str, variables: &[(&str, &str)]| run(folder.path(), line, variables);
    let drawn = ports::draw(4).unwrap();
    let [ingest, raft, api, metrics] = [0, 1, 2, 3].map(|at| drawn[at].port());
    let line = format!(
        "cluster configure nodes --in-place --hosts 127.0.0.2,127.0.0.3,127.0.0.4 \
         --ingest-port {ingest} --raft-port {raft} --api-port {api} --metrics-port {metrics}"
    );
    let steps = run(&line, &[]).unwrap();
    assert!(run(&line, &[]).unwrap_err().contains("exists"));
    let after =
        |prefix: &'static str| steps.lines().filter_map(move |step| step.strip_prefix(prefix));
    let start = |words: &str| {
        Node(
            Command::new(PROGRAM)
                .arg("node")
                .args(words.split(' '))
                .stderr(Stdio::null())
                .spawn()
                .unwrap(),
        )
    };
    let _nodes: Vec<_> = after("  wardmesh-aggregator ").map(start).collect();
    let access: Vec<_> = after("  export ").filter_map(|line| line.split_once('=')).collect();
    run(after("  wardmesh ").next().unwrap(), &access).unwrap();
    wait_until("three members", || {
        run("cluster members -o ndjson", &access).is_ok_and(|members| members.lines().count() == 3)
    });
    assert!(run("cluster members", &access[..2]).unwrap_err().contains("token"));

    let firewall = Firewall::before(&format!("127.0.0.2:{api}"));
    let through =
        |proxy: &str| run("cluster members", &[&access[..], &[("WARDMESH_PROXY", proxy)]].concat());
    assert!(through(&firewall.proxy).unwrap().contains("127.0.0.4"));
    let refusal = through(&firewall.proxy.replace("secret", "hunter2")).unwrap_err();
    assert!(refusal.contains("407") && !refusal.contains("hunter2"), "{refusal}");
    assert!(through("ftp://127.0.0.1").unwrap_err().contains("WARDMESH_PROXY"));
}

#[test]
fn hosts_get_the_packages_paths_and_bad_lists_write_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let configure =
        |flags| run(folder.path(), &format!("cluster configure nodes --hosts {flags}"), &[]);
    for (flags, fault) in [
        ("a,b", "1, 3 or 5"),
        ("a,b,A", "twice"),
        ("a,b,../c", "DNS name"),
        ("a,b,authority", "exists"),
        ("a --api-port 4433", "must differ"),
        ("a --name St_Jude", "lower-case"),
    ] {
        assert!(configure(flags).unwrap_err().contains(fault), "{flags}");
        assert!(!folder.path().join("nodes").exists(), "{flags}");
    }
    configure("a,b,fd00::1").unwrap();
    let text = std::fs::read_to_string(folder.path().join("nodes/fd00::1/aggregator.toml"));
    let http = &text.unwrap().parse::<toml::Table>().unwrap()["http"];
    assert_eq!(http["advertise"].as_str(), Some("[fd00::1]:8443"));
    assert_eq!(http["tls"]["key"].as_str(), Some("/etc/wardmesh-aggregator/authority/api.key"));
    assert_eq!(http["trust_loopback"].as_bool(), Some(false));
}
