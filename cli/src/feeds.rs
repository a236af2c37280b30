//! The state of the vulnerability feeds: reading it, recording it, and warning about it.

use serde_json::{Value, json};
use wardmesh_domain::state::vulnerabilities::feeds::Feed;

use crate::access::note;
use crate::api::Client;
use crate::failure::Failure;

pub(crate) const PATH: &str = "/api/v1/feeds";

/// Explains an empty result on standard error. A server without feed status says nothing.
pub(crate) fn warn(client: &Client) {
    if let Some(line) = client.get(PATH, &[]).ok().as_ref().and_then(warning) {
        note(&line);
    }
}

/// The warnings of a feed status in one line, with the remedy.
pub(crate) fn warning(status: &Value) -> Option<String> {
    let warnings: Vec<_> =
        status["warnings"].as_array()?.iter().filter_map(Value::as_str).collect();
    (!warnings.is_empty()).then(|| {
        format!("{}: run 'wardmesh advisories update' or 'advisories import'", warnings.join("; "))
    })
}

/// One feed of a feed status; null if the server does not know it.
pub(crate) fn row(status: &Value, feed: Feed) -> &Value {
    let mut rows = status["feeds"].as_array().into_iter().flatten();
    rows.find(|one| one["feed"] == feed.as_str()).unwrap_or(&Value::Null)
}

/// Whether the cluster can store a feed.
pub(crate) fn is_available(status: &Value, feed: Feed) -> bool {
    feed.since() < 3 || row(status, feed)["available"] == true
}

/// Records a feed's state. `left` is `None` if it is complete, and 0 if the number of outstanding files is unknown.
pub(crate) fn record(
    client: &Client,
    feed: Feed,
    cursor: Option<&str>,
    left: Option<u32>,
) -> Result<(), Failure> {
    let (path, mut body) = (format!("{PATH}/{feed}"), json!({"complete": left.is_none()}));
    cursor.into_iter().for_each(|cursor| body["cursor"] = cursor.into());
    // A server that does not know the later feeds refuses the member.
    if let Some(count @ 1..) = left
        && !row(&client.get(PATH, &[])?, Feed::Nvd).is_null()
    {
        body["left"] = count.into();
    }
    client.put(&path, &body).map(drop)
}
