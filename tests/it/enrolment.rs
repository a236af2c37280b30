//! A machine becomes a sensor by one pasted line, and stops being one when somebody says so.
//!
//! The nodes sign for themselves here and have drawn their ids, as on Kubernetes. Security checklist C1, C3, C4, C5.

use std::path::PathBuf;
use std::process::{Command, Output};
use std::sync::Arc;

use quinn::ConnectionError;
use serde_json::Value;
use wardmesh_cli::local::SensorFiles;
use wardmesh_common::id::SensorId;
use wardmesh_common::tls::key::fingerprints;
use wardmesh_common::tls::{self, Identity, IdentityFiles, Principal};
use wardmesh_sensor::enrolment::{EnrolError, Papers};

use crate::harness::ledger::Ledger;
use crate::harness::{PROGRAM, World, drained, scenario, wait_until};

mod proxied;

/// A mesh whose nodes have authorities, and no certificates from elsewhere.
struct Hospital {
    world: World,
    authority: PathBuf,
    capture: PathBuf,
    _folder: tempfile::TempDir,
}

/// A machine on which a sensor is installed.
struct Machine {
    config: PathBuf,
    identity: IdentityFiles,
    ledger: PathBuf,
}

impl Hospital {
    fn found() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let authority = folder.path().join("authority");
        let made =
            Command::new(PROGRAM).args(["certs", "create"]).arg(&authority).output().unwrap();
        assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
        let world = World::found_as(|_, config| {
            for purpose in ["ingest", "raft"] {
                let own = authority.join(format!("{purpose}-ca.pem"));
                std::fs::copy(own, authority.join(format!("{purpose}-trusted.pem"))).unwrap();
            }
            let node = config["node"].as_table_mut().unwrap();
            node.remove("id");
            node.insert("cluster".to_owned(), "hospital".into());
            for purpose in ["ingest", "raft"] {
                let file = |name: &str| {
                    let path = authority.join(format!("{purpose}-{name}"));
                    toml::Value::from(path.to_str().unwrap())
                };
                let endpoint = config[purpose].as_table_mut().unwrap();
                endpoint.remove("identity");
                let files =
                    [("certificate", "ca.pem"), ("key", "ca.key"), ("trusted", "trusted.pem")];
                let files = files.map(|(key, name)| (key.to_owned(), file(name)));
                endpoint.insert("authority".to_owned(), toml::Table::from_iter(files).into());
            }
        });
        world.mesh.add_site("a", "St Adalbert").unwrap();
        let capture = folder.path().join("a.pcap");
        scenario("a", 20, 2, 1).write(&capture).unwrap();
        Self { world, authority, capture, _folder: folder }
    }

    fn server(&self) -> String {
        format!("http://{}", self.world.mesh.nodes()[1].http_address)
    }

    fn ask(&self, line: &str) -> Output {
        let words = line.split(' ').chain(["--server"]);
        Command::new(PROGRAM).args(words).arg(self.server()).output().unwrap()
    }

    /// What `token create` prints, as data.
    #[track_caller]
    fn token(&self, flags: &str) -> Value {
        let made = self.ask(&format!("token create --site a -o json{flags}"));
        assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
        serde_json::from_slice(&made.stdout).unwrap()
    }

    fn machine(&self, name: &str) -> Machine {
        let folder = self.world.folder().join(name);
        let at = |file: &str| folder.join(file);
        std::fs::create_dir(&folder).unwrap();
        let (certificate, authority) = (at("identity/identity.pem"), at("identity/authority.pem"));
        let text = format!(
            "[identity]\ncertificate = '{0}'\nkey = '{0}'\nauthority = '{1}'\n[spool]\nfolder = '{2}'\n",
            certificate.display(),
            authority.display(),
            at("spool").display(),
        );
        std::fs::write(at("sensor.toml"), text).unwrap();
        let identity = IdentityFiles { key: certificate.clone(), certificate, authority };
        Machine { config: at("sensor.toml"), identity, ledger: at("ledger") }
    }

    /// Replays the capture until all is acknowledged.
    fn watch(&self, machine: &Machine) -> Value {
        drained(self.start(machine))
    }

    fn start(&self, machine: &Machine) -> wardmesh_cli::local::Child {
        self.start_at(machine, "max")
    }

    fn start_at(&self, machine: &Machine, speed: &str) -> wardmesh_cli::local::Child {
        let (config, ledger) = (machine.config.clone(), machine.ledger.clone());
        let files = SensorFiles { sensor: machine.sensor(), config, ledger };
        let capture = self.capture.clone().into_os_string();
        let arguments = ["replay".into(), capture, "--speed".into(), speed.into()];
        self.world.mesh.start_sensor(&files, &arguments).unwrap()
    }

    fn findings(&self, rule: &str) -> usize {
        let findings = self.world.get(1, "/api/v1/findings", &[("rule", rule)]);
        findings["data"].as_array().unwrap().len()
    }
}

