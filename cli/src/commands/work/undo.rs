//! `wardmesh undo`: lists the latest changes of labels and findings, or undoes one.

use wardmesh_common::text::visible;

use crate::commands::prelude::*;
use crate::list;

const LIST: &[Column] = &[
    Column { heading: "ID", cell: |one| at(one, "/id") },
    Column { heading: "CHANGE", cell: |one| at(one, "/summary") },
    Column { heading: "BY", cell: |one| at(one, "/by") },
    Column { heading: "AT", cell: |one| at(one, "/at") },
    Column { heading: "UNDONE", cell: |one| at(one, "/undone") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh undo\n  wardmesh undo 1742")]
pub(crate) struct Args {
    /// Undo this change; without it, the changes are listed
    id: Option<u64>,
    #[command(flatten)]
    limit: Limit,
    #[command(flatten)]
    access: Access,
}

pub(crate) fn run(Args { id, limit, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let Some(id) = id else {
        return list::print(access, ("/api/v1/changes", Vec::new()), *limit, LIST, out);
    };
    let change = access.client().post(&format!("/api/v1/changes/{id}/undo"), &json!({}))?;
    let kept = change["kept"]
        .as_u64()
        .filter(|count| *count > 0)
        .map(|count| format!(" Values kept because they had changed again: {count}."));
    match access.output {
        Format::Table => Ok(writeln!(
            out,
            "Undone: {}.{}",
            visible(&at(&change, "/summary")),
            kept.unwrap_or_default()
        )?),
        format => Ok(output::thing(&change, format, out)?),
    }
}
