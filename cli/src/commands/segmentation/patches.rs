//! Virtual patches, which are policies named after their advisories.

use crate::commands::prelude::*;
use crate::commands::segmentation::policies::{Period, Reason, show};

mod capture;
mod suricata;
pub(super) mod verify;

#[derive(clap::Args, Debug)]
pub(super) struct Create {
    /// Select the advisory by ID or CVE
    advisory: String,
    #[command(flatten)]
    period: Period,
    /// Restrict only these TCP and UDP ports or ranges
    #[arg(long, value_delimiter = ',', conflicts_with = "all_ports")]
    port: Vec<String>,
    /// Restrict every port, even if the advisory names a service
    #[arg(long)]
    all_ports: bool,
    #[command(flatten)]
    reason: Reason,
}

impl Create {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let body = json!({"advisory": self.advisory, "ports": self.port, "all_ports": self.all_ports, "reason": self.reason.text});
        show::proposal(
            &access.client().post("/api/v1/patches", &self.period.added_to(body))?,
            access.output,
            out,
        )
    }
}
