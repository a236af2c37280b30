//! The desks of the demo's sites.

use crate::commands::prelude::*;

const DESKS: [(&str, &str); 5] = [
    ("security", "Security desk"),
    ("biomedical", "Biomedical on-call"),
    ("network", "Network desk"),
    ("clinical", "Nursing supervisor"),
    ("privacy", "Privacy office"),
];

pub(super) fn set(client: &Client, site: &str) -> Result<Value, Failure> {
    let desks = (41..).zip(DESKS).map(|(number, (role, name))| {
        json!({"role": role, "name": name, "phone": format!("ext. {number}00"), "email": format!("{role}@{site}.example")})
    });
    client.put(
        &format!("/api/v1/sites/{site}/contacts"),
        &json!({"contacts": desks.collect::<Value>()}),
    )
}
