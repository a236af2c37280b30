//! A blocking client of the aggregator's HTTP API; knows requests and envelopes, no resource.
//!
//! Where one server cannot be reached the next is asked. A write goes to a second one only if the
//! first was never connected to: what was sent may have taken effect.

use std::fs::File;
use std::io::{ErrorKind, Seek};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use ureq::http::Response;
use ureq::{Agent, Proxy, RequestBuilder};

use crate::access::{Authorities, Consistency, Server};
use crate::failure::{Failure, Problem};

mod agent;
mod download;
#[cfg(feature = "sensor")]
mod local;
mod pages;
mod proxy;
#[cfg(test)]
mod tests;

use agent::{agent, is_distrusted};
pub use pages::{Page, Pages};
use proxy::Proxying;

/// Bytes of one answer at most: a page of 1,000 devices with all that is kept of each is below.
const ANSWER_MAX: u64 = 64 << 20;

/// Bytes of a request body that nginx accepts by default.
const USUAL_PROXY_LIMIT: usize = 1 << 20;

/// A longer body is sent only when the server asks for it, so that a refusal is read before the connection closes.
const UNASKED_BYTES_MAX: usize = 256 << 10;

/// A busy node decides on an upload within ten seconds.
const CONTINUE_WITHIN: Duration = Duration::from_secs(12);

const RAISE_LIMIT: &str = "raise its body size limit (nginx: client_max_body_size; ingress-nginx: \
    the proxy-body-size annotation), or name a node with --server";

/// Query parameters, in order; a name may come several times.
pub type Query = Vec<(&'static str, String)>;

/// Asks a cluster.
pub struct Client {
    agent: Agent,
    proxying: Proxying,
    servers: Vec<Server>,
    token: Option<String>,
    consistency: Option<Consistency>,
    timeout: Duration,
    /// Somebody can vouch for a server's certificate.
    trusts: bool,
    /// The token may be sent where others can read it.
    plain_token: bool,
    /// The server that answered last.
    current: AtomicUsize,
}

/// One request.
enum Ask<'a> {
    Get(&'a [(&'static str, String)]),
    Delete(&'a [(&'static str, String)]),
    Send(Method, Body<'a>),
}

/// How a body is sent.
#[derive(Clone, Copy)]
enum Method {
    Post,
    Put,
    Patch,
}

/// What is sent.
struct Body<'a> {
    content: Content<'a>,
    /// Its media type.
    kind: &'static str,
    /// The condition for the header `If-Match`.
    version: Option<&'a str>,
}

enum Content<'a> {
    Bytes(Vec<u8>),
    /// It is read while it is sent.
    File(&'a File),
}

impl Body<'_> {
    const fn bytes(kind: &'static str, bytes: Vec<u8>) -> Self {
        Self { content: Content::Bytes(bytes), kind, version: None }
    }

    fn json(value: &Value) -> Self {
        Self::bytes("application/json", value.to_string().into())
    }

    fn length(&self) -> usize {
        match &self.content {
            Content::Bytes(bytes) => bytes.len(),
            Content::File(file) => file.metadata().map_or(0, |file| file.len() as usize),
        }
    }
}

impl Ask<'_> {
    /// Whether something is to be changed, which may have happened although no answer came.
    const fn is_write(&self) -> bool {
        !matches!(self, Self::Get(_))
    }
}

/// Why a server gave no answer.
struct NoAnswer {
    cause: ureq::Error,
    /// Nothing was sent: it can be asked of another one.
    unsent: bool,
}

impl Client {
    /// A client of the servers, which are asked in this order. `consistency` goes with each read;
    /// `timeout` bounds one exchange.
    #[must_use]
    pub fn new(
        servers: Vec<Server>,
        token: Option<String>,
        consistency: Option<Consistency>,
        timeout: Duration,
    ) -> Self {
        let (agent, current) = (agent(timeout, None), AtomicUsize::new(0));
        let (trusts, plain_token) = (false, false);
        Self {
            agent,
            proxying: Proxying::default(),
            servers,
            token,
            consistency,
            timeout,
            trusts,
            plain_token,
            current,
        }
    }

    /// The same, which accepts certificates of these authorities.
    #[must_use]
    pub fn trusting(self, authorities: &Authorities) -> Self {
        Self { agent: agent(self.timeout, Some(authorities)), trusts: true, ..self }
    }

