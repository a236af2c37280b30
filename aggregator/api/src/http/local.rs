//! Calls the API in process, without a socket.

use std::io;
use std::io::Read;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::body::{BodyDataStream, Bytes};
use axum::extract::ConnectInfo;
use axum::http::{Request, Response};
use futures::StreamExt;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tower::ServiceExt;

use crate::backend::Backend;

/// The API's routes. Requests are authenticated and authorised like those from loopback.
#[derive(Clone)]
pub struct LocalApi {
    router: Router,
    runtime: Handle,
}

impl LocalApi {
    /// Requests run on the current Tokio runtime, which must be multi-threaded.
    pub fn new(backend: Arc<dyn Backend>) -> Self {
        Self::of(super::router(backend))
    }

    pub(crate) fn of(router: Router) -> Self {
        Self { router, runtime: Handle::current() }
    }

    /// Handles a `GET` without a token.
    ///
    /// # Errors
    /// The path is malformed, or the response body cannot be read.
    pub fn get(&self, path: &str) -> io::Result<Response<Vec<u8>>> {
        self.call(
            Request::get(path)
                .header("host", "localhost")
                .body(Vec::new())
                .map_err(io::Error::other)?,
        )
    }

    /// Handles a `POST` of JSON without a token.
    ///
    /// # Errors
    /// As for [`Self::get`].
    pub fn post(&self, path: &str, body: &serde_json::Value) -> io::Result<Response<Vec<u8>>> {
        let request = Request::post(path)
            .header("host", "localhost")
            .header("content-type", "application/json");
        self.call(request.body(body.to_string().into_bytes()).map_err(io::Error::other)?)
    }

    /// Handles one request. Blocks, so it must not be called from an async task.
    ///
    /// # Errors
    /// The response body cannot be read.
    pub fn call(&self, request: Request<Vec<u8>>) -> io::Result<Response<Vec<u8>>> {
        let (head, mut reader) = self.open(request).into_parts();
        let mut body = Vec::new();
        reader.read_to_end(&mut body)?;
        Ok(Response::from_parts(head, body))
    }

    /// Like [`Self::call`], but the body is made as it is read.
    pub fn open(&self, mut request: Request<Vec<u8>>) -> Response<impl Read + Send + Sync + use<>> {
        request.extensions_mut().insert(ConnectInfo(SocketAddr::from((Ipv4Addr::LOCALHOST, 0))));
        request.extensions_mut().insert(super::auth::Internal);
        let Ok(response) =
            self.runtime.block_on(self.router.clone().oneshot(request.map(Body::from)));
        let runtime = self.runtime.clone();
        response.map(|body| BodyReader {
            parts: Mutex::new(body.into_data_stream()),
            part: Bytes::new(),
            runtime,
        })
    }
}

struct BodyReader {
    parts: Mutex<BodyDataStream>,
    part: Bytes,
    runtime: Handle,
}

impl Read for BodyReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.part.is_empty() {
            match self.runtime.block_on(self.parts.get_mut().next()) {
                Some(part) => self.part = part.map_err(io::Error::other)?,
                None => return Ok(0),
            }
        }
        let taken = self.part.split_to(buffer.len().min(self.part.len()));
        (&*taken).read(buffer)
    }
}
