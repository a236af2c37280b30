//! The tree of commands, and the way from a command to its exit code.

use std::ffi::OsStr;
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};

use crate::access::note;
use crate::commands::access::{audit, credentials, login, people};
use crate::commands::detection::{
    drills, events, exceptions, findings, guides, hunts, remote_access, settings,
};
use crate::commands::inventory::{
    devices, fields, flows, look_alikes, networks, packs, questions, utilisation,
};
use crate::commands::segmentation::{groups, policies};
use crate::commands::system::{
    certs, cluster, connectors, contacts, debug, doctor, sensors, sinks, sites, snapshot, status,
    tokens, top,
};
use crate::commands::vulnerabilities::{
    advisories, exposures, product_links, recalls, risks, sboms, scans,
};
use crate::commands::work::{activity, items, overview, report, undo, views};
use crate::commands::{lists, manual};
use crate::failure::{Exit, Failure};
#[cfg(feature = "sensor")]
use crate::local::{analyze, demo, serve};

/// Discover connected medical devices, rank their risk and detect attacks
#[derive(Debug, Parser)]
#[command(
    name = "wardmesh",
    version,
    arg_required_else_help = true,
    after_help = "Examples:\n  \
    wardmesh analyze ward.pcap\n  \
    wardmesh serve --data data --interface eth1\n  \
    wardmesh demo\n  \
    wardmesh status\n  \
    wardmesh list devices --filter site:a -o json\n  \
    wardmesh simulate -o site-a.pcap --site a --seed 1\n\n\
    Exit codes: 0 success, 1 error, 2 usage error, 3 invalid configuration,\n\
    4 access denied, 5 not found, 6 conflict, 7 unavailable, 8 partial result,\n\
    130 interrupted"
)]
pub(crate) struct Program {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the devices, findings and risks in capture files, without a server
    #[command(after_help = analyze::EXAMPLES, alias = "analyse")]
    #[cfg(feature = "sensor")]
    Analyze(analyze::Args),
    /// Run a persistent node and a sensor on this machine, with no configuration
    #[command(after_help = serve::EXAMPLES)]
    #[cfg(feature = "sensor")]
    Serve(serve::Args),
    /// Show the headline figures, with those of a month and a quarter ago
    Overview(overview::Args),
    /// Serve device groups as lists for firewalls and NAC servers
    Groups(groups::Args),
    /// Manage site networks, find blind spots and import ARP or lease tables
    Networks(networks::Args),
    /// List and answer the questions that only the hospital can settle
    Questions(questions::Args),
    /// List, set and undo the answers that name fleets of like devices
    LookAlikes(look_alikes::Args),
    /// Show which attacks the sensors can see, and set the learning period
    Detection(settings::Args),
    /// List, add and end exceptions: maintenance windows, scanners and expected behaviours
    Exceptions(exceptions::Args),
    /// Attach SBOMs and VEX to models, so that components are matched too
    Sboms(sboms::Args),
    /// Import the results of Nessus, Tenable, Qualys and Greenbone
    Scans(scans::Args),
    /// Import FDA recalls and find the equipment that they name
    Recalls(recalls::Args),
    /// List remote sessions of medical devices and approve vendors' access
    RemoteAccess(remote_access::Args),
    /// Write a printable security posture report as one HTML file
    Report(report::Args),
    /// Show response cards for security, biomedical, network and clinical staff
    Guides(guides::Args),
    /// Manage custom fields of devices, and rules that label them
    Fields(fields::Args),
    /// Compare the size of each fleet with its peak use
    #[command(alias = "utilization")]
    Utilisation(utilisation::Fleets),
    /// List the medical devices that would lose a server, switch or access point
    Impact(utilisation::Impact),
    /// Sync with an inventory, a ticket system or a threat feed
    Connectors(connectors::Args),
    /// Assign updates, recalls and responses, and follow them device by device
    Work(items::Args),
    /// List who changed which finding, device, work item or policy
    Activity(activity::Args),
    /// Invite people, set their roles and teams, and disable them
    People(people::Args),
    /// Sign in, so that later commands need no --server or --token
    Login(login::Args),
    /// Revoke and forget the token that login stored
    #[command(after_help = "Example:\n  wardmesh logout")]
    Logout,
    /// Filter, sort and group any list: devices, findings, connections and more
    List(lists::Args),
    /// Save, share, watch and schedule lists and the report
    Views(views::Args),
    /// Review a model, and link it to the products that vulnerability sources name
    Models(product_links::Args),
    /// List the latest changes of labels and findings, or undo one
    Undo(undo::Args),
    /// Manage the site contacts that response cards show
    Contacts(contacts::Args),
    /// Practise incident response in timed exercises with a debrief
    Drills(drills::Args),
    /// Send findings to webhooks, chat, e-mail, a SIEM or Alertmanager
    #[command(alias = "notifications")]
    Sinks(sinks::Args),
    /// Rank devices by risk, with the reasons and what to do
    Risks(Box<risks::Args>),
    /// Summarise cluster health, sites, sensors, devices and findings
    #[command(after_help = status::EXAMPLES)]
    Status(status::Args),
    /// Query and label the device inventory, and compare it with equipment lists
    Devices(devices::Args),
    /// Triage findings such as attacks, baseline deviations and policy violations
    #[command(alias = "alerts")]
    Findings(findings::Args),
    /// Import and list vulnerability advisories (CSAF, KEV, EPSS)
    Advisories(advisories::Args),
    /// Rank vulnerable devices by risk and record dispositions
    #[command(alias = "vulnerabilities")]
    Exposures(exposures::Args),
    /// Search the event history for indicators of compromise (IOCs)
    Hunts(hunts::Args),
    /// Learn, simulate, approve and export segmentation policies and virtual patches
    Policies(policies::Args),
    /// Test and import fingerprint packs, and update the IEEE OUI registry
    Pack(packs::Args),
    /// Summarise network flows by device, peer and service
    Flows(flows::Args),
    /// List or follow sensor events
    Events(events::Args),
    /// List and add sites (facilities)
    Sites(sites::Args),
    /// List, enrol, quarantine and revoke sensors
    Sensors(sensors::Args),
    /// Manage sensor enrolment tokens
    #[command(visible_alias = "enrolment-tokens")]
    Token(tokens::Args),
    /// Manage API authentication tokens, their roles (RBAC) and site scopes
    #[command(visible_alias = "api-tokens")]
    Credentials(credentials::Args),
    /// Show your authenticated identity, role and site scope
    Whoami(credentials::WhoAmI),
    /// List and verify the audit log of changes and denied requests
    Audit(audit::Args),
    /// Initialise, inspect and upgrade the cluster, and manage its members
    Cluster(cluster::Args),
    /// Back up and restore the cluster
    #[command(alias = "backup")]
    Snapshot(snapshot::Args),
    /// Monitor event rates, replication lag and silent sites
    #[command(after_help = top::EXAMPLES)]
    Top(top::Args),
    /// Diagnose cluster problems and suggest fixes
    #[command(after_help = doctor::EXAMPLES)]
    Doctor(doctor::Args),
    /// Create a support bundle
    Debug(debug::Args),
    /// Generate a pcap file of synthetic hospital traffic
    #[command(after_help = "Examples:\n  wardmesh simulate -o site-a.pcap --site a --seed 1\n  \
        wardmesh simulate -o core.pcap --view routed\n  \
        wardmesh simulate -o centre.pcap --group centre\n  \
        wardmesh simulate -o large.pcap --devices 500 --minutes 60 --rate 10")]
    #[cfg(feature = "sensor")]
    Simulate(wardmesh_simulator::Args),
    /// Create certificate authorities (CAs) and TLS certificates for a cluster
    Certs(certs::Args),
    /// Validate or print an aggregator node's configuration
    #[command(
        subcommand,
        after_help = "Example:\n  wardmesh config check --config /etc/wardmesh-aggregator/aggregator.toml\n\n\
        For a sensor, use 'wardmesh-sensor config check'."
    )]
    Config(wardmesh_node::cli::ConfigCommand),
    /// Run a local demo with three nodes, four sites and synthetic traffic
    #[command(after_help = demo::EXAMPLES)]
    #[cfg(feature = "sensor")]
    Demo(demo::Args),
    /// Print a shell completion script
    #[command(after_help = "Examples:\n  \
        wardmesh completions bash > /usr/share/bash-completion/completions/wardmesh\n  \
        wardmesh completions zsh > \"${fpath[1]}/_wardmesh\"\n  \
        wardmesh completions fish > ~/.config/fish/completions/wardmesh.fish")]
    Completions(manual::Completions),
    /// Generate man pages
    #[command(after_help = "Example:\n  wardmesh man /usr/local/share/man/man1")]
    Man(manual::Man),
    /// Run a sensor command
    #[command(subcommand, hide = true)]
    #[cfg(feature = "sensor")]
    Sensor(wardmesh_sensor::cli::Command),
    /// Run an aggregator command
    #[command(subcommand, hide = true)]
    Node(wardmesh_node::cli::Command),
}

