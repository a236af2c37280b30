//! The facts behind a device's classification.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// A classified attribute of a device.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ClassifiedAttribute {
    /// `class`, `category`, `vendor`, `model`, `os`, `firmware` or `serial`.
    pub field: String,
    /// Attribute value.
    pub value: String,
    /// Confidence from 0 to 1,000. It ranks evidence and is not a probability.
    pub confidence: u16,
    /// Up to four supporting facts, the deciding one first.
    pub evidence: Vec<SupportingFact>,
    /// Imported pack that decided the value; null for built-in knowledge and labels.
    pub pack: Option<String>,
}

/// An observed value, service or label that supports a classification.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct SupportingFact {
    /// Source attribute, such as `dhcp.vendor_class`.
    pub key: String,
    /// Value of the source attribute.
    pub value: String,
    /// The value in words, if it is a code: `offers to send ultrasound images`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub meaning: Option<String>,
}
