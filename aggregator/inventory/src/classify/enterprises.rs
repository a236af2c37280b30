//! The vendor of an SNMP agent, from IANA's private enterprise numbers. Rules for single vendors outrank it.

use std::sync::LazyLock;

use super::claim::{Claim, Field};
use super::input::Fact;
use super::vendors::Interfaces;

/// One name a line, by number. `enterprises.py` beside it rebuilds it.
const PACKED: &[u8] = include_bytes!("../../../knowledge/enterprises.txt.gz");

/// Unpacked for the first agent.
#[expect(clippy::expect_used, reason = "the file is part of the build, and the tests load it")]
static TEXT: LazyLock<String> = LazyLock::new(|| {
    std::io::read_to_string(flate2::read::GzDecoder::new(PACKED)).expect("the registry is valid")
});
static NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| TEXT.lines().collect());

/// Above a MAC address.
const OBJECT_ID_CONFIDENCE: u16 = 480;

/// Below a MAC address: vendors often leave the engine ID as their toolkit set it.
const ENGINE_ID_CONFIDENCE: u16 = 280;

pub(super) fn vendor<'a>(interfaces: &Interfaces, fact: Fact<'a>) -> Option<Claim<'a>> {
    let claim = |number: u32, confidence| {
        let name = *NAMES.get(number as usize).filter(|name| number != 0 && !name.is_empty())?;
        (!interfaces.supplies_agents(number, name))
            .then(|| Claim::new(Field::Vendor, name, confidence, vec![fact]))
    };
    match fact.key {
        "snmp.sysobjectid" => {
            let arcs = fact.value.strip_prefix("1.3.6.1.4.1.")?;
            claim(arcs.split('.').next()?.parse().ok()?, OBJECT_ID_CONFIDENCE)
        }
        // The first bit gives the format (RFC 3411, section 5).
        "snmp.engine_id" => {
            let start = u32::from_str_radix(fact.value.get(..8)?, 16).ok()?;
            claim(start & 0x7fff_ffff, ENGINE_ID_CONFIDENCE)
        }
        _ => None,
    }
}
