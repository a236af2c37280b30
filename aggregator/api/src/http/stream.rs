//! A request body that may be too long to hold, for a reader on a blocking thread.

use std::io::{self, Cursor, Read};

use axum::body::{Body, Bytes, HttpBody};
use axum::extract::{FromRequest, Request};
use futures::StreamExt;
use tokio::sync::mpsc;
use wardmesh_files::{FILE_BYTES_MAX, STREAM_BYTES_MAX};

use super::body::{TABLES, Table, check_type, incomplete, too_large};
use super::problem::Problem;
use super::unpacking::Turn;
use crate::Api;
use crate::access::principal::Principal;
use crate::query::Error;

/// Chunks that wait for the reader.
const CHUNKS_AHEAD: usize = 8;

pub(crate) enum LongFile {
    /// A short one arrives before it takes the node's turn, so a slow client delays nobody.
    Held(Bytes),
    Arriving(Body, Turn),
}

impl FromRequest<Api> for LongFile {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        let length = request.body().size_hint().exact();
        if length.is_some_and(|length| length <= FILE_BYTES_MAX as u64) {
            return Table::from_request(request, api).await.map(|Table(bytes)| Self::Held(bytes));
        }
        check_type(&request, TABLES)?;
        if length > Some(STREAM_BYTES_MAX) {
            return Err(too_large(STREAM_BYTES_MAX));
        }
        let caller = request.extensions().get().cloned().unwrap_or_else(Principal::anyone);
        Ok(Self::Arriving(request.into_body(), api.unpacking.turn(&caller).await?))
    }
}

impl LongFile {
    /// Receives the file while `work` reads it.
    pub(crate) async fn read_by<T, F: Future<Output = Result<T, Error>>>(
        self,
        work: impl FnOnce(Box<dyn Read + Send>) -> F,
    ) -> Result<T, Problem> {
        let (body, turn) = match self {
            Self::Held(bytes) => return Ok(work(Box::new(Cursor::new(bytes))).await?),
            Self::Arriving(body, turn) => (body, turn),
        };
        let (sender, chunks) = mpsc::channel(CHUNKS_AHEAD);
        let file = Received { chunks, rest: Some(Bytes::new()), _turn: turn };
        let (received, done) = tokio::join!(receive(body, sender), work(Box::new(file)));
        received?;
        Ok(done?)
    }
}

/// Sends `None` after the last chunk. It goes on if the reader has failed, since a client reads no answer before it has sent all.
async fn receive(body: Body, chunks: mpsc::Sender<Option<Bytes>>) -> Result<(), Problem> {
    let mut body = body.into_data_stream();
    let mut length = 0;
    while let Some(chunk) = body.next().await {
        let chunk = chunk.map_err(|_| incomplete())?;
        length += chunk.len() as u64;
        if length > STREAM_BYTES_MAX {
            return Err(too_large(STREAM_BYTES_MAX));
        }
        _ = chunks.send(Some(chunk)).await;
    }
    _ = chunks.send(None).await;
    Ok(())
}

struct Received {
    chunks: mpsc::Receiver<Option<Bytes>>,
    /// The unread part of the latest chunk; `None` at the end.
    rest: Option<Bytes>,
    _turn: Turn,
}

impl Read for Received {
    /// Fails if the request was cut off, so that half a file never counts as a whole one.
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.rest.as_ref().is_some_and(Bytes::is_empty) {
            self.rest = self.chunks.blocking_recv().ok_or(io::ErrorKind::UnexpectedEof)?;
        }
        let Some(rest) = &mut self.rest else { return Ok(0) };
        let part = rest.split_to(out.len().min(rest.len()));
        out[..part.len()].copy_from_slice(&part);
        Ok(part.len())
    }
}