impl Machine {
    /// Runs the line that was printed, with a configuration of this machine's.
    fn paste(&self, made: &Value) -> Output {
        let line = made["command"].as_str().unwrap();
        let words = line.split(' ').skip(1);
        Command::new(PROGRAM)
            .arg("sensor")
            .args(words)
            .arg("--config")
            .arg(&self.config)
            .output()
            .unwrap()
    }

    #[track_caller]
    fn enrol(&self, made: &Value) -> SensorId {
        let done = self.paste(made);
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        self.sensor()
    }

    fn sensor(&self) -> SensorId {
        match Identity::load(&self.identity).unwrap().principal().unwrap() {
            Principal::Sensor { sensor, .. } => sensor,
            other => panic!("{other}"),
        }
    }

    fn acked(&self) -> usize {
        if self.ledger.exists() { Ledger::read(&self.ledger).acked.len() } else { 0 }
    }
}

#[test]
fn a_pasted_line_makes_a_sensor_and_only_one() {
    let hospital = Hospital::found();
    let made = hospital.token(" --name icu-span-1");
    let (first, second) = (hospital.machine("first"), hospital.machine("second"));
    let sensor = first.enrol(&made);
    let summary = hospital.watch(&first);
    assert!(summary["events_acked"].as_u64() > Some(0), "{summary}");
    let known = hospital.world.get(1, &format!("/api/v1/sensors/{sensor}"), &[]);
    assert_eq!((&known["name"], &known["state"]), (&"icu-span-1".into(), &"online".into()));

    // The answer was lost: the same key is there still, and gets the same identity.
    let (identity, next) = (&first.identity.key, first.identity.key.with_extension("next"));
    std::fs::rename(identity, &next).unwrap();
    assert_eq!(first.enrol(&made), sensor);

    let refused = second.paste(&made);
    let why = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(!refused.status.success() && why.contains("has admitted another machine"), "{why}");
    wait_until("somebody is told", || hospital.findings("token-reused") == 1);

    let spent = hospital.token(" --ttl 1s");
    std::thread::sleep(std::time::Duration::from_secs(2));
    let why = String::from_utf8_lossy(&second.paste(&spent).stderr).into_owned();
    assert!(why.contains("expired"), "{why}");
    // Security checklist C4: neither another number nor another secret gets in.
    for place in [1, 2] {
        let mut forged = hospital.token("");
        let command = forged["command"].as_str().unwrap();
        let begin = command.find("wm1.").unwrap();
        let mut parts: Vec<_> = command[begin..].split('.').map(str::to_owned).collect();
        let digit = if parts[place].starts_with('2') { "3" } else { "2" };
        parts[place].replace_range(..1, digit);
        forged["command"] = format!("{}{}", &command[..begin], parts.join(".")).into();
        let why = String::from_utf8_lossy(&second.paste(&forged).stderr).into_owned();
        assert!(why.contains("not known"), "{why}");
    }
    // Security checklist C30: who was refused is remembered.
    wait_until("refusals are in the audit", || {
        let audit = hospital.world.get(1, "/api/v1/audit", &[]);
        audit["data"].as_array().unwrap().iter().any(|deed| deed["about"] == "enrol: not-invited")
    });
}

#[test]
fn who_runs_the_sensors_decides_which_are_served() {
    let hospital = Hospital::found();
    let (old, new) = (hospital.machine("old"), hospital.machine("new"));
    let sensor = old.enrol(&hospital.token(" --approval"));
    let waiting = hospital.start(&old);
    let path = format!("/api/v1/sensors/{sensor}");
    let state = || hospital.world.get(1, &path, &[])["state"].as_str().unwrap().to_owned();
    assert_eq!(state(), "quarantined");
    std::thread::sleep(std::time::Duration::from_secs(2));
    assert_eq!(old.acked(), 0);
    assert!(hospital.ask(&format!("sensors approve {sensor}")).status.success());
    drained(waiting);
    assert!(old.acked() > 0);

    // Another machine takes its place, and the old one's key is worth nothing any more.
    assert_eq!(new.enrol(&hospital.token(&format!(" --replace {sensor}"))), sensor);
    hospital.watch(&new);
    let mut refused = hospital.start(&old);
    let log = refused.log().to_owned();
    wait_until("the old one is refused", || {
        std::fs::read_to_string(&log).unwrap_or_default().contains("other-key")
    });
    assert!(refused.is_running().unwrap());
    drop(refused);

    // Its certificate is renewed by its key, also twice where the answer was lost, until it is revoked.
    let papers = Papers::kept(&new.identity).unwrap();
    let nodes = [hospital.world.mesh.nodes()[0].ingest_address.clone()];
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let before = std::fs::read(&new.identity.key).unwrap();
    runtime.block_on(papers.renew(&nodes)).unwrap();
    assert_ne!(std::fs::read(&new.identity.key).unwrap(), before);
    assert_eq!(new.sensor(), sensor);
    hospital.watch(&new);
    assert!(hospital.ask(&format!("sensors revoke {sensor} --yes")).status.success());
    let refused = runtime.block_on(papers.renew(&nodes)).unwrap_err();
    assert!(matches!(refused, EnrolError::Refused { .. }), "{refused}");
}

