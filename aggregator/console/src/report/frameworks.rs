//! Relates the report's evidence to US healthcare security guidance and regulation, without grading it.

use super::evidence::Evidence;
use crate::prelude::*;

const SOURCES: [(&str, &str); 4] = [
    (
        "HHS 405(d), Health Industry Cybersecurity Practices (HICP), 2023 edition, Technical Volume 2, Practice 9: Network Connected Medical Devices. Voluntary.",
        "https://405d.hhs.gov/Documents/tech-vol2-508.pdf",
    ),
    (
        "HHS, Healthcare and Public Health (HPH) Cybersecurity Performance Goals (CPGs), January 2024. Voluntary.",
        "https://hhscyber.hhs.gov/cybersecurity-performance-goals.html",
    ),
    (
        "HIPAA Security Rule, 45 CFR Part 164, Subpart C, as amended in 2013.",
        "https://www.ecfr.gov/current/title-45/subtitle-A/subchapter-C/part-164/subpart-C",
    ),
    (
        "HHS, proposed amendments to the HIPAA Security Rule, 90 FR 898, January 2025. A proposal, not law.",
        "https://www.federalregister.gov/citation/90-FR-898",
    ),
];

struct Topic {
    evidence: fn(&Evidence) -> String,
    /// What an assessor must establish by other means.
    not_shown: &'static str,
    hicp: &'static str,
    /// A goal and its tier.
    goal: (&'static str, &'static str),
    /// Paragraphs of 45 CFR and their headings.
    hipaa: &'static [(&'static str, &'static str)],
}

const TOPICS: [Topic; 7] = [
    Topic {
        evidence: |all| {
            format!("{} inventoried. {}", ui::plural(all.devices(), "device"), all.cmms())
        },
        not_shown: "equipment that is neither connected nor listed",
        hicp: "Asset management",
        goal: ("Asset Inventory", "Enhanced"),
        hipaa: &[("164.310(d)(1)", "Device and media controls")],
    },
    Topic {
        evidence: |all| {
            format!(
                "{} {} at high risk.",
                all.vulnerabilities(),
                ui::plural(all.figures.value("high_risk"), "device")
            )
        },
        not_shown: "an organisation-wide risk analysis",
        hicp: "Vulnerability management",
        goal: ("Mitigate Known Vulnerabilities", "Essential"),
        hipaa: &[
            ("164.308(a)(1)(ii)(A)", "Risk analysis"),
            ("164.308(a)(1)(ii)(B)", "Risk management"),
        ],
    },
    Topic {
        evidence: |all| {
            format!(
                "{} known to run an unsupported operating system.",
                ui::plural(all.inventory.end_of_life, "device")
            )
        },
        not_shown: "antivirus software and local settings",
        hicp: "Endpoint protection",
        goal: ("Configuration Management", "Enhanced"),
        hipaa: &[("164.308(a)(5)(ii)(B)", "Protection from malicious software")],
    },
    Topic {
        evidence: |all| {
            format!(
                "{} of cleartext passwords, legacy protocols or unencrypted clinical data on the internet.",
                ui::plural(all.counts.unencrypted.total, "unresolved finding")
            )
        },
        not_shown: "encryption at rest, or of clinical traffic within a site",
        hicp: "Endpoint protection",
        goal: ("Strong Encryption", "Essential"),
        hipaa: &[("164.312(e)(1)", "Transmission security")],
    },
    Topic {
        evidence: Evidence::deployment,
        not_shown: "the configuration of firewalls and switches",
        hicp: "Network management",
        goal: ("Network Segmentation", "Enhanced"),
        hipaa: &[("164.312(a)(1)", "Access control")],
    },
    Topic {
        evidence: Evidence::remote_access,
        not_shown: "contracts and multifactor authentication",
        hicp: "Identity and access management",
        goal: ("Vendor/Supplier Cybersecurity Requirements", "Essential"),
        hipaa: &[("164.308(a)(4)(ii)(B)", "Access authorization")],
    },
    Topic {
        evidence: |all| {
            format!(
                "{} unresolved and {} resolved.",
                ui::plural(all.counts.unresolved(), "finding"),
                ui::number(all.counts.resolved.total)
            )
        },
        not_shown: "response plans and staff training",
        hicp: "Security operations and incident response",
        goal: ("Detect and Respond to Relevant Threats and TTPs", "Enhanced"),
        hipaa: &[
            ("164.308(a)(1)(ii)(D)", "Information system activity review"),
            ("164.308(a)(6)(ii)", "Response and reporting"),
        ],
    },
];

pub(super) fn mapping(evidence: &Evidence) -> Html {
    let table = Table::new("Evidence by framework").columns(&[
        "Evidence",
        "HICP practice 9 [1]",
        "HPH CPG [2]",
        "HIPAA, 45 CFR [3]",
    ]);
    html! {
        p {
            strong { "This report does not establish compliance. " }
            "It lists network evidence that an assessor may find relevant. The mapping is Wardmesh's own, covers only part of each framework and is not legal advice."
        }
        (table.rows(&TOPICS, |topic| html! {
            td.subject { ((topic.evidence)(evidence)) small { "Not shown: " (topic.not_shown) "." } }
            td { (topic.hicp) }
            td { (topic.goal.0) small { (topic.goal.1) " goal" } }
            td { @for (paragraph, heading) in topic.hipaa { span.nowrap { "§ " (paragraph) } small { (heading) } } }
        }))
        p { "The proposed rule [4] would require an asset inventory and a map of how ePHI moves. The console's Devices and Traffic pages download both, as far as sensors see them." }
        ol.sources { @for (citation, url) in SOURCES { li { (citation) " " a href=(url) rel="noreferrer" { (url) } } } }
    }
}
