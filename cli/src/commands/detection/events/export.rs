//! `wardmesh events export`: events as a Parquet file.

use std::io;
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use super::Filter;
use super::parquet::EventWriter;
use crate::commands::prelude::*;
use crate::list;

#[derive(clap::Args, Debug)]
pub(super) struct Args {
    /// Write this Parquet file, replacing it atomically
    file: PathBuf,
    #[command(flatten)]
    filter: Filter,
}

pub(super) fn run(
    access: &Access,
    Args { file, filter }: &Args,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let failed = || format!("cannot write {}", file.display());
    if file == Path::new("-") || file.metadata().is_ok_and(|found| !found.is_file()) {
        return Err(Failure::Usage(format!("{}: expected a regular file", failed())));
    }
    let draft = NamedTempFile::new_in(file.parent().unwrap_or(file)).with_context(failed)?;
    let mut writer = EventWriter::new(draft.as_file()).with_context(failed)?;
    let mut query = filter.query();
    if filter.since.is_none() {
        query.push(("since", "1970-01-01T00:00:00Z".to_owned()));
    }
    let fetched = list::fetch(access, ("/api/v1/events", query), Limit::ALL, |events| {
        events.iter().try_for_each(|event| writer.push(event)).map_err(io::Error::other)
    })?;
    writer.finish().with_context(failed)?;
    draft.as_file().sync_all().with_context(failed)?;
    let bytes = draft.persist(file).with_context(failed)?.metadata()?.len();
    let written =
        json!({"file": file.display().to_string(), "events": fetched.rows, "bytes": bytes});
    output::thing(&written, access.output, out)?;
    fetched.explain(out)?;
    let mut reasons =
        fetched.meta["missing"].as_array().into_iter().flatten().map(|period| &period["reason"]);
    if reasons.any(|reason| reason == "unavailable" || reason == "incomplete") {
        return Err(Failure::Partial(
            "the export is incomplete: repeat it when ClickHouse is available and its lost events are restored".to_owned(),
        ));
    }
    Ok(())
}
