//! Verifies the audit log's hash chain.

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use wardmesh_domain::state::audit::{AuditEntry, BEGINNING};

use crate::commands::prelude::*;

/// Entries as a list prints them: an array, or an object a line.
pub(super) fn read(text: &str) -> Result<Vec<Value>, Failure> {
    if let Ok(Value::Array(entries)) = serde_json::from_str(text) {
        return Ok(entries);
    }
    let lines = text.lines().filter(|line| !line.trim().is_empty()).enumerate();
    let read = |(at, line)| {
        let entry = serde_json::from_str(line);
        entry.map_err(|cause| Failure::Usage(format!("line {}: it is no JSON: {cause}", at + 1)))
    };
    lines.map(read).collect()
}

/// Goes through all entries in their order.
///
/// # Errors
/// [`Failure::Other`] with the first one that does not fit.
pub(super) fn verify(entries: &[Value], contains: Option<&str>) -> Result<Value, Failure> {
    let misfit = |place: u64, what: &str| Failure::from(anyhow::anyhow!("entry {place} {what}"));
    let mut deeds = Vec::with_capacity(entries.len());
    for (at, entry) in entries.iter().enumerate() {
        let what = "is no entry of the audit with all its members";
        let read = deed(entry).ok_or_else(|| anyhow::anyhow!("item {} {what}", at + 1))?;
        deeds.push(read);
    }
    deeds.sort_by_key(|(deed, _)| deed.place);
    let mut before: Option<(u64, [u8; 32])> = None;
    for (deed, stated) in &deeds {
        let follows = match before {
            Some((place, hash)) => deed.place == place + 1 && deed.previous == hash,
            None => deed.place != 1 || deed.previous == BEGINNING,
        };
        if deed.hash() != *stated {
            return Err(misfit(deed.place, "was altered: its hash is not that of what it says"));
        }
        if !follows {
            let what = "does not follow the one before: something was taken out, put in or altered";
            return Err(misfit(deed.place, what));
        }
        before = Some((deed.place, *stated));
    }
    if let Some(wanted) = contains
        && !deeds
            .iter()
            .any(|(_, hash)| HEXLOWER.encode(hash) == wanted.trim().to_ascii_lowercase())
    {
        let what =
            format!("no entry has the hash {wanted}: the end was cut off, or all was replaced");
        return Err(anyhow::anyhow!(what).into());
    }
    let ends = |at: Option<&(AuditEntry, [u8; 32])>| at.map(|(deed, _)| deed.place);
    Ok(json!({
        "entries": deeds.len(),
        "first": ends(deeds.first()),
        "last": ends(deeds.last()),
        "hash": deeds.last().map(|(_, hash)| HEXLOWER.encode(hash)),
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

    fn fault(entries: &[Value], contains: Option<&str>) -> String {
        verify(entries, contains).map_or_else(|fault| fault.to_string(), |_| String::new())
    }

    /// Security checklist C31: the first entry that does not fit is named.
    #[test]
    fn what_was_altered_taken_out_or_cut_off_is_named() {
        let whole = entries();
        let head = whole[0]["hash"].as_str().unwrap().to_owned();
        assert_eq!(
            verify(&whole, Some(&head)).unwrap(),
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
        assert_eq!(read(&lines.join("\n")).unwrap(), whole);
        assert_eq!(read(&Value::Array(whole.clone()).to_string()).unwrap(), whole);
        assert!(read("{").is_err());
    }
}
