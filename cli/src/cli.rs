//! The tree of commands, and the way from a command to its exit code.

use std::ffi::OsStr;
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};

use crate::access::note;
use crate::commands::{
    advisories, audit, certs, cluster, contacts, credentials, debug, detection, devices, doctor,
    drills, events, exceptions, exposures, findings, flows, groups, guides, hunts, manual,
    networks, packs, patches, policies, questions, recalls, remote_access, report, risks, sboms,
    scans, sensors, sinks, sites, snapshot, status, suppressions, tokens, top,
};
#[cfg(feature = "sensor")]
use crate::commands::{analyze, demo, serve};
use crate::failure::{Exit, Failure};
use crate::simulate;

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
#[cfg_attr(feature = "sensor", command(mut_subcommand("simulate", simulate::with_view_flag)))]
struct Program {
    #[command(subcommand)]
    command: Top,
}

// `Command` is public and exhaustive, so further commands are declared here.
#[derive(Debug, Subcommand)]
enum Top {
    /// List the devices, findings and risks in capture files, without a server
    #[command(after_help = analyze::EXAMPLES, alias = "analyse")]
    #[cfg(feature = "sensor")]
    Analyze(analyze::Args),
    /// Run a persistent node and a sensor on this machine, with no configuration
    #[command(after_help = serve::EXAMPLES)]
    #[cfg(feature = "sensor")]
    Serve(serve::Args),
    /// Propose, verify and export virtual patches for vulnerable devices
    #[command(hide = true)]
    Patches(patches::Args),
    /// Show the headline figures, with those of a month and a quarter ago
    Overview(crate::commands::overview::Args),
    /// Serve device groups as lists for firewalls and NAC servers
    Groups(groups::Args),
    /// Manage site networks, find blind spots and import ARP or lease tables
    Networks(networks::Args),
    /// List and answer the questions that only the hospital can settle
    Questions(questions::Args),
    /// List, set and undo the answers that name fleets of like devices
    LookAlikes(crate::commands::look_alikes::Args),
    /// Show which attacks the sensors can see, and set the learning period
    Detection(detection::Args),
    /// List, add and end exceptions: maintenance windows, scanners and expected behaviours
    Exceptions(exceptions::Args),
    /// Attach SBOMs and VEX to models, so that components are matched too
    #[command(alias = "sbom")]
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
    Fields(crate::commands::fields::Args),
    /// Compare the size of each fleet with its peak use
    #[command(alias = "utilization")]
    Utilisation(crate::commands::utilisation::Fleets),
    /// List the medical devices that would lose a server, switch or access point
    Impact(crate::commands::utilisation::Impact),
    /// Sync with an inventory, a ticket system or a threat feed
    Connectors(crate::commands::connectors::Args),
    /// Assign updates, recalls and responses, and follow them device by device
    Work(crate::commands::work::Args),
    /// List who changed which finding, device, work item or policy
    Activity(crate::commands::activity::Args),
    /// Invite people, set their roles and teams, and disable them
    People(crate::commands::people::Args),
    /// Sign in, so that later commands need no --server or --token
    Login(crate::commands::login::Args),
    /// Revoke and forget the token that login stored
    #[command(after_help = "Example:\n  wardmesh logout")]
    Logout,
    /// Filter, sort and group any list: devices, findings, connections and more
    List(crate::commands::lists::Args),
    /// Print the version
    #[command(hide = true)]
    Version,
    /// Save, share, watch and schedule lists and the report
    Views(crate::commands::views::Args),
    /// Review a model: devices, advisories, recalls and what newer firmware adds
    #[command(hide = true)]
    Model(crate::commands::models::Args),
    /// Review a model, and link it to the products that vulnerability sources name
    Models(crate::commands::product_links::Args),
    /// List the latest changes of labels and findings, or undo one
    Undo(crate::commands::undo::Args),
    /// Manage the site contacts that response cards show
    Contacts(contacts::Args),
    /// Practise incident response in timed exercises with a debrief
    #[command(alias = "drill")]
    Drills(drills::Args),
    /// Send findings to webhooks, chat, e-mail, a SIEM or Alertmanager
    #[command(alias = "notifications")]
    Sinks(sinks::Args),
    /// Rank devices by risk, with the reasons and what to do
    Risks(Box<risks::Args>),
    #[command(flatten)]
    Other(Command),
}

