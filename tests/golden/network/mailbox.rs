//! Delivers the mail of a cluster over SMTP to a server on loopback, as its leader would.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, channel};
use std::thread::JoinHandle;

use serde_json::{Value, json};
use wardmesh_connectors::sinks::Environment;
use wardmesh_connectors::sinks::transport::Sender;
use wardmesh_connectors::sinks::worker::Worker;
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::detection::sinks::Sink;

use super::cluster::Cluster;

pub(super) struct Mailbox {
    worker: Worker,
    sender: Sender,
    address: String,
    received: Receiver<String>,
    server: Option<JoinHandle<()>>,
}

/// One session. `None` if the client said nothing.
fn serve(mut stream: &TcpStream, deliver: impl Fn(String)) -> Option<()> {
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    _ = stream.write_all(b"220 ready\r\n");
    let mut line = lines.next()?;
    while line != "QUIT" {
        if line == "DATA" {
            _ = stream.write_all(b"354 go on\r\n");
            let text = Vec::from_iter(lines.by_ref().take_while(|line| line != ".")).join("\n");
            // Undoes the folding of headers and of quoted-printable text.
            deliver(text.replace("=\n", "").replace("\n ", " "));
        }
        _ = stream.write_all(b"250 ok\r\n");
        line = lines.next().unwrap_or_else(|| "QUIT".to_owned());
    }
    _ = stream.write_all(b"221 bye\r\n");
    Some(())
}

impl Mailbox {
    /// Adds a mail sink with some further settings.
    pub(super) fn of(cluster: &Cluster, mut sink: Value) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let (deliver, received) = channel();
        let server = std::thread::spawn(move || {
            for stream in listener.incoming().map(Result::unwrap) {
                if serve(&stream, |mail| _ = deliver.send(mail)).is_none() {
                    return;
                }
            }
        });
        sink["name"] = "mail".into();
        sink["type"] = "email".into();
        sink["url"] = format!("smtp://{address}").into();
        sink["to"] = json!(["security@example.org"]);
        cluster.post("sinks", &sink);
        let sink = Sink::all(&cluster.offline.state()).next().unwrap().clone();
        Self {
            worker: Worker::new(&sink, "https://wardmesh.example".to_owned()),
            sender: Sender::new(Environment::default(), sink.tenant, sink.settings),
            address,
            received,
            server: Some(server),
        }
    }

    /// The mail since the last call, with its headers.
    pub(super) fn fetch(&mut self, cluster: &Cluster) -> Vec<String> {
        // The first step gathers a digest, and the second sends it.
        for _ in 0..2 {
            self.worker.step(|| cluster.offline.state(), |batch| self.sender.send(batch));
        }
        assert_eq!(self.worker.progress.failure, None);
        self.received.try_iter().collect()
    }
}

pub(super) fn subject(mail: &str) -> &str {
    mail.lines().find_map(|line| line.strip_prefix("Subject: ")).unwrap()
}

impl Drop for Mailbox {
    fn drop(&mut self) {
        drop(TcpStream::connect(&self.address));
        _ = self.server.take().unwrap().join();
    }
}
