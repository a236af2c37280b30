//! A newcomer's first steps with `serve`: the tutorial, and a capture that is uploaded.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;

use super::{Machine, REPLAY, Server};
use crate::harness::{left_out, wait_until};

#[test]
fn the_tutorial_prints_what_it_shows() {
    let machine = Machine::new();
    machine.run("simulate -o ward.pcap", 0);
    fs::write(machine.path("advisory.json"), include_str!("../../../cli/demo/advisory.json"))
        .unwrap();
    let (expected, server) = (machine.expected_events(), machine.serve(REPLAY));
    server.await_events(expected);
    let blocks = include_str!("../../../docs/start/tutorial.md").split("```console").skip(1);
    let steps: Vec<_> = blocks
        .flat_map(|block| block.split("```").next().unwrap().split("\n$ wardmesh ").skip(1))
        .collect();
    assert_eq!(steps.len(), 9);
    for step in steps {
        let (command, shown) = step.split_once('\n').unwrap();
        if command.starts_with("patches verify")
            && Command::new("suricata").arg("-V").output().is_err()
        {
            left_out("the tutorial's 'patches verify'", "Suricata is not installed");
            continue;
        }
        let run = || {
            machine.run(
                &format!("{command} --server {} --token-file data/admin-token", server.url()),
                0,
            )
        };
        let has_all =
            |output: &str| shown.lines().all(|line| output.lines().any(|own| own == line));
        // Classes and matches follow their input within moments.
        if command.starts_with("devices list") {
            wait_until(command, || has_all(&run()));
        }
        let output = run();
        assert!(has_all(&output), "{command} printed:\n{output}");
    }
    server.stop();
}

fn upload(server: &Server<'_>, bytes: &[u8]) -> String {
    let (address, token) =
        (server.url().replace("http://", ""), server.machine.read("data/admin-token"));
    let (mut connection, mut answer) = (TcpStream::connect(&address).unwrap(), String::new());
    let head = format!(
        "POST /api/v1/captures HTTP/1.1\r\nhost: {address}\r\nauthorization: Bearer {}\r\nconnection: close\r\n\
         content-type: application/octet-stream\r\ncontent-length: {}\r\n\r\n",
        token.trim(),
        bytes.len()
    );
    connection.write_all(&[head.as_bytes(), bytes].concat()).unwrap();
    connection.read_to_string(&mut answer).unwrap();
    answer
}

#[test]
fn an_uploaded_capture_is_read_once_and_deleted() {
    let machine = Machine::new();
    let (expected, server) = (machine.expected_events(), machine.serve("--listen 127.0.0.1:0"));
    let refusal = upload(&server, b"Asset tag,Serial number\n1,2\n3,4\n5,6\n");
    assert!(refusal.contains("not a capture") && !refusal.contains("uploads/"), "{refusal}");
    let capture = fs::read(machine.path("ward.pcap")).unwrap();
    assert!(upload(&server, &capture).starts_with("HTTP/1.1 200"));
    server.await_events(expected);
    wait_until("the capture is known", || upload(&server, &capture).contains("\"known\""));
    assert_eq!(server.events(), expected);
    let mut kept = fs::read_dir(machine.path("data/uploads")).unwrap().flatten();
    assert!(kept.all(|file| file.path().extension().unwrap() == "result"));
    server.stop();
}
