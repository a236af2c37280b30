//! Verifies the audit log's hash chain.

use std::io::BufRead;

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use wardmesh_domain::state::audit::{AuditEntry, BEGINNING};

use crate::commands::prelude::*;

/// The part of an entry that the chain needs, so that a long log fits into memory.
struct Link {
    place: u64,
    hash: [u8; 32],
    previous: [u8; 32],
    is_intact: bool,
}

/// An item of a list; `None` if it is no entry.
#[derive(serde::Deserialize)]
#[serde(from = "Value")]
pub(super) struct Item(Option<Link>);

impl From<Value> for Item {
    fn from(entry: Value) -> Self {
        Self(deed(&entry).map(|(deed, hash)| Link {
            place: deed.place,
            hash,
            previous: deed.previous,
            is_intact: deed.hash() == hash,
        }))
    }
}

/// Entries as a list prints them: an array, or an object a line.
pub(super) fn read(mut from: impl BufRead) -> Result<Vec<Item>, Failure> {
    let items = match from.fill_buf()?.trim_ascii_start().starts_with(b"[") {
        true => serde_json::from_reader(from),
        false => serde_json::Deserializer::from_reader(from).into_iter().collect(),
    };
    items.map_err(|cause| Failure::Usage(format!("it is no JSON: {cause}")))
}

/// Goes through all entries in their order.
///
/// # Errors
/// [`Failure::Other`] with the first one that does not fit.
pub(super) fn verify(items: Vec<Item>, contains: Option<&str>) -> Result<Value, Failure> {
    let misfit = |place: u64, what: &str| Failure::from(anyhow::anyhow!("entry {place} {what}"));
    let links = items.into_iter().enumerate().map(|(at, Item(link))| {
        link.with_context(|| {
            format!("item {} is no entry of the audit with all its members", at + 1)
        })
    });
    let mut links: Vec<_> = links.collect::<anyhow::Result<_>>()?;
    links.sort_unstable_by_key(|link| link.place);
    let mut before: Option<&Link> = None;
    for link in &links {
        let follows = match before {
            Some(before) => link.place - before.place == 1 && link.previous == before.hash,
            None => link.place != 1 || link.previous == BEGINNING,
        };
        if !link.is_intact {
            return Err(misfit(link.place, "was altered: its hash is not that of what it says"));
        }
        if !follows {
            let what = "does not follow the one before: something was taken out, put in or altered";
            return Err(misfit(link.place, what));
        }
        before = Some(link);
    }
    if let Some(wanted) = contains
        && hash(wanted.trim()).is_none_or(|hash| links.iter().all(|link| link.hash != hash))
    {
        let what =
            format!("no entry has the hash {wanted}: the end was cut off, or all was replaced");
        return Err(anyhow::anyhow!(what).into());
    }
    Ok(json!({
        "entries": links.len(),
        "first": links.first().map(|link| link.place),
        "last": links.last().map(|link| link.place),
        "hash": links.last().map(|link| HEXLOWER.encode(&link.hash)),
    }))
}

/// An entry, and the hash that it says it has.
fn deed(entry: &Value) -> Option<(AuditEntry, [u8; 32])> {
    let text = |name: &str| match entry.get(name)? {
        Value::Null => Some(String::new()),
        value => value.as_str().map(str::to_owned),
    };
    let deed = AuditEntry {
        number: 0,
        tenant: text("tenant")?.parse().ok()?,
        place: entry.get("number")?.as_u64()?,
        at: text("at")?.parse().ok()?,
        by: text("by")?,
        from: text("from")?,
        reason: text("reason")?,
        what: text("what")?,
        about: text("about")?,
        detail: text("detail")?,
        previous: hash(&text("previous")?)?,
    };
    Some((deed, hash(&text("hash")?)?))
}

fn hash(text: &str) -> Option<[u8; 32]> {
    HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use wardmesh_common::id::TenantId;
    use wardmesh_common::time::Timestamp;

    use super::*;

    /// Entries as the API shows them, the latest first.
    fn entries() -> Vec<Value> {
        let (mut all, mut previous) = (Vec::new(), BEGINNING);
        for place in 1..=5 {
            let deed = AuditEntry {
                number: place + 40,
                tenant: TenantId::default_tenant(),
                place,
                at: Timestamp::from_nanos(1_767_600_000_000_000_000 + place),
                by: "jo".to_owned(),
                from: String::new(),
                reason: "seen".to_owned(),
                what: "label".to_owned(),
                about: format!("dev_{place}"),
                detail: String::new(),
                previous,
            };
            let hash = deed.hash();
            all.insert(
                0,
                json!({"tenant": "default", "number": place, "at": deed.at.to_string(), "by": "jo",
                "from": null, "reason": "seen", "what": "label", "about": deed.about, "detail": "",
                "hash": HEXLOWER.encode(&hash), "previous": HEXLOWER.encode(&previous)}),
            );
            previous = hash;
        }
        all
    }

    fn items(entries: &[Value]) -> Vec<Item> {
        entries.iter().cloned().map(Item::from).collect()
    }

    fn fault(entries: &[Value], contains: Option<&str>) -> String {
        verify(items(entries), contains).map_or_else(|fault| fault.to_string(), |_| String::new())
    }

    /// Security checklist C31: the first entry that does not fit is named.
    #[test]
    fn what_was_altered_taken_out_or_cut_off_is_named() {
        let whole = entries();
        let head = whole[0]["hash"].as_str().unwrap().to_owned();
        assert_eq!(
            verify(items(&whole), Some(&head)).unwrap(),
            json!({"entries": 5, "first": 1, "last": 5, "hash": head})
        );
        assert_eq!(fault(&whole[..3], None), "", "older ones may have made room");
        let mut altered = whole.clone();
        altered[2]["by"] = json!("kim");
        assert!(fault(&altered, None).starts_with("entry 3 was altered"));
        // With a hash that fits, the next one tells.
        let (mut forged, _) = deed(&altered[2]).unwrap();
        forged.number = 0;
        altered[2]["hash"] = json!(HEXLOWER.encode(&forged.hash()));
        assert!(fault(&altered, None).starts_with("entry 4 does not follow"));
        let mut without = whole.clone();
        without.remove(2);
        assert!(fault(&without, None).starts_with("entry 4 does not follow"));
        assert!(fault(&whole[1..], Some(&head)).starts_with("no entry has the hash"));
        let mut twice = whole.clone();
        twice.push(whole[4].clone());
        assert!(fault(&twice, None).starts_with("entry 1 does not follow"));
        assert!(fault(&[json!({"number": 1})], None).starts_with("item 1 is no entry"));
    }

    #[test]
    fn both_forms_of_a_list_are_read() {
        let whole = entries();
        let lines: Vec<_> = whole.iter().map(ToString::to_string).collect();
        for text in [lines.join("\n"), Value::Array(whole).to_string()] {
            assert_eq!(verify(read(text.as_bytes()).unwrap(), None).unwrap()["entries"], 5);
        }
        assert!(read(&b"{"[..]).is_err());
    }
}
