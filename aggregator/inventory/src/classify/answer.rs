//! The classifier's output.

use wardmesh_domain::state::inventory::evidence;

use super::claim::{Claim, Field};
use super::classes::ClassTraits;
use super::{Input, Knowledge, decide};

/// The criticality of a life-support product whose class has a lower one.
const LIFE_SUPPORT: u16 = 900;

/// What a device is. A field is `None` where the evidence is too weak.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Classification {
    /// The kind of device, such as `infusion-pump`.
    pub class: Option<Answer>,
    /// `medical`, `it`, `network`, `building` or `personal`.
    pub category: Option<Answer>,
    /// The manufacturer's normalised name.
    pub vendor: Option<Answer>,
    /// The model or product line.
    pub model: Option<Answer>,
    /// The operating system, with its version if known.
    pub os: Option<Answer>,
    /// The firmware version.
    pub firmware: Option<Answer>,
    /// The serial number.
    pub serial: Option<Answer>,
    /// How much care depends on the device, per mille.
    pub criticality: u16,
    /// It sustains a patient's life.
    pub life_support: bool,
    /// It has one purpose, so a change in its behaviour is worth reporting.
    pub fixed_function: bool,
    /// It passes on other devices' data.
    pub intermediary: bool,
}

/// The value of one field, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The value.
    pub value: String,
    /// Per mille. It ranks evidence and is not a calibrated probability.
    pub confidence: u16,
    /// One to four supporting facts, the deciding one first.
    pub evidence: Vec<Basis>,
    /// The imported pack that decided, if one did.
    pub pack: Option<String>,
}

/// A fact that supports an answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Basis {
    /// The attribute.
    pub key: String,
    /// Its value.
    pub value: String,
}

impl Classification {
    /// The answer for a field of a stored device.
    pub(crate) const fn answer(&self, field: evidence::Field) -> Option<&Answer> {
        match field {
            evidence::Field::Class => self.class.as_ref(),
            evidence::Field::Vendor => self.vendor.as_ref(),
            evidence::Field::Model => self.model.as_ref(),
            evidence::Field::Platform => self.os.as_ref(),
            evidence::Field::Software => self.firmware.as_ref(),
            evidence::Field::Serial => self.serial.as_ref(),
            _ => None,
        }
    }

    pub(super) fn new(knowledge: &Knowledge, class: Option<Answer>, claims: &[Claim<'_>]) -> Self {
        let traits =
            class.as_ref().map_or(ClassTraits::UNCLASSIFIED, |class| knowledge.class(&class.value));
        let category = decide::field(claims, Field::Category).or_else(|| {
            Some(Answer { value: traits.category?.as_str().to_owned(), ..class.clone()? })
        });
        Self {
            class,
            category,
            vendor: decide::field(claims, Field::Vendor),
            model: decide::field(claims, Field::Model),
            os: decide::field(claims, Field::Os),
            firmware: decide::field(claims, Field::Firmware),
            serial: decide::field(claims, Field::Serial),
            criticality: traits.criticality,
            life_support: traits.life_support,
            fixed_function: traits.fixed_function,
            intermediary: traits.intermediary,
        }
    }

    /// Overrides the class's criticality and life support with the product's, then with labels.
    pub(super) fn rate(&mut self, input: &Input<'_>, product_supports_life: bool) {
        let labelled = input.label("life_support").map(|word| word == "yes");
        self.life_support = labelled.unwrap_or(self.life_support || product_supports_life);
        self.criticality = match (labelled, input.label("criticality")) {
            (Some(true), _) | (_, Some("critical")) => 1_000,
            (_, Some("high")) => 800,
            (_, Some("medium")) => 500,
            (_, Some(_)) => 250,
            (_, None) if self.life_support => self.criticality.max(LIFE_SUPPORT),
            (_, None) => self.criticality,
        };
    }
}
