//! URLs of the console and the API. Text that is not a literal is always percent-encoded.

use std::fmt::{self, Display};

use axum::http::Uri;
use maud::ToHtml;
use url::form_urlencoded;

/// A path on this server with its query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    path: String,
    query: Vec<(String, String)>,
}

impl Link {
    /// `Link::api("/devices")` is `/api/v1/devices`.
    pub(crate) fn api(path: &'static str) -> Self {
        Self { path: format!("/api/v1{path}"), query: Vec::new() }
    }

    /// `Link::console("/devices")` is `/console/devices`.
    pub(crate) fn console(path: &'static str) -> Self {
        Self { path: format!("/console{path}"), query: Vec::new() }
    }

    pub(crate) fn of(uri: &Uri) -> Self {
        let query = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
        Self { path: uri.path().to_owned(), query: query.into_owned().collect() }
    }

    /// Parses a URL that a browser sent, if it lies under `root`.
    pub(crate) fn parse_under(text: &str, root: &Self) -> Option<Self> {
        Some(Self::of(&text.parse().ok()?)).filter(|link| link.is_under(root))
    }

    /// A page of the console that the API names, or else the overview.
    pub(crate) fn named(text: &str) -> Self {
        Self::parse_under(text, &Self::console("")).unwrap_or_else(|| Self::console(""))
    }

    pub(crate) fn is_under(&self, root: &Self) -> bool {
        let rest = self.path.strip_prefix(&root.path);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// Appends one path segment.
    pub(crate) fn join(mut self, segment: impl Display) -> Self {
        let encoded: String =
            form_urlencoded::byte_serialize(segment.to_string().as_bytes()).collect();
        self.path = format!("{}/{}", self.path, encoded.replace('+', "%20"));
        self
    }

    /// Sets a parameter. An empty value removes it.
    pub(crate) fn with(self, name: &str, value: impl Display) -> Self {
        self.without(name).and(name, value)
    }

    /// Adds another value of a parameter, unless it is empty.
    pub(crate) fn and(mut self, name: &str, value: impl Display) -> Self {
        let value = value.to_string();
        if !value.is_empty() {
            self.query.push((name.to_owned(), value));
        }
        self
    }

    pub(crate) fn without(mut self, name: &str) -> Self {
        self.query.retain(|(own, _)| own != name);
        self
    }

    /// The same query at another path.
    pub(crate) fn at(&self, other: Self) -> Self {
        Self { path: other.path, query: self.query.clone() }
    }

    pub(crate) fn query(&self) -> String {
        form_urlencoded::Serializer::new(String::new()).extend_pairs(&self.query).finish()
    }

    pub(crate) fn path(&self) -> &str {
        &self.path
    }

    pub(crate) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.query.iter().map(|(name, value)| (name.as_str(), value.trim()))
    }

    /// The first value of a parameter, or `""`.
    pub(crate) fn value(&self, name: &str) -> &str {
        self.pairs().find(|(own, _)| *own == name).map_or("", |(_, value)| value)
    }
}

impl Display for Link {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let query = self.query();
        write!(formatter, "{}{}{query}", self.path, if query.is_empty() { "" } else { "?" })
    }
}

impl ToHtml for Link {
    fn append_html_to(&self, output: &mut maud::Output) {
        output.push(maud::display(self));
    }
}
