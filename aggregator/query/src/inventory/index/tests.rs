//! Each scope's part of the shared, updated index equals an index that is built anew through that scope's view.

#![allow(clippy::unwrap_used)]

use wardmesh_common::event::{Event, EventKind};
use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::detection::findings::{Status, Triage};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::annotations::{LabelRule, Values};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::merging::Assembly;
use wardmesh_domain::state::inventory::networks::{Network, NetworkChange};
use wardmesh_domain::state::testkit::{Dice, Feed, from_ip, says, site, tenant};
use wardmesh_domain::state::vulnerabilities::advisories::{AdvisedProduct, Notice};
use wardmesh_domain::state::vulnerabilities::device_dispositions::{Remedy, Treat};
use wardmesh_domain::state::vulnerabilities::dispositions::{Dispose, Target};
use wardmesh_domain::state::vulnerabilities::sboms::Model;
use wardmesh_inventory::testkit::fleet_at;
use wardmesh_vulnerabilities::exposures::{Selection, Survey, Surveyor};
use wardmesh_vulnerabilities::risk::{Named, OpenFindings};

use super::*;
use crate::inventory::device_search::{Attribute, Filter, Order};
use crate::long_reads::visible_devices;
use crate::requester::Requester;
use crate::testkit::{Fake, fake};

const SITES: [&str; 3] = ["north", "south", "west"];

struct World {
    node: Arc<Fake>,
    api: QueryApi,
    feeds: Vec<Feed>,
    dice: Dice,
    seconds: u64,
}

