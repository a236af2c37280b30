//! Tells modalities, archives, workstations and load balancers apart by their DICOM associations.
//!
//! A value of `dicom.proposes` or `dicom.accepts` lists the SOP classes of one association, with
//! `s` for `1.2.840.10008.5.1.4.1.1.` and `d` for `1.2.840.10008.`, or is `many`.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use wardmesh_common::wording;

use super::Knowledge;
use super::claim::{Claim, Field};
use super::decide;
use super::input::{Fact, Stored, under};

const QUERY_RETRIEVE: &str = "d5.1.4.1.2.";
const STORAGE: &str = "1.2.840.10008.5.1.4.1.1.";
const PRINT: &str = "d5.1.1.";
const WORKLIST: &str = "d5.1.4.31";
const PROCEDURE_STEP: &str = "d3.1.2.3.3";

/// The attributes of a stored object that describe the device that made it.
const EQUIPMENT: [&str; 5] =
    ["dicom.manufacturer", "dicom.modality", "dicom.model", "dicom.serial", "dicom.software"];

/// Whether a value of `dicom.proposes` shows that its sender performs examinations.
pub(crate) fn acquires(proposal: &str) -> bool {
    proposal.split(' ').any(|one| matches!(one, WORKLIST | PROCEDURE_STEP))
}

/// Whether a value of `dicom.proposes` has C-GET, which brings objects back on the same association.
fn gets(proposal: &str) -> bool {
    proposal.split(' ').any(|one| one.starts_with(QUERY_RETRIEVE) && one.ends_with(".3"))
}

/// Those of [`EQUIPMENT`] that may describe other devices than their sender. `claims` has its labels and its class by associations.
pub(super) fn foreign(
    knowledge: &Knowledge,
    facts: &[Fact<'_>],
    claims: &[Claim<'_>],
) -> &'static [&'static str] {
    if !facts.iter().any(|fact| EQUIPMENT.contains(&fact.key)) {
        return &[];
    }
    let class = decide::best(claims, Field::Class);
    let is_modality = class.is_some_and(|class| knowledge.is_a(&class.value, "medical-device"));
    let syntaxes = |key| under(facts, key).flat_map(|fact| fact.value.split(' '));
    let acquires = under(facts, "dicom.proposes").any(|fact| acquires(fact.value));
    if is_modality && (acquires || class.is_some_and(Claim::is_label)) {
        return &[];
    }
    let count = |key| under(facts, key).count();
    let receives = count("dicom.performed") > 0
        || syntaxes("dicom.accepts").any(|one| one == "many" || one.starts_with('s'));
    let has_other_role = !is_modality && class.is_some_and(|class| class.value != "dicom-node");
    let is_own =
        |class: &Claim<'_>| knowledge.built_in.modalities.fetches_beside_own(&class.value, facts);
    if receives && !class.is_some_and(is_own)
        || has_other_role
        || count("dicom.manufacturer") > 1
        || count("dicom.serial") != 1 && count("dicom.model") > 1
    {
        &EQUIPMENT
    } else if count("dicom.serial") > 1 {
        // The console of several readers of one model.
        &["dicom.serial", "dicom.software"]
    } else {
        &[]
    }
}

/// `ultrasound images`, `ECG recorder data`.
fn objects_of(class: &str) -> String {
    let label = wording::label(class);
    let is_acronym = label.chars().nth(1).is_some_and(char::is_uppercase);
    let device = if is_acronym { label } else { label.to_lowercase() };
    let has_images =
        !["recorder", "injector", "radiotherapy"].iter().any(|end| class.ends_with(end));
    format!("{device} {}", if has_images { "images" } else { "data" })
}

/// The storage SOP classes by the class of device that acquires them.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Modalities(pub(super) BTreeMap<String, Modality>);

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Modality {
    pub(super) stores: Vec<String>,
    /// Classes whose objects such a device may send as well.
    #[serde(default)]
    also: Vec<String>,
    /// Such a device commonly fetches earlier studies of its own kind.
    #[serde(default)]
    shows_priors: bool,
}

/// The associations of a device in one role: requestor or acceptor.
#[derive(Default)]
struct Role<'a> {
    modalities: BTreeSet<&'a str>,
    /// An association proposed a toolkit's whole list.
    many: bool,
    query: bool,
    /// C-MOVE or C-GET, which make the acceptor send objects that it did not acquire.
    retrieve: bool,
    worklist: bool,
    print: bool,
    basis: Vec<Fact<'a>>,
}

