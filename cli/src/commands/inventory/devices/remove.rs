//! `devices remove`: removes the devices of an excluded network.

use std::io::{self, IsTerminal};

use wardmesh_common::wording::counted;

use crate::access::confirm;
use crate::commands::prelude::*;

const PATH: &str = "/api/v1/devices/removal";

#[derive(clap::Args, Debug)]
pub(super) struct Remove {
    /// Select the site
    #[arg(long, value_name = "SITE")]
    site: String,
    /// Select the network, such as 10.99.0.0/16
    #[arg(long, value_name = "PREFIX")]
    subnet: String,
    /// Give a reason for the audit log
    #[arg(long, default_value = "", hide_default_value = true)]
    reason: String,
    /// Skip the confirmation prompt
    #[arg(long)]
    yes: bool,
}

impl Remove {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let client = access.client();
        let Self { site, subnet, reason, yes } = self;
        let send = |dry_run: bool| {
            client.post(
                PATH,
                &json!({"site": site, "subnet": subnet, "reason": reason, "dry_run": dry_run}),
            )
        };
        let devices =
            |answer: &Value, member: &str| counted(answer[member].as_u64().unwrap_or(0), "device");
        if !yes {
            let what = format!(
                "{} of {subnet} at {site} will be removed",
                devices(&send(true)?, "removed")
            );
            confirm((&what, subnet), &mut io::stdin().lock(), io::stdin().is_terminal())?;
        }
        let answer = send(false)?;
        let mut says = format!(
            "Removed {}. Backups and stored events still have them.",
            devices(&answer, "removed")
        );
        if answer["kept"] != 0 {
            says += &format!(
                " Kept {}: routers, fixed-function devices, and those that were labelled, listed or also seen elsewhere.",
                devices(&answer, "kept")
            );
        }
        Ok(output::changed(&answer, &says, access.output, out)?)
    }
}
