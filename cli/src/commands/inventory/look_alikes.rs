//! `wardmesh look-alikes`: the answers that name fleets.

use wardmesh_common::wording::counted;

use crate::api::segment;
use crate::commands::prelude::*;
use crate::list;

const PATH: &str = "/api/v1/look-alikes";

const LIST: &[Column] = &[
    Column { heading: "ID", cell: |one| at(one, "/id") },
    Column { heading: "DEVICES", cell: |one| at(one, "/devices") },
    Column { heading: "ANSWER", cell: |one| at(one, "/answer") },
    Column { heading: "VENDOR", cell: |one| at(one, "/vendor") },
    Column { heading: "MODEL", cell: |one| at(one, "/model") },
    Column { heading: "SERVICE", cell: |one| at(one, "/service") },
    Column { heading: "REGISTRANTS", cell: |one| at(one, "/registrants") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
];

#[derive(clap::Args, Debug)]
#[command(
    after_help = "Examples:\n  wardmesh look-alikes list\n  wardmesh look-alikes remove la_5feceb66ffc8"
)]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Option<Verb>,
    #[command(flatten)]
    access: Access,
}

/// The vendor and model that an answer may add to its class.
#[derive(clap::Args, Debug)]
pub(super) struct Product {
    /// Give the look-alikes this vendor
    #[arg(long)]
    pub(super) vendor: Option<String>,
    /// Give the look-alikes this model
    #[arg(long)]
    pub(super) model: Option<String>,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List the answers (the default); 'wardmesh questions' lists the open questions
    #[command(after_help = "Example:\n  wardmesh look-alikes list")]
    List,
    /// Name the devices of a service, or correct an answer
    #[command(after_help = "Example:\n  \
        wardmesh look-alikes set tcp/7410 infusion-pump --registrant 'Laird Technologies'")]
    Set {
        /// Select the devices by their service, as in the device field looks_like
        service: String,
        /// Give a class, 'mixed' or 'ignore'
        answer: String,
        /// Cover this vendor of network interfaces, as in the field mac_vendor (repeatable)
        #[arg(long, required = true)]
        registrant: Vec<String>,
        #[command(flatten)]
        product: Product,
        /// Limit the answer to this site (repeatable)
        #[arg(long)]
        site: Vec<String>,
    },
    /// Undo an answer; its devices lose the name, and are asked about again
    #[command(after_help = "Example:\n  wardmesh look-alikes remove la_5feceb66ffc8")]
    Remove {
        /// Select the answer by ID
        id: String,
    },
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match verb {
        None | Some(Verb::List) => list::print(access, (PATH, Vec::new()), Limit::ALL, LIST, out),
        Some(Verb::Set { service, answer, registrant, product, site }) => {
            let body = json!({"service": service, "registrants": registrant, "answer": answer, "sites": site});
            send(access, body, product)
        }
        Some(Verb::Remove { id }) => {
            access.client().delete(&format!("{PATH}/{}", segment(id)), &[])?;
            note(&format!("removed the answer {id}"));
            Ok(())
        }
    }
}

/// Stores an answer, and says how to undo it.
pub(super) fn send(access: &Access, mut body: Value, product: &Product) -> Result<(), Failure> {
    body["vendor"] = json!(product.vendor);
    body["model"] = json!(product.model);
    let stored = access.client().post(PATH, &body)?;
    let devices = counted(stored["devices"].as_u64().unwrap_or(0), "device");
    let [answer, id] = ["/answer", "/id"].map(|member| at(&stored, member));
    note(&format!(
        "answered '{answer}' for {devices}; undo with 'wardmesh look-alikes remove {id}'"
    ));
    Ok(())
}
