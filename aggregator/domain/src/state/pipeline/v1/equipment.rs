//! Devices that are known from an HL7 gateway's reports instead of their own traffic.
//!
//! An entity identifier (HL7 2.x section 2A, EI) in OBX-18 or PRT-16 names one physical device. A
//! message's equipment details are recorded only if it names exactly one, because they cannot be
//! assigned among several.

use wardmesh_common::wire::v1::ArchivedEvent;

use crate::state::inventory::batch_keys::Word;
use crate::state::inventory::evidence::{Origin, VALUE_LENGTH_MAX};
use crate::state::inventory::facts::OWN;
use crate::state::inventory::identity::{Identity, universal};
use crate::state::inventory::track::{Place, Sight};
use crate::state::inventory::v1::equipment::describe;
use crate::state::pipeline::run::BatchContext;
use crate::state::{Entry, State};

/// Maximum number of identifiers read from a message. A gateway reports on one patient's devices at
/// a time.
const NAMED_MAX: usize = 8;

/// Maximum number of devices that one batch may add. The rest are added when a gateway reports them
/// again in a later batch.
const ADDED_MAX: usize = 256;

impl State {
    /// Records the equipment that an HL7 message names, other than the message's sender.
    pub(super) fn report_for(
        &mut self,
        entry: &mut Entry,
        place: &Place<'_>,
        run: &mut BatchContext<'_>,
        event: &ArchivedEvent,
        sight: &Sight<'_>,
    ) {
        if run.words.named(event).any(|(name, _)| OWN.contains(&name)) {
            return;
        }
        let (mut named, is_one) = named(run, event);
        let own = run.words.values(event, Word::Sender).next().map(universal);
        named.retain(|id| own != Some(universal(id)));
        let origin = Origin::new(place.sensor, sight.at, !sight.merged);
        for id in &named {
            let identity = Identity::Equipment { tenant: place.tenant.clone(), id: id.clone() };
            let hash = identity.hash(run.hash_key);
            let known = self.identities.get(&hash).copied();
            if known.is_none() && run.tally.equipment >= ADDED_MAX {
                continue;
            }
            run.tally.equipment += usize::from(known.is_none());
            let Some(known) = known.or_else(|| self.add(entry, place, (identity, hash), sight.at))
            else {
                return;
            };
            let Some(device) = self.tables.devices.at_mut(known.slot) else { continue };
            run.tally.devices.push(device.id);
            run.tally.count(device.see(sight));
            if is_one {
                describe(device, &run.words, event, origin);
            }
            run.tally.refaceted.push(device.id);
        }
    }
}

/// The distinct equipment identifiers in an event, and whether there is exactly one.
fn named(run: &BatchContext<'_>, event: &ArchivedEvent) -> (Vec<String>, bool) {
    // A longer identifier would be truncated in storage and could not be found again.
    let ids = run.words.values(event, Word::Equipment);
    let ids = ids.filter(|id| !universal(id).is_empty() && id.len() <= VALUE_LENGTH_MAX);
    let part = |id: &str, at: usize| id.split('^').nth(at).unwrap_or_default().to_owned();
    // OBX-18 and PRT-16 may name the same device, one of them without its universal id.
    let is_same = |one: &str, other: &str| {
        let universal = [part(one, 2), part(other, 2)];
        part(one, 0) == part(other, 0)
            && (universal[0] == universal[1] || universal.iter().any(String::is_empty))
    };
    let mut named: Vec<String> = Vec::new();
    for id in ids.take(NAMED_MAX) {
        if !named.iter().any(|known| is_same(known, id)) {
            named.push(id.to_owned());
        }
    }
    let is_one = named.len() == 1;
    (named, is_one)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use crate::state::testkit::{Fleet, says};

    /// A pump behind a gateway gets its own row; a monitor that reports on itself gets no second
    /// one.
    #[test]
    fn what_a_gateway_reports_for_is_a_device_of_its_own() {
        let mut fleet = Fleet::of_version(1, &["east", "west"]);
        let gateway = [
            "hl7.sending_application_id=0012211839000001^EUI-64",
            "hl7.equipment_id=P52814^^0012210000000000^EUI-64",
            "hl7.equipment_type=MDC_DEV_PUMP_INFUS_SYRINGE_MDS",
            "hl7.equipment_model=SpacePlus Perfusor",
        ];
        let monitor = [
            "hl7.sending_application_id=00A0370098007A80^EUI-64",
            "hl7.equipment_id=00A0370098007A80^^00A0370098007A80^EUI-64",
        ];
        let several = ["hl7.equipment_id=A|B|A^^A", "hl7.equipment_model=of one of them"];
        let itself = ["hl7.equipment_id=X1", "hl7.model=its own"];
        let mut east = fleet.feed(1);
        fleet.hear(&mut east, &[says("00:12:21:39:00:01", 1, &gateway)]);
        fleet.hear(&mut east, &[says("00:a0:37:98:7a:80", 2, &monitor)]);
        fleet.hear(&mut east, &[says("00:12:21:39:00:01", 3, &several)]);
        fleet.hear(&mut east, &[says("00:a0:37:98:7a:80", 4, &itself)]);
        // The pump goes to another hospital.
        let mut west = fleet.feed(2);
        fleet.hear(&mut west, &[says("00:12:21:39:00:02", 9_000, &gateway)]);
        let devices = fleet.devices();
        assert_eq!(devices.len(), 6, "two gateways, a monitor, a pump and two that are only named");
        let pumps = devices.iter().filter(|device| device.mac().is_none());
        let pump = pumps.into_iter().find(|device| device.model().is_some()).unwrap();
        assert_eq!(&*pump.model().unwrap().value, "SpacePlus Perfusor");
        assert_eq!(&*pump.class().unwrap().value, "infusion-pump");
        assert!(pump.vendor().unwrap().value.starts_with("B.Braun"));
        assert_eq!((pump.events, pump.sites.len(), pump.mac()), (2, 2, None));
        assert_eq!(pump.identity.kind().as_str(), "equipment");
        let moved: Vec<_> = fleet.findings().iter().map(|one| one.title.as_str()).collect();
        let title = "P52814^^0012210000000000^EUI-64 moved between: east, west";
        assert_eq!(moved, [title]);
    }
}
