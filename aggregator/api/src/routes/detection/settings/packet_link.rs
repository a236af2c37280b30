//! A site's link into its own packet store.

use url::Url;
use url::form_urlencoded::byte_serialize;
use wardmesh_model::detection::settings::NewPacketLink;

use crate::routes::prelude::*;

operations! {
    PUT "/api/v1/detection/packet-link" => set_packet_link: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

const PLACEHOLDERS: [&str; 6] =
    ["{community_id}", "{source}", "{destination}", "{port}", "{start}", "{end}"];

const LENGTH_MAX: usize = 1_000;

/// Fills a template with the values of [`PLACEHOLDERS`]. `None` if it needs a value that is missing.
pub(in crate::routes) fn fill(template: &str, values: [Option<String>; 6]) -> Option<String> {
    let mut used = PLACEHOLDERS.into_iter().zip(values).filter(|(name, _)| template.contains(name));
    used.try_fold(template.to_owned(), |link, (name, value)| {
        Some(link.replace(name, &String::from_iter(byte_serialize(value?.as_bytes()))))
    })
}

fn check(template: &str) -> Result<(), String> {
    let [one, other] = ["1", "2"].map(|value| {
        fill(template, PLACEHOLDERS.map(|_| Some(value.to_owned()))).unwrap_or_default()
    });
    let (url, other) = Url::parse(&one).ok().zip(Url::parse(&other).ok()).ok_or("is not a URL")?;
    Err(match () {
        () if template.len() > LENGTH_MAX => format!("is longer than {LENGTH_MAX} bytes"),
        () if !["http://", "https://"].iter().any(|scheme| template.starts_with(scheme)) => {
            "must start with http:// or https://".to_owned()
        }
        () if !url.username().is_empty() || url.password().is_some() => {
            "must not hold credentials".to_owned()
        }
        () if url.origin() != other.origin() => {
            "must not have a placeholder in its host or port".to_owned()
        }
        () if url == other || one.contains(['{', '}']) => format!(
            "needs at least one of these placeholders, and no other: {}",
            PLACEHOLDERS.join(" ")
        ),
        () => return Ok(()),
    })
}

/// Set a site's link into its packet store
///
/// The site list shows the template. Wardmesh never calls the link itself.
#[describe(tag = "findings",
    request_body = NewPacketLink,
    responses((status = 204, description = "The link is set.")))]
async fn set_packet_link(api: Api, asked: Asked, Body(new): Body<NewPacketLink>) -> Reply {
    let site = new.site.parse().map_err(|cause| Problem::field("/site", cause))?;
    new.template
        .as_deref()
        .map_or(Ok(()), check)
        .map_err(|fault| Problem::field("/template", fault))?;
    commit(
        &api,
        &asked,
        &new.reason,
        Intent::SetPacketLink((site, new.template)),
        ("site", new.site),
    )
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_encoded_and_a_missing_one_gives_no_link() {
        let values = [Some("1:a+/="), Some("fe80::1"), None, None, None, None]
            .map(|value| value.map(str::to_owned));
        assert_eq!(
            fill("https://a/?c={community_id}&s={source}", values.clone()).unwrap(),
            "https://a/?c=1%3Aa%2B%2F%3D&s=fe80%3A%3A1"
        );
        assert_eq!(fill("https://a/{port}", values), None);
    }

    #[test]
    fn only_web_links_to_a_fixed_host_are_accepted() {
        assert_eq!(check("https://a.example/s?ip={source}&from={start}"), Ok(()));
        for template in [
            "javascript:alert({port})",
            "https://{source}/",
            "https://u:p@a/{port}",
            "https://a/",
            "https://a/{port}/{ip}",
            "{source}",
        ] {
            assert!(check(template).is_err(), "{template}");
        }
    }
}
