//! Groups the hosts without a precise class by a service and a maker of network interfaces, and asks once about each fleet.
//!
//! ```text
//! like hosts + answers ─► users of each service ─► groups by registrant ─► questions, the largest first
//! ```

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::wording::counted;
use wardmesh_domain::documents::{FleetAnswer, Ruling};
use wardmesh_inventory::look_alikes::{Part, Wording};
use wardmesh_model::inventory::questions::QuestionKind;

use self::offers::Offer;
use super::{Dependents, Question, Subject, Topic, Write};
use crate::inventory::device_search::{Alike, Kind};
use crate::lists::language::quoted;

pub mod offers;
mod samples;

/// The answers that name no class.
pub const MIXED: &str = "mixed";
pub const IGNORE: &str = "ignore";

/// The groups of one question, each of which shows a unit.
const GROUPS_MAX: usize = 3;

/// Fewer hosts are no fleet.
const HOSTS_MIN: u32 = 3;

/// The quiet users of a service are probably people's computers too, if one in so many of all its users is talkative,
/// or of those with their registrant.
const TALKATIVE_ONE_IN: u32 = 2;
const TALKATIVE_OF_REGISTRANT_ONE_IN: u32 = 5;

/// One or two hosts of another maker are strangers beside a group that is so many times larger.
const STRANGER_RATIO: u32 = 10;

/// The hosts of a question.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Group {
    pub service: String,
    pub title: String,
    pub behaviour: String,
    /// An earlier answer said that the service's users differ.
    pub is_split: bool,
    /// The sites of its hosts.
    pub sites: Vec<String>,
    /// The sites that an answer is limited to; empty for all.
    pub scope: Vec<SiteId>,
    /// Selects its hosts in the list of devices.
    pub filter: String,
    /// Its hosts that are in no larger question.
    pub new_devices: u32,
    pub registrants: Vec<Registrant>,
    /// The talkative users of the service.
    pub computers: u32,
    /// The hosts of other registrants that wait for an answer.
    pub strangers: u32,
    pub offers: Vec<Offer>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Registrant {
    pub name: String,
    pub devices: u32,
    pub samples: Vec<DeviceId>,
}

/// Like hosts, with the answers' effect. That precedes their classification by a moment.
struct Hosts<'a> {
    number: usize,
    alike: &'a Alike<'a>,
    /// These two repeat the fields of `alike` that every pass over a service's users reads.
    count: u32,
    registrant: &'a str,
    part: Part,
    is_ignored: bool,
}

fn count(hosts: &[&Hosts<'_>]) -> u32 {
    hosts.iter().map(|one| one.count).sum()
}

fn is_within(alike: &Alike<'_>, sites: &[SiteId]) -> bool {
    sites.is_empty() || alike.sites.lines().all(|own| sites.iter().any(|site| site.as_str() == own))
}

fn covers(answer: &FleetAnswer, alike: &Alike<'_>) -> bool {
    answer.value.registrants.iter().any(|name| name == alike.registrant)
        && is_within(alike, &answer.sites)
}

/// The hosts without a class of their own that an answer covers.
pub fn covered(answer: &FleetAnswer, all: &[Alike<'_>]) -> u32 {
    let is_member = |one: &&Alike<'_>| {
        matches!(one.part, Part::Open | Part::Named)
            && covers(answer, one)
            && one.services.lines().any(|service| service == answer.value.service)
    };
    all.iter().filter(is_member).map(|one| one.count).sum()
}

struct Answers<'a>(HashMap<&'a str, Vec<&'a FleetAnswer>>);

impl<'a> Answers<'a> {
    fn new(all: &'a [FleetAnswer]) -> Self {
        let mut by_service = HashMap::<_, Vec<_>>::new();
        all.iter()
            .for_each(|one| by_service.entry(one.value.service.as_str()).or_default().push(one));
        Self(by_service)
    }

    fn has(&self, service: &str, alike: &Alike<'_>, is_wanted: impl Fn(Ruling) -> bool) -> bool {
        self.0
            .get(service)
            .into_iter()
            .flatten()
            .any(|one| is_wanted(one.value.ruling) && covers(one, alike))
    }

    fn apply_to<'h>(&self, number: usize, alike: &'h Alike<'h>) -> Hosts<'h> {
        let has = |ruling| {
            alike.services.lines().any(|service| self.has(service, alike, |one| one == ruling))
        };
        let part = match alike.part {
            Part::Open | Part::Named if has(Ruling::Named) => Part::Named,
            Part::Named => Part::Open,
            other => other,
        };
        let Alike { count, registrant, .. } = *alike;
        Hosts { number, alike, count, registrant, part, is_ignored: has(Ruling::Ignored) }
    }
}

/// The hosts of one service and registrant that wait for an answer.
struct Members<'a> {
    registrant: &'a str,
    hosts: Vec<&'a Hosts<'a>>,
    is_split: bool,
}

