//! The flags of every command that asks a cluster: where, as whom, how fresh, in which form.

use std::io::{self, BufRead, Write};
use std::net::IpAddr;
use std::str::FromStr;
use std::time::Duration;

use clap::{Args, ValueEnum};
use wardmesh_common::text::visible;

use crate::api::Client;
use crate::failure::Failure;
use crate::output::Format;

mod files;
pub(crate) mod stored;

pub use files::{Authorities, TokenFile};

/// Where to ask, as whom, how fresh, in which form. Given after the command's name.
#[derive(Args, Clone, Debug)]
pub struct Access {
    /// Connect to this API URL; list several for failover (comma-separated or repeated)
    ///
    /// Set `WARDMESH_PROXY` to connect through an HTTP proxy. Otherwise `HTTPS_PROXY` is used for an
    /// HTTPS server that cannot be reached directly.
    #[arg(
        long,
        value_name = "URL",
        env = "WARDMESH_SERVER",
        global = true,
        value_delimiter = ',',
        default_value = "http://127.0.0.1:8443",
        help_heading = "Connection"
    )]
    pub server: Vec<Server>,
    /// Verify servers with this CA certificate (PEM); required for HTTPS
    #[arg(
        long,
        value_name = "FILE",
        env = "WARDMESH_CA",
        global = true,
        help_heading = "Connection"
    )]
    pub ca: Option<Authorities>,
    /// Authenticate with this API token
    ///
    /// Not needed after `login`. Use one from `credentials create`, `cluster init` or your OIDC provider. Requests
    /// from the node's own machine need no token unless `http.admin_token` is set.
    #[arg(
        long,
        value_name = "TOKEN",
        env = "WARDMESH_TOKEN",
        hide_env_values = true,
        global = true,
        conflicts_with = "token_file",
        help_heading = "Connection"
    )]
    pub token: Option<String>,
    /// Read the API token from this file
    #[arg(
        long,
        value_name = "FILE",
        env = "WARDMESH_TOKEN_FILE",
        global = true,
        help_heading = "Connection"
    )]
    pub token_file: Option<TokenFile>,
    /// Allow sending the token to a remote host over unencrypted HTTP
    #[arg(long, global = true, help_heading = "Connection")]
    pub plain_token: bool,
    /// Set the read consistency (server default: leader)
    #[arg(long, value_enum, global = true, help_heading = "Connection")]
    pub consistency: Option<Consistency>,
    /// Wait this many seconds for a response (1 to 3600)
    #[arg(long, value_name = "SECONDS", default_value_t = 30, global = true,
        value_parser = clap::value_parser!(u64).range(1..=3_600), help_heading = "Connection")]
    pub timeout: u64,
    /// Set the output format
    #[arg(short, long, value_enum, default_value_t = Format::Table, global = true)]
    pub output: Format,
}

impl Access {
    /// A client with these settings.
    #[must_use]
    pub fn client(&self) -> Client {
        let timeout = Duration::from_secs(self.timeout);
        let from_file = self.token_file.as_ref().map(|file| file.token().to_owned());
        let token = self.token.clone().or(from_file);
        let client = Client::new(self.server.clone(), token, self.consistency, timeout);
        let client = client.with_environment_proxy();
        let client = if self.plain_token { client.with_plain_token() } else { client };
        self.ca.iter().fold(client, Client::trusting)
    }
}

/// How much an answer must know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Consistency {
    /// Read the serving node's state, which may be stale
    Local,
    /// Include all writes that the leader has committed
    Leader,
    /// Include all committed writes, and confirm the leader with a quorum
    Linearizable,
}

impl Consistency {
    /// The word in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Leader => "leader",
            Self::Linearizable => "linearizable",
        }
    }
}

/// The base of an aggregator's URLs: `https://host:port`, without a slash at the end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Server(String);

impl Server {
    /// The server at `host:port` of this machine.
    pub(crate) fn local(authority: &str) -> Self {
        Self(format!("http://{authority}"))
    }

    /// The URL.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether nobody on the way can read what is sent.
    pub(crate) fn is_encrypted(&self) -> bool {
        self.0.starts_with("https://")
    }

