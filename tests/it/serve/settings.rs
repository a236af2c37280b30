//! The set-up checklist of `serve`: a change is tested before it is stored, and needs no shell.

use std::io::Write;

use serde_json::json;

use super::browser::Person;
use super::lost_machine::new_key;
use super::*;

fn is_stored(path: &Path, secret: &str) -> bool {
    let in_file =
        fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(secret));
    in_file
        || fs::read_dir(path)
            .into_iter()
            .flatten()
            .flatten()
            .any(|entry| is_stored(&entry.path(), secret))
}

/// Adds the checklist's mail notification with a password, untested.
pub(super) fn add_mail(server: &Server<'_>) {
    server.post(
        "setup/machine",
        &json!({"change": "secret", "name": "mail-password", "value": "working"}),
    );
    let sink = json!({"name": "mail", "type": "email", "url": "smtp://127.0.0.1:1", "to": ["a@example.org"],
        "username": "clinic", "secret_file": "mail-password"});
    assert_eq!(server.post("sinks", &sink).status, 201);
}

#[test]
fn a_refused_change_keeps_the_working_settings_and_stores_no_secret() {
    let machine = Machine::new();
    let server = machine.serve(LISTEN);
    let person = Person::enrol(&server);
    new_key(&machine);
    let private = machine.read("key");
    let folder = machine.path("data/node/data/bk").display().to_string();
    for secret in [private.as_str(), "a-password-in-the-wrong-field"] {
        let refusal = person.set_up(&server, "backups", &[("dir", &folder), ("recipient", secret)]);
        assert!(refusal.status >= 400 && !refusal.text().contains(secret));
        assert!(!is_stored(&machine.path("data"), secret));
        assert!(
            !machine.run(&format!("snapshot save file --recipient {secret}"), 2).contains(secret)
        );
    }
    assert_eq!(
        server.get("audit?what=setup")["data"][0]["about"],
        "refused: a change of the backups"
    );
    assert!(
        person
            .set_up(&server, "backups", &[("dir", "/proc/backup")])
            .text()
            .contains("ReadWritePaths=-/proc/backup")
    );
    let public = new_key(&machine);
    let refusal = person.set_up(&server, "backups", &[("dir", "relative"), ("recipient", &public)]);
    assert!(
        refusal.status >= 400 && refusal.text().contains(&public),
        "the form keeps a public key"
    );
    let used = machine.path("used");
    fs::create_dir(&used).unwrap();
    fs::write(used.join("wardmesh-2020-01-05T021700Z.snapshot"), "").unwrap();
    let refusal = person.set_up(&server, "backups", &[("dir", &used.display().to_string())]);
    assert!(refusal.text().contains("backups of another server"));
    assert!(server.get("setup")["machine"]["backup_dir"].is_null());
    person.set_up(&server, "backups", &[("dir", &folder)]);
    wait_until("the warning", || {
        server.ask("doctor").to_string().contains("inside the data folder")
    });

    add_mail(&server);
    let typo = [
        ("url", "smtp://127.0.0.1:2"),
        ("to", "b@example.org"),
        ("username", "clinic"),
        ("password", "mistyped"),
    ];
    assert_eq!(person.set_up(&server, "mail", &typo).status, 502);
    assert_eq!(server.ask("sinks list")[0]["to"], json!(["a@example.org"]));
    assert_eq!(machine.read("data/sink-secrets/mail-password"), "working");
    assert!(!is_stored(&machine.path("data"), "mistyped"));
}

