//! Line icons on a grid of 24 units.

use crate::prelude::*;

/// Words in the name of a device class, and the icon of such classes. The first match counts.
#[rustfmt::skip]
const CLASSES: [(&[&str], &str); 19] = [
    (&["workstation", "computer", "thin"], "M3 5h18v11H3zM9 20h6M12 16v4"),
    (&["pump", "injector", "dialysis"], "M8 3h8v9l-4 3-4-3zM12 15v3q0 3 4 3M8 8h8"),
    (&["temperature"], "M10 14V5a2 2 0 0 1 4 0v9a4 4 0 1 1-4 0zM12 10v7"),
    (&["door"], "M6 21V3h12v18M3 21h18M15 12v.1"),
    (&["location"], "M12 21Q5 13 5 10a7 7 0 0 1 14 0q0 3-7 11zM12 10v.1"),
    (&["clock"], "M12 3a9 9 0 1 0 .01 0M12 7v5l3 2"),
    (&["tube"], "M8 7a4 4 0 0 1 8 0v10a4 4 0 0 1-8 0zM8 8h8M8 16h8"),
    (&["monitor", "recorder", "oximeter", "central", "defibrillator"], "M3 5h18v14H3zM5 12h4l2-4 2 8 2-4h4"),
    (&["ventilator", "anaesthesia", "incubator", "warmer"], "M12 3v8l-3 2M12 11l3 2M9 7Q3 10 3 20l6-2zM15 7q6 3 6 13l-6-2z"),
    (&["scanner", "radiography", "angiography", "mammography", "fluoroscopy", "imaging", "nuclear", "radiotherapy"], "M12 3a8 8 0 1 0 .01 0M12 8a3 3 0 1 0 .01 0M5 21h14"),
    (&["ultrasound"], "M12 4L3 16q9 7 18 0zM8 10q4 3 8 0"),
    (&["analyser", "microscopy"], "M9 3h6M10 3v6L4 20h16L14 9V3M7 15h10"),
    (&["printer"], "M7 8V3h10v5M7 17H3V8h18v9h-4M7 14h10v7H7z"),
    (&["camera", "photography", "endoscopy"], "M3 7h12v10H3zM15 11l6-3v8l-6-3"),
    (&["phone", "smartphone", "tablet", "mobile", "call", "handset"], "M7 3h10v18H7zM11 18h2"),
    (&["router", "switch", "firewall", "access", "network", "wireless", "balancer", "proxy", "reflector"], "M9 3h6v5H9zM3 16h6v5H3zM15 16h6v5h-6zM12 8v4M6 16v-4h12v4"),
    (&["server", "pacs", "gateway", "engine", "domain", "hypervisor", "storage", "node"], "M4 4h16v7H4zM4 13h16v7H4zM8 7.5v.1M8 16.5v.1"),
    (&["medical", "hospital", "dispensing", "pharmacy", "electrosurgical", "hl7"], "M9 4h6v5h5v6h-5v5H9v-5H4V9h5z"),
    (&["unknown", ""], "M9 9q0-4 3-4t3 3-3 4v3M12 19v.1"),
];
const OTHER_CLASS: &str =
    "M6 6h12v12H6zM10 3v3M14 3v3M10 18v3M14 18v3M3 10h3M3 14h3M18 10h3M18 14h3";

pub(crate) fn icon(path: &str) -> Html {
    html! { svg.icon viewBox="0 0 24 24" aria-hidden="true" { path d=(path) {} } }
}

pub(crate) fn class_icon(class: &str) -> Html {
    let known =
        CLASSES.iter().find(|(words, _)| class.split('-').any(|word| words.contains(&word)));
    icon(known.map_or(OTHER_CLASS, |(_, path)| path))
}
