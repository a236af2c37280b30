//! Calls the API in process, without a socket.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::ConnectInfo;
use axum::http::{Request, Response};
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
    #[doc(hidden)]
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
    pub fn call(&self, mut request: Request<Vec<u8>>) -> io::Result<Response<Vec<u8>>> {
        request.extensions_mut().insert(ConnectInfo(SocketAddr::from((Ipv4Addr::LOCALHOST, 0))));
        self.runtime.block_on(async {
            let Ok(response) = self.router.clone().oneshot(request.map(Body::from)).await;
            let (head, body) = response.into_parts();
            let body = to_bytes(body, usize::MAX).await.map_err(io::Error::other)?;
            Ok(Response::from_parts(head, body.into()))
        })
    }
}
