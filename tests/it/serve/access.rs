//! `serve` under a flood of sign-ins, a stored login, and scheduled backups.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};

use age::secrecy::ExposeSecret;

use super::*;

/// Guesses as another client each time, so that no throttle spares the node the hash. Returns whether it was checked.
fn guess(address: &str, number: u32) -> bool {
    let body = format!("address={number}@example.org&password=guess&code=000000");
    let request = format!(
        "POST /console/sign-in/password HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\nx-forwarded-for: {}\r\n\
         content-length: {}\r\n\r\n{body}",
        std::net::Ipv4Addr::from(10 << 24 | number),
        body.len()
    );
    let (mut connection, mut answer) = (TcpStream::connect(address).unwrap(), String::new());
    connection.write_all(request.as_bytes()).unwrap();
    connection.read_to_string(&mut answer).unwrap();
    assert!(answer.starts_with("HTTP/1.1 401") || answer.starts_with("HTTP/1.1 503"), "{answer}");
    answer.starts_with("HTTP/1.1 401")
}

struct SetOnDrop<'a>(&'a AtomicBool);

impl Drop for SetOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Relaxed);
    }
}

#[test]
fn a_capture_is_ingested_while_a_hundred_sign_ins_wait() {
    let (machine, remote) = (Machine::new(), Machine::new());
    let (expected, server) = (remote.expected_events(), machine.serve("--listen 127.0.0.1:0"));
    let address = server.url().replace("http://", "");
    let (is_over, sent, checked) = (AtomicBool::new(false), AtomicU32::new(0), AtomicU32::new(0));
    std::thread::scope(|scope| {
        let _end = SetOnDrop(&is_over);
        for _ in 0..100 {
            scope.spawn(|| {
                while !is_over.load(Relaxed) {
                    checked.fetch_add(guess(&address, sent.fetch_add(1, Relaxed)).into(), Relaxed);
                }
            });
        }
        wait_until("the flood", || sent.load(Relaxed) > 100);
        let before = checked.load(Relaxed);
        replay_remotely(&server, &remote);
        server.await_events(expected);
        wait_until("further checked sign-ins", || checked.load(Relaxed) > before);
    });
    // A node names its first eight kinds of refusal at once, and counts the others.
    let entries = server.ask("audit list --what unauthorized");
    assert!((1..=8).contains(&entries.as_array().unwrap().len()), "{entries}");
    server.stop();
}

#[test]
fn a_stored_login_is_private_and_goes_only_to_its_server() {
    let (machine, other) = (Machine::new(), Machine::new());
    let (server, elsewhere) =
        (machine.serve("--listen 127.0.0.1:0"), other.serve("--listen 127.0.0.1:0"));
    assert!(
        machine
            .read("stdout")
            .contains(&format!("{}/console/sign-in/invitation?token=wmi_", server.url()))
    );
    let token = server.ask("credentials create --role viewer --for script");
    fs::write(machine.path("token"), token["token"].as_str().unwrap()).unwrap();
    let mut login = machine.command(&format!("login --server {} --with-token", server.url()));
    assert!(login.stdin(File::open(machine.path("token")).unwrap()).status().unwrap().success());
    assert_private(&machine.path("config/wardmesh"));

    for command in ["whoami".to_owned(), format!("whoami --server {}", server.url())] {
        assert!(machine.run(&command, 0).contains("script"), "{command}");
    }
    machine.run("sites list", 0);
    assert_eq!(server.ask("whoami")["name"], "admin");
    assert!(
        machine
            .run(&format!("whoami --server {}", elsewhere.url()), 4)
            .contains("token is required")
    );
    assert!(
        machine
            .run("login --server http://wardmesh.invalid", 2)
            .contains("could be read on the way")
    );
    machine.run("logout", 0);
    machine.run(&format!("whoami --server {}", server.url()), 4);

    server.stop();
    machine.serve("--listen 127.0.0.1:0").stop();
    assert!(!machine.read("stdout").contains("invitation"), "only a new folder gets a link");
}

#[test]
fn scheduled_backups_are_encrypted_pruned_watched_and_restored() {
    let machine = Machine::new();
    let key = age::pq::Identity::generate();
    fs::write(machine.path("key"), key.to_string().expose_secret()).unwrap();
    fs::write(machine.path("backups"), "a file is in the way").unwrap();
    let schedule = format!(
        "--backup-dir backups --backup-recipient {} --backup-every 1s --backup-keep 2 --backup-rollups",
        key.to_public()
    );
    let (expected, server) =
        (machine.expected_events(), machine.serve(&format!("{REPLAY} {schedule}")));
    let finding = || {
        server.ask("list findings --filter rule:backup-failing --filter status:open")[0]["values"]["title"][0].clone()
    };
    wait_until("the failure", || {
        finding().as_str().is_some_and(|title| title.contains("cannot create"))
    });
    server.await_events(expected);

    fs::remove_file(machine.path("backups")).unwrap();
    let files = || {
        let entries = fs::read_dir(machine.path("backups")).into_iter().flatten().flatten();
        let mut names: Vec<_> =
            entries.map(|entry| entry.file_name().into_string().unwrap()).collect();
        names.retain(|name| name.ends_with(".snapshot.age"));
        names.sort();
        names
    };
    wait_until("a backup", || !files().is_empty() && finding().is_null());
    fs::write(machine.path("backups/own.txt"), "kept").unwrap();
    let first = files().remove(0);
    wait_until("the first is deleted", || files().first().is_some_and(|oldest| *oldest > first));
    server.stop();
    assert!(
        machine.path("backups/own.txt").exists()
            && !machine.path(&format!("backups/{first}.rollups")).exists()
    );

    let backup = format!("backups/{}", files().remove(0));
    assert!(machine.run(&format!("snapshot verify {backup}"), 2).contains("--identity"));
    assert!(
        machine
            .run(&format!("snapshot verify {backup} --identity key -o json"), 0)
            .contains("\"rollups\": true")
    );
    fs::rename(machine.path("data/node/data"), machine.path("aside")).unwrap();
    machine.run(&format!("snapshot restore {backup} --identity key --data data/node/data"), 0);
    let restored = fs::read_dir(machine.path("data/node/data")).unwrap().flatten();
    assert!(
        restored
            .into_iter()
            .all(|entry| !entry.file_name().to_string_lossy().starts_with("decrypted"))
    );
    let server = machine.serve("--listen 127.0.0.1:0");
    server.await_events(expected);
    server.stop();
}
