//! `wardmesh models`: the links from models to the products that vulnerability sources name.

use std::path::PathBuf;

use wardmesh_common::text::visible;

use crate::commands::prelude::*;
use crate::list;
use crate::output::summary::items;
use crate::table_import::{self, TableOptions};

const PATH: &str = "/api/v1/models/links";

const LINKS: &[Column] = &[
    Column { heading: "VENDOR", cell: |one| at(one, "/vendor") },
    Column { heading: "MODEL", cell: |one| at(one, "/model") },
    Column { heading: "RELATION", cell: |one| at(one, "/relation") },
    Column { heading: "PRODUCT", cell: |one| at(one, "/product") },
];

const CANDIDATES: &[Column] = &[
    Column { heading: "PRODUCT", cell: |one| at(one, "/product") },
    Column { heading: "RELATION", cell: |one| at(one, "/relation") },
    Column { heading: "STRONG", cell: |one| at(one, "/strong") },
    Column { heading: "WOULD OPEN", cell: opens },
    Column { heading: "DESCRIBED WITH", cell: |one| at(one, "/described_with") },
];

fn opens(product: &Value) -> String {
    let first = at(product, "/opens/0");
    let stored = match product["opens_count"].as_u64() {
        Some(count @ 2..) => format!("{first} +{}", count - 1),
        _ => first,
    };
    let exploited = if product["known_exploited"] == true { " (exploited)" } else { "" };
    let missing = if product["records_missing"] == true { " [needs an update]" } else { "" };
    format!("{stored}{exploited}{missing}").trim().to_owned()
}

#[derive(clap::Args, Debug)]
#[command(
    after_help = "Examples:\n  wardmesh models get 'Alaris 8015' --vendor BD\n  wardmesh models link 'iLO 5' --vendor HPE\n  wardmesh models links export > links.csv"
)]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Review a model: devices, advisories, recalls and what newer firmware adds
    #[command(
        after_help = "Example:\n  wardmesh models get 'Alaris 8015' --vendor BD --firmware 9.33"
    )]
    Get(super::models::Review),
    /// Show a model's candidates, and confirm or reject them for all of its devices
    #[command(after_help = "Examples:\n  wardmesh models link 'iLO 5' --vendor HPE\n  \
        wardmesh models link 'iLO 5' --vendor HPE --is 'hp:integrated lights-out 5'")]
    Link(Link),
    /// List, export or import the links of all models
    #[command(after_help = "Example:\n  wardmesh models links")]
    Links {
        #[command(subcommand)]
        verb: Option<Sharing>,
    },
}

#[derive(clap::Args, Debug)]
struct Link {
    /// Name the model as its devices have it
    model: String,
    /// Name its vendor
    #[arg(long)]
    vendor: Option<String>,
    /// Show the products that resemble this text instead of the candidates
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Confirm that this product is the model or its firmware (repeatable)
    #[arg(long, value_name = "PRODUCT")]
    is: Vec<String>,
    /// Reject this candidate (repeatable)
    #[arg(long, value_name = "PRODUCT")]
    is_not: Vec<String>,

    /// Withdraw the decision about this product (repeatable)
    #[arg(long, value_name = "PRODUCT")]
    undo: Vec<String>,
}

#[derive(Debug, Subcommand)]
enum Sharing {
    /// Print the links as CSV, which names models but no device, site or person
    #[command(after_help = "Example:\n  wardmesh models links export > links.csv")]
    Export,
    /// Offer a file's links as the first candidates; local decisions win
    #[command(after_help = "Example:\n  wardmesh models links import links.csv")]
    Import {
        /// Apply the links and rejections without asking
        #[arg(long)]
        confirm: bool,
        /// Read this table; - is standard input
        file: PathBuf,
    },
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match verb {
        Verb::Get(review) => super::models::print(review, access, out),
        Verb::Link(link) => link.run(access, out),
        Verb::Links { verb: None } => {
            list::print(access, (PATH, Vec::new()), Limit::ALL, LINKS, out)
        }
        Verb::Links { verb: Some(Sharing::Export) } => {
            let as_csv = Access { output: Format::Csv, ..access.clone() };
            list::print(&as_csv, (PATH, Vec::new()), Limit::ALL, LINKS, out)
        }
        Verb::Links { verb: Some(Sharing::Import { confirm, file }) } => {
            let route = ("/api/v1/models/links/import", vec![("confirm", confirm.to_string())]);
            let answer = TableOptions::default().upload(file, route, |path, kind, bytes| {
                table_import::client(access, bytes.len()).post_bytes(path, kind, bytes)
            })?;
            Ok(output::thing(&answer, access.output, out)?)
        }
    }
}

impl Link {
    fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let model = Some(self.model.clone());
        let query = list::query([("model", &model), ("vendor", &self.vendor), ("q", &self.search)]);
        if [&self.is, &self.is_not, &self.undo].iter().any(|one| !one.is_empty()) {
            let client = access.client();
            let offered = client.get("/api/v1/models/products", &query)?;

            let body = json!({"vendor": offered["vendor"], "model": offered["model"], "is": self.is, "is_not": self.is_not, "undecided": self.undo});
            client.post(PATH, &body)?;
        }
        print_candidates(access, &query, out)
    }
}

pub(crate) fn print_candidates(
    access: &Access,
    query: &Query,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let model = access.client().get("/api/v1/models/products", query)?;
    if matches!(access.output, Format::Json | Format::Ndjson) {
        return Ok(output::thing(&model, access.output, out)?);
    }
    let mut lister = Lister::new(access.output, CANDIDATES, out);
    lister.page(items(&model["products"]).to_vec())?;
    lister.finish()?;
    if let Some(count @ 1..) = model["versions_untried"].as_u64() {
        note(&format!(
            "note: a link may open further vulnerabilities: {count} firmware versions were not tried"
        ));
    }
    for (member, label) in [("matched", "matched without a link"), ("rejected", "rejected")] {
        if !items(&model[member]).is_empty() {
            note(&format!("{label}: {}", visible(&output::text(&model[member]))));
        }
    }
    if items(&model["products"])
        .iter()
        .any(|one| one["relation"] == "is" && one["records_missing"] == true)
    {
        note(
            "note: if the model is not yet assessed, 'wardmesh advisories update' fetches the linked products' records",
        );
    }
    Ok(())
}
