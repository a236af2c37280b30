//! The questions about look-alikes, and people's answers to them.

use std::collections::BTreeSet;

use data_encoding::HEXLOWER;
use wardmesh_common::id::SiteId;
use wardmesh_domain::documents::{FleetAnswer, LOOK_ALIKES_MAX, LookAlike, Ruling};
use wardmesh_domain::state::intents::Note;
use wardmesh_domain::state::resources::documents::{ABSENT, Change};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::look_alikes::Wording;

use crate::access::hash;
use crate::inventory::questions::Question;
use crate::inventory::questions::look_alikes::{self, IGNORE, MIXED};
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi};

/// The registrants of one answer. A question shows three.
const REGISTRANTS_MAX: usize = 16;

/// Bytes of a vendor or a model.
const NAME_BYTES_MAX: usize = 128;

/// An answer as a caller gives it.
#[derive(Debug)]
pub struct NewAnswer {
    pub service: String,
    pub registrants: BTreeSet<String>,
    /// A class, `mixed` or `ignore`.
    pub answer: String,
    pub vendor: String,
    pub model: String,
    /// Empty for all of the caller's.
    pub sites: BTreeSet<SiteId>,
}

/// A stored answer, with the hosts that it covers.
#[derive(Debug)]
pub struct Counted {
    pub answer: FleetAnswer,
    pub devices: u32,
}

/// The word that a person has answered.
pub fn word(answer: &LookAlike) -> &str {
    match answer.ruling {
        Ruling::Named => &answer.class,
        Ruling::Ignored => IGNORE,
        _ => MIXED,
    }
}

/// The open questions about the caller's hosts, or about those of one site.
pub async fn questions(
    api: &QueryApi,
    asked: &Requester,
    site: Option<SiteId>,
) -> Result<Vec<Question>, Error> {
    let answers = api.view(asked).fleet_answers()?;
    let scope =
        site.map(|site| vec![site]).or_else(|| asked.principal.sites.clone()).unwrap_or_default();
    api.look_up(asked, move |index| {
        look_alikes::open(&index.alike(), &index.unjoined_rows(), &answers, &scope)
    })
    .await
}

/// The answers that the caller may change.
pub async fn list(api: &QueryApi, asked: &Requester) -> Result<Vec<Counted>, Error> {
    let answers = own_answers(api, asked)?;
    api.look_up(asked, move |index| {
        let all = index.alike();
        answers
            .into_iter()
            .map(|answer| Counted { devices: look_alikes::covered(&answer, &all), answer })
            .collect()
    })
    .await
}

fn own_answers(api: &QueryApi, asked: &Requester) -> Result<Vec<FleetAnswer>, Error> {
    api.view(asked).documents::<LookAlike>().map(|one| one.map(FleetAnswer::from)).collect()
}

impl NewAnswer {
    /// Checks all that needs no inventory.
    fn into_document(self, knowledge: &Knowledge) -> Result<LookAlike, Error> {
        if Wording::of(&self.service).is_none() {
            let cause =
                format!("'{:.80}' is no service: expected one such as 'tcp/7410'", self.service);
            return Err(Error::field("/service", cause));
        }
        if !(1..=REGISTRANTS_MAX).contains(&self.registrants.len()) {
            return Err(Error::field(
                "/registrants",
                format!("an answer needs 1 to {REGISTRANTS_MAX} registrants"),
            ));
        }
        let ruling = match self.answer.as_str() {
            MIXED if self.registrants.len() > 1 => Ruling::Split,
            MIXED => Ruling::Mixed,
            IGNORE => Ruling::Ignored,
            class => check_class(knowledge, class).map(|()| Ruling::Named)?,
        };
        let mut document = LookAlike::new(self.service, Vec::from_iter(self.registrants), ruling);
        document.vendor = checked_name("vendor", &self.vendor, ruling)?;
        document.model = checked_name("model", &self.model, ruling)?;
        if ruling == Ruling::Named {
            document.class = self.answer;
        }
        Ok(document)
    }
}

fn check_class(knowledge: &Knowledge, class: &str) -> Result<(), Error> {
    if !knowledge.class_names().any(|name| name == class) {
        let cause = format!(
            "'{class:.80}' is no class: expected one such as 'infusion-pump', or '{MIXED}' or '{IGNORE}'"
        );
        return Err(
            Error::field("/answer", cause).hint("The manual's page 'Device classes' lists them.")
        );
    }
    if knowledge.needs_label(class) {
        let cause =
            format!("the class '{class}' exempts a host from some detections, so it needs a label");
        return Err(Error::field("/answer", cause).hint("Label each of these devices instead."));
    }
    Ok(())
}

fn checked_name(member: &str, name: &str, ruling: Ruling) -> Result<String, Error> {
    let name = name.trim();
    let fault = match name {
        "" => return Ok(String::new()),
        _ if ruling != Ruling::Named => format!("a {member} needs a class as the answer"),
        _ if name.len() > NAME_BYTES_MAX || name.contains(char::is_control) => {
            format!("the {member} must be one line of at most {NAME_BYTES_MAX} bytes")
        }
        _ => return Ok(name.to_owned()),
    };
    Err(Error::field(&format!("/{member}"), fault))
}

