//! Derives the questions that only the hospital can answer. None is stored: an ordinary write settles it.
//!
//! ```text
//! site ─► one doubt for each subject ─► like doubts together ─┬─► questions
//! models ─► products ─────────────────────────────────────────┤
//! inventory index ─► look-alikes ─────────────────────────────┘
//! ```
//!
//! A new kind adds a function in `doubts`, and a [`Write`] if no present one answers it.

use std::collections::BTreeMap;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_model::inventory::questions::QuestionKind;
use wardmesh_segmentation::site::Site;

pub mod administration;
mod doubts;
pub mod firmware;
pub mod look_alikes;
pub mod products;

/// Subjects of one question. Further ones make another question.
const SUBJECTS_MAX: usize = 200;

/// The write that answers a question.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Write {
    AddressUse,
    Zone,
    /// Lists the subject, a network, at a site.
    Home {
        is_shared: bool,
    },
    Label(Field),
    /// Gives the subject, an address, a role.
    Role,
    /// Links the subject, a model of this vendor, to products.
    Link {
        vendor: String,
    },
    /// Names the hosts of a service whose MAC registrant is the subject.
    LookAlike(Box<look_alikes::Group>),
    /// Names the list that is right about the firmware of the subject, a model of this vendor.
    FirmwareList {
        vendor: String,
    },
}

/// The part of a question that like subjects share.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Topic {
    pub kind: QuestionKind,
    pub text: String,
    /// Empty if the evidence favours no answer.
    pub proposed: String,
    /// The other usual answers.
    pub alternatives: Vec<String>,
    /// The behaviour while the question is open.
    pub meanwhile: &'static str,
    pub write: Write,
}

/// The devices that an answer affects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Dependents {
    /// The known exploited flaws that it may open.
    pub exploited: u32,
    /// It may show something new. Otherwise it only confirms exposures that are shown already.
    pub is_revealing: bool,
    pub medical: u32,
    pub all: u32,
}

impl std::iter::Sum for Dependents {
    fn sum<I: Iterator<Item = Self>>(parts: I) -> Self {
        parts.fold(Self::default(), |sum, one| Self {
            exploited: sum.exploited.max(one.exploited),
            is_revealing: sum.is_revealing || one.is_revealing,
            medical: sum.medical + one.medical,
            all: sum.all + one.all,
        })
    }
}

#[derive(Clone, Debug)]
pub struct Subject {
    /// The address, prefix, device ID or model that the write names.
    pub key: String,
    pub name: String,
    pub device: Option<DeviceId>,
    pub evidence: String,
    dependents: Dependents,
}

struct Doubt {
    topic: Topic,
    subject: Subject,
}

#[derive(Clone, Debug)]
pub struct Question {
    /// `None` if the answer holds for all sites.
    pub site: Option<SiteId>,
    pub topic: Topic,
    pub subjects: Vec<Subject>,
    pub dependents: Dependents,
}

/// The open questions of some sites. A caller with a `scope` is asked only about devices that lie wholly within it.
pub fn open(sites: &[Site], scope: Option<&[SiteId]>) -> Vec<Question> {
    let mut questions = Vec::new();
    for site in sites {
        let mut topics = BTreeMap::<_, BTreeMap<_, _>>::new();
        for Doubt { topic, subject } in doubts::at(site, scope) {
            topics.entry(topic).or_default().insert(subject.key.clone(), subject);
        }
        for (topic, subjects) in topics {
            questions.extend(Vec::from_iter(subjects.into_values()).chunks(SUBJECTS_MAX).map(
                |some| Question {
                    site: Some(site.id.clone()),
                    topic: topic.clone(),
                    subjects: some.to_vec(),
                    dependents: some.iter().map(|one| one.dependents).sum(),
                },
            ));
        }
    }
    questions
}