/// Security checklist C6: authorities are changed in three steps, and nothing is lost meanwhile.
#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn authorities_change_while_a_sensor_sends() {
    let hospital = Hospital::found();
    let [machine, scout, away] = ["first", "scout", "away"].map(|name| hospital.machine(name));
    let sensor = machine.enrol(&hospital.token(""));
    scout.enrol(&hospital.token(""));
    away.enrol(&hospital.token(""));
    let sending = hospital.start_at(&machine, "2x");
    let next = hospital.world.folder().join("next");
    let made = Command::new(PROGRAM).args(["certs", "create"]).arg(&next).output().unwrap();
    assert!(made.status.success());
    let place = |from: &std::path::Path, to: &str| {
        for purpose in ["ingest", "raft"] {
            let (from, name) = (from.join(format!("{purpose}-ca.pem")), format!("{purpose}-{to}"));
            std::fs::copy(from, hospital.authority.join(name)).unwrap();
        }
    };
    let nodes = hospital.world.mesh.nodes().iter().map(|node| node.ingest_address.clone());
    let nodes: Vec<_> = nodes.collect();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let renew = |machine: &Machine| {
        let papers = Papers::kept(&machine.identity).unwrap();
        runtime.block_on(papers.renew(&nodes)).unwrap();
        std::fs::read_to_string(&machine.identity.authority).unwrap()
    };
    let trusted = || renew(&scout);
    let new = std::fs::read_to_string(next.join("ingest-ca.pem")).unwrap();

    place(&next, "trusted.pem");
    wait_until("the sensor is told of the new one", || trusted().contains(new.trim()));
    renew(&machine);
    let old = hospital.world.folder().join("old");
    std::fs::create_dir(&old).unwrap();
    for purpose in ["ingest", "raft"] {
        let name = format!("{purpose}-ca.pem");
        std::fs::copy(hospital.authority.join(&name), old.join(&name)).unwrap();
        let name = format!("{purpose}-ca.key");
        std::fs::copy(next.join(&name), hospital.authority.join(&name)).unwrap();
    }
    place(&next, "ca.pem");
    place(&old, "trusted.pem");
    wait_until("the new one signs", || trusted().trim_start().starts_with(new.trim()));
    renew(&machine);
    place(&next, "trusted.pem");
    let former = std::fs::read_to_string(old.join("ingest-ca.pem")).unwrap();
    wait_until("the old one is trusted no more", || !trusted().contains(former.trim()));

    let summary = drained(sending);
    let (events, _) = hospital.world.events(1, sensor);
    assert_eq!(summary["events_acked"].as_u64(), Some(events.len() as u64), "{summary}");
    hospital.watch(&machine);
    for node in 0..3 {
        let agreed = [("consistency", "linearizable")];
        wait_until("nodes agree", || {
            hospital.world.try_get(node, "/api/v1/cluster", &agreed).is_ok()
        });
    }
    // Who was away all the time knows only the old one.
    let refused = runtime.block_on(Papers::kept(&away.identity).unwrap().renew(&nodes));
    assert!(refused.is_err());
}

/// Security checklist C1: without a certificate nobody gets a byte but of a certificate's request.
#[test]
fn a_stranger_learns_nothing_at_the_ingest_port() {
    let hospital = Hospital::found();
    let authority = std::fs::read_to_string(hospital.authority.join("ingest-ca.pem")).unwrap();
    let address = hospital.world.mesh.nodes()[0].ingest_address.parse().unwrap();
    let read = async |alpn: &[u8], pins| {
        let config = quinn::ClientConfig::new(Arc::new(tls::stranger(alpn, pins).unwrap()));
        let endpoint = quinn::Endpoint::client(([127, 0, 0, 1], 0).into()).unwrap();
        // The node may have closed it before anything is asked.
        let connection = match endpoint.connect_with(config, address, "any.name").unwrap().await {
            Err(ConnectionError::ApplicationClosed(why)) => return Ok((0, why.to_string())),
            connected => connected?,
        };
        let told = async {
            let (mut send, mut receive) = connection.open_bi().await.ok()?;
            send.write_all(&[0; 64]).await.ok();
            receive.read_to_end(1_000).await.ok()
        };
        let bytes = told.await.map_or(0, |bytes| bytes.len());
        Ok::<_, ConnectionError>((bytes, connection.closed().await.to_string()))
    };
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let (bytes, why) = read(tls::INGEST_ALPN, fingerprints(&authority)).await.unwrap();
        assert_eq!(bytes, 0);
        assert!(why.contains("no certificate was presented"), "{why}");
        // Nor does a node convince who was given another authority's fingerprint.
        read(tls::ENROL_ALPN, vec![[7; 32]]).await.unwrap_err();
    });
}