impl Command {
    /// Writes data to `out` and remarks to standard error. A node or a sensor reports its own errors, and has its own exit codes.
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<ExitCode, Failure> {
        let done = match self {
            #[cfg(feature = "sensor")]
            Self::Analyze(args) => analyze::run(&args, out),
            Self::Detection(args) => settings::run(&args, out),
            Self::Exceptions(args) => exceptions::run(&args, out),
            Self::Overview(args) => overview::run(&args, out),
            Self::Groups(args) => groups::run(&args, out),
            Self::Networks(args) => networks::run(&args, out),
            Self::LookAlikes(args) => look_alikes::run(&args, out),
            Self::Questions(args) => questions::run(&args, out),
            Self::Sboms(args) => sboms::run(&args, out),
            Self::Scans(args) => scans::run(&args, out),
            Self::Recalls(args) => recalls::run(&args, out),
            Self::RemoteAccess(args) => remote_access::run(&args, out),
            Self::Report(args) => report::run(&args, out),
            Self::Guides(args) => guides::run(&args, out),
            Self::Fields(args) => fields::run(&args, out),
            Self::Utilisation(args) => utilisation::fleets(&args, out),
            Self::Impact(args) => utilisation::impact(&args, out),
            Self::Connectors(args) => connectors::run(&args, out),
            Self::Work(args) => items::run(&args, out),
            Self::Activity(args) => activity::run(&args, out),
            Self::People(args) => people::run(&args, out),
            Self::Login(args) => login::run(&args, out),
            Self::List(args) => lists::run(&args, out),
            Self::Views(args) => views::run(&args, out),
            Self::Models(args) => product_links::run(&args, out),
            Self::Undo(args) => undo::run(&args, out),
            Self::Contacts(args) => contacts::run(&args, out),
            Self::Drills(args) => drills::run(&args, out),
            Self::Sinks(args) => sinks::run(&args, out),
            Self::Risks(args) => risks::run(&args, out),
            Self::Status(args) => status::run(&args, out),
            Self::Devices(args) => devices::run(&args, out),
            Self::Findings(args) => findings::run(&args, out),
            Self::Advisories(args) => advisories::run(&args, out),
            Self::Exposures(args) => exposures::run(&args, out),
            Self::Hunts(args) => hunts::run(&args, out),
            Self::Policies(args) => policies::run(&args, out),
            Self::Pack(args) => packs::run(&args, out),
            Self::Flows(args) => flows::run(&args, out),
            Self::Events(args) => events::run(&args, out),
            Self::Sites(args) => sites::run(&args, out),
            Self::Sensors(args) => sensors::run(&args, out),
            Self::Token(args) => tokens::run(&args, out),
            Self::Credentials(args) => credentials::run(&args, out),
            Self::Whoami(args) => credentials::who_am_i(&args, out),
            Self::Audit(args) => audit::run(&args, out),
            Self::Cluster(args) => cluster::run(&args, out),
            Self::Snapshot(args) => snapshot::run(&args, out),
            Self::Top(args) => top::run(&args, out),
            Self::Doctor(args) => doctor::run(&args, out),
            Self::Debug(args) => debug::run(&args, out),
            Self::Logout => login::logout(out),
            Self::Certs(args) => certs::run(&args, out),
            Self::Completions(args) => manual::complete(&args, commands(), out),
            Self::Man(args) => manual::pages(&args, commands()),
            #[cfg(feature = "sensor")]
            Self::Serve(args) => serve::run(args),
            #[cfg(feature = "sensor")]
            Self::Demo(args) => demo::run(&args),
            #[cfg(feature = "sensor")]
            Self::Simulate(args) => wardmesh_simulator::run(&args).map_err(Failure::from),
            #[cfg(feature = "sensor")]
            Self::Sensor(command) => return Ok(wardmesh_sensor::cli::run(command)),
            Self::Node(command) => return Ok(wardmesh_node::cli::run(command)),
            Self::Config(command) => {
                return Ok(wardmesh_node::cli::run(wardmesh_node::cli::Command::Config(command)));
            }
        };
        // What was written before a failure is printed still.
        let flushed = out.flush();
        done?;
        flushed?;
        Ok(ExitCode::SUCCESS)
    }
}

