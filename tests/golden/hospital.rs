//! The API of an in-memory cluster whose sensor has read a capture.

use std::fs;
use std::path::Path;

use serde_json::Value;
use tokio::runtime::Runtime;
use ureq::http::Request;
use wardmesh_api::http::LocalApi;
use wardmesh_cli::commands::vulnerabilities::advisories::files::documents;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::Action;

use crate::agreed::Agreed;

pub(crate) struct Hospital {
    api: LocalApi,
    agreed: Agreed,
    _runtime: Runtime,
}

impl Hospital {
    pub(crate) fn new(capture: Option<&Path>) -> Self {
        // A capture sets the time. Without one, it is 2026-01-01.
        let now = Timestamp::from_parts(if capture.is_some() { 1 } else { 1_767_225_600 }, 0);
        let (mut agreed, runtime) = (Agreed::at(&["ward"], now), Runtime::new().unwrap());
        capture.into_iter().for_each(|path| agreed.hear(path));
        Self { api: runtime.block_on(async { agreed.cluster.api() }), agreed, _runtime: runtime }
    }

    pub(crate) fn wait_a_minute(&mut self) {
        let later = self.agreed.cluster.state().at().plus(std::time::Duration::from_mins(1));
        self.agreed.cluster.advance(later);
        self.agreed.cluster.apply(Action::Tick);
    }

    /// Imports a document, or each one in a folder, and returns the answers.
    pub(crate) fn import(&self, path: &Path) -> Vec<Value> {
        let all = documents(&[path.to_owned()]).unwrap().into_iter();
        all.map(|path| self.call("POST", "advisories/import", fs::read(path).unwrap())).collect()
    }

    pub(crate) fn try_call(&self, method: &str, path: &str, body: Vec<u8>) -> Result<Value, Value> {
        let request = Request::builder().method(method).uri(format!("/api/v1/{path}"));
        let kind = if path.contains("/import") { "text/csv" } else { "application/json" };
        let request = request
            .header("host", "localhost")
            .header("content-type", kind)
            .header("if-match", "*");
        let response = self.api.call(request.body(body).unwrap()).unwrap();
        let answer = match &response.body()[..] {
            [] => Value::Null,
            body => serde_json::from_slice(body).unwrap(),
        };
        if response.status().is_success() { Ok(answer) } else { Err(answer) }
    }

    #[track_caller]
    pub(crate) fn call(&self, method: &str, path: &str, body: Vec<u8>) -> Value {
        self.try_call(method, path, body).unwrap_or_else(|answer| panic!("{path}: {answer}"))
    }

    pub(crate) fn get(&self, path: &str) -> Value {
        self.call("GET", path, Vec::new())
    }

    pub(crate) fn rows(&self, path: &str) -> Vec<Value> {
        self.get(path)["data"].as_array().unwrap().clone()
    }

    pub(crate) fn exposures(&self, filter: &str) -> Vec<Value> {
        self.rows(&format!("exposures?limit=1000{filter}"))
    }
}
