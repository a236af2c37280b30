//! A newcomer's first steps with `serve`: a capture that is uploaded.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;

use super::{Machine, Server};
use crate::harness::wait_until;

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