#[test]
fn a_secret_that_passes_its_test_is_stored_in_its_file_alone() {
    let machine = Machine::new();
    let server = machine.serve(LISTEN);
    let receiver = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let sink = json!({"name": "desk", "type": "alertmanager", "url": format!("http://{}", receiver.local_addr().unwrap()),
        "secret_file": "desk", "secret": "new-token"});
    let received = std::thread::spawn(move || {
        let (mut stream, _) = receiver.accept().unwrap();
        stream
            .write_all(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n")
            .unwrap();
        std::io::read_to_string(stream).unwrap()
    });
    let answer = server.post("sinks", &sink);
    assert_eq!(answer.status, 201, "{}", answer.text());
    assert!(received.join().unwrap().contains("new-token"));
    assert_eq!(machine.read("data/sink-secrets/desk"), "new-token");
    assert!(!is_stored(&machine.path("data/node"), "new-token"));

    let feed = json!({"name": "isac", "type": "taxii", "url": "https://127.0.0.1:1/api1/collections/c/", "secret": "feed-token"});
    let answer = server.post("connectors", &feed);
    assert_eq!(answer.status, 201, "{}", answer.text());
    assert_eq!(machine.read("data/sink-secrets/connector-isac"), "feed-token");
    assert!(!is_stored(&machine.path("data/node"), "feed-token"));
}

#[test]
fn the_recovery_file_needs_a_second_factor_and_each_access_after_its_set_up_is_a_finding() {
    let machine = Machine::new();
    let server = machine.serve(LISTEN);
    let person = Person::enrol(&server);
    let key = new_key(&machine);
    let backups = json!({"change": "backups", "dir": machine.path("backups"), "recipient": key});
    assert_eq!(server.post("setup/machine", &backups).json()["recovery_recipients"], json!([]));
    assert_eq!(
        server.post("setup/machine", &json!({"change": "recovery", "recipient": key})).status,
        403
    );
    assert_eq!(person.set_up(&server, "recovery", &[("recipient", &key)]).status, 303);
    wait_until("the file", || machine.path("backups/recovery-wardmesh.age").exists());
    assert_eq!(server.post("setup/recovery-file", &json!({})).status, 403);
    fs::write(machine.path("downloaded"), person.set_up(&server, "recovery-file", &[]).bytes)
        .unwrap();
    let accesses =
        || server.ask("list findings --filter rule:recovery-file-access").as_array().unwrap().len();
    assert_eq!(accesses(), 0);
    person.set_up(&server, "recovery-file", &[]);
    person.set_up(&server, "recovery", &[("recipient", &key)]);
    assert_eq!(accesses(), 2);
    let folder = machine.path("backups").display().to_string();
    assert_eq!(server.post("setup/machine", &backups).status, 200, "nothing changes");
    let kept = server.post("setup/machine", &json!({"change": "backups", "dir": folder})).json();
    assert_eq!(kept["backup_recipients"], json!([key]), "an empty field drops no encryption");
    let other = format!("{folder}-2");
    assert_eq!(
        server.post("setup/machine", &json!({"change": "backups", "dir": other})).status,
        403
    );
    assert_eq!(person.set_up(&server, "backups", &[("dir", &other)]).status, 303);
    assert_eq!(accesses(), 3);
    server.ask("snapshot save backup");
    machine.run(
        "serve --data new --restore backup --recovery downloaded --identity key --no-start",
        0,
    );
    assert_eq!(machine.read("new/admin-token"), machine.read("data/admin-token"));
}

#[test]
fn the_checklist_names_the_site_and_tightens_access() {
    let machine = Machine::new();
    let server = machine.serve(REPLAY);
    let person = Person::enrol(&server);
    wait_until("the sensor", || server.ask("sensors list")[0]["state"] == "online");
    let coverage = person.open(&server, "/console/coverage").text();
    assert!(
        coverage.contains("Not capturing: choose an interface")
            && !coverage.contains("site reporting")
    );
    assert!(person.open(&server, "/console/setup").text().contains("id=\"site\" aria-current"));
    person.set_up(&server, "site", &[("site", "local"), ("title", "Harbour Clinic")]);
    assert_eq!(server.ask("sites list")[0]["title"], "Harbour Clinic");

    add_mail(&server);
    assert_eq!(
        server.post("setup/machine", &json!({"change": "access", "require_mfa": true})).status,
        403
    );
    for refused in [
        ("idle_timeout", "1s"),
        ("idle_timeout", "99d"),
        ("allowed_networks", "10.0.0.0/8"),
        ("bindings", "mail-password=example.org"),
    ] {
        assert!(person.set_up(&server, "access", &[refused]).status >= 400, "{refused:?}");
        assert!(!machine.path("data/console.toml").exists());
    }
    let tighten = |binding: &str| {
        let fields = [
            ("require_mfa", "on"),
            ("idle_timeout", "15m"),
            ("allowed_networks", "127.0.0.0/8"),
            ("bindings", binding),
        ];
        assert!(person.set_up(&server, "access", &fields).text().contains("restarting"));
        wait_until("the restart", || {
            server.get("access?consistency=leader")["secret_hosts"] == json!([binding])
        });
        server.get("access")["recommendations"].to_string()
    };
    let risks = tighten("mail=127.0.0.1");
    assert!(risks.contains("the binding of mail "), "{risks}");
    assert_eq!(tighten("mail-password=127.0.0.1"), "[]");
    server.stop();
}

#[test]
fn the_checklist_opens_the_console_with_the_hospitals_certificate() {
    if !on_a_network(
        "serve::settings::the_checklist_opens_the_console_with_the_hospitals_certificate",
    ) {
        return;
    }
    lay_wire();
    let machine = Machine::new();
    let server = machine.serve("");
    let person = Person::enrol(&server);
    let hospital = wardmesh_common::tls::authority::Authority::new("hospital").unwrap();
    let now = wardmesh_common::clock::now();
    let day = std::time::Duration::from_hours(24);
    let issue = |until| {
        let validity = wardmesh_common::tls::Validity { from: now.minus(2 * day), until };
        hospital.issue_server(&["127.0.0.2".to_owned()], validity).unwrap()
    };
    let (chain, key) = issue(now.plus(90 * day));
    let (expired, other_key) = issue(now.minus(day));
    for refused in [&chain, &expired] {
        let answer = person.set_up(
            &server,
            "certificate",
            &[("chain", refused), ("secret_key", &other_key)],
        );
        assert!(answer.status >= 400 && !answer.text().contains("PRIVATE KEY"));
        assert!(!machine.path("data/https.pem").exists());
    }
    assert!(
        person.set_up(&server, "network", &[("host", "192.0.2.9")]).text().contains("is not among")
    );
    let answers_with = |ca: &str| {
        let line = format!(
            "sites list --server https://127.0.0.2:8443 --token-file data/admin-token --ca {ca}"
        );
        machine.command(&line).output().unwrap().status.success()
    };
    assert!(
        person
            .set_up(&server, "network", &[("host", "127.0.0.2")])
            .text()
            .contains("https://127.0.0.2:8443")
    );
    wait_until("HTTPS", || answers_with("data/authority/api-ca.pem"));
    server.stop();

    // The flag wins over the choice, which returns without it.
    let server = machine.serve("--listen 127.0.0.1");
    assert_eq!(
        person.set_up(&server, "certificate", &[("chain", &chain), ("secret_key", &key)]).status,
        200
    );
    server.stop();
    fs::write(
        machine.path("ca.pem"),
        wardmesh_common::tls::authority::to_pem(&hospital.accepted()),
    )
    .unwrap();
    fs::rename(machine.path("data/https.pem"), machine.path("aside")).unwrap();
    let server = machine.serve("");
    assert!(server.failures().contains("https.pem"), "{}", server.failures());
    fs::rename(machine.path("aside"), machine.path("data/https.pem")).unwrap();
    wait_until("the hospital's certificate", || answers_with("ca.pem"));
}

#[test]
fn a_failing_daily_update_is_a_failed_check_and_a_finding() {
    let machine = Machine::new();
    let closed = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let server =
        machine.serve(&format!("{LISTEN} --update-advisories=--kev-url=http://{closed}/kev.json"));
    wait_until("the check", || server.failures().contains("feeds: the vulnerability feeds cannot"));
    wait_until("the finding", || {
        server.ask("list findings --filter rule:feeds-failing")[0]["values"]["status"][0] == "open"
    });
}

#[test]
fn a_hangup_without_a_terminal_leaves_the_server_running() {
    let machine = Machine::new();
    let mut command = Command::new("setsid");
    let own = machine.command(&format!("serve --data data {LISTEN}"));
    command.arg(own.get_program()).args(own.get_args()).current_dir(machine.path(""));
    command
        .env(wardmesh_common::shutdown::UNTIL_STDIN_CLOSES, "1")
        .stdin(std::process::Stdio::piped());
    command.stdout(File::create(machine.path("stdout")).unwrap());
    command.stderr(File::create(machine.path("stderr")).unwrap());
    let mut server = Server { machine: &machine, process: command.spawn().unwrap() };
    wait_until("the banner", || machine.read("stdout").contains("--token-file"));
    let id = server.process.id().to_string();
    assert!(Command::new("sh").args(["-c", "kill -HUP $0", &id]).status().unwrap().success());
    server.ask("snapshot save backup");
    assert!(machine.path("backup").exists() && server.process.try_wait().unwrap().is_none());
    server.stop();
}
