//! An HTTP server on loopback that stands in for another system.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::JoinHandle;

use serde_json::Value;

pub(super) struct Request {
    pub(super) method: String,
    /// The path and the query.
    pub(super) target: String,
    pub(super) body: Value,
}

/// A response. `head` is its status, and any further lines.
pub(super) fn reply(head: &str, body: impl ToString) -> String {
    let body = body.to_string();
    format!("HTTP/1.1 {head}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

pub(super) struct StandIn<T> {
    pub(super) url: String,
    state: Arc<Mutex<T>>,
    server: Option<JoinHandle<()>>,
}

impl<T: Send + 'static> StandIn<T> {
    pub(super) fn start(state: T, answer: fn(&mut T, &Request) -> String) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let state = Arc::new(Mutex::new(state));
        let served = Arc::clone(&state);
        let server = std::thread::spawn(move || {
            for mut stream in listener.incoming().map(Result::unwrap) {
                let Some(request) = read(&stream) else { return };
                _ = stream.write_all(answer(&mut served.lock().unwrap(), &request).as_bytes());
            }
        });
        Self { url, state, server: Some(server) }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, T> {
        self.state.lock().unwrap()
    }
}

impl<T> Drop for StandIn<T> {
    /// A connection without a request stops the server.
    fn drop(&mut self) {
        drop(TcpStream::connect(self.url.trim_start_matches("http://")));
        _ = self.server.take().unwrap().join();
    }
}

fn read(stream: &TcpStream) -> Option<Request> {
    let mut reader = BufReader::new(stream);
    let head: Vec<_> =
        reader.by_ref().lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let mut words = head.first()?.split(' ').map(str::to_owned);
    let length = head
        .iter()
        .find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body).unwrap();
    Some(Request {
        method: words.next()?,
        target: words.next()?,
        body: serde_json::from_slice(&body).unwrap_or_default(),
    })
}
