//! `wardmesh questions`: the facts that only the hospital can confirm.

use wardmesh_common::text::visible;
use wardmesh_common::wording::counted;
use wardmesh_console::answers;

use super::look_alikes::{self, Product};
use crate::commands::prelude::*;
use crate::commands::segmentation::policies::show::items;
use crate::list;

const PATH: &str = "/api/v1/questions";

const LIST: &[Column] = &[
    Column { heading: "ID", cell: |one| at(one, "/id") },
    Column { heading: "SITE", cell: |one| at(one, "/site") },
    Column { heading: "DEVICES", cell: |one| at(one, "/devices") },
    Column { heading: "QUESTION", cell: |one| at(one, "/question") },
    Column { heading: "PROPOSED", cell: |one| at(one, "/proposed") },
    Column { heading: "SUBJECTS", cell: |one| at(one, "/subject") },
];

const SUBJECTS: &[Column] = &[
    Column { heading: "SUBJECT", cell: |one| at(one, "/name") },
    Column { heading: "EVIDENCE", cell: |one| at(one, "/evidence") },
];

const UNITS: &[Column] = &[
    Column { heading: "DEVICE TO CHECK", cell: |one| at(one, "/display_name") },
    Column { heading: "IP", cell: super::devices::columns::ip },
    Column { heading: "MAC", cell: |one| at(one, "/macs") },
    Column { heading: "CLASS", cell: |one| at(one, "/class") },
    Column { heading: "ID", cell: |one| at(one, "/id") },
];

const OFFERS: &[Column] = &[
    Column { heading: "LIKELY CLASS", cell: |one| at(one, "/class") },
    Column { heading: "VENDOR", cell: |one| at(one, "/vendor") },
    Column { heading: "MODEL", cell: |one| at(one, "/model") },
    Column { heading: "LISTED", cell: |one| at(one, "/listed") },
    Column { heading: "MEMBERS THAT AGREE", cell: |one| at(one, "/joined") },
];

#[derive(clap::Args, Debug)]
#[command(
    after_help = "Examples:\n  wardmesh questions\n  wardmesh questions answer q_5feceb66ffc8"
)]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Option<Verb>,
    /// Ask only about this site
    #[arg(long, global = true)]
    site: Option<String>,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List the open questions, the most consequential first (the default)
    #[command(after_help = "Example:\n  wardmesh questions list --site north")]
    List,
    /// Show a question's subjects, evidence and possible answers
    #[command(after_help = "Example:\n  wardmesh questions get q_5feceb66ffc8")]
    Get {
        /// Select the question by ID
        id: String,
    },
    /// Confirm the proposed answer, or give another
    #[command(after_help = "Examples:\n  wardmesh questions answer q_5feceb66ffc8\n  \
        wardmesh questions answer q_5feceb66ffc8 guest --only 10.40.0.0/24\n  \
        wardmesh questions answer q_5feceb66ffc8 infusion-pump --vendor Flux --model 'FluxPump 4'")]
    Answer {
        /// Select the question by ID
        id: String,
        /// Give this answer instead of the proposed one; a model may have several products
        answer: Vec<String>,
        /// Answer only for this subject (repeatable)
        #[arg(long, value_name = "SUBJECT")]
        only: Vec<String>,
        #[command(flatten)]
        product: Product,
    },
}

