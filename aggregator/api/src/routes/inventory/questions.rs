//! `/questions`: the facts that only the hospital can confirm.

use data_encoding::HEXLOWER;
use serde_json::json;
use wardmesh_model::choices::QuestionKinds;
use wardmesh_model::inventory::questions::{
    QuestionKind, QuestionSubject, QuestionView, QuestionWrite,
};
use wardmesh_query::inventory::questions::products::NONE;
use wardmesh_query::inventory::questions::{Question, Write};

use crate::access::hash;
use crate::http::choices::not_among;
use crate::query::Error;
use crate::query::inventory::look_alikes;
use crate::query::long_reads::Weighed;
use crate::query::requester::Requester;
use crate::routes::inventory::questions::group::{group_view, with_samples};
use crate::routes::prelude::*;

mod group;

operations! {
    GET "/api/v1/questions" => list_questions: SEE, Sites, Page, Seconds, List, Bearer;
}

/// The subjects that a summary names.
const NAMED_MAX: usize = 3;

fn question_write(Question { site, topic, .. }: &Question) -> QuestionWrite {
    let site = site.as_ref().map(SiteId::as_str);
    let answer = &topic.proposed;
    let reason = "Answer to a question";
    match &topic.write {
        Write::AddressUse => QuestionWrite {
            path: "/networks/uses".to_owned(),
            body: json!({"site": site, "address": "", "use": answer, "reason": reason}),
            answer_at: "/use".to_owned(),
            subject_at: "/address".to_owned(),
        },
        Write::Zone => QuestionWrite {
            path: "/networks".to_owned(),
            body: json!({"site": site, "prefix": "", "zone": answer, "reason": reason}),
            answer_at: "/zone".to_owned(),
            subject_at: "/prefix".to_owned(),
        },
        Write::Home { is_shared } => QuestionWrite {
            path: "/networks".to_owned(),
            body: json!({"site": answer, "prefix": "", "shared": is_shared, "reason": reason}),
            answer_at: "/site".to_owned(),
            subject_at: "/prefix".to_owned(),
        },
        Write::Role => QuestionWrite {
            path: "/detection/hosts".to_owned(),
            body: json!({"site": site, "address": "", "role": answer, "reason": reason}),
            answer_at: "/role".to_owned(),
            subject_at: "/address".to_owned(),
        },
        Write::Label(field) => QuestionWrite {
            path: "/devices/labels".to_owned(),
            body: json!({"ids": [], "labels": {field.to_string(): answer, "reason": reason}}),
            answer_at: format!("/labels/{field}"),
            subject_at: "/ids".to_owned(),
        },
        Write::LookAlike(group) => {
            let sites = Vec::from_iter(group.scope.iter().map(SiteId::as_str));
            QuestionWrite {
                path: "/look-alikes".to_owned(),
                body: json!({"service": group.service, "registrants": [], "answer": answer, "sites": sites}),
                answer_at: "/answer".to_owned(),
                subject_at: "/registrants".to_owned(),
            }
        }
        Write::FirmwareList { vendor } => QuestionWrite {
            path: "/models/firmware-list".to_owned(),
            body: json!({"vendor": vendor, "model": "", "list": answer, "reason": reason}),
            answer_at: "/list".to_owned(),
            subject_at: "/model".to_owned(),
        },
        Write::Link { vendor } => {
            let offered =
                [answer].into_iter().chain(&topic.alternatives).filter(|one| *one != NONE);
            let vendor = Some(vendor).filter(|vendor| !vendor.is_empty());
            QuestionWrite {
                path: "/models/links".to_owned(),
                body: json!({"vendor": vendor, "model": "", "is": [answer], "is_not": Vec::from_iter(offered)}),
                answer_at: "/is".to_owned(),
                subject_at: "/model".to_owned(),
            }
        }
    }
}

/// Covers the offered answers and the subjects, so that an answer by ID decides only those that its author saw.
fn id(Question { site, topic, subjects, .. }: &Question) -> String {
    let keys = Vec::from_iter(subjects.iter().map(|one| one.key.as_str())).join(" ");
    let site = site.as_ref().map_or("", SiteId::as_str);
    let digest =
        hash(&format!("{site} {} {} {:?} {keys}", topic.text, topic.proposed, topic.alternatives));
    format!("q_{}", HEXLOWER.encode(&digest[..6]))
}

