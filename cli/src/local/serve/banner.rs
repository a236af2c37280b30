//! The message that `serve` prints when it is ready: its address and the next command to type.

use std::io::{self, Write};

use wardmesh_query::backend::machine::Machine;

use super::Running;
use super::controls::Controls;
use super::directory::{AUTHORITY, TOKEN};
use crate::access::quoted;

pub(super) fn print(running: &Running, is_member: bool, invitation: Option<&str>) {
    // A closed standard output must not stop the server.
    let _ = write(running, is_member, invitation, &mut io::stdout().lock());
}

fn write(
    running: &Running,
    is_member: bool,
    invitation: Option<&str>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let Controls { args, directory, .. } = &*running.controls;
    let config = &running.config;
    let settings = running.settings();
    let scheme = if config.http.tls.is_some() { "https" } else { "http" };
    let has_no_address = running.addresses.fault.as_ref().is_some_and(|fault| fault.failed);
    let address =
        if has_no_address { &config.http.listen.to_string() } else { &config.http.advertise };
    let url = format!("{scheme}://{address}");
    let path = |name: &str| quoted(&directory.path(name).to_string_lossy());
    writeln!(out, "The Wardmesh console and API are listening on {url}")?;
    writeln!(out, "  Token:  sign in with the contents of {}", path(TOKEN))?;
    writeln!(out, "  Ingest: {} (UDP and TCP)", config.ingest.advertise)?;
    writeln!(out, "  Raft:   {} (UDP)", config.raft.advertise)?;
    let faults = running.health().faults;
    if let Some(fault) = faults.iter().find(|fault| fault.failed && fault.check == "capture") {
        writeln!(out, "  Sensor: site {}, {}", settings.site, fault.message)?;
    } else if running.has_source() && !running.has_sensor() {
        writeln!(out, "  Sensor: not capturing, because the site {} is retired", settings.site)?;
    } else if running.has_source() {
        let files = args.replay.iter().map(|path| path.display().to_string());
        let sources: Vec<_> = running.choices().interfaces.into_iter().chain(files).collect();
        writeln!(out, "  Sensor: site {}, reading {}", settings.site, sources.join(", "))?;
    } else {
        writeln!(
            out,
            "  Sensor: not capturing; choose an interface in the console, or restart with --interface IF or --replay FILE"
        )?;
    }
    if let Some(path) = invitation {
        writeln!(
            out,
            "Create the first administrator with this link, which works once within 72 hours:"
        )?;
        writeln!(out, "  {url}{path}")?;
    }
    let mut access = format!("--token-file {}", path(TOKEN));
    if let Some(tls) = &config.http.tls {
        let is_generated = tls.certificate.starts_with(directory.path(AUTHORITY));
        let ca =
            if is_generated { path(&format!("{AUTHORITY}/api-ca.pem")) } else { "CA_FILE".into() };
        access.push_str(&format!(" --ca {ca}"));
    }
    if is_member {
        writeln!(out, "Next, list the devices:")?;
        writeln!(out, "  wardmesh list devices --server {} {access}", quoted(&url))
    } else {
        let address = quoted(&config.raft.advertise);
        writeln!(out, "Next, add this node to the cluster:")?;
        writeln!(out, "  wardmesh cluster add {address} --server FIRST_NODE_URL {access}")
    }
}
