//! The pipeline's configuration.

use serde::{Deserialize, Serialize};

use crate::privacy::PrivacyConfig;

/// The `[privacy]` and `[pipeline]` sections of the configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct Settings {
    /// The settings for masking and exclusion.
    pub privacy: PrivacyConfig,
    /// How copies and repeats are condensed.
    pub pipeline: PipelineConfig,
}

/// The `[pipeline]` section.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct PipelineConfig {
    /// Count and dissect a packet once, however often it is mirrored. Default: `true`.
    pub deduplicate: bool,
    /// Distinct observations that each reader remembers in order to condense their repeats, about 100 bytes each. The
    /// same limit applies to conversations whose flows are summed. Default: `131072`.
    pub observations_max: usize,
    /// Sum the flow reports of steady conversations. Default: `true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub summarise_flows: Option<bool>,
}

impl Default for PipelineConfig {
    fn default() -> Self {
        Self { deduplicate: true, observations_max: 131_072, summarise_flows: None }
    }
}
