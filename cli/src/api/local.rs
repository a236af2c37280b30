//! A client of an API that runs in this process.

use std::io::Read;
use std::time::Duration;

use ureq::http::{Request, Response};
use ureq::middleware::{Middleware, MiddlewareNext};
use ureq::{Agent, Body, SendBody};
use wardmesh_api::http::LocalApi;

use super::Client;
use crate::access::Server;

/// Answers every request itself, so the agent never connects.
struct InProcess(LocalApi);

impl Middleware for InProcess {
    fn handle(
        &self,
        request: Request<SendBody>,
        _: MiddlewareNext,
    ) -> Result<Response<Body>, ureq::Error> {
        let (head, body) = request.into_parts();
        let mut bytes = Vec::new();
        body.into_reader().read_to_end(&mut bytes)?;
        let response = self.0.open(Request::from_parts(head, bytes));
        Ok(response.map(|body| Body::builder().reader(body)))
    }
}

impl Client {
    /// A client that opens no socket. Only the API's own time limit applies.
    pub(crate) fn in_process(api: LocalApi, token: Option<String>) -> Self {
        let config = Agent::config_builder().http_status_as_error(false).middleware(InProcess(api));
        let servers = vec![Server::local("localhost")];
        Self { agent: config.build().new_agent(), ..Self::new(servers, token, None, Duration::MAX) }
    }
}
