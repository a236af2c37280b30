//! A backup on a new machine: with its recovery file, with copied keys, and alone.

use age::secrecy::ExposeSecret;
use serde_json::json;

use super::browser::Person;
use super::*;

/// Writes a private key to `key`, and returns its public key.
pub(super) fn new_key(machine: &Machine) -> String {
    let key = age::pq::Identity::generate();
    fs::write(machine.path("key"), key.to_string().expose_secret()).unwrap();
    key.to_public().to_string()
}

fn copy(from: &Machine, name: &str, to: &Machine) {
    fs::create_dir_all(to.path(name).parent().unwrap()).unwrap();
    assert!(
        Command::new("cp")
            .arg("-a")
            .args([from.path(name), to.path(name)])
            .status()
            .unwrap()
            .success()
    );
}

#[test]
fn the_recovery_file_brings_back_people_secrets_settings_and_later_sensors() {
    let [mut old, new, remote, stranger] = [(); 4].map(|()| Machine::new());
    old.variables.push("WARDMESH__HTTP__IDLE_TIMEOUT=7m".into());
    let key = new_key(&old);
    let server = old
        .serve(&format!("{REPLAY} --site harbour --backup-dir backups --backup-recipient {key}"));
    let person = Person::enrol(&server);
    server.await_events(old.expected_events());
    server.ask(&format!("snapshot save backups/last.age --recipient {key}"));
    server.post("sites", &json!({"site": "local", "title": "Annex"}));
    replay_remotely(&server, &remote);
    server.post(
        "setup/machine",
        &json!({"change": "secret", "name": "mail-password", "value": "hunter2"}),
    );
    let restore = format!(
        "--restore {} --identity {}",
        old.path("backups/last.age").display(),
        old.path("key").display()
    );
    wait_until("a current recovery file", || {
        let trial = tempfile::tempdir().unwrap();
        old.run(&format!("serve --data {} {restore} --no-start", trial.path().display()), 0);
        trial.path().join("sink-secrets/mail-password").exists()
    });
    drop(server);

    // A server that is started too early waits for a person, and then keeps the file.
    let early = stranger.serve(&format!(
        "{LISTEN} --backup-dir {} --backup-recipient {key}",
        old.path("backups").display()
    ));
    assert!(early.failures().contains("earlier data"));
    assert!(!stranger.read("stderr").contains("is kept as"));
    fs::remove_file(stranger.path("data/data-lost")).unwrap();
    wait_until("the file is set aside", || stranger.read("stderr").contains("is kept as"));
    early.stop();
    assert!(stranger.run(&format!("serve --data data {restore}"), 2).contains("node/data aside"));
    fs::remove_dir_all(stranger.path("data/node/data")).unwrap();
    assert!(stranger.run(&format!("serve --data data {restore}"), 1).contains("differs from"));

    let server = new.serve(&restore);
    assert!(
        new.read("stderr").contains("Later revocations are kept")
            && !new.read("stderr").contains("set up again")
    );
    assert_eq!(server.events(), old.expected_events());
    assert_eq!(person.open(&server, "/api/v1/whoami").status, 401);
    assert!(person.can_sign_in(&server));
    assert_eq!(new.read("data/sink-secrets/mail-password"), "hunter2");
    assert_eq!(server.get("access")["idle_timeout_seconds"], 420);
    assert_eq!(server.get("setup")["machine"]["backup_recipients"], json!([key]));
    replay(&remote, "--again");
    let events = server.events();
    assert!(events > old.expected_events());
    assert_eq!(server.ask("sensors list").as_array().unwrap().len(), 2);
    server.stop();
    assert_private(&new.path("data"));
    assert_eq!(new.serve(&restore).events(), events, "the same flags restore only once");
}

#[test]
fn a_backup_starts_and_captures_without_a_recovery_file() {
    let [old, with_keys, bare] = [(); 3].map(|()| Machine::new());
    let server = old.serve(&format!("{LISTEN} --site harbour"));
    server.ask("snapshot save backup");
    server.stop();
    ["backup", "data/authority", "data/admin-token"]
        .iter()
        .for_each(|name| copy(&old, name, &with_keys));
    with_keys.run("snapshot restore backup --data data/node/data", 0);
    copy(&old, "backup", &bare);
    assert!(bare.run("serve --data data --restore ward.pcap", 1).contains("ward.pcap"));
    for (machine, flags, has_new_keys) in
        [(&with_keys, "", false), (&bare, "--restore backup", true)]
    {
        let server = machine.serve(&format!("{REPLAY} {flags}"));
        server.await_events(machine.expected_events());
        let sensors = server.ask("sensors list");
        assert!(sensors[0]["site"] == "harbour" && sensors[1].is_null(), "{sensors}");
        let told = machine.read("stderr");
        assert!(told.contains("must be set up again"), "{told}");
        assert_eq!(told.contains("no traffic history"), has_new_keys, "{told}");
        assert_eq!(
            told.contains("people reset") && told.contains("Remote sensors"),
            has_new_keys,
            "{told}"
        );
    }
}

