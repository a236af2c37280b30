//! Turns a manufacturer's letter into an advisory.

use data_encoding::HEXUPPER;
use sha2::{Digest, Sha256};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::advisories::{AdvisedProduct, Notice};
use wardmesh_domain::state::vulnerabilities::publications::{
    Details, ProductDetails, Publication, Remediation, Score,
};
use wardmesh_domain::state::vulnerabilities::sboms::Model;

use super::Rating;

/// Begins the ID of every letter. A letter is no sign that a feed is current.
pub const PREFIX: &str = "LETTER-";

pub struct Letter {
    /// Its firmware is the affected versions; empty for all.
    pub model: Model,
    pub title: String,
    pub rating: Rating,
    pub cves: Vec<String>,
    pub remedy: String,
    pub link: Option<String>,
}

impl Letter {
    /// The same for the same product, versions, title and CVEs, so that recording a letter twice stores it once.
    pub fn id(&self) -> String {
        let Model { vendor, name, firmware } = &self.model;
        let subject = [vendor, name, firmware, &self.title, &self.cves.concat()]
            .map(|text| text.to_lowercase());
        format!("{PREFIX}{:.8}", HEXUPPER.encode(&Sha256::digest(subject.join("\n"))))
    }

    pub fn into_publication(self, id: String, now: Timestamp) -> Publication {
        let Self { model: Model { vendor, name, firmware }, title, rating, cves, remedy, link } =
            self;
        let vulnerabilities = if cves.is_empty() { vec![String::new()] } else { cves.clone() };
        let all: Vec<u32> = (0..vulnerabilities.len() as u32).collect();
        let score = |vulnerability: &u32| Score {
            vulnerability: *vulnerability,
            base: rating.least_score(),
            vector: String::new(),
        };
        let details = Details {
            tracking_id: id.clone(),
            publisher: vendor.clone(),
            released_at: Some(now),
            url: link,
            vulnerabilities,
            scores: all.iter().map(score).collect(),
            remediations: vec![Remediation {
                category: "mitigation".to_owned(),
                details: remedy,
                url: None,
            }],
            products: vec![ProductDetails {
                vulnerabilities: all,
                remediations: vec![0],
                ..ProductDetails::default()
            }],
            ..Details::default()
        };
        let title =
            if title.is_empty() { format!("{vendor}'s letter about {name}") } else { title };
        let products = vec![AdvisedProduct { vendor, name, versions: firmware, understood: true }];
        Publication { notice: Notice { id, title, cves, products }, details }
    }
}
