//! Reads the new objects of a TAXII 2.1 collection (OASIS TAXII 2.1, sections 3.5 and 5.4).

use std::collections::HashSet;
use std::hash::BuildHasher;

use serde_json::Value;
use url::Url;
use wardmesh_common::time::Timestamp;

use crate::client::Client;
use crate::sinks::formats::line;

/// Objects that one request asks for. A server may send fewer.
const PAGE_OBJECTS: usize = 1_000;

/// Pages in one sync. The next one goes on from there.
const PAGES_MAX: usize = 10_000;

/// The API roots of a server whose collections are offered.
const ROOTS_MAX: usize = 20;

/// The place of a page.
struct Place {
    added_after: Option<String>,
    next: Option<String>,
}

impl Place {
    /// The collection's own query, such as `match[type]=indicator`, stays.
    fn url(&self, collection: &Url) -> Url {
        let mut url = collection.clone();
        url.set_path(&format!(
            "{}/objects/",
            collection.path().trim_end_matches('/').trim_end_matches("/objects")
        ));
        let has_limit = collection.query_pairs().any(|(name, _)| name == "limit");
        let own = collection
            .query_pairs()
            .filter(|(name, _)| name != "added_after" || self.added_after.is_none());
        let limit = (!has_limit).then(|| PAGE_OBJECTS.to_string());
        let pairs = [("limit", &limit), ("added_after", &self.added_after), ("next", &self.next)];
        url.query_pairs_mut()
            .clear()
            .extend_pairs(own)
            .extend_pairs(pairs.iter().filter_map(|(name, value)| Some((name, value.as_ref()?))));
        url
    }
}

/// Gives each page after `cursor` to `visit`, and moves the cursor as far as no object can be lost.
///
/// # Errors
/// A page could not be read. The earlier ones were visited.
pub fn read(
    client: &Client,
    cursor: &mut Option<String>,
    visit: &mut dyn FnMut(&[Value]),
) -> Result<(), String> {
    let mut place = Place { added_after: cursor.clone(), next: None };
    let mut latest = cursor.clone();
    let mut visited = HashSet::new();
    while visited.len() < PAGES_MAX {
        let (head, page) = client
            .json("GET", &place.url(&client.url), None)
            .map_err(|fault| fault.to_string())?
            .into_parts();
        match &page["objects"] {
            Value::Array(objects) => visit(objects),
            Value::Null
                if page
                    .as_object()
                    .is_some_and(|all| all.is_empty() || all.contains_key("more")) => {}
            _ => return Err("the response is no TAXII 2.1 envelope; check the URL".to_owned()),
        }
        // medallion gives the same `next` for every page, so only the same objects show a standstill.
        if !visited.insert(visited.hasher().hash_one(&page)) {
            return Err("the server announces more objects, but repeats a page: its 'next' or X-TAXII-Date-Added-Last does not advance".to_owned());
        }
        // Without a readable date, each sync reads these objects again.
        let added =
            head.headers.get("x-taxii-date-added-last").and_then(|value| value.to_str().ok());
        let time = |text: Option<&str>| text?.parse::<Timestamp>().ok();
        if time(added) > time(latest.as_deref()) {
            // The next page may have further objects of the latest date.
            *cursor = std::mem::replace(&mut latest, added.map(str::to_owned));
        }
        if page["more"] != true {
            *cursor = latest;
            return Ok(());
        }
        place.next = page["next"]
            .as_str()
            .filter(|next| !next.is_empty())
            .map(str::to_owned)
            .or(page["next"].as_u64().map(|next| next.to_string()));
        if place.next.is_none() {
            place.added_after.clone_from(&latest);
        }
    }
    Err(format!("the collection has more than the {PAGES_MAX} pages that one sync reads"))
}

/// A collection that the client may read.
#[derive(Debug)]
pub struct Collection {
    /// One line of its title.
    pub title: String,
    /// The URL for a connector.
    pub url: Url,
}

/// The readable collections, if the client's URL is one of discovery, an API root or its list (sections 4.1, 4.2 and 5.1).
///
/// API roots on other servers are left out, so that the secret goes nowhere else.
pub fn collections(client: &Client) -> Vec<Collection> {
    if client.url.path().trim_end_matches('/').contains("/collections/") {
        return Vec::new();
    }
    let get = |url: &Url| {
        client.json("GET", url, None).map(|answer| answer.into_body()).unwrap_or_default()
    };
    let below = |url: &Url, name: &str| {
        let mut url = url.clone();
        url.set_query(None);
        url.path_segments_mut().ok()?.pop_if_empty().extend([name, ""]);
        Some(url)
    };
    let own = get(&client.url);
    let lists = match own["api_roots"].as_array() {
        Some(roots) => {
            let roots = roots.iter().filter_map(|root| client.url.join(root.as_str()?).ok());
            let here = roots.filter(|root| root.origin() == client.url.origin());
            here.take(ROOTS_MAX).filter_map(|root| below(&root, "collections")).collect()
        }
        None if own["versions"].is_array() => Vec::from_iter(below(&client.url, "collections")),
        None if own["collections"].is_array() => vec![client.url.clone()],
        None => Vec::new(),
    };
    let mut all = Vec::new();
    for list in lists {
        let answer = get(&list);
        let readable = answer["collections"]
            .as_array()
            .into_iter()
            .flatten()
            .filter(|one| one["can_read"] == true);
        all.extend(readable.filter_map(|one| {
            let title = line(one["title"].as_str().unwrap_or_default(), 100);
            Some(Collection { title, url: below(&list, one["id"].as_str()?)? })
        }));
    }
    all
}
