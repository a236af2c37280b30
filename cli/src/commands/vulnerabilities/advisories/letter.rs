//! `wardmesh advisories add`: records a manufacturer's letter.

use serde::Serialize;

use crate::commands::prelude::*;

/// Serialises as the request's body.
#[derive(clap::Args, Debug, Serialize)]
#[command(
    after_help = "Example:\n  wardmesh advisories add --vendor Baxter --model 'Spectrum IQ' --versions '<9.2' \\\n    \
    --severity high --remedy 'Update to 9.2' --link https://example.com/letter.pdf"
)]
pub(super) struct Letter {
    /// Name the vendor
    #[arg(long, required_unless_present = "withdraws")]
    vendor: Option<String>,
    /// Name the model
    #[arg(long, required_unless_present = "withdraws")]
    model: Option<String>,
    /// Give the affected versions, such as '<2.5' or '1.0, 1.1' [default: all]
    #[arg(long)]
    versions: Option<String>,
    /// Rate the vulnerability
    #[arg(long, value_parser = ["low", "medium", "high", "critical"], required_unless_present = "withdraws")]
    severity: Option<String>,
    /// Say what the vendor advises
    #[arg(long, required_unless_present = "withdraws")]
    remedy: Option<String>,
    /// Link to the letter
    #[arg(long, value_name = "URL")]
    link: Option<String>,
    /// Set the title
    #[arg(long)]
    title: Option<String>,
    /// Name a CVE that the letter gives (repeatable)
    #[arg(long = "cve", value_name = "ID")]
    cves: Option<Vec<String>>,
    /// Correct the letter with this ID
    #[arg(long, value_name = "ID")]
    replaces: Option<String>,
    /// Withdraw the letter with this ID instead
    #[arg(long, value_name = "ID", conflicts_with_all = ["vendor", "model", "replaces"])]
    #[serde(skip)]
    withdraws: Option<String>,
}

impl Letter {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        if let Some(id) = &self.withdraws {
            access.client().delete(&format!("/api/v1/letters/{}", segment(id)), &[])?;
            let message = format!("Withdrew {id}.");
            return Ok(output::changed(&json!({"withdrawn": id}), &message, access.output, out)?);
        }
        let answer = access.client().post("/api/v1/letters", &json!(self))?;
        let id = at(&answer, "/id");
        answer["remarks"].as_array().into_iter().flatten().filter_map(Value::as_str).for_each(note);
        let message = format!(
            "Recorded {id}. See its devices with: wardmesh list exposures --filter advisory:{id}"
        );
        Ok(output::changed(&answer, &message, access.output, out)?)
    }
}
