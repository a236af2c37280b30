//! The vendor of a MAC address, from the built-in IEEE OUI registry (MA-L, MA-M, MA-S) and imported updates.
//!
//! The node that imports a registry compares the two, and only the differences are replicated.

use wardmesh_common::id::TenantId;
use wardmesh_common::net::MacAddress;

use super::devices::Device;
use super::evidence::{Evidence, Field, Origin, Saying, VALUE_LENGTH_MAX, clipped};
use super::identity::{self, Identity};
use super::source::Source;
use crate::packs::Registrant;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::receipt::Receipt;
use crate::state::storage::pages::Slot;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Table};

mod built_in;

/// Blocks of one command.
pub const BLOCKS_PER_COMMAND_MAX: usize = 4_096;

/// Blocks that begin with the same byte: one company's block alone may be divided into 4,096.
const BLOCKS_MAX: usize = 8_192;

/// Digits of a block, the smallest first.
const LENGTHS: [usize; 3] = [9, 7, 6];

/// A block of addresses by its first digits in capitals, `0040F5` or `8C1F64AFA`, and who registered it.
pub type Block = (String, String);

/// What newer registries say of the blocks that begin with one byte.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Blocks {
    /// Who took them in.
    pub tenant: TenantId,
    /// The byte.
    pub first: u8,
    /// In order.
    pub blocks: Vec<Block>,
}

record!(Blocks { tenant, first, blocks });

impl Entity for Blocks {
    type Key = (TenantId, u8);
    const KIND: u8 = 21;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.first)
    }
}

impl Blocks {
    fn of(&self, digits: &str) -> Option<&str> {
        let place = self.blocks.binary_search_by(|(known, _)| known.as_str().cmp(digits)).ok()?;
        self.blocks.get(place).map(|(_, name)| name.as_str())
    }
}

/// The byte that digits begin with; `None` where they name no block.
fn first_of(digits: &str) -> Option<u8> {
    let is_block = LENGTHS.contains(&digits.len())
        && digits.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'A'..=b'F'));
    u8::from_str_radix(digits.get(..2).filter(|_| is_block)?, 16).ok()
}

/// Who registered exactly this block.
fn registrant<'a>(newer: &'a Table<Blocks>, tenant: &TenantId, digits: &str) -> Option<&'a str> {
    // The registry of the build takes nothing but digits.
    let first = first_of(digits)?;
    let row = (newer.len() > 0).then_some(first);
    let row = row.and_then(|first| newer.get(&(tenant.clone(), first)));
    row.and_then(|row| row.of(digits)).or_else(|| built_in::registrant(digits))
}

/// Whether anybody registered the block that an address is in. One that nobody did is made up, as those are that a flood of
/// frames bears.
pub(super) fn is_registered(newer: &Table<Blocks>, tenant: &TenantId, mac: MacAddress) -> bool {
    let digits: String = mac.0.iter().map(|byte| format!("{byte:02X}")).collect();
    let mut blocks = LENGTHS.into_iter().filter_map(|length| digits.get(..length));
    blocks.any(|block| registrant(newer, tenant, block).is_some())
}

impl Device {
    /// The digits of the address that names a maker, and what says it.
    fn digits(&self) -> Option<(String, Source)> {
        match &self.identity {
            Identity::Mac { mac, .. } if !mac.is_reused() => {
                let digits = mac.0.iter().map(|byte| format!("{byte:02X}")).collect();
                Some((digits, Source::known(&"link.oui_vendor")))
            }
            // An EUI-64 begins with its maker's block too (IEEE 802 section 8.2).
            Identity::Equipment { id, .. } => {
                let digits = identity::eui64(id)?.get(..12)?.to_ascii_uppercase();
                Some((digits, Source::known(&"hl7.equipment_id")))
            }
            _ => None,
        }
    }

