//! Virtual patches, which are policies named after their advisories. `wardmesh patches` is the released name of their commands.

use crate::commands::policies::{Period, Reason, rollout, show};
use crate::commands::prelude::*;

mod capture;
mod suricata;
pub(super) mod verify;

const LIST: &[Column] = &[
    Column { heading: "ADVISORY", cell: |patch| at(patch, "/advisory") },
    Column { heading: "REVISION", cell: |patch| at(patch, "/revision") },
    Column { heading: "DEVICES", cell: |patch| at(patch, "/devices") },
    Column { heading: "STATUS", cell: show::progress },
    Column { heading: "BY", cell: |patch| at(patch, "/by") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh patches create ICSMA-22-174-01\n  \
    wardmesh patches verify ICSMA-22-174-01 --site north\n  \
    wardmesh patches export ICSMA-22-174-01 --site north --format suricata")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List virtual patches
    #[command(after_help = "Example:\n  wardmesh patches list")]
    List,
    /// Propose rules that let only known peers reach the exposed devices
    #[command(after_help = "Example:\n  wardmesh patches create ICSMA-22-174-01 --site north")]
    Create(Create),
    /// Test a patch offline with the installed Suricata
    #[command(
        after_help = "Example:\n  wardmesh patches verify ICSMA-22-174-01 --site north --capture ward.pcap"
    )]
    Verify(verify::Verify),
    #[command(flatten)]
    Rollout(rollout::Verb),
}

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

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match verb {
        Verb::List => {
            let mut patches = access.client().whole("/api/v1/policies")?.items;
            patches.retain(|policy| policy["kind"] == "patch");
            let mut lister = Lister::new(access.output, LIST, out);
            lister.page(patches)?;
            Ok(lister.finish()?)
        }
        Verb::Create(create) => create.run(access, out),
        Verb::Verify(verify) => verify.run(access, out),
        Verb::Rollout(verb) => verb.run(access, out),
    }
}
