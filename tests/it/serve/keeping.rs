//! Under default settings, the plain command loses nothing and leaks nothing.

use std::fs;

use serde_json::json;

use super::browser::Person;
use super::settings::add_mail;
use super::{LISTEN, Machine, Server, replay, replay_remotely};
use crate::harness::wait_until;

fn latest_backup(machine: &Machine) -> String {
    let files = || {
        fs::read_dir(machine.path("backups")).into_iter().flatten().map(|file| file.unwrap().path())
    };
    let latest =
        || files().filter(|file| file.extension().is_some_and(|ending| ending == "rollups")).max();
    wait_until("a backup with its history", || latest().is_some());
    latest().unwrap().with_extension("").display().to_string()
}

#[test]
fn the_checklist_makes_a_key_and_a_restore_keeps_later_revocations() {
    let [old, new] = [(); 2].map(|()| Machine::new());
    let server = old.serve(LISTEN);
    let person = Person::enrol(&server);
    let [revoked, _] = ["revoked", "kept"].map(|name| {
        let credential =
            server.post("credentials", &json!({"name": name, "role": "viewer"})).json();
        fs::write(old.path(name), credential["token"].as_str().unwrap()).unwrap();
        credential["id"].as_str().unwrap().to_owned()
    });
    person.set_up(&server, "backups", &[("dir", &old.path("backups").display().to_string())]);
    let backup = latest_backup(&old);
    let is_done =
        || person.open(&server, "/console/setup").text().contains("class=\"good\" id=\"backups\"");
    wait_until("the fault", || server.failures().contains("key is only on this machine"));
    assert!(backup.ends_with(".snapshot.age") && !is_done());
    assert_eq!(server.post("setup/backup-key", &json!({})).status, 403);
    assert!(
        person.set_up(&server, "backup-key-saved", &[]).text().contains("Download the key first")
    );
    fs::write(new.path("key"), person.set_up(&server, "backup-key", &[]).bytes).unwrap();
    person.set_up(&server, "backup-key-saved", &[]);
    wait_until("the step", is_done);
    assert!(!old.path("data/backup-key.txt").exists());

    let listed = || {
        let mut files = fs::read_dir(old.path("backups")).unwrap().map(|file| file.unwrap().path());
        files
            .find(|file| file.file_name().unwrap().to_string_lossy().starts_with("revocations-"))
            .map(|file| fs::read(file).unwrap())
    };
    wait_until("the list of revocations", || listed().is_some());
    let before = listed();
    server.ask(&format!("credentials revoke {revoked} --yes"));
    wait_until("the revocation is backed up", || listed() != before);
    drop(server);
    let check = |server: &Server<'_>| {
        for (name, code) in [("kept", 0), ("revoked", 4)] {
            old.run(&format!("sites list --server {} --token-file {name}", server.url()), code);
        }
    };
    check(&new.serve(&format!("{LISTEN} --restore {backup} --identity key")));
    assert!(new.read("stderr").contains("the token 'revoked' stays revoked"));

    // Without those lists, the replaced data tells the same.
    for folder in ["backups", "data"] {
        let files = fs::read_dir(old.path(folder)).unwrap().flatten();
        let lists =
            files.filter(|file| file.file_name().to_string_lossy().starts_with("revocations-"));
        lists.for_each(|file| fs::remove_file(file.path()).unwrap());
    }
    fs::rename(old.path("data/node/data"), old.path("data/node/data.old")).unwrap();
    old.run(
        &format!(
            "snapshot restore {backup} --identity {} --data data/node/data",
            new.path("key").display()
        ),
        0,
    );
    check(&old.serve(LISTEN));
}

#[test]
fn a_list_of_revocations_that_cannot_be_written_is_a_fault() {
    let machine = Machine::new();
    let server = machine.serve(LISTEN);
    let list = || {
        let mut files =
            fs::read_dir(machine.path("data")).unwrap().map(|file| file.unwrap().path());
        files.find(|file| file.file_name().unwrap().to_str().unwrap().starts_with("revocations-"))
    };
    wait_until("the list of revocations", || list().is_some());
    let list = list().unwrap();
    let is_reported = || {
        server.post("sites", &json!({"site": "north", "title": "North"}));
        server.failures().contains("revoked access back")
    };
    wait_until("a folder in its place", || {
        fs::remove_file(&list).and_then(|()| fs::create_dir(&list)).is_ok()
    });
    wait_until("the fault", is_reported);
    fs::remove_dir(&list).unwrap();
    wait_until("its end", || !is_reported());
}

