//! Reads the rest of a request body that its handler did not need.
//!
//! If such a body has not arrived yet, hyper closes the connection after the response. The late bytes then reset it,
//! which cuts a long response short. So a short rest is read first; after a long one, the response announces the close.

use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes, HttpBody, to_bytes};
use axum::http::{HeaderValue, Request, header};
use axum::response::Response;
use hyper::body::{Frame, Incoming, SizeHint};
use tower::ServiceExt;

const REST_BYTES_MAX: usize = 256 << 10;
const REST_WITHIN: Duration = Duration::from_secs(1);

/// A body that outlives its handler.
struct Lent(Arc<Mutex<Incoming>>);

impl HttpBody for Lent {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        Pin::new(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner)).poll_frame(context)
    }

    fn size_hint(&self) -> SizeHint {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).size_hint()
    }
}

pub(super) async fn respond(router: Router, request: Request<Incoming>) -> Response {
    let (head, body) = request.into_parts();
    if body.is_end_stream() {
        let Ok(response) = router.oneshot(Request::from_parts(head, body)).await;
        return response;
    }
    let (waits, body) = (head.headers.contains_key(header::EXPECT), Arc::new(Mutex::new(body)));
    let Ok(mut response) = router.oneshot(Request::from_parts(head, Lent(Arc::clone(&body)))).await;
    let is_read = match Arc::into_inner(body).and_then(|body| body.into_inner().ok()) {
        Some(rest) if rest.is_end_stream() => true,
        // Reading would ask a waiting client for the body that was just refused.
        Some(rest) if !waits && rest.size_hint().lower() <= REST_BYTES_MAX as u64 => {
            let reading = to_bytes(Body::new(rest), REST_BYTES_MAX);
            tokio::time::timeout(REST_WITHIN, reading).await.is_ok_and(|read| read.is_ok())
        }
        _ => false,
    };
    if !is_read {
        response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use axum::routing::post;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::{TcpListener, TcpStream};
    use tokio::sync::Notify;

    use super::*;

    /// Sends `rest` and a second request after the handler of the first has run. Returns the responses.
    async fn exchange(headers: &str, rest: Option<&str>) -> String {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
        let mut stream = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let handled = Arc::new(Notify::new());
        let notify = Arc::clone(&handled);
        let router = Router::new().route("/", post(async move || notify.notify_one()));
        let server =
            tokio::spawn(crate::http::serve(listener, None, router, std::future::pending()));
        stream.write_all(format!("POST / HTTP/1.1\r\n{headers}\r\n\r\n").as_bytes()).await.unwrap();
        handled.notified().await;
        if let Some(rest) = rest {
            let second = format!("{rest}POST / HTTP/1.1\r\nconnection: close\r\n\r\n");
            stream.write_all(second.as_bytes()).await.unwrap();
        }
        let mut responses = String::new();
        stream.read_to_string(&mut responses).await.unwrap();
        server.abort();
        responses
    }

    #[tokio::test]
    async fn a_late_body_that_nobody_reads_leaves_the_connection_open() {
        for (headers, rest) in
            [("content-length: 2", "{}"), ("transfer-encoding: chunked", "2\r\n{}\r\n0\r\n\r\n")]
        {
            let responses = exchange(headers, Some(rest)).await;
            assert_eq!(responses.matches("200 OK").count(), 2, "{responses}");
        }
    }

    #[tokio::test]
    async fn a_body_that_is_long_absent_or_unasked_ends_the_connection_with_notice() {
        for headers in [
            "content-length: 1000000",
            "content-length: 2",
            "content-length: 2\r\nexpect: 100-continue",
        ] {
            let response = exchange(headers, None).await;
            assert!(response.starts_with("HTTP/1.1 200"), "{response}");
            assert!(response.contains("connection: close"), "{response}");
        }
    }
}
