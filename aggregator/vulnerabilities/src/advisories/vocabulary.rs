//! Words with a fixed role in product names. Model-labelled, from CISA's medical advisories.

use wardmesh_inventory::words::{cut, mentions};

/// Words that describe a kind of product and identify none.
pub(crate) const GENERIC: &str = "anaesthesia analyser analysis analyzer and automated bed bedside blood \
    cabinet cardiac cardiograph cardiographs care control culture defibrillator delivery device devices dialysis \
    dispensing ecg ekg electrocardiograph electrosurgical energy equipment family fetal fi firmware for \
    generator glucose handheld hemodialysis hub icu imaging infusion large line lvp machine management \
    maternal medical medication meter microbiology model models module monitor monitoring monitors no number of only \
    operating pack part patient physiological platform poc point portable product products pump pumps \
    range ref resting rev scanner series software syringe system systems testing the tm to transport \
    ultrasound unit units ventilator ventilators version versions volume volumetric wi wifi wireless with worn";

/// Words that many products of one vendor share. One alone identifies no product.
pub(crate) const WEAK: &str = "access anesthesia app application center central centre clinical connect ct data \
    database digital editor enterprise gateway health information manager mobile mri pacs pet plus portal pro \
    server service signs smart station suite tool viewer vital web workstation";

/// Words that turn a product's name into that of its companion software.
pub(super) const COMPANIONS: &str =
    "app central dashboard editor gateway manager portal server viewer";

/// Words for a whole kind of imaging equipment, and the class that they mean.
pub(super) const MODALITIES: [(&str, &str); 8] = [
    ("mri", "mr-scanner"),
    ("mr", "mr-scanner"),
    ("petct", "pet-scanner"),
    ("pet", "pet-scanner"),
    ("spectct", "nuclear-medicine"),
    ("spect", "nuclear-medicine"),
    ("ct", "ct-scanner"),
    ("computedtomography", "ct-scanner"),
];

/// A later generation under the same name: `Concerto II`.
pub(super) const GENERATIONS: &str = "ii iii";

/// Parts and accessories, which have versions of their own.
pub(super) const PARTS: &str =
    "accessory adapter base battery card charger cradle dock docking dongle remote wlan";

pub(super) fn names_part(text: &str) -> bool {
    let modules =
        ["fi module", "wireless module", "radio module", "network module", "communication module"];
    mentions(text, PARTS) || cut(text, &modules).is_some()
}

/// Abbreviations in registers, and their words.
pub(super) const ABBREVIATIONS: [(&str, &str); 8] = [
    ("mgr", "manager"),
    ("mon", "monitor"),
    ("srv", "server"),
    ("sw", "software"),
    ("sys", "system"),
    ("vent", "ventilator"),
    ("wkst", "workstation"),
    ("ws", "workstation"),
];