/// The whole tree of commands, with its help.
pub(crate) fn program() -> clap::Command {
    let lists_all = std::env::args_os().nth(1).is_some_and(|first| first == "--help-all");
    let program = crate::help::grouped(commands(), lists_all);
    let asks_help = std::env::args_os().any(|one| one == "--help" || one == "-h");
    match asks_help && std::io::IsTerminal::is_terminal(&std::io::stdout()) {
        true => crate::help::without_field_flags(program),
        false => program,
    }
}

pub(crate) fn commands() -> clap::Command {
    Program::command()
}

/// Reads the command line and carries the command out; errors go to standard error. The program is also a node or a
/// sensor where it is called so: a container's image has one file for all.
pub fn run() -> ExitCode {
    wardmesh_common::name_service::use_built_in_services();
    let called = std::env::args_os().next().map(PathBuf::from).unwrap_or_default();
    match called.file_name().and_then(OsStr::to_str) {
        Some("wardmesh-aggregator") => return wardmesh_node::cli::start(),
        #[cfg(feature = "sensor")]
        Some("wardmesh-sensor") => return wardmesh_sensor::cli::start(),
        _ => {}
    }
    // Any later error might quote it.
    if std::env::args_os()
        .any(|argument| wardmesh_common::wording::has_private_key(&argument.to_string_lossy()))
    {
        let message = "an argument holds a private key: give a recipient as its public key (age1…), and --identity as a file";
        return exit(&Failure::Usage(message.to_owned()));
    }
    let matches = match crate::access::stored::parse(program) {
        Ok(matches) => matches,
        Err(cause) => return exit(&cause.into()),
    };
    let program = Program::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let mut out = BufWriter::new(io::stdout());
    let done = program.command.run(&mut out);
    // What is still buffered has no reader; dropping the writer must not try it again.
    let _unread = out.into_parts();
    done.unwrap_or_else(|failure| exit(&failure))
}

