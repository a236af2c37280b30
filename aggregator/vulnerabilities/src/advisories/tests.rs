//! Ranges and names as advisories, devices and inventories write them.

use wardmesh_domain::state::testkit::Dice;
use wardmesh_inventory::classify::Knowledge;

use super::company::Company;
use super::entry::Entry;
use super::likeness::Likeness::{Part, Same, Series};
use super::name::{Lexicon, Name};
use super::range::{Membership, Range};

fn lexicon(vendor: &str) -> Lexicon {
    Lexicon::of(&Knowledge::built_in(), vendor)
}

#[test]
fn ranges_place_versions() {
    // The range, then versions that are inside, outside and undecided.
    let cases = [
        ("< 3.6.7", "3.6.6,Rev 2.6.1,SW: v3.0", "3.6.7,3.6.7.1", "3.6,364,2023-01-05,3.6.7-rc1"),
        ("<3.0", "1.2.2005", "10.10.4000", "02-Apr,04-Feb,4-Feb-21,12.03.2021,03-25-2021"),
        ("<=1.52", "1.41.00,1.52.00", "1.54", "1.52.01"),
        ("All versions < V3.0.0", "2.4.1", "3.0,3.1.0", "3"),
        (">= V2.0 < V3.0", "2.0,2.4.1", "1.9,3.1.0", ""),
        ("Versions 2.0 through 2.5", "2.5", "1.0,2.6", ""),
        ("2.0-2.5, 3.1 and later", "2.2,4.0", "3.0", ""),
        ("prior to 4.2 SP2", "4.1,4.2 SP1", "4.2 Service Pack 3,4.3", "4.2"),
        ("2.3.6 and  below", "2.3.6", "2.4", ""),
        ("vers:semver/1.0.0|>=2.0.0|!=2.1.0|<3.0.0", "1.0.0,2.2.0", "1.5.0,2.1.0,3.0.0", ""),
        ("vers:generic/!=1.2", "1.1,1.3", "1.2", ""),
        ("C.02 | C.03", "C.03.07", "B.02.01", "4.1"),
        ("Rev J-M", "J.10,M.04.00", "H.15,N.01", ""),
        (">=1.1.1|<1.1.1n", "1.1.1k", "1.1.1t,3.0.4", ""),
        ("v8.x model 35700BAX2", "8.00.01", "9.0", ""),
        ("< 1.1", "1.0", "1.2", "1.05"),
        ("<= U61 |<= L81", "U60,L81", "", "L90,7.1"),
        // Versions that a spreadsheet may have changed.
        ("3.36 | 3.40", "3.40", "3.5,3.3,3.41", "3.4"),
        (">=1.10 <1.20", "1.10", "1.2,1.20", "1.1"),
        ("<= 2.2.3", "2.2.3", "2.2.2004,2.3.2001", "2.2.2003"),
        ("<= 2.2.1500", "2.2.1400", "2.2.2003", ""),
        // Ranges that are understood in part exclude nothing.
        ("F.0.G.0 | J.3", "J.3", "", "G.02.21,L.1"),
        ("1.2 | with wireless option", "1.2", "", "1.3"),
        ("2.0 (and all earlier releases)", "2.0", "", "1.0,3.0"),
        ("1.0 on Linux, 2.0 on Windows", "1.0", "", "2.0"),
    ];
    let (lexicon, mut faults) = (lexicon("Acme"), Vec::new());
    for (text, inside, outside, undecided) in cases {
        let range = Entry::read(&lexicon, "Aerolo", text).range;
        for (versions, expected) in
            [(inside, "Inside"), (outside, "Outside"), (undecided, "Undecided")]
        {
            let found = versions
                .split_terminator(',')
                .map(|version| (text, version, range.contains(version)));
            faults.extend(found.filter(|(.., found)| !format!("{found:?}").starts_with(expected)));
        }
    }
    assert_eq!(faults, []);
}

#[test]
fn prose_dates_and_contradictions_are_not_understood() {
    let texts = [
        "<8/30/2024",
        "<May 2018",
        "A10 < A11",
        "<=",
        "<1,5",
        "all except 2.0",
        "not 2.0",
        ">= 3.0 | < 2.0",
        "<=3.0 | >=2.0",
        "2nd Edition",
        "|",
        "()",
    ];
    for text in texts {
        assert!(!Entry::read(&lexicon("Acme"), "Aerolo", text).is_understood(), "{text}");
    }
}

#[test]
fn numeric_ranges_agree_with_tuple_order() {
    let mut dice = Dice::new(19);
    for _ in 0..2_000 {
        let [a, b, own] = [(); 3].map(|()| [(); 3].map(|()| dice.roll(12)));
        let [from, to, version] = [a.min(b), a.max(b), own].map(|[x, y, z]| format!("{x}.{y}.{z}"));
        let expected = if (a.min(b)..a.max(b)).contains(&own) {
            Membership::Inside
        } else {
            Membership::Outside
        };
        assert_eq!(
            Range::read(&format!("vers:semver/>={from}|<{to}")).contains(&version),
            expected,
            "{from} {version} {to}"
        );
    }
}

