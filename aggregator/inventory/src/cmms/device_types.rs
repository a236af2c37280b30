//! Guesses the class of equipment from its description or its FDA product code.

use std::sync::LazyLock;

use crate::classify::catalogue::without_accent;
use crate::words::is_among;

/// Words for accessories, spare parts and test equipment.
const ACCESSORIES: &str = "accessory adapter adaptor arm bag battery bracket cable cart cassette chair charger chiller circuit coil compressor \
    cuff detector dock docking electrode filter gel holder hose humidifier kit lead mask mattress module mount pad paddle phantom pole printer probe rack \
    sensor set simulator software stand supply table tester trainer transducer trolley tube tubing ups valve vaporiser vaporizer analyzer analyser workstation";

/// Words of a description or department that show a laboratory.
const LABORATORY: &str = "lab laboratory microbiology bacteriology bacteriological pathology histology virology culture co2 platelet research ivf shaking";

const NURSERY: &str =
    "nicu scbu neonatal neonatology nursery newborn maternity pediatric obstetric";

/// Phrases, each a list of words, with their class.
static PHRASES: LazyLock<Vec<(&str, Vec<String>)>> = LazyLock::new(|| {
    let lines = rows(include_str!("../../../knowledge/device-types.tsv"));
    lines
        .flat_map(|(class, phrases)| phrases.split(',').map(move |phrase| (class, words(phrase))))
        .collect()
});

fn rows(table: &'static str) -> impl Iterator<Item = (&'static str, &'static str)> {
    table.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once('\t'))
}

/// Words in lower case, singular and American spelling.
fn words(text: &str) -> Vec<String> {
    let lower: String = text.to_lowercase().chars().map(without_accent).collect();
    let all = lower.split(|sign: char| !sign.is_alphanumeric()).filter(|word| !word.is_empty());
    let stem = |word: &str| match word.len() {
        ..=3 => word.to_owned(),
        _ => word
            .replace("ae", "e")
            .replace("oe", "e")
            .replace("ies", "y")
            .trim_end_matches('s')
            .to_owned(),
    };
    all.map(stem).collect()
}

/// Whether two words are equal, or long and equal but for one added, missing, changed or transposed letter.
fn is_alike(one: &str, other: &str) -> bool {
    let (one, other) = (one.as_bytes(), other.as_bytes());
    let start = one.iter().zip(other).take_while(|(a, b)| a == b).count();
    let (a, b) = (&one[start..], &other[start..]);
    let end = a.iter().rev().zip(b.iter().rev()).take_while(|(a, b)| a == b).count();
    match (&a[..a.len() - end], &b[..b.len() - end]) {
        ([], []) => true,
        _ if start == 0 || one.len().min(other.len()) < 6 => false,
        ([] | [_], [] | [_]) => true,
        ([a, b], [c, d]) => (a, b) == (d, c),
        _ => false,
    }
}

pub(super) fn of_code(cell: &str) -> Option<&'static str> {
    let mut codes = rows(include_str!("../../../knowledge/product-codes.tsv"));
    codes.find(|(code, _)| code.eq_ignore_ascii_case(cell)).map(|(_, class)| class)
}

pub(super) fn of_description(text: &str) -> Option<&'static str> {
    // What follows these words comes with the equipment, or is what it is used for.
    let mut own = words(&text.replace("w/", " with ").replace("W/", " with "));
    own.truncate(
        own.iter()
            .position(|word| is_among(word, "with for on incl including"))
            .unwrap_or(own.len()),
    );
    let has = |word: &String| own.iter().any(|one| is_alike(one, word));
    let (class, phrase) = PHRASES.iter().find(|(_, phrase)| phrase.iter().all(has))?;
    let is_accessory = |word: &String| {
        is_among(word, ACCESSORIES) && !phrase.iter().any(|one| is_alike(one, word))
    };
    // `Pump module` is a pump, and `3 lead monitor` a monitor.
    let is_harmless = |word: &String| {
        (*class, word.as_str()) == ("infusion-pump", "module")
            || word == "lead" && own.iter().any(|one| one.parse::<u8>().is_ok())
    };
    (*class != "-" && !own.iter().any(|word| is_accessory(word) && !is_harmless(word)))
        .then_some(class)
}