    /// The same, which sends its token also where others can read it.
    #[must_use]
    pub(crate) fn with_plain_token(self) -> Self {
        Self { plain_token: true, ..self }
    }

    /// `GET` of a path such as `/api/v1/cluster`, with query parameters.
    ///
    /// # Errors
    /// [`Failure`]: an error answer, no answer, or one that is no JSON.
    pub fn get(&self, path: &str, query: &[(&'static str, String)]) -> Result<Value, Failure> {
        self.ask(path, &Ask::Get(query))
    }

    /// `POST` of a JSON body; an empty answer is `null`.
    ///
    /// # Errors
    /// As for [`Client::get`].
    pub fn post(&self, path: &str, body: &Value) -> Result<Value, Failure> {
        self.ask(path, &Ask::Send(Method::Post, Body::json(body)))
    }

    /// `POST` of a table in CSV.
    ///
    /// # Errors
    /// As for [`Client::get`].
    pub fn post_csv(&self, path: &str, text: String) -> Result<Value, Failure> {
        self.post_bytes(path, "text/csv", text.into())
    }

    /// Sends a file of a media type with POST.
    pub(crate) fn post_bytes(
        &self,
        path: &str,
        kind: &'static str,
        bytes: Vec<u8>,
    ) -> Result<Value, Failure> {
        self.ask(path, &Ask::Send(Method::Post, Body::bytes(kind, bytes)))
    }

    /// The same for a regular file, which is never held in memory.
    pub(crate) fn post_file(
        &self,
        path: &str,
        kind: &'static str,
        file: &File,
    ) -> Result<Value, Failure> {
        let body = Body { content: Content::File(file), kind, version: None };
        self.ask(path, &Ask::Send(Method::Post, body))
    }

    /// `PUT` of a JSON body.
    ///
    /// # Errors
    /// As for [`Client::get`].
    pub fn put(&self, path: &str, body: &Value) -> Result<Value, Failure> {
        self.ask(path, &Ask::Send(Method::Put, Body::json(body)))
    }

    /// Sends a document of a media type with PUT.
    pub(crate) fn put_text(
        &self,
        path: &str,
        kind: &'static str,
        text: String,
    ) -> Result<Value, Failure> {
        self.ask(path, &Ask::Send(Method::Put, Body::bytes(kind, text.into())))
    }

    /// `DELETE` of a path, with query parameters.
    ///
    /// # Errors
    /// As for [`Client::get`].
    pub fn delete(&self, path: &str, query: &[(&'static str, String)]) -> Result<Value, Failure> {
        self.ask(path, &Ask::Delete(query))
    }

    /// `PATCH` by a JSON body of a thing that still has the version: a tag, or `*` for any.
    ///
    /// # Errors
    /// As for [`Client::get`]; where it has another version, a problem of status 412.
    pub fn patch(&self, path: &str, version: &str, body: &Value) -> Result<Value, Failure> {
        let body = Body { version: Some(version), ..Body::json(body) };
        self.ask(path, &Ask::Send(Method::Patch, body))
    }

    /// The pages of a list, until `limit` items were given.
    #[must_use]
    pub fn pages(&self, path: &str, query: Query, limit: usize) -> Pages<'_> {
        Pages::new(self, path.to_owned(), query, Some(limit))
    }

    /// Every item of a list, following its cursors. Also reads lists that take no `limit`.
    ///
    /// # Errors
    /// As for [`Client::get`].
    pub fn whole(&self, path: &str) -> Result<Page, Failure> {
        Pages::new(self, path.to_owned(), Query::new(), None).collect_items()
    }

    fn ask(&self, path: &str, ask: &Ask<'_>) -> Result<Value, Failure> {
        self.ask_for(path, ask, |server, response| read(server, response, ask))
    }

    /// Asks one server after the other until one gives an answer, which `take` makes something of.
    fn ask_for<T>(
        &self,
        path: &str,
        ask: &Ask<'_>,
        mut take: impl FnMut(&Server, Response<ureq::Body>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let first = self.current.load(Ordering::Relaxed);
        let (mut tried, mut cut_off) = (Vec::new(), None);
        for turn in 0..self.servers.len() {
            let at = (first + turn) % self.servers.len();
            let Some(server) = self.servers.get(at) else { break };
            self.check(server)?;
            let url = format!("{}{path}", server.as_str());
            let more = turn + 1 < self.servers.len();
            match self.route(server, &url, ask) {
                Ok(response) => {
                    let answer = take(server, response);
                    if more && another_may_know(&answer, ask) {
                        cut_off = answer.err();
                        continue;
                    }
                    self.current.store(at, Ordering::Relaxed);
                    return answer;
                }
                Err(NoAnswer { cause, unsent }) => {
                    if !unsent && (!more || ask.is_write()) {
                        return Err(broken(server, &cause, ask));
                    }
                    tried.push(format!("{}: {}", server.as_str(), why(&cause)));
                }
            }
        }
        Err(cut_off.unwrap_or_else(|| Failure::Unreachable { tried: tried.join("; ") }))
    }

    /// Whether a server may be asked: what is secret stays so, and somebody vouches for it.
    fn check(&self, server: &Server) -> Result<(), Failure> {
        if matches!(self.proxying, Proxying::Invalid) {
            return Err(Failure::Usage(
                "WARDMESH_PROXY: expected http://[USER:PASSWORD@]HOST:PORT".to_owned(),
            ));
        }
        let exposed = self.token.is_some() && !self.plain_token && !server.is_own_host();
        let why = match server.is_encrypted() {
            true if !self.trusts => {
                "name the authority that signed its certificate with --ca FILE; for a public one \
                 that is the system's list, such as /etc/ssl/certs/ca-certificates.crt"
            }
            false if exposed => {
                "the token could be read on the way: use https://, or --plain-token to send it all the same"
            }
            _ => return Ok(()),
        };
        Err(Failure::Usage(format!("{}: {why}", server.as_str())))
    }

    fn prepare<B>(&self, request: RequestBuilder<B>, proxy: Option<&Proxy>) -> RequestBuilder<B> {
        let mut request = request.header("Accept", "application/json");
        if let Some(token) = &self.token {
            request = request.header("Authorization", format!("Bearer {token}"));
        }
        match proxy {
            Some(proxy) => request.config().proxy(Some(proxy.clone())).build(),
            None => request,
        }
    }

    fn send(
        &self,
        url: &str,
        ask: &Ask<'_>,
        proxy: Option<&Proxy>,
    ) -> Result<Response<ureq::Body>, NoAnswer> {
        let sent = match ask {
            Ask::Get(query) => {
                let request = self.prepare(self.agent.get(url), proxy);
                let consistency = self.consistency.map(|wanted| ("consistency", wanted.as_str()));
                let query = query.iter().map(|(name, value)| (*name, value.as_str()));
                request.query_pairs(query.chain(consistency)).call()
            }
            Ask::Delete(query) => {
                let request = self.prepare(self.agent.delete(url), proxy);
                request
                    .query_pairs(query.iter().map(|(name, value)| (*name, value.as_str())))
                    .call()
            }
            Ask::Send(method, body) => {
                let request = match method {
                    Method::Post => self.agent.post(url),
                    Method::Put => self.agent.put(url),
                    Method::Patch => self.agent.patch(url),
                };
                let mut request = self.prepare(request, proxy);
                if let Some(version) = body.version {
                    request = request.header("If-Match", version);
                }
                if body.length() > UNASKED_BYTES_MAX {
                    let config = request.header("Expect", "100-continue").config();
                    request = config.timeout_await_100(Some(CONTINUE_WITHIN)).build();
                }
                let request = request.content_type(body.kind);
                match body.content {
                    Content::Bytes(ref bytes) => request.send(bytes),
                    Content::File(mut file) => {
                        file.rewind().map_err(ureq::Error::Io).and_then(|()| request.send(file))
                    }
                }
            }
        };
        sent.map_err(|cause| NoAnswer { unsent: is_unsent(&cause), cause })
    }
}

/// Whether an error came before a byte could be sent.
fn is_unsent(cause: &ureq::Error) -> bool {
    match cause {
        ureq::Error::Io(cause) if is_distrusted(cause) => true,
        ureq::Error::HostNotFound
        | ureq::Error::ConnectionFailed
        | ureq::Error::ConnectProxyFailed(_) => true,
        ureq::Error::Timeout(phase) => {
            matches!(phase, ureq::Timeout::Connect | ureq::Timeout::Resolve)
        }
        ureq::Error::Io(cause) if is_lookup(cause) => true,
        ureq::Error::Io(cause) => matches!(
            cause.kind(),
            ErrorKind::ConnectionRefused
                | ErrorKind::HostUnreachable
                | ErrorKind::NetworkUnreachable
                | ErrorKind::AddrNotAvailable
        ),
        _ => false,
    }
}

/// Whether the resolver did not know a name: the standard library has a text for it, no kind.
fn is_lookup(cause: &std::io::Error) -> bool {
    cause.to_string().starts_with("failed to lookup address information")
}

/// Why a server could not be asked, in words.
fn why(cause: &ureq::Error) -> String {
    match cause {
        ureq::Error::HostNotFound => "the name has no address".to_owned(),
        ureq::Error::Io(cause) if is_lookup(cause) => format!("the name has no address: {cause}"),
        ureq::Error::Io(cause) => cause.to_string(),
        ureq::Error::ConnectProxyFailed(answer) if answer.contains("407") => {
            "it needs a valid login (407), as in http://USER:PASSWORD@HOST:PORT".to_owned()
        }
        ureq::Error::ConnectProxyFailed(answer) if answer.contains("403") => {
            "it forbids CONNECT to this host or port (403)".to_owned()
        }
        other => other.to_string(),
    }
}

/// Whether another server may answer where this one cannot: a node that is cut off says 503.
fn another_may_know<T>(answer: &Result<T, Failure>, ask: &Ask<'_>) -> bool {
    let cut_off = matches!(answer, Err(Failure::Problem(problem)) if problem.status == 503);
    cut_off && !ask.is_write()
}

fn broken(server: &Server, cause: &ureq::Error, ask: &Ask<'_>) -> Failure {
    let (server, write) = (server.as_str().to_owned(), ask.is_write());
    // A proxy may send its 413 and close while the body is still being written.
    let was_cut = matches!(cause, ureq::Error::Io(cause)
        if matches!(cause.kind(), ErrorKind::BrokenPipe | ErrorKind::ConnectionReset));
    let cause = match ask {
        Ask::Send(_, sent) if was_cut && sent.length() > USUAL_PROXY_LIMIT => {
            format!(
                "{cause} while sending {} bytes; if a proxy is in the way, {RAISE_LIMIT}",
                sent.length()
            )
        }
        _ => cause.to_string(),
    };
    Failure::Broken { server, cause, write }
}

/// An answer's JSON, or the failure that it tells of.
fn read(
    server: &Server,
    mut response: Response<ureq::Body>,
    ask: &Ask<'_>,
) -> Result<Value, Failure> {
    let status = response.status().as_u16();
    let body = response.body_mut().with_config().limit(ANSWER_MAX).read_to_vec();
    let body = body.map_err(|cause| broken(server, &cause, ask))?;
    let good = (200..300).contains(&status);
    if good && body.is_empty() {
        return Ok(Value::Null);
    }
    let json = serde_json::from_slice::<Value>(&body);
    if good && let Ok(json) = json {
        return Ok(json);
    }
    let problem = json.as_ref().ok().and_then(|json| Problem::read(status, json));
    if let (413, None, Ask::Send(_, sent)) = (status, &problem, ask) {
        return Err(Failure::Other(anyhow::anyhow!(
            "a proxy in front of {} refused the request of {} bytes as too large (413): {RAISE_LIMIT}",
            server.as_str(),
            sent.length()
        )));
    }
    let foreign = || Failure::Foreign {
        server: server.as_str().to_owned(),
        status,
        cause: json.as_ref().err().map_or_else(|| "no problem".to_owned(), ToString::to_string),
    };
    Err(problem.map_or_else(foreign, |problem| Failure::Problem(Box::new(problem))))
}

/// The members of a merge patch (RFC 7396) that were given; an empty text takes away.
#[must_use]
pub fn patch<'a>(members: impl IntoIterator<Item = (&'static str, &'a Option<String>)>) -> Value {
    let value = |text: &str| if text.is_empty() { Value::Null } else { Value::from(text) };
    let given = members
        .into_iter()
        .filter_map(|(name, given)| given.as_deref().map(|text| (name.to_owned(), value(text))));
    Value::Object(given.collect())
}

/// A name as one part of a path: whatever it has in it leads nowhere else (RFC 3986 section 2.1).
#[must_use]
pub fn segment(name: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
    utf8_percent_encode(name, ESCAPED).to_string()
}