/// A command line with one of the commands in [`Command`].
#[derive(Debug, Parser)]
#[command(name = "wardmesh", version, arg_required_else_help = true)]
pub struct Arguments {
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// What `wardmesh` can be asked to do.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// What asks a cluster.
    #[command(flatten)]
    Ask(Box<Ask>),
    /// Generate a pcap file of synthetic hospital traffic
    #[command(after_help = "Examples:\n  wardmesh simulate -o site-a.pcap --site a --seed 1\n  \
        wardmesh simulate -o core.pcap --view routed\n  \
        wardmesh simulate -o large.pcap --devices 500 --minutes 60 --rate 10")]
    #[cfg(feature = "sensor")]
    Simulate(simulate::Args),
    /// Create certificate authorities (CAs) and TLS certificates for a cluster
    Certs(certs::Args),
    /// Validate or print an aggregator node's configuration
    #[command(
        subcommand,
        after_help = "Example:\n  wardmesh config check --config /etc/wardmesh-aggregator/aggregator.toml\n\n\
        For a sensor, use 'wardmesh-sensor config check'."
    )]
    Config(wardmesh_node::cli::ConfigCommand),
    /// Run a local demo with three nodes, three sites and synthetic traffic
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

/// What a cluster can be asked.
#[derive(Debug, Subcommand)]
pub enum Ask {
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
    /// Suppress findings until an expiry time
    #[command(hide = true)]
    Suppressions(suppressions::Args),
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
}

impl Ask {
    /// Carries it out; data goes to `out`, remarks to standard error.
    ///
    /// # Errors
    /// [`Failure`]: of the cluster, of the way to it, or of the output.
    pub fn run(&self, out: &mut dyn Write) -> Result<(), Failure> {
        match self {
            Self::Status(args) => status::run(args, out),
            Self::Devices(args) => devices::run(args, out),
            Self::Findings(args) => findings::run(args, out),
            Self::Advisories(args) => advisories::run(args, out),
            Self::Exposures(args) => exposures::run(args, out),
            Self::Suppressions(args) => suppressions::run(args, out),
            Self::Hunts(args) => hunts::run(args, out),
            Self::Policies(args) => policies::run(args, out),
            Self::Pack(args) => packs::run(args, out),
            Self::Flows(args) => flows::run(args, out),
            Self::Events(args) => events::run(args, out),
            Self::Sites(args) => sites::run(args, out),
            Self::Sensors(args) => sensors::run(args, out),
            Self::Token(args) => tokens::run(args, out),
            Self::Credentials(args) => credentials::run(args, out),
            Self::Whoami(args) => credentials::who_am_i(args, out),
            Self::Audit(args) => audit::run(args, out),
            Self::Cluster(args) => cluster::run(args, out),
            Self::Snapshot(args) => snapshot::run(args, out),
            Self::Top(args) => top::run(args, out),
            Self::Doctor(args) => doctor::run(args, out),
            Self::Debug(args) => debug::run(args, out),
        }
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
        return exit(Err(Failure::Usage(message.to_owned()))).into();
    }
    let matches = match crate::access::stored::parse(program) {
        Ok(matches) => matches,
        Err(cause) => return exit(Err(cause.into())).into(),
    };
    let program = Program::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let command = match program.command {
        #[cfg(feature = "sensor")]
        Top::Analyze(args) => return exit(printed(|out| analyze::run(&args, out))).into(),
        #[cfg(feature = "sensor")]
        Top::Serve(args) => return exit(serve::run(args)).into(),
        Top::Detection(args) => {
            return exit(printed(|out| detection::run(&args, out))).into();
        }
        Top::Exceptions(args) => {
            return exit(printed(|out| exceptions::run(&args, out))).into();
        }
        Top::Patches(args) => {
            return exit(printed(|out| patches::run(&args, out))).into();
        }
        Top::Overview(args) => {
            return exit(printed(|out| crate::commands::overview::run(&args, out))).into();
        }
        Top::Groups(args) => return exit(printed(|out| groups::run(&args, out))).into(),
        Top::Networks(args) => return exit(printed(|out| networks::run(&args, out))).into(),
        Top::LookAlikes(args) => {
            return exit(printed(|out| crate::commands::look_alikes::run(&args, out))).into();
        }
        Top::Questions(args) => return exit(printed(|out| questions::run(&args, out))).into(),
        Top::Sboms(args) => {
            return exit(printed(|out| sboms::run(&args, out))).into();
        }
        Top::Scans(args) => return exit(printed(|out| scans::run(&args, out))).into(),
        Top::Recalls(args) => {
            return exit(printed(|out| recalls::run(&args, out))).into();
        }
        Top::RemoteAccess(args) => {
            return exit(printed(|out| remote_access::run(&args, out))).into();
        }
        Top::Report(args) => {
            return exit(printed(|out| report::run(&args, out))).into();
        }
        Top::Guides(args) => {
            return exit(printed(|out| guides::run(&args, out))).into();
        }
        Top::Fields(args) => {
            return exit(printed(|out| crate::commands::fields::run(&args, out))).into();
        }
        Top::Utilisation(args) => {
            return exit(printed(|out| crate::commands::utilisation::fleets(&args, out))).into();
        }
        Top::Impact(args) => {
            return exit(printed(|out| crate::commands::utilisation::impact(&args, out))).into();
        }
        Top::Connectors(args) => {
            return exit(printed(|out| crate::commands::connectors::run(&args, out))).into();
        }
        Top::Work(args) => {
            return exit(printed(|out| crate::commands::work::run(&args, out))).into();
        }
        Top::Activity(args) => {
            return exit(printed(|out| crate::commands::activity::run(&args, out))).into();
        }
        Top::People(args) => {
            return exit(printed(|out| crate::commands::people::run(&args, out))).into();
        }
        Top::Login(args) => {
            return exit(printed(|out| crate::commands::login::run(&args, out))).into();
        }
        Top::Logout => return exit(printed(crate::commands::login::logout)).into(),
        Top::List(args) => {
            return exit(printed(|out| crate::commands::lists::run(&args, out))).into();
        }
        Top::Version => {
            return exit(printed(|out| Ok(write!(out, "{}", commands().render_version())?))).into();
        }
        Top::Views(args) => {
            return exit(printed(|out| crate::commands::views::run(&args, out))).into();
        }
        Top::Models(args) => {
            return exit(printed(|out| crate::commands::product_links::run(&args, out))).into();
        }
        Top::Model(args) => {
            return exit(printed(|out| crate::commands::models::run(&args, out))).into();
        }
        Top::Undo(args) => {
            return exit(printed(|out| crate::commands::undo::run(&args, out))).into();
        }
        Top::Contacts(args) => {
            return exit(printed(|out| contacts::run(&args, out))).into();
        }
        Top::Drills(args) => {
            return exit(printed(|out| drills::run(&args, out))).into();
        }
        Top::Sinks(args) => return exit(printed(|out| sinks::run(&args, out))).into(),
        Top::Risks(args) => return exit(printed(|out| risks::run(&args, out))).into(),
        Top::Other(command) => command,
    };
    let done = match command {
        Command::Ask(ask) => printed(|out| ask.run(out)),
        #[cfg(feature = "sensor")]
        Command::Simulate(args) => {
            simulate::run_view(&args, simulate::chosen_view(&matches)).map_err(Failure::from)
        }
        Command::Certs(args) => printed(|out| certs::run(&args, out)),
        #[cfg(feature = "sensor")]
        Command::Demo(args) => demo::run(&args),
        Command::Completions(args) => {
            printed(|out| manual::complete(&args, Program::command(), out))
        }
        Command::Man(args) => manual::pages(&args, Program::command()),
        #[cfg(feature = "sensor")]
        Command::Sensor(command) => return wardmesh_sensor::cli::run_parsed(command, &matches),
        Command::Node(command) => return wardmesh_node::cli::run_parsed(command, &matches),
        Command::Config(command) => {
            let command = wardmesh_node::cli::Command::Config(command);
            return wardmesh_node::cli::run_parsed(command, &matches);
        }
    };
    exit(done).into()
}