#[test]
fn names_are_compared_through_the_catalogue() {
    let cases = [
        ("BD", "Alaris PC Unit Model 8015", "ALARIS 8015 PCU", Some(Same)),
        ("BD", "Alaris 8000 PC unit", "8015", None),
        ("BD", "Alaris PC Unit Model 8015", "8015LS", Some(Series)),
        ("BD", "Alaris PC Unit Model 8015", "Alaris 8015LS", Some(Series)),
        ("BD", "Alaris 8000 PC unit", "Alaris 8015LS", None),
        ("BD", "Alaris Systems Manager", "Kiestra Database Manager", None),
        ("Philips", "Ultrasound EPIQ/Affiniti", "EPIQ 7C", Some(Same)),
        ("Philips", "IntelliVue patient monitor MP2-MP90", "M8007A", Some(Same)),
        ("Philips", "IntelliVue Patient Monitors MX (MX400-550)", "IntelliVue MX40", None),
        ("Philips", "IntelliVue patient monitor MX400-MX850", "IntelliVue", Some(Series)),
        (
            "Philips",
            "IntelliVue MP monitors MX800/700/600 ((865240/41/42) WLAN",
            "MX700",
            Some(Part),
        ),
        ("GE", "Essential", "Versana Essential", None),
        ("GE", "LOGIQ 9", "LOGIQE9", None),
        ("Philips", "EPIQ 7", "EPIQ 7G", Some(Series)),
        ("Philips", "Affiniti 70", "Affiniti 70G", Some(Series)),
        ("GE", "Innova 3100", "Optima 3100", None),
        ("GE", "Venue, not including Venue 40 R1-3", "Venue 40", Some(Series)),
        ("Baxter", "Baxter Spectrum IQ", "Sigma Spectrum", None),
        ("Baxter", "Sigma Spectrum", "Sigma Spectrum Wireless Battery Module", Some(Series)),
        ("Hillrom", "Welch Allyn Service Monitor", "Welch Allyn Service Tool", None),
        ("Siemens", "SIMATIC S7-1200", "SIMATIC S7-1500", None),
        ("Acme", "Acme Aerolo Ventilator", "AEROLO", Some(Same)),
        ("Acme", "Aerolo Battery Pack", "Aerolo 100", Some(Part)),
        ("Acme", "Aerolo", "Aerolo Gateway", None),
        ("Acme", "Aerolo Neo", "Aerolo Max", None),
        ("Acme", "Aerolo A", "Aerolo B", None),
        ("Acme", "Pump 1", "Pump 1", Some(Same)),
        ("Acme", "Pump 1", "Monitor 1", None),
    ];
    let faults = cases.iter().filter(|(vendor, advised, own, expected)| {
        let lexicon = lexicon(vendor);
        Entry::read(&lexicon, advised, "").products.likeness(&lexicon.name(own), &Name::default())
            != *expected
    });
    assert_eq!(faults.copied().collect::<Vec<_>>(), []);
}

#[test]
fn recall_descriptions_name_products() {
    let cases = [
        ("BD", "Alaris 8015", "Alaris System PC Unit Model 8015, software 9.33", true),
        ("BD", "Alaris 8015", "Alaris Pump Module Model 8100", false),
        ("BD", "Alaris 8015", "Syringe, 10 mL, lot 8015", false),
        ("Philips", "MX450", "IntelliVue MX400/450/500 patient monitors", true),
        ("Philips", "IntelliVue MX450", "IntelliVue MX40 Patient Monitor", false),
        ("Baxter", "35700BAX2", "SIGMA Spectrum Infusion Pump with Master Drug Library", true),
        ("Acme", "Infusion Pump", "Aerolo infusion pump", false),
    ];
    for (vendor, own, description, expected) in cases {
        assert_eq!(
            lexicon(vendor).name(own).is_named_in(&Name::prose(description)),
            expected,
            "{description}"
        );
    }
}

#[test]
fn companies_are_known_by_short_and_former_names() {
    let are_one =
        |(a, b): (&str, &str)| Company::read(&Knowledge::built_in(), a).is(&lexicon(b).company);
    let same = [
        ("Swisslog", "Swisslog Healthcare"),
        ("Covidien LP", "Medtronic"),
        ("Datex-Ohmeda", "General Electric (GE)"),
        ("Acme Medical, Inc.", "ACME"),
    ];
    assert_eq!(same.map(are_one), [true; 4]);
    let others = [
        ("Acme Medical", "Acme Leasing"),
        ("Acme, Inc.", "Other, Inc."),
        ("Acme (UK)", "Other (UK)"),
        ("", ""),
    ];
    assert_eq!(others.map(are_one), [false; 4]);
}

#[test]
fn any_text_is_read_without_a_panic() {
    let pieces = [
        "(",
        ")",
        " ",
        " with ",
        " and ",
        "/",
        "-",
        ".",
        "x",
        "é",
        "İ",
        "1",
        "99999999999999999999",
        "<",
        "|",
        "MX",
        "Philips",
        " to ",
        "v",
        ",",
    ];
    let (mut dice, lexicon) = (Dice::new(7), lexicon("Philips"));
    for _ in 0..1_000 {
        let [a, b] = [(); 2].map(|()| {
            (0..dice.roll(9)).map(|_| pieces[dice.roll(20) as usize]).collect::<String>()
        });
        let entry = Entry::read(&lexicon, &a, &b);
        entry.products.likeness(&lexicon.name(&b), &Name::prose(&a));
        assert!(
            entry.range.is_complete || entry.range.contains(&a) != Membership::Outside,
            "{a} in {b}"
        );
    }
}