    /// Whether it is this machine, by its address: a name may lead anywhere.
    pub(crate) fn is_own_host(&self) -> bool {
        let uri = self.0.parse::<ureq::http::Uri>().ok();
        let host = uri.as_ref().and_then(ureq::http::Uri::host).unwrap_or_default();
        let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
        host == "localhost" || ip.is_ok_and(|ip| ip.is_loopback())
    }

    /// Another node's server at `host:port`, spoken to in the same way.
    pub(crate) fn beside(&self, authority: &str) -> Option<Self> {
        let (scheme, _) = self.0.split_once("://")?;
        format!("{scheme}://{authority}").parse().ok()
    }
}

impl FromStr for Server {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let (scheme, authority) = text.split_once("://").unwrap_or(("http", text));
        if !matches!(scheme, "http" | "https") {
            return Err(format!("'{scheme}' is no scheme of this API: https and http are"));
        }
        let authority = authority.trim_end_matches('/');
        let url = format!("{scheme}://{authority}");
        let uri: ureq::http::Uri = url.parse().map_err(|cause| format!("{cause}"))?;
        match uri.host() {
            Some(host) if !host.is_empty() && !authority.contains(['@', '?', '#']) => Ok(Self(url)),
            _ => Err("a server is named as https://host:port".to_owned()),
        }
    }
}

/// Has a name typed again before something is done that cannot be undone.
///
/// # Errors
/// [`Failure::Usage`] where nobody can be asked, or something else was typed.
pub(crate) fn confirm(
    (what, name): (&str, &str),
    input: &mut dyn BufRead,
    terminal: bool,
) -> Result<(), Failure> {
    if !terminal {
        return Err(Failure::Usage(format!("{what}, for good: repeat with --yes")));
    }
    note(&format!("{what}, for good; type '{name}' to go on:"));
    let mut line = String::new();
    input.read_line(&mut line)?;
    let nothing = || Failure::Usage(format!("nothing was done: that was not '{name}'"));
    (line.trim() == name).then_some(()).ok_or_else(nothing)
}

/// Quotes a word for a POSIX shell if it needs it.
pub(crate) fn quoted(word: &str) -> String {
    // Quoting fails only for a NUL, which no path or address has.
    shlex::try_quote(word).unwrap_or_default().into_owned()
}

/// A line to people, on standard error; what it quotes is made harmless.
pub fn note(line: &str) {
    // Standard error may be closed; there is nobody else to tell.
    let _ = writeln!(io::stderr(), "{}", visible(line));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_cannot_be_undone_has_its_name_typed() {
        let typed = |text: &str, terminal| {
            confirm(("node 2 will be removed", "2"), &mut text.as_bytes(), terminal)
        };
        assert!(typed("2\n", true).is_ok());
        assert!(matches!(typed("y\n", true), Err(Failure::Usage(_))));
        assert!(matches!(typed("2\n", false), Err(Failure::Usage(_))));
    }

    #[test]
    fn servers_are_named_by_urls() {
        let good = [
            ("127.0.0.1:8443", "http://127.0.0.1:8443"),
            (" http://agg-1.example:8443/ ", "http://agg-1.example:8443"),
            ("http://[::1]:8443", "http://[::1]:8443"),
            ("https://proxy/wardmesh", "https://proxy/wardmesh"),
        ];
        for (text, url) in good {
            assert_eq!(text.parse::<Server>().as_ref().map(Server::as_str), Ok(url));
        }
        for text in ["", "https://", "ftp://agg-1", "http://", "u:p@host", "a b", "h?x"] {
            assert!(text.parse::<Server>().is_err(), "{text}");
        }
        for (text, is_own) in [
            ("localhost:1", true),
            ("127.0.0.9:1", true),
            ("[::1]:1", true),
            ("localhost.example:1", false),
            ("192.0.2.7:1", false),
        ] {
            assert_eq!(
                text.parse().map(|server: Server| server.is_own_host()),
                Ok(is_own),
                "{text}"
            );
        }
    }
}