fn id_of(answer: &LookAlike, sites: &[SiteId]) -> String {
    let mut parts = vec![answer.service.as_str()];
    parts.extend(answer.registrants.iter().map(String::as_str));
    parts.push("");
    parts.extend(sites.iter().map(SiteId::as_str));
    format!("la_{}", HEXLOWER.encode(&hash(&parts.join("\n"))[..6]))
}

/// Takes a new answer's registrants out of an earlier one about the same service and sites.
fn without_registrants(earlier: &FleetAnswer, new: &LookAlike) -> Option<Change> {
    let mut rest = earlier.value.clone();
    rest.registrants.retain(|name| !new.registrants.contains(name));
    let change = match rest.registrants.len() {
        0 => Change::delete::<LookAlike>(&earlier.id),
        left if left < earlier.value.registrants.len() => {
            Change::put(&earlier.id, earlier.sites.clone(), &rest)
        }
        _ => return None,
    };
    Some(change.expecting(earlier.revision))
}

/// Refuses a registrant that no user of the service has, which is a typing error. That of an earlier answer passes.
async fn check_registrants(
    api: &QueryApi,
    asked: &Requester,
    new: &LookAlike,
    earlier: &[FleetAnswer],
) -> Result<(), Error> {
    let service = new.service.clone();
    let mut missing = new.registrants.clone();
    missing.retain(|name| !earlier.iter().any(|one| one.value.registrants.contains(name)));
    if missing.is_empty() {
        return Ok(());
    }
    let missing = api.look_up(asked, move |index| {
        let mut users = index.alike();
        users.retain(|one| one.services.lines().any(|own| own == service));
        missing.into_iter().find(|name| users.iter().all(|one| one.registrant != name))
    });
    missing.await?.map_or(Ok(()), |name| {
        let cause = format!("no host with the registrant '{name:.80}' uses '{:.80}'", new.service);
        Err(Error::field("/registrants", cause)
            .hint("The device fields looks_like and mac_vendor show both."))
    })
}

/// Stores an answer, in the place of earlier ones about its hosts. Returns its ID and the log index.
pub async fn answer(
    api: &QueryApi,
    asked: &Requester,
    mut new: NewAnswer,
    reason: String,
) -> Result<(String, u64), Error> {
    let mut sites = std::mem::take(&mut new.sites);
    if let Some(unknown) =
        sites.iter().find(|id| api.view(asked).sites().all(|site| site.id != **id))
    {
        return Err(Error::no_such("site", unknown));
    }
    if sites.is_empty() {
        sites.extend(asked.principal.sites.iter().flatten().cloned());
    }
    let sites = Vec::from_iter(sites);
    let mut document = new.into_document(&api.packs(asked).await?.knowledge)?;
    document.by.clone_from(&asked.principal.name);
    document.at = api.view(asked).at();
    let mut earlier = own_answers(api, asked)?;
    earlier.retain(|one| one.value.service == document.service && one.sites == sites);
    check_registrants(api, asked, &document, &earlier).await?;

    let id = id_of(&document, &sites);
    let same = earlier.iter().find(|one| one.id == id);
    if same.is_none() && api.view(asked).fleet_answers()?.len() >= LOOK_ALIKES_MAX {
        let detail =
            format!("The limit of {LOOK_ALIKES_MAX} answers about look-alikes is reached.");
        return Err(
            Error::new(ErrorKind::InvalidBody, detail).hint("Remove those that cover no device.")
        );
    }
    let put = Change::put(&id, sites, &document).expecting(same.map_or(ABSENT, |one| one.revision));
    // A split stays, so that undoing the answer about one registrant asks about it alone again.
    let replaced = earlier.iter().filter(|one| one.id != id && one.value.ruling != Ruling::Split);
    let changes =
        replaced.filter_map(|one| without_registrants(one, &document)).chain([put]).collect();
    let detail = [word(&document), &document.vendor, &document.model].join(" ").trim().to_owned();
    let index =
        api.write_documents(asked, "answer", changes, note(&document, detail), reason).await?;
    Ok((id, index))
}

/// Removes an answer, and with it the names that it gave. Returns the log index.
pub async fn undo(api: &QueryApi, asked: &Requester, id: &str) -> Result<u64, Error> {
    let known = own_answers(api, asked)?.into_iter().find(|one| one.id == id);
    let known = known.ok_or_else(|| Error::no_such("answer", format!("{id:.80}")))?;
    let changes = vec![Change::delete::<LookAlike>(id)];
    let entry = note(&known.value, "undone".to_owned());
    api.write_documents(asked, "answer", changes, entry, String::new()).await
}

fn note(answer: &LookAlike, detail: String) -> Note {
    let about = format!("{} ({})", answer.service, answer.registrants.join("; "));
    Note { what: "look-alike".to_owned(), about, detail }
}
