//! `wardmesh remote-access`: remote sessions of medical devices, and the vendors that may open them.

use crate::commands::inventory::flows::Span;
use crate::commands::prelude::*;
use crate::list::{self, query, repeated};
use crate::resolve;

const VENDORS_PATH: &str = "/api/v1/remote-access/vendors";

const SESSIONS: &[Column] = &[
    Column { heading: "START", cell: |session| at(session, "/start") },
    Column { heading: "END", cell: |session| at(session, "/end") },
    Column { heading: "SOURCE", cell: |session| at(session, "/source/name") },
    Column { heading: "DEVICE", cell: |session| at(session, "/device/name") },
    Column { heading: "TOOL", cell: |session| at(session, "/tool") },
    Column { heading: "BYTES", cell: |session| at(session, "/bytes") },
    Column { heading: "STATUS", cell: |session| at(session, "/status") },
    Column { heading: "VENDOR", cell: |session| at(session, "/vendor") },
    Column { heading: "SITE", cell: |session| at(session, "/site") },
    Column { heading: "DIRECTION", cell: |session| at(session, "/direction") },
    Column { heading: "SOURCE IP", cell: |session| at(session, "/source/ip") },
    Column { heading: "DEVICE IP", cell: |session| at(session, "/device/ip") },
];

const VENDORS: &[Column] = &[
    Column { heading: "NAME", cell: |vendor| at(vendor, "/name") },
    Column { heading: "SITE", cell: |vendor| or_any(vendor, "/site") },
    Column { heading: "SOURCES", cell: |vendor| at(vendor, "/sources") },
    Column { heading: "WINDOWS", cell: |vendor| or_any(vendor, "/windows") },
    Column { heading: "TOOLS", cell: |vendor| or_any(vendor, "/tools") },
    Column { heading: "CLASSES", cell: |vendor| or_any(vendor, "/classes") },
    Column { heading: "DEVICE VENDORS", cell: |vendor| or_any(vendor, "/manufacturers") },
];

fn or_any(vendor: &Value, pointer: &str) -> String {
    Some(at(vendor, pointer)).filter(|text| !text.is_empty()).unwrap_or_else(|| "any".to_owned())
}

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh remote-access list --since=-7d\n  \
    wardmesh remote-access vendors set acme --source 198.51.100.0/24 \\\n    --window 'Tue 02:00-04:00'")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List remote sessions to or from medical devices, the newest first
    #[command(
        after_help = "Example:\n  wardmesh remote-access list --status unapproved --since=-30d"
    )]
    List {
        /// Filter by the device at either end: ID, name or address (repeatable)
        #[arg(long)]
        device: Vec<String>,
        /// Filter by rdp, vnc, ssh, telnet, teamviewer, anydesk or vpn (repeatable)
        #[arg(long)]
        tool: Vec<String>,
        /// Filter by approved, outside-window, unapproved or unreviewed (repeatable)
        #[arg(long)]
        status: Vec<String>,
        /// Filter by vendor name
        #[arg(long)]
        vendor: Option<String>,
        #[command(flatten)]
        span: Span,
    },
    /// Manage vendors' approved sources and maintenance windows
    #[command(subcommand, after_help = "Example:\n  wardmesh remote-access vendors list")]
    Vendors(VendorVerb),
}

#[derive(Debug, Subcommand)]
enum VendorVerb {
    /// List the approved vendors
    #[command(after_help = "Example:\n  wardmesh remote-access vendors list")]
    List,
    /// Approve a vendor's access, replacing its earlier terms
    #[command(after_help = "Example:\n  \
        wardmesh remote-access vendors set acme --source 198.51.100.7 --tool rdp\n\n\
        A window is 'Tue 02:00-04:00' (UTC), 'Mon-Fri 22:00-06:00 Europe/Berlin', or\n\
        2026-03-01T08:00:00Z/2026-03-01T12:00:00Z for one visit.\n\
        An offset such as +01:00 in place of the zone ignores daylight saving time.\n\
        Once a site has a vendor, sessions from its inside hosts need approval too.")]
    Set(Terms),
    /// End a vendor's approval; its past sessions stay approved
    #[command(after_help = "Example:\n  wardmesh remote-access vendors remove acme")]
    Remove(Key),
}

#[derive(clap::Args, Debug)]
struct Key {
    /// Name the vendor
    name: String,
    /// Select the approval for one site (default: the one for all sites)
    #[arg(long)]
    site: Option<String>,
}

impl Key {
    fn path(&self) -> String {
        format!("{VENDORS_PATH}/{}", segment(&self.name))
    }
}

#[derive(clap::Args, Debug)]
struct Terms {
    #[command(flatten)]
    key: Key,
    /// Approve this address or prefix as the remote end (repeatable)
    #[arg(long, value_name = "CIDR", required = true, value_delimiter = ',')]
    source: Vec<String>,
    /// Allow access only in this maintenance window (repeatable; default: any time)
    #[arg(long)]
    window: Vec<String>,
    /// Allow only rdp, vnc, ssh, telnet, teamviewer, anydesk or vpn (repeatable)
    #[arg(long, value_delimiter = ',')]
    tool: Vec<String>,
    /// Allow access only to devices of this class (repeatable)
    #[arg(long)]
    class: Vec<String>,
    /// Allow access only to devices that this vendor made (repeatable)
    #[arg(long, value_name = "VENDOR")]
    manufacturer: Vec<String>,
    /// Record this reason in the audit log
    #[arg(long, default_value = "")]
    reason: String,
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match verb {
        Verb::List { device, tool, status, vendor, span } => {
            let asked = [
                repeated("device", device),
                repeated("tool", tool),
                repeated("status", status),
                query([("vendor", vendor)]),
            ];
            span.print(access, ("/api/v1/remote-access", asked.concat()), SESSIONS, |_| None, out)
        }
        Verb::Vendors(VendorVerb::List) => list::print_all(access, VENDORS_PATH, VENDORS, out),
        Verb::Vendors(VendorVerb::Set(terms)) => {
            resolve::check_filters(&access.client(), &repeated("class", &terms.class), false)?;
            let body = json!({"site": terms.key.site, "sources": terms.source, "windows": terms.window,
                "tools": terms.tool, "classes": terms.class, "manufacturers": terms.manufacturer,
                "reason": terms.reason});
            Ok(output::changed(
                &access.client().put(&terms.key.path(), &body)?,
                "Saved the vendor's terms.",
                access.output,
                out,
            )?)
        }
        Verb::Vendors(VendorVerb::Remove(key)) => {
            access.client().delete(&key.path(), &query([("site", &key.site)]))?;
            note(&format!("vendor '{}' removed", key.name));
            Ok(())
        }
    }
}