#[test]
fn damage_to_the_data_folder_reaches_no_backup_and_no_recovery_file() {
    const RECOVERY: &str = "backups/recovery-wardmesh.age";
    let machine = Machine::new();
    let flags = format!("{LISTEN} --backup-dir backups --backup-recipient {}", new_key(&machine));
    let server = machine.serve(LISTEN);
    let person = Person::enrol(&server);
    super::settings::add_mail(&server);
    server.stop();
    let server = machine.serve(&flags);
    let files = || {
        Vec::from_iter(
            fs::read_dir(machine.path("backups"))
                .unwrap()
                .map(|entry| entry.unwrap().path())
                .filter(|file| file.extension().is_some_and(|ending| ending == "age")),
        )
    };
    wait_until("both files", || {
        machine.path(RECOVERY).exists()
            && files().iter().any(|file| file.to_string_lossy().contains("snapshot"))
    });
    let recovery = fs::read(machine.path(RECOVERY)).unwrap();
    fs::write(machine.path(RECOVERY), "another server's").unwrap();
    wait_until("the replaced file", || server.failures().contains("has replaced it"));
    fs::write(machine.path(RECOVERY), &recovery).unwrap();
    for name in ["authority/ingest-ca.key", "sink-secrets/mail-password"] {
        let file = format!("data/{name}");
        let whole = machine.read(&file);
        fs::write(machine.path(&file), "").unwrap();
        wait_until(name, || {
            server.get("setup")["machine"]["recovery_error"].to_string().contains(name)
        });
        fs::write(machine.path(&file), whole).unwrap();
    }
    server.stop();

    let settings = machine.read("data/serve.toml");
    fs::write(machine.path("data/serve.toml"), "").unwrap();
    fs::rename(machine.path("data/authority/account.key"), machine.path("account.key")).unwrap();
    let server = machine.serve(&flags);
    wait_until("the lost key", || server.failures().contains("account.key is not the key"));
    assert_eq!(machine.read("data/serve.toml"), settings);
    server.stop();
    fs::rename(machine.path("account.key"), machine.path("data/authority/account.key")).unwrap();

    fs::remove_dir_all(machine.path("data/node/data")).unwrap();
    let server =
        machine.serve(&format!("{flags} --backup-every 1s --backup-keep 1 --replay ward.pcap"));
    server.await_events(machine.expected_events());
    assert!(server.failures().contains("the earlier data was gone"));
    wait_until("the paused file", || server.get("setup")["machine"]["recovery_error"].is_string());
    server.stop();
    assert!(files().len() == 2 && fs::read(machine.path(RECOVERY)).unwrap() == recovery);

    fs::remove_dir_all(machine.path("data/node/data")).unwrap();
    fs::write(machine.path("data/restoring"), "").unwrap();
    assert!(machine.run("serve --data data", 2).contains("a restore was interrupted"));
    let backup = files().into_iter().max().unwrap();
    let server = machine.serve(&format!("{flags} --identity key --restore {}", backup.display()));
    assert!(person.can_sign_in(&server) && !server.failures().contains("backup"));
}

#[test]
fn every_backup_has_the_traffic_history_and_a_restore_brings_it_back() {
    let [old, new] = [(); 2].map(|()| Machine::new());
    let server = old.serve(&format!("{REPLAY} --backup-dir backups --backup-every 2s"));
    server.await_events(old.expected_events());
    let files = |ending: &str| {
        let all = fs::read_dir(old.path("backups")).unwrap().map(|entry| entry.unwrap().path());
        Vec::from_iter(all.filter(|file| file.to_string_lossy().ends_with(ending)))
    };
    let before = files(".snapshot.age").len();
    wait_until("further backups", || files(".snapshot.age").len() >= before + 3);
    let flows = |server: &Server<'_>| {
        server.get("flows?since=2001-01-01T00:00:00Z&limit=1000")["data"].as_array().unwrap().len()
    };
    let count = flows(&server);
    server.stop();
    let histories = files(".rollups");
    assert!(
        count > 0 && histories.len() + 1 >= files(".snapshot.age").len(),
        "a stop may interrupt one: {histories:?}"
    );
    fs::copy(old.path("data/backup-key.txt"), new.path("key")).unwrap();
    let backup = histories.into_iter().max().unwrap().with_extension("");
    let server = new.serve(&format!("{LISTEN} --identity key --restore {}", backup.display()));
    assert_eq!(flows(&server), count);
    assert!(!new.read("stderr").contains("no traffic history"));
}

