//! Changes to one or many findings.

use wardmesh_common::id::FindingId;
use wardmesh_domain::state::detection::findings::TRIAGE_MAX;

use super::{Selection, show};
use crate::api::patch;
use crate::commands::prelude::*;
use crate::resolve;
use crate::resolve::FindingName;

/// The findings to change, and the values beside the status.
#[derive(clap::Args, Debug)]
pub(super) struct Change {
    /// Select findings by ID; without IDs, filters select among the pending findings
    #[arg(value_name = "ID", conflicts_with = "Selection")]
    ids: Vec<FindingName>,
    /// Assign to this person or team; an empty value unassigns
    #[arg(long)]
    assignee: Option<String>,
    /// Add this note to the thread
    #[arg(long)]
    note: Option<String>,
    /// Record this verdict when resolving
    #[arg(long, value_parser = ["true_positive", "benign", "false_positive"], conflicts_with = "revision")]
    verdict: Option<String>,
    /// Update one finding only if it has this revision (default: its current one)
    #[arg(long, value_name = "N")]
    revision: Option<u64>,
    #[command(flatten)]
    selection: Selection,
}

impl Change {
    pub(super) fn run(
        &self,
        access: &Access,
        status: Option<&str>,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        crate::commands::access::people::check_owner(&access.client(), self.assignee.as_deref());
        let status = status.map(str::to_owned);
        let mut body = patch([
            ("status", &status),
            ("assignee", &self.assignee),
            ("note", &self.note),
            ("verdict", &self.verdict),
        ]);
        if let ([id], None) = (&self.ids[..], &self.verdict) {
            return change_one(access, id.resolve(&access.client())?, self.revision, &body, out);
        }
        if self.revision.is_some() {
            return Err(Failure::Usage("--revision requires exactly one finding ID".to_owned()));
        }
        let (client, mut updated) = (access.client(), 0);
        let ids = self.selected(&client)?;
        for chunk in ids.chunks(TRIAGE_MAX) {
            body["ids"] = json!(chunk);
            let answer = client.post("/api/v1/findings/triage", &body).inspect_err(|_| {
                if updated > 0 {
                    note(&format!("note: {updated} of {} findings were updated", ids.len()));
                }
            })?;
            updated += answer["updated"].as_u64().unwrap_or_default();
        }
        if access.output == Format::Table {
            return Ok(writeln!(
                out,
                "Findings updated: {updated}. `wardmesh undo` lists what can be undone."
            )?);
        }
        Ok(output::thing(&json!({"updated": updated}), access.output, out)?)
    }

    fn selected(&self, client: &Client) -> Result<Vec<String>, Failure> {
        let ids = self.ids.iter().map(|id| id.resolve(client).map(|id| id.to_string()));
        let mut ids = ids.collect::<Result<Vec<_>, _>>()?;
        if ids.is_empty() {
            let mut query = self.selection.query();
            if query.is_empty() {
                return Err(Failure::Usage(
                    "give finding IDs, or a filter such as --rule or --site".to_owned(),
                ));
            }
            resolve::in_query(client, &mut query)?;
            resolve::check_filters(client, &query, false)?;
            query
                .extend(["open", "ack", "in_progress"].map(|status| ("status", status.to_owned())));
            for page in client.pages("/api/v1/findings", query, usize::MAX) {
                // `--device` also lists attacks that merely reached the device.
                let is_own = |finding: &Value| {
                    finding["involvement"].as_str().is_none_or(|part| part == "affected")
                };
                for finding in page?.items.into_iter().filter(is_own) {
                    match finding["read_only"] == true {
                        true => note(&format!(
                            "note: skipped {}: it is read-only for this token",
                            at(&finding, "/id")
                        )),
                        false => ids.push(at(&finding, "/id")),
                    }
                }
            }
        }
        Ok(ids)
    }
}

/// A concurrent change is reported as a conflict, never overwritten.
pub(super) fn change_one(
    access: &Access,
    id: FindingId,
    revision: Option<u64>,
    body: &Value,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let (client, path) = (access.client(), format!("/api/v1/findings/{id}"));
    let revision = match revision {
        Some(revision) => revision,
        None => client.get(&path, &[])?["revision"]
            .as_u64()
            .context("the server's answer has no revision")?,
    };
    let finding = client.patch(&path, &format!("\"{revision}\""), body)?;
    if access.output == Format::Table {
        return Ok(output::wrapped(
            &format!("Now {}: ", at(&finding, "/status")),
            &wardmesh_console::finding_title(&finding),
            out,
        )?);
    }
    Ok(show::finding(&finding, access.output, out)?)
}