impl Knowledge {
    /// The meaning of an attribute whose value is a code, as a phrase whose subject is the device.
    #[must_use]
    pub fn meaning(&self, key: &str, value: &str) -> Option<String> {
        self.built_in.modalities.in_words(key, value)
    }
}

impl Modalities {
    pub(super) fn classify<'a>(
        &'a self,
        facts: &[Fact<'a>],
        stored: &[Stored<'a>],
    ) -> Option<Claim<'a>> {
        let client = self.client(facts, stored);
        let mut server = self.role(under(facts, "dicom.accepts"), stored, "dicom.result");
        server.basis.extend(under(facts, "dicom.called_ae"));
        // A toolkit proposes its whole list to any server, so that does not make a worklist server an archive.
        server.many &= !server.worklist || !server.modalities.is_empty();
        if client.basis.is_empty() && server.basis.is_empty() {
            return None;
        }
        let claim =
            |class, confidence, basis| Some(Claim::new(Field::Class, class, confidence, basis));
        let has = |key, title: &str| under(facts, key).any(|fact| fact.value == title);
        let titles: Vec<_> = under(facts, "dicom.calling_ae").collect();
        let borrowed = titles.iter().filter(|title| {
            has("dicom.caller", title.value) && !has("dicom.called_ae", title.value)
        });
        if borrowed.count() >= 2 {
            return claim("load-balancer", 850, titles);
        }
        let modality = self.sender_of(&client.modalities);
        let callers = under(facts, "dicom.caller").count();
        let resends =
            !client.modalities.is_empty() && client.modalities.is_subset(&server.modalities);
        let collects = server.modalities.len() >= 2
            && (callers != 1 || self.sender_of(&server.modalities).is_none())
            || callers >= 2 && (resends || server.many && modality.is_none());
        let acquires = client.worklist && !server.worklist;
        let only_sends = server.modalities.is_empty() && !server.many && !server.retrieve;
        // A one-way mirror hides what the callers proposed.
        let is_called = callers >= 3 && under(facts, "dicom.accepts").next().is_none()
            || callers >= 2 && only_sends && under(facts, "dicom.performed").next().is_some();
        let fetched = self.fetched(facts);
        match modality {
            Some(_) if is_called && !acquires => claim("pacs", 650, server.basis),
            Some(class) if acquires || self.fetches_beside_own(class, facts) => {
                claim(class, 900, client.basis)
            }
            Some(class) if only_sends && fetched.contains(class) => {
                claim("imaging-workstation", 600, client.basis)
            }
            Some(class) if only_sends => claim(class, 900, client.basis),
            _ if collects && (server.query || !client.query || callers > 2) => {
                claim("pacs", 800, server.basis)
            }
            _ if server.query && !acquires && (!client.query || callers >= 2) => {
                claim("pacs", 650, server.basis)
            }
            Some(class) if !resends => claim(class, 900, client.basis),
            None if titles.len() >= 3 && client.modalities.len() >= 2 && !client.query => {
                claim("load-balancer", 600, titles)
            }
            _ if acquires && !client.query => claim("imaging-modality", 700, client.basis),
            _ if client.query && !acquires && (modality.is_none() || collects) => {
                claim("imaging-workstation", 600, client.basis)
            }
            _ if server.worklist => claim("clinical-server", 600, server.basis),
            _ if server.print => claim("film-printer", 700, server.basis),
            _ => claim("dicom-node", 470, [client.basis, server.basis].concat()),
        }
    }