fn key(question: &Question) -> Vec<u8> {
    let of = question.dependents;
    // Any of the look-alikes may be medical.
    let medical = if question.topic.kind == QuestionKind::LookAlikes { of.all } else { of.medical };
    let counts = [of.exploited, of.is_revealing.into(), medical, of.all];
    counts
        .into_iter()
        .flat_map(|count| (!count).to_be_bytes())
        .chain(id(question).into_bytes())
        .collect()
}

fn question_view(question: &Question) -> QuestionView {
    let Question { site, topic, subjects, dependents, .. } = question;
    let mut subject =
        Vec::from_iter(subjects.iter().take(NAMED_MAX).map(|one| one.name.as_str())).join(", ");
    if subjects.len() > NAMED_MAX {
        subject += &format!(" and {} more", subjects.len() - NAMED_MAX);
    }
    let subjects = subjects.iter().map(|one| QuestionSubject {
        key: one.key.clone(),
        name: one.name.clone(),
        device: one.device,
        evidence: one.evidence.clone(),
    });
    let group = match &topic.write {
        Write::LookAlike(group) => Some(group_view(group)),
        _ => None,
    };
    QuestionView {
        id: id(question),
        kind: topic.kind,
        site: site.clone(),
        question: topic.text.clone(),
        subject,
        subjects: subjects.collect(),
        proposed: topic.proposed.clone(),
        alternatives: topic.alternatives.clone(),
        meanwhile: topic.meanwhile.to_owned(),
        devices: dependents.all,
        medical_devices: dependents.medical,
        write: question_write(question),
        samples: group.as_ref().map(with_samples).unwrap_or_default(),
        group,
    }
}

/// List the questions that wait for an answer
///
/// Sorted by the known exploited flaws, the medical devices and then all devices that depend on the answer.
/// Look-alikes count as medical.
#[describe(tag = "devices",
    params(("site" = Option<String>, Query, description = "Filter by site."),
        ("kind" = inline(Option<QuestionKinds>), Query, description = "Filter by kind."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<QuestionView>)))]
async fn list_questions(api: Api, request: ListRequest) -> Reply {
    let site: Option<SiteId> = request.asked.parameters().read("site")?;
    let named = |word: String| {
        let known = QuestionKind::ALL.iter().copied().find(|kind| kind.as_str() == word);
        known.ok_or_else(|| Problem::parameter("kind", not_among(&word, QuestionKind::WORDS)))
    };
    let kind = request.asked.parameters().read("kind")?.map(named).transpose()?;
    let is_wanted = |wanted| kind.is_none_or(|kind| kind == wanted);
    // These come from the index, so they are always current and never wait for the scan of the sites.
    let fleets = match is_wanted(QuestionKind::LookAlikes) {
        true => look_alikes::questions(&api, &request.asked, site.clone()).await?,
        false => Vec::new(),
    };
    let scanned = match kind {
        Some(QuestionKind::LookAlikes) => None,
        _ => {
            let scan =
                open(api.clone(), Requester::new(request.asked.principal.clone()), site.clone());
            Some(api.reuse(&request.asked, &format!("questions {site:?}"), scan).await?)
        }
    };
    let others = scanned.iter().flat_map(|open| &open.0).filter(|one| is_wanted(one.topic.kind));
    let mut all = Vec::from_iter(fleets.iter().chain(others));
    all.sort_by_cached_key(|one| key(one));
    request.answer(
        &api.view(&request.asked),
        all.into_iter(),
        |one| key(one),
        |one| question_view(one),
    )
}

/// The questions that need a scan. All pages and kinds share them.
struct Open(Vec<Question>);

impl Weighed for Open {
    fn bytes(&self) -> usize {
        self.0.iter().map(|question| 1_024 + 128 * question.subjects.len()).sum()
    }
}

async fn open(api: Api, reader: Requester, site: Option<SiteId>) -> Result<Open, Error> {
    let mut all = api.questions(&reader, site.as_ref()).await?;
    all.extend(api.firmware_questions(&reader, site.as_ref()).await?);
    all.extend(api.product_questions(&reader, site).await?);
    Ok(Open(all))
}