/// Whether a description is that of an incubator in a place for newborns.
pub(super) fn is_infant_incubator(text: &str, context: &str) -> bool {
    matches!(&words(text)[..], [word, ..] if is_alike(word, "incubator"))
        && words(context).iter().any(|word| is_among(word, NURSERY))
}

/// Whether equipment of a life-support class is the laboratory's device of the same name.
pub(super) fn is_namesake(class: &str, context: &str) -> bool {
    let all = words(context);
    // These laboratories treat patients.
    let is_clinical = all.iter().any(|word| {
        is_among(
            word,
            "cath catheter catheterization cardiac ep electrophysiology sleep infant baby neonatal",
        )
    });
    matches!(class, "incubator" | "infusion-pump")
        && !is_clinical
        && all.iter().any(|word| is_among(word, LABORATORY))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::classify::Knowledge;

    #[test]
    fn the_tables_name_known_classes() {
        let codes =
            rows(include_str!("../../../knowledge/product-codes.tsv")).map(|(_, class)| class);
        for class in
            PHRASES.iter().map(|(class, _)| *class).chain(codes).filter(|class| *class != "-")
        {
            assert!(Knowledge::built_in().class(class).category.is_some(), "{class}");
        }
        assert_eq!(
            ["FRN", "cbk", "ZZZ"].map(of_code),
            [Some("infusion-pump"), Some("ventilator"), None]
        );
    }

    #[test]
    fn a_description_gives_its_class_unless_it_is_an_accessory() {
        for (class, texts) in [
            (
                "ventilator",
                "ICU VENTILATOR 2|Ventilators, Intensive Care|ventillator|Vent|Ventilater with humidifier|VENTILAOTR",
            ),
            ("defibrillator", "DEFIBRILLATOR/MONITOR|defibrilator|AED|Defibrillator w/ cart"),
            (
                "infusion-pump",
                "Pumps, Infusion, Syringe|SYRING PUMP|PCA module|Infusion pump module|infussion pump",
            ),
            (
                "patient-monitor",
                "Monitors, Physiologic|Vital signs monitor on roll stand|Multi-parameter moniter|5 lead ECG monitor",
            ),
            ("anaesthesia-machine", "ANAESTHETIC MACHINE|Anesthesia Units|Anaesthesia workstation"),
            ("dialysis-machine", "HAEMODIALYSIS MACHINE|Hemodialysis Unit"),
            ("ct-scanner", "Scanning Systems, Computed Tomography|CT"),
            ("fluoroscopy", "Mobile C-arm X-ray"),
            ("incubator", "Incubators, Infant"),
            ("temperature-monitor", "Monitors, Temperature, Refrigerator|Temperature data logger"),
            ("tube-station", "Pneumatic tube station"),
            ("location-system", "RTLS badge|Real-time location system"),
            ("door-controller", "Door controller"),
            ("time-clock", "Time clock"),
            ("clinical-handset", "Clinical smartphone"),
            ("thin-client", "Thin clients"),
            ("", "Temperature monitor|Refrigerator|X-ray tube|Time clock battery"),
            (
                "",
                "Ventilator circuit|Battery for defibrillator|Defibrillator analyzer|Infusion pump stand|Dialysis chair|Dialysis RO water system|Ultrasound probe",
            ),
            (
                "",
                "Patient hoist|Incubator|CO2 incubator|Suction pump|Ventilation unit|Monitor|MRI coil|Urine analysis|Ultrasound therapy unit",
            ),
        ] {
            for text in texts.split('|') {
                assert_eq!(of_description(text).unwrap_or_default(), class, "{text}");
            }
        }
    }
}