    /// The host as a requestor, with only the objects that it sends.
    ///
    /// Storage classes beside C-GET are there to be received, unless the host has no others and has sent objects.
    fn client<'a>(&'a self, facts: &[Fact<'a>], stored: &[Stored<'a>]) -> Role<'a> {
        const SOURCE: &str = "dicom.abstract_syntax";
        let proposals = under(facts, "dicom.proposes");
        let mut client = self.role(proposals.clone(), stored, SOURCE);
        let sent = self.role(proposals.filter(|fact| !gets(fact.value)), stored, SOURCE).modalities;
        let has_sent = under(facts, "dicom.modality").next().is_some()
            || under(facts, "dicom.command").any(|command| command.value == "store");
        if !sent.is_empty() || !has_sent {
            client.modalities = sent;
        }
        client
    }

    /// The classes of the devices whose objects the host received by C-GET.
    fn fetched(&self, facts: &[Fact<'_>]) -> BTreeSet<&str> {
        under(facts, "dicom.fetched")
            .filter_map(|fact| self.acquirer(fact.value.strip_prefix(STORAGE)?))
            .collect()
    }

    /// Whether a host that sends objects of `class` receives only studies that it asks for, and does not pass them on.
    fn fetches_beside_own(&self, class: &str, facts: &[Fact<'_>]) -> bool {
        let Some(modality) = self.0.get(class) else { return false };
        let count = |key| under(facts, key).count();
        let server = self.role(under(facts, "dicom.accepts"), &[], "");
        let only_fetches =
            self.client(facts, &[]).retrieve && !server.query && count("dicom.caller") <= 1;
        let received = &self.fetched(facts) | &server.modalities;
        let receives_other_kinds =
            !server.many && !received.is_empty() && !received.contains(class);
        let sends_one_unit = count("dicom.model") == 1 && count("dicom.serial") <= 1;
        only_fetches && (receives_other_kinds || modality.shows_priors && sends_one_unit)
    }

    /// A value of `dicom.proposes` or `dicom.accepts` in words: `offers to send ultrasound images`.
    pub(super) fn in_words(&self, key: &str, value: &str) -> Option<String> {
        let is_client = match key {
            "dicom.proposes" => true,
            "dicom.accepts" => false,
            _ => return None,
        };
        let either =
            |client: &str, server: &str| if is_client { client } else { server }.to_owned();
        let stores = either("offers to send", "accepts");
        let phrase =
            |syntax: &str| match syntax.strip_prefix('s').map(|suffix| self.acquirer(suffix)) {
                Some(Some(class)) => Some(format!("{stores} {}", objects_of(class))),
                Some(None) => Some(format!("{stores} reports or other objects")),
                None if syntax == "many" => Some(format!("{stores} many kinds of image")),
                None if syntax == WORKLIST => {
                    Some(either("asks for the worklist", "serves the worklist"))
                }
                None if syntax == PROCEDURE_STEP => {
                    Some(either("reports examinations", "records examinations"))
                }
                None if syntax.starts_with(QUERY_RETRIEVE) => {
                    Some(either("searches the archive", "answers searches"))
                }
                None if syntax.starts_with(PRINT) => {
                    Some(either("sends films to print", "prints films"))
                }
                None => None,
            };
        let phrases = Vec::from_iter(BTreeSet::from_iter(value.split(' ').filter_map(phrase)));
        (!phrases.is_empty()).then(|| wording::listed(&phrases, usize::MAX))
    }

    /// The class of device that acquires the objects of a storage class, given without [`STORAGE`].
    fn acquirer(&self, suffix: &str) -> Option<&str> {
        let found = self.0.iter().find(|(_, one)| one.stores.iter().any(|uid| uid == suffix));
        found.map(|(class, _)| class.as_str())
    }

    /// Joins the raw facts with the conclusions that apply version 1 stored under `source`.
    fn role<'a>(
        &'a self,
        facts: impl Iterator<Item = Fact<'a>>,
        stored: &[Stored<'a>],
        source: &str,
    ) -> Role<'a> {
        let mut role = Role { basis: facts.collect(), ..Role::default() };
        for sop_class in role.basis.iter().flat_map(|fact| fact.value.split(' ')) {
            role.many |= sop_class == "many";
            role.query |= sop_class.starts_with(QUERY_RETRIEVE);
            role.retrieve |= sop_class.starts_with(QUERY_RETRIEVE) && !sop_class.ends_with(".1");
            role.print |= sop_class.starts_with(PRINT);
            role.worklist |= matches!(sop_class, WORKLIST | PROCEDURE_STEP);
            role.modalities
                .extend(sop_class.strip_prefix('s').and_then(|suffix| self.acquirer(suffix)));
        }
        for earlier in stored.iter().filter(|earlier| earlier.source == source) {
            role.query |= earlier.value == "imaging-workstation";
            role.retrieve |= earlier.value == "imaging-workstation";
            role.worklist |= earlier.value == "imaging-modality";
            role.modalities.extend(self.0.contains_key(earlier.value).then_some(earlier.value));
            role.basis.push(earlier.fact());
        }
        role
    }

    /// The one class of device that sends the objects of all these classes.
    fn sender_of<'a>(&self, classes: &BTreeSet<&'a str>) -> Option<&'a str> {
        classes.iter().copied().find(|class| {
            let also = self.0.get(*class).map_or(&[][..], |modality| &modality.also);
            classes.iter().all(|other| other == class || also.iter().any(|one| one == other))
        })
    }
}