/// Runs a command on buffered standard output. What was written before a failure is printed still.
fn printed(run: impl FnOnce(&mut dyn Write) -> Result<(), Failure>) -> Result<(), Failure> {
    let mut out = BufWriter::new(io::stdout().lock());
    let done = run(&mut out);
    let flushed = out.flush();
    if flushed.is_err() {
        // What is buffered has no reader; dropping the writer must not try it again.
        let _unread = out.into_parts();
    }
    done.and(flushed.map_err(Failure::from))
}

/// The exit code, after a line about what failed.
fn exit(done: Result<(), Failure>) -> Exit {
    let Err(failure) = done else { return Exit::Ok };
    if failure.exit() != Exit::Ok {
        tell(&failure);
    }
    failure.exit()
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
        let line = "wardmesh devices list --site a --server http://x:1,y:2 -o ndjson --token t";
        let parsed = Arguments::try_parse_from(line.split(' ')).unwrap();
        let text = format!("{parsed:?}");
        assert!(text.contains("http://x:1") && text.contains("http://y:2"), "{text}");
        assert!(text.contains("Ndjson"), "{text}");
    }

    #[test]
    fn spans_ago_are_values_not_flags() {
        for line in ["devices list --seen-since -24h", "events list --since=-1h --until -5m"] {
            let line = format!("wardmesh {line}");
            assert!(Arguments::try_parse_from(line.split(' ')).is_ok(), "{line}");
        }
    }
}
