//! The KEV and EPSS part of `POST /advisories/import`.

use axum::body::Bytes;
use wardmesh_domain::advisory::{Document, KnownExploited, Scored, cve};
use wardmesh_domain::documents::RequiredActions;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_domain::state::vulnerabilities::epss::Scores;
use wardmesh_domain::state::vulnerabilities::feeds::{Feed, Progress};
use wardmesh_domain::state::vulnerabilities::kev::Exploited;
use wardmesh_vulnerabilities::feeds::freshness::{is_older, undated_version};
use wardmesh_vulnerabilities::feeds::{read, required_actions};

use crate::routes::prelude::*;

#[derive(Debug, Default, Serialize)]
struct Imported {
    kind: &'static str,
    id: String,
    cves: usize,
    products: usize,
    not_understood: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    skipped: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<String>,
}

/// Imports a KEV catalogue or EPSS scores. Returns `None` for any other JSON object.
pub(in crate::routes) async fn import(
    api: &Api,
    asked: &Asked,
    bytes: &Bytes,
    force: bool,
) -> Result<Option<Response>, Problem> {
    let file = bytes.clone();
    let document = aside(move || read(&file)).await?;
    let (feed, (mut index, imported)) =
        match document.map_err(|cause| Problem::new(&kinds::INVALID_BODY, format!("{cause}.")))? {
            Some(Document::KnownExploited(known)) => {
                let (index, imported) = kev(api, asked, known, force).await?;
                let later = match imported.skipped {
                    None => store_actions(api, asked, bytes.clone()).await?,
                    Some(_) => None,
                };
                (Feed::Kev, (later.unwrap_or(index), imported))
            }
            Some(Document::Scored(scored)) => (Feed::Epss, epss(api, asked, scored, force).await?),
            None => return Ok(None),
        };
    // The feed is this one file, so an update that failed has nothing left to fetch.
    let is_partial = api.view(asked).freshness(feed).left.is_some();
    if is_partial && imported.skipped.is_none() {
        index = super::commit(
            api,
            asked,
            Intent::UpdateFeed(Progress { feed, cursor: None, left: None }),
        )
        .await?;
    }
    Ok(Some(applied_at(index, Json(imported).into_response())))
}

/// Compares a file's version with the stored one.
async fn admit(
    api: &Api,
    asked: &Asked,
    feed: Feed,
    version: &str,
    force: bool,
) -> Result<Imported, Problem> {
    let current = api.backend.ready_to_read(Consistency::Linearizable).await;
    current.map_err(|cause| api.unready(&cause))?;
    let stored = api.view(asked).freshness(feed);
    if version.is_empty() {
        let remarks = vec!["the file has no date, so it counts as today's".to_owned()];
        return Ok(Imported { id: undated_version(stored.now), remarks, ..Imported::default() });
    }
    let newer = stored.version.filter(|stored| !force && is_older(version, stored));
    let skipped = newer.map(|newer| {
        format!("version {version:.80} is older than the stored one; the newer {newer} is kept (--force replaces it)")
    });
    Ok(Imported { id: version.to_owned(), skipped, ..Imported::default() })
}

async fn kev(
    api: &Api,
    asked: &Asked,
    known: KnownExploited,
    force: bool,
) -> Result<(u64, Imported), Problem> {
    let cves: Vec<_> = known.cves.into_iter().collect();
    Exploited::check(&known.version, &cves)
        .map_err(|why| Problem::new(&kinds::BODY_TOO_LARGE, format!("{why}.")))?;
    let admitted = admit(api, asked, Feed::Kev, &known.version, force).await?;
    let mut imported = Imported { kind: "known_exploited", cves: cves.len(), ..admitted };
    let mut invalid = cves.iter().filter(|id| cve(id).is_none());
    let first = invalid.next();
    imported.remarks.extend(first.map(|id| {
        format!("'{id}' and {} other entries are not CVE IDs and match nothing", invalid.count())
    }));
    let is_dropped = |cve: &&String| cves.binary_search(cve).is_err();
    let dropped = api
        .view(asked)
        .exploited()
        .map_or(0, |stored| stored.cves.iter().filter(is_dropped).count());
    if dropped > 0 && known.version.is_empty() && !force {
        imported.remarks.clear();
        imported.skipped = Some(format!(
            "the file has no date and lacks {dropped} CVEs of the stored catalogue, which is kept (--force replaces it)"
        ));
    }
    if imported.skipped.is_some() {
        return Ok((api.view(asked).applied(), imported));
    }
    imported
        .remarks
        .extend((dropped > 0).then(|| format!("{dropped} CVEs are no longer listed as exploited")));
    let (tenant, version) = (asked.principal.tenant.clone(), imported.id.clone());
    Ok((api.propose(asked, Action::ListExploited { tenant, version, cves }).await?, imported))
}

/// Stores the years whose required actions have changed. A catalogue without them removes none.
async fn store_actions(api: &Api, asked: &Asked, file: Bytes) -> Result<Option<u64>, Problem> {
    let mut changes = Vec::new();
    for (year, mut new) in aside(move || required_actions(&file)).await? {
        let key = year.to_string();
        let stored = api.view(asked).document::<RequiredActions>(&key)?.map(|typed| typed.value);
        let mut all = stored.clone().unwrap_or_default();
        all.actions.append(&mut new.actions);
        changes
            .extend((stored.as_ref() != Some(&all)).then(|| Change::put(&key, Vec::new(), &all)));
    }
    if changes.is_empty() {
        return Ok(None);
    }
    super::commit(api, asked, asked.principal.write_documents(changes)).await.map(Some)
}

/// Commits one year of CVE IDs at a time, which keeps each command short.
async fn epss(
    api: &Api,
    asked: &Asked,
    scored: Scored,
    force: bool,
) -> Result<(u64, Imported), Problem> {
    let admitted = admit(api, asked, Feed::Epss, &scored.version, force).await?;
    let mut imported =
        Imported { kind: "epss", cves: scored.years.values().map(Vec::len).sum(), ..admitted };
    let mut index = api.view(asked).applied();
    if imported.skipped.is_some() {
        return Ok((index, imported));
    }
    let dropped_from = |old: &Scores| {
        let new = scored.years.get(&old.year)?;
        Some(
            old.scores
                .iter()
                .filter(|(number, _)| new.binary_search_by_key(number, |one| one.0).is_err())
                .count(),
        )
    };
    let dropped: usize = api.view(asked).epss().filter_map(dropped_from).sum();
    imported
        .remarks
        .extend((dropped > 0).then(|| format!("{dropped} CVEs no longer have a score")));
    for scores in Scores::of(Scored { version: imported.id.clone(), ..scored }) {
        let receipt;
        (receipt, index) = api.decide(asked, String::new(), Intent::Score(scores)).await?;
        decided(receipt, "list", &imported.id)?;
    }
    Ok((index, imported))
}
