//! `wardmesh guides`: response cards for staff.

use std::io;

use crate::commands::detection::findings;
use crate::commands::prelude::*;
use crate::commands::segmentation::policies::show::items;
use crate::commands::system::contacts;
use crate::list;
use crate::output::wrapped;

const COLUMNS: &[Column] = &[
    Column { heading: "RULE", cell: |row| at(row, "/rule") },
    Column { heading: "TOPIC", cell: |row| at(row, "/topic") },
    Column { heading: "TITLE", cell: |row| at(row, "/title") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh guides\n  wardmesh guides campaign --site north\n  \
    wardmesh guides pump-server-changed --audience clinical --site north")]
pub(crate) struct Args {
    /// Show the cards of this rule (default: list the guides)
    rule: Option<String>,
    /// Show only this staff group's card (repeatable)
    #[arg(long, requires = "rule", value_parser = ["security", "biomedical", "network", "clinical"])]
    audience: Vec<String>,
    /// Include this site's contacts
    #[arg(long, requires = "rule")]
    site: Option<String>,
    #[command(flatten)]
    access: Access,
}

pub(crate) fn run(
    Args { rule, audience, site, access }: &Args,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let Some(rule) = rule.as_deref().filter(|rule| *rule != "list") else {
        return list::print_all(access, "/api/v1/guides", COLUMNS, out);
    };
    let (client, path) = (access.client(), format!("/api/v1/guides/{}", segment(rule)));
    let query = [list::query([("site", site)]), list::repeated("audience", audience)].concat();
    let guide = client.get(&format!("{path}/cards"), &query)?;
    if access.output != Format::Table {
        return Ok(output::thing(&guide, access.output, out)?);
    }
    wrapped("", &at(&guide, "/title"), out)?;
    if items(&guide["cards"]).is_empty() {
        return findings::write_guide(&client.get(&path, &[])?, out);
    }
    write_cards(&guide, out)?;
    out.flush()?;
    match items(&guide["contacts"]) {
        [] if guide["site"].is_null() => note("note: pass --site to include a site's contacts"),
        [] => note("note: this site has no contacts; add them with `wardmesh contacts set`"),
        contacts => {
            writeln!(out)?;
            wrapped("Contacts at ", &at(&guide, "/site"), out)?;
            Table::of(contacts::COLUMNS, contacts).write(out)?;
        }
    }
    Ok(())
}

fn write_cards(guide: &Value, out: &mut dyn Write) -> io::Result<()> {
    wrapped("", &at(guide, "/summary"), out)?;
    wrapped("Patient safety: ", &at(guide, "/patient_safety"), out)?;
    for card in items(&guide["cards"]) {
        writeln!(out)?;
        wrapped("", &format!("For {} staff", at(card, "/audience")), out)?;
        wrapped("  !  ", &at(card, "/do_not"), out)?;
        for (number, step) in (1..).zip(items(&card["steps"])) {
            wrapped(&format!("  {number}. "), &output::text(step), out)?;
        }
    }
    Ok(())
}
