//! `wardmesh report`: writes the posture report.

use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;
use wardmesh_common::id::SiteId;
use wardmesh_console::{ReportError, ReportScope, posture_report};

use crate::commands::prelude::*;

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh report --output posture.html\n  \
    wardmesh report --site north --output north.html")]
// Here `--output` names a file, and the report has only one format.
#[command(mut_arg("output", |format| format.short(None).long("format").hide(true).conflicts_with("file")))]
pub(crate) struct Args {
    /// Report on this site only
    #[arg(long)]
    site: Option<SiteId>,
    /// Write the report to this file, or to standard output for -
    #[arg(short = 'o', long = "output", value_name = "FILE.html")]
    file: PathBuf,
    #[command(flatten)]
    access: Access,
}

pub(crate) fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let scope =
        args.site.as_ref().map_or(ReportScope::AllSites, |site| ReportScope::Site(site.as_str()));
    let client = args.access.client();
    if args.file == Path::new("-") {
        return Ok(out.write_all(render(&client, scope)?.as_bytes())?);
    }
    ReportFile::create(&args.file)?.write(&client, scope)
}

fn render(client: &Client, scope: ReportScope<'_>) -> Result<String, Failure> {
    posture_report(scope, |path, count| {
        let Some(count) = count else { return client.get(path, &[]) };
        let list = client.pages(path, Vec::new(), count).collect_items()?;
        Ok(json!({"data": list.items, "meta": list.meta}))
    })
    .map_err(|error| match error {
        ReportError::Request(failure) => failure,
        ReportError::Unreadable(cause) => Failure::Other(anyhow::Error::msg(cause)),
    })
}

/// A destination that is checked before any work, and replaced only by a complete report.
pub(crate) struct ReportFile<'a> {
    path: &'a Path,
    draft: NamedTempFile,
}

impl<'a> ReportFile<'a> {
    pub(crate) fn create(path: &'a Path) -> Result<Self, Failure> {
        // Otherwise `analyze --report *.pcap` would overwrite a capture, and `-o json` write a file named json.
        if !path
            .extension()
            .is_some_and(|end| ["html", "htm"].iter().any(|one| end.eq_ignore_ascii_case(one)))
        {
            return Err(unwritable(path, "the file name must end in .html"));
        }
        let draft = NamedTempFile::new_in(path.with_file_name("."));
        Ok(Self { path, draft: draft.map_err(|cause| unwritable(path, cause))? })
    }

    pub(crate) fn write(mut self, client: &Client, scope: ReportScope<'_>) -> Result<(), Failure> {
        self.draft.write_all(render(client, scope)?.as_bytes())?;
        self.draft.persist(self.path).map_err(|cause| unwritable(self.path, cause.error))?;
        note(&format!("Wrote the posture report to {}.", self.path.display()));
        Ok(())
    }
}

fn unwritable(path: &Path, cause: impl std::fmt::Display) -> Failure {
    Failure::Usage(format!("cannot write the report to '{}': {cause}", path.display()))
}