#[test]
fn a_schedule_without_a_key_goes_on_unencrypted() {
    let machine = Machine::new();
    machine.serve(LISTEN).stop();
    fs::create_dir(machine.path("backups")).unwrap();
    fs::write(machine.path("backups/wardmesh-2020-01-05T021700Z.snapshot"), "").unwrap();
    let _server = machine.serve(&format!("{LISTEN} --backup-dir backups"));
    assert!(
        latest_backup(&machine).ends_with(".snapshot")
            && !machine.path("data/backup-key.txt").exists()
    );
}

#[test]
fn a_secret_stays_with_its_host_until_it_is_entered_again() {
    let machine = Machine::new();
    let server = machine.serve(LISTEN);
    add_mail(&server);
    server.ask("sinks remove mail");
    let sink = json!({"name": "siem", "type": "splunk", "url": "http://127.0.0.2:1", "secret_file": "mail-password"});
    let feed = json!({"name": "isac", "type": "taxii", "url": "https://127.0.0.2:1/api1/collections/c/", "secret_file": "mail-password"});
    for (path, body) in [("sinks", &sink), ("connectors", &feed)] {
        let refusal = server.post(path, body).text();
        assert!(refusal.contains("mail-password is bound to 127.0.0.1"), "{refusal}");
    }
    wait_until("the secret counts as entered again", || {
        fs::write(machine.path("data/sink-secrets/mail-password"), "another").unwrap();
        server.post("sinks", &sink).status == 201
    });
}

#[test]
fn a_refused_form_changes_nothing() {
    let machine = Machine::new();
    let server = machine.serve(LISTEN);
    let person = Person::enrol(&server);
    add_mail(&server);
    let schedule = |to, every| {
        let fields = [("name", "Board"), ("list", "report"), ("to", to), ("every", every)];
        let status = person.submit(&server, "work-items/views", &fields).status;
        let sinks = server.ask("sinks list");
        let own = sinks.as_array().unwrap().iter().filter(|sink| sink["name"] != "mail");
        (
            status,
            Vec::from_iter(own.map(|sink| sink["to"][0].as_str().unwrap().to_owned())).join(" "),
        )
    };
    assert_eq!(schedule("board@example.org", "monday"), (303, "board@example.org".to_owned()));
    let (status, recipients) = schedule("other@example.org", "never ever");
    assert!(status >= 400 && recipients == "board@example.org", "{status} {recipients}");
    assert_eq!(schedule("chair@example.org", "monday"), (303, "chair@example.org".to_owned()));

    let own = server.get("people")["data"][0]["id"].as_str().unwrap().to_owned();
    let refusal = person
        .submit(&server, &format!("admin/people/{own}"), &[("name", "IT lead"), ("role", "viewer")])
        .text();
    assert!(refusal.contains("only administrator"), "{refusal}");

    server.ask("sites add annex");
    let token = format!("Bearer {}", machine.read("data/admin-token").trim());
    let upload = ureq::post(format!("{}/api/v1/captures?site=annex", server.url()))
        .header("authorization", token);
    let answer = upload
        .content_type("application/octet-stream")
        .send(&fs::read(machine.path("ward.pcap")).unwrap()[..]);
    assert!(matches!(answer, Err(ureq::Error::StatusCode(409))), "{answer:?}");
}

#[test]
fn a_pipe_gets_every_row_and_a_capture_counts_once() {
    let [machine, remote] = [(); 2].map(|()| Machine::new());
    let server = machine.serve(LISTEN);
    replay_remotely(&server, &remote);
    replay(&remote, "");
    server.await_events(remote.expected_events());

    let rows = String::from_iter((0..1_500).map(|tag| format!("P-{tag}\n")));
    fs::write(machine.path("list.csv"), format!("asset_tag\n{rows}")).unwrap();
    server.ask("devices import list.csv");
    let line =
        format!("list devices -o csv --server {} --token-file data/admin-token", server.url());
    assert_eq!(machine.run(&line, 0).lines().filter(|row| row.contains("P-")).count(), 1_500);
}