    /// What the smallest block that its address is in says of its maker; `None` where it is known.
    fn registered<'a>(&self, newer: &'a Table<Blocks>) -> Option<Saying<'a>> {
        let (digits, source) = self.digits()?;
        let mut blocks = LENGTHS.into_iter().filter_map(|length| digits.get(..length));
        let value = clipped(blocks.find_map(|block| registrant(newer, &self.tenant, block))?);
        let field = match Registrant::of(value) {
            Registrant::Maker => Field::Vendor,
            Registrant::OfParts => Field::Interface,
            Registrant::Nobody => return None,
        };
        let is_known = self
            .evidence
            .iter()
            .any(|known| (known.field, known.source, &*known.value) == (field, source, value));
        (!is_known).then_some(Saying { field, value, source, weight: 300 })
    }

    /// Takes that in, in the place of what an older registry said.
    pub(in crate::state) fn note_maker(&mut self, newer: &Table<Blocks>, origin: Origin) {
        let Some(saying) = self.registered(newer) else { return };
        let is_older = |known: &Evidence| {
            known.source == saying.source && matches!(known.field, Field::Vendor | Field::Interface)
        };
        self.evidence.retain(|known| !is_older(known));
        self.note(saying, origin);
    }
}

pub(in crate::state) const REGISTER: Handler<Vec<Block>> = Handler {
    apply: |state, call, blocks| state.register(call.actor.tenant, blocks),
    audit: Some(|blocks| {
        ("import", "address blocks".to_owned(), format!("{} are others'", blocks.len()))
    }),
    scope: |_| Scope::Tenant,
};

impl State {
    /// Those of a registry's blocks that are somebody else's than is known.
    #[must_use]
    pub fn newer_blocks(&self, tenant: &TenantId, read: Vec<Block>) -> Vec<Block> {
        let newer = &self.tables.makers;
        let differs = |(digits, name): &Block| registrant(newer, tenant, digits) != Some(name);
        read.into_iter().filter(differs).collect()
    }

    /// Takes in what a newer registry says; the devices follow in their next round.
    pub(in crate::state) fn register(&mut self, tenant: &TenantId, blocks: &[Block]) -> Receipt {
        let has_room = |first: u8| {
            let row = self.tables.makers.get(&(tenant.clone(), first));
            row.map_or(0, |row| row.blocks.len()) + blocks.len() <= BLOCKS_MAX
        };
        let is_sound = |(digits, name): &Block| {
            first_of(digits).is_some_and(has_room) && name.len() <= VALUE_LENGTH_MAX
        };
        if blocks.len() > BLOCKS_PER_COMMAND_MAX || !blocks.iter().all(is_sound) {
            let why = format!(
                "an OUI must have 6, 7 or 9 hexadecimal digits, and at most {BLOCKS_MAX} may share a first byte"
            );
            return Receipt::Refused(why);
        }
        for (digits, name) in blocks {
            let Some(first) = first_of(digits) else { continue };
            let key = (tenant.clone(), first);
            if self.tables.makers.get(&key).is_none() {
                let (tenant, blocks) = (tenant.clone(), Vec::new());
                self.tables.makers.insert(Blocks { tenant, first, blocks });
            }
            let Some(row) = self.tables.makers.get_mut(&key) else { continue };
            match row.blocks.binary_search_by(|(known, _)| known.cmp(digits)) {
                Ok(place) => row.blocks.get_mut(place).into_iter().for_each(|(_, known)| {
                    known.clone_from(name);
                }),
                Err(place) => row.blocks.insert(place, (digits.clone(), name.clone())),
            }
        }
        Receipt::Accepted
    }

    /// Asks again who made a device, where there is a newer registry.
    pub(in crate::state) fn ask_maker(&mut self, slot: Slot, effects: &mut Effects) {
        if self.tables.makers.len() == 0 {
            return;
        }
        let makers = &self.tables.makers;
        let device = self.tables.devices.at(slot);
        if device.is_none_or(|device| device.registered(makers).is_none()) {
            return;
        }
        let Some(device) = self.tables.devices.at_mut(slot) else { return };
        let at = device.first_seen;
        let origin = Origin::new(device.first_sensor, at, true);
        device.note_maker(makers, origin);
        effects.refaceted.push((device.tenant.clone(), device.id));
    }
}
