//! Clients of other inventories: NetBox, and an equipment list at a URL. Also the checks of any connector's settings.

use wardmesh_domain::state::resources::connectors::{Settings, Source};

use crate::client::parse_url;
use crate::sinks::settings::{Address, is_name};

#[cfg(any(test, feature = "testkit"))]
pub mod fuzzing;
pub mod netbox;
pub mod plan;
mod scopes;

/// Checks everything that needs no file.
pub fn check(settings: &Settings) -> Result<(), String> {
    let url = settings.url.as_deref().map(parse_url).transpose()?;
    let is_list = settings.source == Source::List;
    let is_netbox = settings.source == Source::NetBox;
    let faults = [
        (
            !is_name(&settings.name)
                || settings.name.len() > 48
                || settings.name.contains(char::is_uppercase),
            "a connector's name has 1 to 48 lower-case letters, digits, '-', '_' or '.', and starts with a letter or digit",
        ),
        (
            settings.username.is_some() && (is_netbox || settings.secret_file.is_none()),
            "--username needs the password in --secret-file, and does not apply to type netbox",
        ),
        (
            !is_netbox && (settings.writes_back || settings.stages || !settings.sites.is_empty()),
            "--write-back, --stage and --site-map apply only to type netbox",
        ),
        (
            settings.source.has_tickets() && url.as_ref().is_none_or(|url| url.query().is_some()),
            "a ticket system needs --url, without a query",
        ),
        (!is_list && settings.sheet.is_some(), "--sheet applies only to type list"),
        (
            settings.columns.len() > 40
                || settings.columns.iter().any(|column| !column.contains('=')),
            "--column takes FIELD=HEADING, at most 40 times",
        ),
    ];
    let address = Address {
        url: url.as_ref(),
        has_url_file: settings.url_file.is_some(),
        ca: settings.ca.as_deref(),
    };
    address.check(&faults)
}

/// The URL without its query, or the name of its file.
pub fn destination(settings: &Settings) -> String {
    match settings.url.as_deref().map(|url| (url, url.split_once('?'))) {
        Some((_, Some((base, _)))) => format!("{base}?..."),
        Some((url, None)) => url.to_owned(),
        None => format!("file:{}", settings.url_file.as_deref().unwrap_or_default()),
    }
}
