//! `devices count`, `devices get`, and the exports of `list devices`.

use std::io;

use super::columns::{self, FIELDS, LIST, TABLE, field_name};
use super::fhir::{self, Bundle};
use super::filter::Filter;
use crate::commands::prelude::*;
use crate::list::{self, query, repeated};

/// A request to `/devices`. No command has these flags: a saved view's query is parsed as them.
#[derive(clap::Args, Debug)]
pub(crate) struct Export {
    #[arg(long)]
    pub(crate) sort: Option<String>,
    #[arg(long, value_delimiter = ',')]
    pub(crate) columns: Vec<String>,
    #[arg(long)]
    pub(crate) at: Option<String>,
    #[command(flatten)]
    pub(crate) filter: Filter,
}

impl Export {
    pub(crate) fn run(
        &self,
        access: &Access,
        limit: Limit,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        let is_fhir = access.output == Format::Fhir;
        let chosen = columns::chosen(&self.columns)?;
        let (columns, is_detailed) = match access.output {
            Format::Table | Format::Csv if !chosen.is_empty() => (chosen.as_slice(), true),
            _ if !chosen.is_empty() => {
                return Err(Failure::Usage("--columns needs -o table or -o csv".to_owned()));
            }
            Format::Table => (TABLE, false),
            Format::Csv if limit.is_all() => (FIELDS, true),
            _ => (LIST, is_fhir),
        };
        let mut asked = self.filter.query();
        let by_risk = (access.output == Format::Table).then(|| "risk".to_owned());
        asked.extend(query([("at", &self.at), ("sort", &self.sort.clone().or(by_risk))]));
        asked.extend(is_detailed.then(|| ("expand", "detail".to_owned())));
        let request = ("/api/v1/devices", asked);
        let fetched = if is_fhir {
            let mut bundle = Bundle::new(out);
            let fetched = list::fetch(access, request, limit, |devices| bundle.add(&devices))?;
            bundle.finish()?;
            fetched
        } else {
            let mut lister = Lister::new(access.output, columns, out);
            let fetched = list::fetch(access, request, limit, |devices| lister.page(devices))?;
            lister.finish()?;
            fetched
        };
        fetched.explain(out)?;
        if fetched.rows == 0 {
            self.filter.explain_empty(&access.client());
        }
        Ok(())
    }
}

#[derive(clap::Args, Debug)]
pub(super) struct Count {
    /// Group by up to four filter names, such as model,firmware (default: one total)
    #[arg(long, value_name = "FIELDS", value_delimiter = ',')]
    by: Vec<String>,
    #[command(flatten)]
    limit: Limit,
    #[command(flatten)]
    filter: Filter,
}

impl Count {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let by: Vec<_> = self.by.iter().map(|name| field_name(name)).collect();
        let mut selection = self.filter.query();
        // As in the console, the count includes listed devices.
        if selection.iter().all(|(name, _)| *name != "seen") {
            selection.push(("seen", "any".to_owned()));
        }
        let asked = [selection, repeated("by", &by)].concat();
        let (groups, fetched) =
            list::collect(access, ("/api/v1/devices/counts", asked), self.limit)?;
        let is_empty = groups.iter().all(|group| group["count"] == 0);
        if is_empty {
            crate::resolve::check_filters(&access.client(), &self.filter.query(), false)?;
        }
        let values = by.iter().map(|name| format!("/values/{name}"));
        let pointers = values.chain(["/count", "/max_risk"].map(str::to_owned)).collect();
        let mut lister = Lister::of_pointers(access.output, pointers, out);
        lister.page(groups)?;
        lister.finish()?;
        fetched.explain(out)?;
        if is_empty {
            self.filter.explain_empty(&access.client());
        }
        Ok(())
    }
}

/// Prints one device's details.
pub(super) fn show(device: Value, format: Format, out: &mut dyn Write) -> io::Result<()> {
    match format {
        Format::Table => super::summary::print(&device, out),
        Format::Fhir => output::json(&fhir::device(&device), format, out),
        Format::Csv => output::csv(FIELDS, &[device], true, out),
        Format::Json | Format::Ndjson => output::json(&device, format, out),
    }
}