#[test]
fn an_attack_right_after_a_restore_is_found() {
    let [old, new] = [(); 2].map(|()| Machine::new());
    let replay = |name: &str| {
        format!("{LISTEN} --replay {}/golden/detection/{name}.pcap.gz", env!("CARGO_MANIFEST_DIR"))
    };
    let has = |server: &Server<'_>, filter: &str| {
        server.get(&format!("findings?{filter}"))["data"][0].is_object()
    };
    let server =
        old.serve(&format!("{} --backup-dir backups --backup-every 2s", replay("fortnight")));
    wait_until("the import", || old.read("stderr").contains("capture imported"));
    wait_until("the last day", || {
        server.get("flows?since=2026-12-23T09:00:00Z")["data"][0].is_object()
    });
    server.ask("detection set --learning-period 1s");
    wait_until("the end of learning", || has(&server, "rule=risky-habits"));
    let latest = || {
        let all = fs::read_dir(old.path("backups")).unwrap().map(|entry| entry.unwrap().path());
        all.filter(|file| file.extension().is_some_and(|ending| ending == "rollups")).max()
    };
    // The next backup may have begun already.
    for _ in 0..2 {
        let before = latest();
        wait_until("a later backup", || latest() > before);
    }
    server.stop();
    let backup = latest().unwrap().with_extension("");
    fs::copy(old.path("data/backup-key.txt"), new.path("key")).unwrap();
    let server = new.serve(&format!(
        "{} --identity key --restore {}",
        replay("spread-from-rdp-user"),
        backup.display()
    ));
    wait_until("the attack", || has(&server, "rule=remote-administration&severity=high"));
}

#[test]
fn a_history_that_cannot_be_copied_is_a_warning_and_the_backup_succeeds() {
    let machine = Machine::new();
    let now = wardmesh_common::clock::now();
    for second in 0..300 {
        let time = now.plus(std::time::Duration::from_secs(second)).to_rfc3339_millis();
        let name =
            format!("backups/wardmesh-{time:.19}Z.snapshot.age.rollups/taken").replace(':', "");
        fs::create_dir_all(machine.path(&name)).unwrap();
    }
    let key = new_key(&machine);
    let server = machine.serve(&format!(
        "{REPLAY} --backup-dir backups --backup-every 2s --backup-recipient {key}"
    ));
    wait_until("the warning", || {
        server.get("faults").to_string().contains("has no traffic history")
    });
    assert!(!server.failures().contains("backup"));
    assert!(server.get("cluster")["latest_backup"]["bytes"].as_u64() > Some(0));
}

#[test]
fn a_new_folder_fits_its_limits_to_the_disk_and_an_older_one_keeps_the_defaults() {
    let machine = Machine::new();
    machine.serve(LISTEN).stop();
    assert!(machine.read("data/limits.toml").contains("spool_bytes"));
    fs::write(
        machine.path("data/limits.toml"),
        "archive_bytes = 777777777\nspool_bytes = 88888888",
    )
    .unwrap();
    let configured = || {
        let server = machine.serve(LISTEN);
        wait_until("the sensor", || server.ask("sensors list")[0]["version"] != "");
        server.stop();
        machine.read("data/node/aggregator.toml") + &machine.read("data/sensor/sensor.toml")
    };
    let fitted = configured();
    assert!(
        fitted.contains("archive_bytes = 777777777") && fitted.contains("budget_bytes = 88888888")
    );
    for entry in fs::read_dir(machine.path("data")).unwrap().flatten() {
        if entry.file_name().to_string_lossy().contains("limits") {
            fs::remove_file(entry.path()).unwrap();
        }
    }
    assert!(configured().contains(&format!("archive_bytes = {}", 64_u64 << 30)));
}

#[test]
fn a_protected_key_is_refused_with_the_way_to_open_it() {
    let machine = Machine::new();
    fs::write(machine.path("backup"), "age-encryption.org/v1\n").unwrap();
    fs::write(machine.path("key"), "age-encryption.org/v1\n-> scrypt").unwrap();
    assert!(machine.run("serve --data data --restore backup --identity key", 1).contains("age -d"));
}