/// A question before it is worded.
struct Draft<'a> {
    service: &'a str,
    users: &'a [&'a Hosts<'a>],
    /// The largest first.
    groups: Vec<Members<'a>>,
    strangers: u32,
}

impl<'a> Draft<'a> {
    fn hosts(&self) -> impl Iterator<Item = &'a Hosts<'a>> {
        self.groups.iter().flat_map(|group| group.hosts.iter().copied())
    }

    fn size(&self) -> u32 {
        self.groups.iter().map(|group| count(&group.hosts)).sum()
    }

    /// The service's users that have one of the question's registrants and a class.
    fn classified(&self) -> impl Iterator<Item = &'a Hosts<'a>> {
        let has_registrant =
            |one: &&Hosts<'_>| self.groups.iter().any(|group| group.registrant == one.registrant);
        self.users
            .iter()
            .copied()
            .filter(has_registrant)
            .filter(|one| !one.alike.kind.class.is_empty())
    }

    /// Three units, with one of each group. An answer would also cover the hosts that another has named, so one of those is shown.
    fn registrants(&self) -> Vec<Registrant> {
        let each = self.groups.iter().enumerate().map(|(place, group)| {
            let wanted = if place == 0 { GROUPS_MAX + 1 - self.groups.len() } else { 1 };
            let open = Vec::from_iter(group.hosts.iter().map(|one| one.alike));
            let named = self
                .users
                .iter()
                .filter(|one| one.part == Part::Named && one.registrant == group.registrant);
            let named = named.max_by_key(|one| one.count).and_then(|one| one.alike.samples.first());
            let named = named.filter(|_| wanted > 1);
            let mut samples =
                samples::choose(&open, self.service, wanted - usize::from(named.is_some()));
            samples.extend(named);
            Registrant { name: group.registrant.to_owned(), devices: count(&group.hosts), samples }
        });
        let mut all: Vec<_> = each.collect();
        // The largest group may have a single unit.
        if let [first, second] = &mut all[..]
            && first.samples.len() == 1
        {
            let open = Vec::from_iter(self.groups[1].hosts.iter().map(|one| one.alike));
            second.samples = samples::choose(&open, self.service, 2);
        }
        all
    }

    fn question(
        &self,
        scope: &[SiteId],
        rows: &BTreeMap<Kind<'_>, u32>,
        new_devices: u32,
    ) -> Option<Question> {
        let wording = Wording::of(self.service)?;
        let registrants = self.registrants();
        let names = Vec::from_iter(registrants.iter().map(|one| quoted(&one.name)));
        let subjects = registrants.iter().map(|one| Subject {
            key: one.name.clone(),
            name: one.name.clone(),
            device: None,
            evidence: counted(one.devices.into(), "device"),
            dependents: Dependents::default(),
        });
        let subjects = subjects.collect();
        let offers = offers::of(self.classified().map(|one| one.alike), rows, self.size());
        let proposed =
            offers.iter().find(|offer| offer.is_proposed).map(|offer| offer.class.clone());
        let mut sites = BTreeSet::new();
        sites.extend(self.hosts().flat_map(|one| one.alike.sites.lines()));
        let group = Group {
            service: self.service.to_owned(),
            title: wording.title(),
            behaviour: format!("{} {}", wording.verb, wording.object),
            is_split: self.groups.iter().any(|group| group.is_split),
            sites: sites.into_iter().map(str::to_owned).collect(),
            scope: scope.to_vec(),
            filter: format!("looks_like:{} mac_vendor:{}", quoted(self.service), names.join(",")),
            new_devices,
            registrants,
            computers: talkative(self.users),
            strangers: self.strangers,
            offers,
        };
        let topic = Topic {
            kind: QuestionKind::LookAlikes,
            text: format!("What are the devices that {}?", group.behaviour),
            proposed: proposed.unwrap_or_default(),
            alternatives: vec![MIXED.to_owned(), IGNORE.to_owned()],
            meanwhile: "They have no precise class. Those without any are protected as equipment in a 'clinical' network.",
            write: Write::LookAlike(Box::new(group)),
        };
        let medical = self
            .hosts()
            .filter(|one| offers::is_medical(one.alike.kind.class))
            .map(|one| one.count);
        let dependents = Dependents {
            exploited: 0,
            is_revealing: true,
            medical: medical.sum(),
            all: self.size(),
        };
        Some(Question { site: None, topic, subjects, dependents })
    }
}

