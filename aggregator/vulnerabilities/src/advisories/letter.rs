//! Turns a manufacturer's letter into an advisory.

use data_encoding::HEXUPPER;
use sha2::{Digest, Sha256};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::advisories::{AdvisedProduct, Notice};
use wardmesh_domain::state::vulnerabilities::publications::{
    Details, ProductDetails, ProductStatus, Publication, Remediation, Score,
};
use wardmesh_domain::state::vulnerabilities::sboms::Model;

use super::Rating;

/// Begins the ID of every letter. A letter is no sign that a feed is current.
pub const PREFIX: &str = "LETTER-";

#[derive(Clone)]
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
    /// The IDs that it may take, in order. It takes the first that is free, or whose letter says the same.
    pub fn ids(&self) -> impl Iterator<Item = String> + use<> {
        let Model { vendor, name, firmware } = &self.model;
        let subject = [vendor, name, firmware, &self.title, &self.cves.concat()]
            .map(|text| text.to_lowercase())
            .join("\n");
        (0..).map(move |earlier| {
            let digest = Sha256::digest(format!("{subject}{}", "\n".repeat(earlier)));
            format!("{PREFIX}{:.8}", HEXUPPER.encode(&digest))
        })
    }

    /// Whether a stored letter says the same.
    pub fn is_repeat_of(&self, stored: &Publication) -> bool {
        let released_at = stored.details.released_at.unwrap_or(Timestamp::EPOCH);
        self.clone().into_publication(stored.notice.id.clone(), released_at) == *stored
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
        let title = if title.is_empty() { self::title(&vendor, &name) } else { title };
        let products = vec![AdvisedProduct { vendor, name, versions: firmware, understood: true }];
        Publication { notice: Notice { id, title, cves, products }, details }
    }
}

/// The title of a letter that was given none.
pub fn title(vendor: &str, model: &str) -> String {
    format!("{vendor}'s letter about {model}")
}

/// A stored letter that matches no device any more. It keeps its words, so that a correction can restore it.
pub fn withdrawn(
    Publication { mut notice, mut details }: Publication,
    now: Timestamp,
) -> Publication {
    let unstated = |one| ProductDetails { status: ProductStatus::Unstated, ..one };
    details
        .unaffected
        .extend(notice.products.drain(..).zip(details.products.drain(..).map(unstated)));
    details.released_at = Some(now);
    Publication { notice, details }
}