/// The exit code, after a line about what failed.
fn exit(failure: &Failure) -> ExitCode {
    if failure.exit() != Exit::Ok {
        tell(failure);
    }
    failure.exit().into()
}

/// A server's words stay on one line, however many it sent; our own may take several.
fn tell(failure: &Failure) {
    let text = format!("error: {failure}");
    match failure {
        Failure::Other(_) => text.lines().for_each(note),
        _ => note(&text),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::panic)]

    use clap::CommandFactory;

    use super::*;

    fn check(command: &clap::Command, seen: &mut usize) {
        let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        assert!(help.starts_with("Example"), "{}", command.get_name());
        *seen += 1;
        let ours = command.get_subcommands().filter(|below| !below.is_hide_set());
        ours.for_each(|below| check(below, seen));
    }

    #[test]
    fn the_tree_is_sound_and_each_help_ends_with_examples() {
        Program::command().debug_assert();
        let mut seen = 0;
        check(&Program::command(), &mut seen);
        assert!(seen > 20, "{seen}");
    }

    #[test]
    fn flags_of_access_come_after_the_verb() {
        let line = "wardmesh devices count --site a --server http://x:1,y:2 -o ndjson --token t";
        let parsed = Program::try_parse_from(line.split(' ')).unwrap();
        let text = format!("{parsed:?}");
        assert!(text.contains("http://x:1") && text.contains("http://y:2"), "{text}");
        assert!(text.contains("Ndjson"), "{text}");
    }

    #[test]
    fn spans_ago_are_values_not_flags() {
        for line in ["devices count --seen-since -24h", "events list --since=-1h --until -5m"] {
            let line = format!("wardmesh {line}");
            assert!(Program::try_parse_from(line.split(' ')).is_ok(), "{line}");
        }
    }
}