impl World {
    fn new(seed: u64) -> Self {
        let mut fleet = fleet_at(&SITES);
        let product = AdvisedProduct {
            vendor: "Acme".into(),
            name: "Dripline".into(),
            versions: "<3.0".into(),
            understood: true,
        };
        let notice = Notice {
            id: "A".into(),
            title: "A".into(),
            cves: vec!["CVE-2099-1".into()],
            products: vec![product],
        };
        fleet.apply(Action::Publish { tenant: tenant(), notice });
        let feeds = (1..=3).map(|number| fleet.feed(number)).collect();
        let node = Arc::new(Fake {
            state: fleet.state.into(),
            device_journal: Some(Default::default()),
            ..fake()
        });
        Self {
            api: QueryApi::new(Arc::clone(&node) as _),
            node,
            feeds,
            dice: Dice::new(seed),
            seconds: 0,
        }
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> Option<T> {
        all.get(self.dice.roll(all.len().max(1) as u64) as usize).cloned()
    }

    /// A station is mostly at its own site, and sometimes moves.
    fn hear(&mut self, kind: EventKind, what: &[&str]) {
        let station = self.dice.roll(12);
        let at = if self.dice.roll(8) == 0 { self.dice.roll(3) } else { station % 3 } as usize;
        self.seconds += 1 + self.dice.roll(4_000);
        let event = says(&format!("00:1b:21:00:ab:{station:02x}"), self.seconds, what);
        let frame = self.feeds[at]
            .batch(&[Event { kind, ..from_ip(event, [10, at as u8, 0, 1 + station as u8]) }]);
        self.node.apply(Action::Ingest(vec![self.feeds[at].submission(frame)]));
    }

    fn change(&mut self) -> Option<Intent> {
        let state = self.node.state.lock().clone();
        let devices: Vec<_> = state.devices(&tenant(), None).map(|one| one.id).collect();
        let findings: Vec<_> = state.findings(&tenant(), None).map(|one| one.id).collect();
        let (device, other, place) =
            (self.pick(&devices)?, self.pick(&devices)?, site(self.pick(&SITES)?));
        let remedy = self.pick(&[None, Some(Remedy::Accepted), Some(Remedy::Mitigated)])?;
        Some(match self.dice.roll(9) {
            0 => Intent::Merge(Assembly { device, parts: vec![other] }),
            1 => Intent::Split(Assembly { device: state.whole_of(device), parts: vec![device] }),
            2 | 3 => {
                let values = [
                    (Field::Vendor, "Acme"),
                    (Field::Model, "Dripline"),
                    (Field::Software, self.pick(&["2.0", "3.1"])?),
                ];
                Intent::LabelMany((
                    vec![device],
                    values.map(|(field, text)| (field, text.into())).into(),
                ))
            }
            4 => Intent::Treat(Treat { device, advisory: "A".into(), remedy, until: None }),
            5 => {
                let model = Model {
                    vendor: "Acme".into(),
                    name: "Dripline".into(),
                    firmware: String::new(),
                };
                let target = Target::Model(model);
                Intent::Dispose(Box::new(Dispose {
                    advisory: "A".into(),
                    target,
                    site: Some(place),
                    remedy,
                    until: None,
                }))
            }
            6 => {
                let mut triage = Triage::default();
                (triage.findings, triage.status) =
                    (vec![self.pick(&findings)?], Some(Status::Resolved));
                Intent::Triage(triage)
            }
            7 => {
                let (prefix, shared) = (
                    format!("10.{}.0.0/24", self.dice.roll(3)).parse().ok()?,
                    self.dice.roll(2) == 0,
                );
                let (mut network, mut change) =
                    (Network::new(place.clone(), prefix), NetworkChange::default());
                (network.zone, network.shared) = (place.to_string(), shared);
                change.set.push(network);
                Intent::ChangeNetworks(change)
            }
            _ => {
                let (class, location, care_area) = Default::default();
                let (name, owner, values) = ("rule".into(), place.to_string(), Values::default());
                let rule = LabelRule {
                    tenant: tenant(),
                    name,
                    site: Some(place),
                    subnet: None,
                    vlan: None,
                    class,
                    owner,
                    location,
                    care_area,
                    values,
                };
                Intent::SetLabelRule(rule)
            }
        })
    }

    fn step(&mut self) {
        let observed: [&[&str]; 6] = [
            &["dhcp.hostname=secret", "dhcp.vendor_class=Hewlett-Packard JetDirect"],
            &["dhcp.vendor_class=MSFT 5.0"],
            &["telnet.banner=login"],
            &["ssh.banner=SSH-2.0-OpenSSH_7.4"],
            RELAYED,
            RELAYED,
        ];
        match self.dice.roll(10) {
            0..4 => self
                .pick(&observed)
                .into_iter()
                .for_each(|what| self.hear(EventKind::Observation, what)),
            4 | 5 => {
                let name =
                    self.pick(&["signal.name=host-scan", "signal.name=legacy-protocol"]).unwrap();
                self.hear(EventKind::Signal, &[name]);
            }
            _ => self
                .change()
                .into_iter()
                .for_each(|intent| _ = self.node.apply(intent.into_action(tenant()))),
        }
    }
}

/// A gateway reports for a monitor, which no sensor sees.
const RELAYED: &[&str] = &["hl7.equipment_id=0009FBFFFE00AB99", "hl7.message_type=ORU^R01^ORU_R01"];

/// Lists in several orders, counts, facets and remedies.
fn answers(index: &Search<'_>) -> Vec<String> {
    let (all, attributes) = (Filter::default(), Attribute::ALL.map(|one| one.0));
    let lists = ["id", "risk", "last_seen", "name"]
        .map(|by| index.page(&all, by.parse::<Order>().unwrap(), None, 99).0);
    let secret = Filter { search: Some("secret".into()), ..Filter::default() };
    let mut answers =
        vec![format!("{lists:?} {:?}", index.page(&secret, Order::default(), None, 99).0)];
    answers.extend(
        attributes
            .map(|by| format!("{by:?} {:?}", index.select(&all).counts(&[Attribute::Mac, by]))),
    );
    answers.push(format!("{:?}", index.breakdown(&all, &attributes, Timestamp::EPOCH).facets));
    answers.push(format!("{:?} {:?}", index.select(&all).actions(), index.findings(&lists[0])));
    answers
}

fn exposures(survey: &Survey) -> Vec<(DeviceId, String)> {
    let selection = Selection::default();
    let all = survey.select(&selection, None);
    all.map(|one| {
        (one.device, format!("{:?} {:?} {:?}", one.standing, one.score, survey.sites(&one)))
    })
    .collect()
}

/// Every device has a profile of its own here, so that sharing profiles is checked too.
async fn expected(api: &QueryApi, caller: &Requester) -> (Vec<String>, Vec<(DeviceId, String)>) {
    let catalogue = api.catalogue(caller).await.unwrap();
    let view = api.pinned(&caller.principal);
    let (assessor, findings) =
        (view.assessor(catalogue, OpenFindings::new()), view.open_findings_by_device());
    let named = Named {
        units: view.devices(None).map(|row| row.id).collect(),
        sites: SITES.map(site).into(),
        ..Named::default()
    };
    let (mut index, mut scores) = (Index::new(view.hash_key()), Scores::new(view.hash_key()));
    for device in view.devices(None).filter_map(|row| row.device) {
        let findings = findings.get(&device.id).cloned().unwrap_or_default();
        index.put(row_of(&view, Scope::TENANT, &device, findings, &named, &Default::default()));
    }
    scores.missing(&index).into_iter().for_each(|new| scores.extend(new, &assessor));
    let mut surveyor = Surveyor::new(&assessor.catalogue, &assessor.treatments);
    visible_devices(api, &caller.principal).for_each(|device| surveyor.look(&device));
    (answers(&Search::new(&index, &scores, Scope::TENANT, &[])), exposures(&surveyor.finish()))
}

fn caller(sites: Option<&[&str]>) -> Requester {
    let sites = sites.map(|names| names.iter().map(|name| site(name)).collect());
    Requester::new(Principal { sites, ..Principal::anyone() })
}

#[tokio::test]
async fn each_scope_sees_what_its_own_view_shows() {
    let callers = [None, Some(&SITES[..1]), Some(&SITES[1..2]), Some(&SITES[1..])].map(caller);
    let mut met = [false; 5];
    for seed in 0..wardmesh_common::testkit::sized(2, 4) {
        let mut world = World::new(seed);
        for round in 0..30 {
            (0..4).for_each(|_| world.step());
            // Scopes join one after another, so that some are added to an index in use.
            for caller in callers.iter().take(1 + round / 4) {
                let (api, place) = (
                    &world.api,
                    format!("seed {seed}, round {round}, {:?}", caller.principal.sites),
                );
                let (index, survey) = expected(api, caller).await;
                let actual = api.search(caller, |found| answers(&found.index)).await.unwrap();
                actual
                    .iter()
                    .zip(&index)
                    .for_each(|(actual, expected)| assert_eq!(actual, expected, "{place}"));
                assert_eq!(exposures(&api.survey(caller).await.unwrap()), survey, "{place}");
                met[0] |= !survey.is_empty();
            }
            let state = world.node.state.lock();
            let any =
                |test: &dyn Fn(&wardmesh_domain::state::inventory::devices::Device) -> bool| {
                    state.devices(&tenant(), None).any(test)
                };
            met[1] |= any(&|device| device.sites.len() > 1);
            met[2] |= any(&|device| state.whole_of(device.id) != device.id);
            met[3] |= any(&|device| device.sites.iter().any(|at| at.sensors.is_empty()));
            met[4] |= state.findings(&tenant(), None).any(|finding| finding.sites.len() > 1);
        }
    }
    assert_eq!(
        met, [true; 5],
        "exposed, moved, merged and relayed devices, and findings across sites"
    );
}

#[tokio::test]
async fn an_evicted_scope_is_built_again() {
    let mut world = World::new(9);
    (0..60).for_each(|_| world.step());
    let (api, north) = (&world.api, caller(Some(&SITES[..1])));
    let before = api.search(&north, |found| answers(&found.index)).await.unwrap();
    for number in 0..SCOPES_MAX {
        api.look_up(&caller(Some(&["south", &format!("clinic-{number}")])), |_| ()).await.unwrap();
    }
    let everywhere = caller(None);
    let inventory =
        api.inventory_of(&everywhere.principal, api.need(&everywhere)).await.unwrap().value;
    assert!(
        !inventory.has_scope_of(&north.principal) && inventory.scopes.lock().len() == SCOPES_MAX
    );
    assert_eq!(api.search(&north, |found| answers(&found.index)).await.unwrap(), before);
}