fn talkative(users: &[&Hosts<'_>]) -> u32 {
    users.iter().filter(|one| one.part == Part::Talkative).map(|one| one.count).sum()
}

/// The groups of a service that no answer has settled, the largest first.
fn groups<'a>(service: &str, users: &[&'a Hosts<'a>], answers: &Answers<'_>) -> Vec<Members<'a>> {
    let is_settled =
        |one: &Hosts<'_>| answers.has(service, one.alike, |ruling| ruling != Ruling::Split);
    let mut by_registrant = BTreeMap::<_, Vec<_>>::new();
    for one in users.iter().filter(|one| one.part == Part::Open && !is_settled(one)) {
        by_registrant.entry(one.registrant).or_default().push(*one);
    }
    by_registrant.retain(|registrant, _| {
        let own = Vec::from_iter(users.iter().copied().filter(|one| one.registrant == *registrant));
        TALKATIVE_OF_REGISTRANT_ONE_IN * talkative(&own) < count(&own)
    });
    // Hosts that are no equipment would be asked about again for each of their services.
    by_registrant.retain(|_, hosts| {
        let ignored = hosts.iter().filter(|one| one.is_ignored).map(|one| one.count);
        2 * ignored.sum::<u32>() <= count(hosts)
    });
    let each = by_registrant.into_iter().map(|(registrant, hosts)| Members {
        registrant,
        is_split: hosts
            .iter()
            .any(|one| answers.has(service, one.alike, |ruling| ruling == Ruling::Split)),
        hosts,
    });
    let mut all: Vec<_> = each.collect();
    all.sort_by_key(|group| Reverse(count(&group.hosts)));
    all
}

fn drafts<'a>(
    service: &'a str,
    users: &'a [&'a Hosts<'a>],
    answers: &Answers<'_>,
) -> Vec<Draft<'a>> {
    if TALKATIVE_ONE_IN * talkative(users) >= count(users) {
        return Vec::new();
    }
    let all = groups(service, users, answers);
    let waiting: u32 = all.iter().map(|group| count(&group.hosts)).sum();
    let (split, mut together): (Vec<_>, Vec<_>) = all.into_iter().partition(|group| group.is_split);
    let largest = together.first().map_or(0, |group| count(&group.hosts));
    together.retain(|group| {
        count(&group.hosts) >= HOSTS_MIN || STRANGER_RATIO * count(&group.hosts) > largest
    });
    together.truncate(GROUPS_MAX);
    let each = split.into_iter().map(|group| vec![group]).chain([together]).map(|groups| {
        let draft = Draft { service, users, groups, strangers: 0 };
        Draft { strangers: waiting - draft.size(), ..draft }
    });
    each.filter(|draft| draft.size() >= HOSTS_MIN).collect()
}

/// The open questions about the hosts that lie wholly within `scope`, or about all if that is empty. `rows` are the unjoined rows of the lists.
pub fn open(
    all: &[Alike<'_>],
    rows: &BTreeMap<Kind<'_>, u32>,
    answers: &[FleetAnswer],
    scope: &[SiteId],
) -> Vec<Question> {
    let answers = Answers::new(answers);
    let within = all.iter().enumerate().filter(|(_, alike)| is_within(alike, scope));
    let hosts = Vec::from_iter(within.map(|(number, alike)| answers.apply_to(number, alike)));
    let mut users = HashMap::<_, Vec<_>>::new();
    for one in &hosts {
        one.alike.services.lines().for_each(|service| users.entry(service).or_default().push(one));
    }
    let mut drafts =
        Vec::from_iter(users.iter().flat_map(|(service, users)| drafts(service, users, &answers)));
    // Of equal questions, that about a called service is the plainer.
    drafts.sort_by_cached_key(|draft| {
        (
            Reverse(draft.size()),
            draft.service.starts_with("serves"),
            draft.service,
            draft.groups[0].registrant,
        )
    });
    let mut asked = HashSet::new();
    drafts.retain(|draft| {
        let mut numbers = Vec::from_iter(draft.hosts().map(|one| one.number));
        numbers.sort();
        asked.insert(numbers)
    });
    let mut is_counted = vec![false; all.len()];
    let questions = drafts.iter().filter_map(|draft| {
        let new = draft.hosts().filter(|one| !std::mem::replace(&mut is_counted[one.number], true));
        draft.question(scope, rows, new.map(|one| one.count).sum())
    });
    questions.collect()
}