pub(crate) fn run(Args { verb, site, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let query = list::query([("site", site)]);
    let Some(verb @ (Verb::Get { id } | Verb::Answer { id, .. })) = verb else {
        return list::print(access, (PATH, query), Limit::ALL, LIST, out);
    };
    let client = access.client();
    let all = client.pages(PATH, query, usize::MAX).collect_items()?.items;
    let question = all.iter().find(|one| one["id"] == *id).context(answers::CHANGED)?;
    let Verb::Answer { answer, only, product, .. } = verb else {
        return show(question, access, out);
    };
    let proposed = [at(question, "/proposed")];
    if answer.is_empty() && answers::takes_several(question) {
        return Err(Failure::Usage(format!(
            "name each right product, or 'none': 'wardmesh questions get {id}' shows them, and the answer rejects the others"
        )));
    }
    if answer.is_empty() && question["proposed"] == "" {
        return Err(Failure::Usage(format!(
            "this question has no proposal, so give an answer: 'wardmesh questions get {id}' shows the evidence"
        )));
    }
    let given = if answer.is_empty() { &proposed[..] } else { answer };
    let given: Vec<_> = given.iter().map(String::as_str).collect();
    let chosen: Vec<_> = only.iter().map(String::as_str).collect();
    let bodies = answers::bodies(question, &given, &chosen).map_err(Failure::Usage)?;
    let has_product = product.vendor.is_some() || product.model.is_some();
    if question["kind"] == "look-alikes" {
        let proposal = (answer.is_empty() && !has_product).then(|| proposed_product(question));
        let product = proposal.as_ref().unwrap_or(product);
        return bodies.into_iter().try_for_each(|body| look_alikes::send(access, body, product));
    }
    if has_product {
        return Err(Failure::Usage(
            "--vendor and --model apply only to a question about look-alikes".to_owned(),
        ));
    }
    for body in bodies {
        client.post(&format!("/api/v1{}", at(question, "/write/path")), &body)?;
    }
    let count = if only.is_empty() { items(&question["subjects"]).len() } else { only.len() };
    note(&format!("answered '{}' for {}", given.join("', '"), counted(count as u64, "subject")));
    Ok(())
}

fn proposed_product(question: &Value) -> Product {
    let offer =
        items(&question["group"]["offers"]).iter().find(|offer| offer["is_proposed"] == true);
    let text = |member: &str| offer.and_then(|offer| offer[member].as_str()).map(str::to_owned);
    Product { vendor: text("vendor"), model: text("model") }
}

fn table(columns: &'static [Column], rows: Vec<Value>, out: &mut dyn Write) -> Result<(), Failure> {
    writeln!(out)?;
    let mut lister = Lister::new(Format::Table, columns, out);
    lister.page(rows)?;
    Ok(lister.finish()?)
}

/// Shows the devices to check, and the likely answers.
fn show_look_alikes(question: &Value, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
    let client = access.client();
    let units = items(&question["samples"])
        .iter()
        .map(|id| client.get(&format!("/api/v1/devices/{}", output::text(id)), &[]));
    table(UNITS, units.collect::<Result<_, _>>()?, out)?;
    let offers = items(&question["group"]["offers"]);
    if !offers.is_empty() {
        table(OFFERS, offers.to_vec(), out)?;
    }
    writeln!(
        out,
        "\nCheck these devices, then answer with their class. To join them to the equipment list, import"
    )?;
    Ok(writeln!(
        out,
        "their own server's list of serial numbers and addresses with 'wardmesh devices import'."
    )?)
}

fn show(question: &Value, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
    let format = access.output;
    if format != Format::Table {
        return Ok(output::thing(question, format, out)?);
    }
    if question["kind"] == "product" {
        writeln!(out, "{}\n", visible(&at(question, "/question")))?;
        let vendor = question["write"]["body"]["vendor"].as_str().map(str::to_owned);
        let query =
            list::query([("vendor", &vendor), ("model", &Some(at(question, "/subjects/0/key")))]);
        crate::commands::vulnerabilities::product_links::print_candidates(access, &query, out)?;
        let offered =
            Vec::from_iter(items(&question["write"]["body"]["is_not"]).iter().map(output::text));
        return Ok(writeln!(
            out,
            "\nAn answer rejects those of these that it does not name:\n  {}",
            visible(&offered.join("; "))
        )?);
    }
    for (label, member) in [
        ("Question", "/question"),
        ("Proposed", "/proposed"),
        ("Or", "/alternatives"),
        ("Meanwhile", "/meanwhile"),
    ] {
        writeln!(out, "{label:<11}{}", visible(&at(question, member)))?;
    }
    table(SUBJECTS, items(&question["subjects"]).to_vec(), out)?;
    if question["kind"] == "look-alikes" { show_look_alikes(question, access, out) } else { Ok(()) }
}
