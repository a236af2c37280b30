//! The questions that would identify the most devices.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::QuestionKinds;

/// An open question about one or more like subjects.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = OpenQuestion)]
pub struct QuestionView {
    /// Question ID. It changes with the subjects.
    pub id: String,
    /// Kind of question.
    #[schema(inline, value_type = QuestionKinds)]
    pub kind: QuestionKind,
    /// Site ID; null if the answer holds for all sites.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// The question about each subject.
    pub question: String,
    /// The first subjects' names, and the number of the rest.
    pub subject: String,
    /// All subjects.
    pub subjects: Vec<QuestionSubject>,
    /// The proposed answer; empty if the evidence favours none.
    pub proposed: String,
    /// The other usual answers.
    pub alternatives: Vec<String>,
    /// The behaviour while the question is open.
    pub meanwhile: String,
    /// Number of devices that the answer affects.
    pub devices: u32,
    /// Number of medical devices among them.
    pub medical_devices: u32,
    /// The request that answers it.
    pub write: QuestionWrite,
    /// IDs of three units to check, in a question about look-alikes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub samples: Vec<String>,
    /// The hosts of a question about look-alikes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupView>,
}

/// An address, network, device, model or MAC registrant in question.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct QuestionSubject {
    /// The value that names it in the request.
    pub key: String,
    /// Display name.
    pub name: String,
    /// Device ID; null for a network, model or registrant.
    #[schema(value_type = Option<String>)]
    pub device: Option<DeviceId>,
    /// The reason for the question.
    pub evidence: String,
}

/// An ordinary POST request, with its own permission and audit entry.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct QuestionWrite {
    /// Path below `/api/v1`.
    pub path: String,
    /// The body, with the proposed answer and no subject.
    #[schema(value_type = Object)]
    pub body: Value,
    /// JSON pointer to the answer. An array takes several answers, or is empty for `none`.
    pub answer_at: String,
    /// JSON pointer to the subject's key. An array takes several; otherwise send one request for each.
    pub subject_at: String,
}

/// The hosts of a question about look-alikes.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = LookAlikeGroup)]
pub struct GroupView {
    /// The service that they share.
    pub service: String,
    /// The service in words.
    pub title: String,
    /// What the devices do, such as `call tcp/7410`.
    pub behaviour: String,
    /// Whether an answer `mixed` has split the service's users by registrant.
    pub is_split: bool,
    /// The sites of the hosts.
    pub sites: Vec<String>,
    /// A filter that selects the hosts in the list of devices.
    pub filter: String,
    /// Number of the hosts that are in no larger question.
    pub new_devices: u32,
    /// The hosts by the registrant of their MAC address.
    pub registrants: Vec<LookAlikeRegistrant>,
    /// The service's users that an answer does not cover.
    pub left_out: LookAlikesLeftOut,
    /// The likely answers.
    pub offers: Vec<LookAlikeOffer>,
}

/// The hosts with one maker of network interfaces.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct LookAlikeRegistrant {
    /// A registrant's name, an unregistered prefix, `random` or `unknown`.
    pub name: String,
    /// Number of hosts.
    pub devices: u32,
    /// IDs of the units to check.
    pub samples: Vec<String>,
}

/// Other users of the service.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct LookAlikesLeftOut {
    /// Number of hosts that call more than four web servers.
    pub computers: u32,
    /// Number of unnamed hosts with another registrant.
    pub other_registrants: u32,
}

/// A likely answer.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct LookAlikeOffer {
    /// Device class.
    pub class: String,
    /// Manufacturer; null if it names only the class.
    pub vendor: Option<String>,
    /// Model; null if it names only the class.
    pub model: Option<String>,
    /// Whether three labelled or listed members agree, and none differs.
    pub is_proposed: bool,
    /// Number of rows in the equipment lists.
    pub listed: u32,
    /// Number of labelled or listed members that agree.
    pub joined: u32,
}

wardmesh_common::closed_set! {
    pub enum QuestionKind {
        SharedAddress = "shared-address",
        Zone = "zone",
        ProvisionalClass = "provisional-class",
        Conflict = "conflict",
        Product = "product",
        LookAlikes = "look-alikes",
        Home = "home",
        Administration = "administration",
    }
}
