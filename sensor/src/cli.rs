//! The sensor's commands. The `wardmesh` binary runs the same in the role of a sensor.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context;
use clap::{Args, Parser, Subcommand, ValueEnum};
use wardmesh_common::config::{ConfigError, EXIT_CODE, Layers};
use wardmesh_common::{shutdown, supervisor, telemetry};

use crate::config::{Config, Speed};
use crate::confine::User;
use crate::dissect::DISSECTORS;
use crate::enrolment::Papers;
use crate::inspect::{self, Format};
use crate::reader::random_key;
use crate::sensor::{Captures, EXIT_IO, Sensor, is_of_the_spool, wait_for_room};
use crate::spool::Spool;
use crate::{confine, doctor, worker};

mod enroll;

use enroll::Enroll;

/// What a sensor can be asked to do.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Print the events in capture files, without an aggregator
    #[command(after_help = "Examples:\n  wardmesh-sensor inspect ward.pcap\n  \
        wardmesh-sensor inspect -o table *.pcapng.gz\n  \
        wardmesh-sensor inspect ward.pcap | jq 'select(.service.protocol == \"dicom\")'")]
    Inspect(Inspect),
    /// Enrol this host as a sensor with a token from `wardmesh token create`
    #[command(
        visible_alias = "enrol",
        after_help = "Examples:\n  wardmesh-sensor enroll --server agg-1.example.org:4433 --token wm1.…\n  \
        wardmesh-sensor enroll --server agg-1.example.org:4433 --token-file /run/token\n\n\
        The private key is generated locally and never leaves this host. An interrupted\n\
        enrolment can be retried with the same token.\n\
        Prefer --token-file: other local users can see command-line arguments.\n\
        To store the identity at another path, set identity.certificate and\n\
        identity.key to the same file in the configuration."
    )]
    Enroll(Enroll),
    /// Run the sensor until SIGTERM or Ctrl-C
    #[command(
        after_help = "Example:\n  wardmesh-sensor run --config /etc/wardmesh-sensor/sensor.toml"
    )]
    Run(Run),
    /// Send the events in capture files to the aggregator
    #[command(
        after_help = "Example:\n  wardmesh-sensor replay ward.pcap --speed 10x --config sensor.toml\n\n\
        Waits until every event is acknowledged, then prints a JSON summary.\n\
        A capture that this sensor has read before is skipped.\n\
        Events keep their capture times. For a capture older than 24 hours, pass\n\
        --since to 'wardmesh events list' and 'wardmesh flows list'."
    )]
    Replay(Replay),
    /// Check privileges, interfaces, SPAN traffic, clock, disk and connectivity
    #[command(
        after_help = "Example:\n  wardmesh-sensor doctor --config sensor.toml --seconds 30\n\n\
        Exit codes: 0 no check failed, 1 a check failed (✗), 3 invalid configuration"
    )]
    Doctor(Doctor),
    /// Inspect the spool, the disk buffer of unacknowledged events
    #[command(subcommand)]
    Spool(SpoolCommand),
    /// Validate or print the configuration
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Read one source for a running sensor (internal)
    #[command(name = worker::COMMAND, hide = true)]
    ReadSource,
}

/// See [`Command::Inspect`].
#[derive(Args, Debug)]
pub struct Inspect {
    /// Read these pcap or pcapng files, optionally gzip-compressed
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Print one JSON object per line (ndjson) or aligned columns (table)
    #[arg(short, long, value_enum, default_value_t = Output::Ndjson)]
    output: Output,
}

/// How events are printed.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum Output {
    Ndjson,
    Table,
}

/// What `run` and `replay` share.
#[derive(Args, Debug)]
pub struct Common {
    /// Read this TOML file; `WARDMESH__*` variables and flags override it
    #[arg(short, long, value_name = "FILE", env = "WARDMESH_CONFIG")]
    config: PathBuf,
    /// Override `uplink.addresses` with a comma-separated list of host:port
    #[arg(long, value_name = "ADDRESSES")]
    aggregator: Option<String>,
    /// Append an fsynced JSON line per batch emitted, acknowledged, dropped or lost
    #[arg(long, value_name = "FILE")]
    ledger: Option<PathBuf>,
    /// Read captures that this sensor has read before, so that they count again
    #[arg(long, env = "WARDMESH_REPLAY_AGAIN")]
    again: bool,
}

/// See [`Command::Run`].
#[derive(Args, Debug)]
pub struct Run {
    /// Also read this capture file exactly once, even across restarts (repeatable)
    #[arg(long, value_name = "FILE")]
    import: Vec<PathBuf>,
    #[command(flatten)]
    common: Common,
}

/// See [`Command::Replay`].
#[derive(Args, Debug)]
pub struct Replay {
    /// Read these pcap or pcapng files, optionally gzip-compressed
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Replay at max, 1x, 10x, etc. (default: `capture.speed`, or max if unset)
    #[arg(long)]
    speed: Option<Speed>,
    #[command(flatten)]
    common: Common,
}

/// The configuration of a sensor that was installed as a package.
const INSTALLED: &str = "/etc/wardmesh-sensor/sensor.toml";

/// See [`Command::Doctor`].
#[derive(Args, Debug)]
pub struct Doctor {
    /// Read the configuration from this TOML file
    #[arg(short, long, value_name = "FILE", env = "WARDMESH_CONFIG", default_value = INSTALLED)]
    config: PathBuf,
    /// Sample interface traffic for this many seconds (1 to 600)
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    /// Set the output format
    #[arg(short, long, value_enum, default_value_t = doctor::Format::Text)]
    output: doctor::Format,
}

/// See [`Command::Spool`].
#[derive(Debug, Subcommand)]
pub enum SpoolCommand {
    /// Print the spool status as JSON; stop the sensor first
    Status {
        /// Read the configuration from this TOML file
        #[arg(short, long, value_name = "FILE", env = "WARDMESH_CONFIG", default_value = INSTALLED)]
        config: PathBuf,
    },
}

/// See [`Command::Config`].
#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// Validate the configuration
    Check {
        /// Read the configuration from this TOML file
        #[arg(short, long, value_name = "FILE", env = "WARDMESH_CONFIG", default_value = INSTALLED)]
        config: PathBuf,
    },
    /// Print the configuration values that are set
    Show {
        /// Read the configuration from this TOML file
        #[arg(short, long, value_name = "FILE", env = "WARDMESH_CONFIG", default_value = INSTALLED)]
        config: PathBuf,
        /// Show the source of each value
        #[arg(long)]
        origin: bool,
        /// Also print the defaults of the keys that are not set
        #[arg(long)]
        defaults: bool,
    },
}

/// Monitor a site's network passively and stream events to the aggregator
#[derive(Parser)]
#[command(name = "wardmesh-sensor", version)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

/// Reads the command line of `wardmesh-sensor` and carries the command out.
pub fn start() -> ExitCode {
    wardmesh_common::name_service::use_built_in_services();
    run(Arguments::parse().command)
}

/// Carries a command out; errors go to standard error.
pub fn run(command: Command) -> ExitCode {
    let done = match command {
        Command::Inspect(args) => return exit(inspect(&args)),
        Command::Doctor(args) => return exit(doctor(&args)),
        Command::Enroll(args) => enroll::run(&args),
        Command::Run(args) => run_sensor(&args.common, &args.import, None),
        Command::Replay(args) => run_sensor(&args.common, &[], Some((args.files, args.speed))),
        Command::Spool(SpoolCommand::Status { config }) => spool_status(&config),
        Command::Config(ConfigCommand::Check { config }) => check(&config),
        Command::Config(ConfigCommand::Show { config, origin, defaults }) => {
            show(&config, origin, defaults)
        }
        Command::ReadSource => worker::read(),
    };
    exit(done.map(|()| 0))
}

fn exit(done: anyhow::Result<u8>) -> ExitCode {
    match done {
        Ok(code) => ExitCode::from(code),
        Err(cause) => {
            // Standard error may be closed; there is nobody else to tell.
            let _ = writeln!(io::stderr(), "error: {cause:#}");
            if cause.is::<ConfigError>() {
                return ExitCode::from(EXIT_CODE);
            }
            match is_of_the_spool(&cause) {
                true => ExitCode::from(EXIT_IO),
                false => ExitCode::FAILURE,
            }
        }
    }
}

fn inspect(args: &Inspect) -> anyhow::Result<u8> {
    let format = match args.output {
        Output::Ndjson => Format::Ndjson,
        Output::Table => Format::Table,
    };
    let (mut out, mut warn) = (io::stdout().lock(), io::stderr());
    let outcome =
        inspect::inspect(&args.files, format, DISSECTORS, random_key(), &mut out, &mut warn)?;
    Ok(outcome.exit_code())
}

fn doctor(args: &Doctor) -> anyhow::Result<u8> {
    let layers = Layers::of_process(Some(&args.config), Vec::new());
    let listening = Duration::from_secs(args.seconds);
    let healthy = doctor::examine(&layers, listening, args.output, &mut io::stdout())?;
    Ok(u8::from(!healthy))
}

fn layers(common: &Common) -> Layers {
    let addresses = common.aggregator.iter();
    let flags = addresses.map(|list| ("uplink.addresses".to_owned(), list.clone())).collect();
    Layers::of_process(Some(&common.config), flags)
}

fn run_sensor(
    common: &Common,
    imports: &[PathBuf],
    replay: Option<(Vec<PathBuf>, Option<Speed>)>,
) -> anyhow::Result<()> {
    let layers = layers(common);
    let config = Config::load(&layers)?;
    telemetry::init(&config.log)?;
    let route = crate::config::route(&config.uplink, &layers)?;
    let interfaces = match &replay {
        // Whoever replays a capture does not want what is on the wire meanwhile.
        Some(_) => Vec::new(),
        None => {
            let mut sources = worker::interfaces(&config.capture)?;
            for netflow in config.netflow() {
                sources.push(worker::netflow(netflow)?);
            }
            sources
        }
    };
    let imports = imports.iter().map(|path| worker::Import::open(path));
    let imports = imports.collect::<anyhow::Result<_>>()?;
    let polled = if replay.is_none() { config.polled()? } else { Vec::new() };
    let user = config.user.as_deref().map(str::parse).transpose()?;
    make_spool(&config.spool.folder, user)?;
    confine::sensor(user, &folders(&config, common.ledger.as_deref())?)?;
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let end = runtime.block_on(async {
        tokio::spawn(supervisor::reassure());
        let mut signal = std::pin::pin!(shutdown::signal());
        let began = tokio::select! {
            () = wait_for_room(&config) => true,
            () = &mut signal => false,
        };
        anyhow::ensure!(began, "stopped while it waited for room");
        let sensor = Sensor::start(&config, route, common.ledger.clone())?.importing(imports);
        let again = common.again;
        let Some((files, speed)) = replay else {
            let logs = config.logs().cloned().collect();
            let files =
                Captures { files: config.capture.files, speed: config.capture.speed, again };
            let _polling = sensor.poll(polled).await?;
            return sensor.run_until(interfaces, files, logs, signal).await;
        };
        let captures = Captures { files, speed: speed.unwrap_or(config.capture.speed), again };
        let summary = tokio::select! {
            summary = sensor.drain(captures) => summary?,
            () = signal => {
                anyhow::bail!("stopped before all was acknowledged; the rest stays in the spool");
            }
        };
        writeln!(io::stdout(), "{}", serde_json::to_string(&summary)?)?;
        Ok(())
    });
    runtime.shutdown_background();
    end
}

/// Makes the spool's folder where there is none, for whoever the sensor becomes.
fn make_spool(folder: &Path, user: Option<User>) -> anyhow::Result<()> {
    if folder.exists() {
        return Ok(());
    }
    let made = std::fs::create_dir_all(folder).and_then(|()| match user {
        Some(User { uid, gid }) => {
            std::os::unix::fs::chown(folder, Some(uid.as_raw()), Some(gid.as_raw()))
        }
        None => Ok(()),
    });
    made.with_context(|| format!("cannot make {}", folder.display()))
}

/// What the sensor goes on writing to: its spool, which may have to be set aside, the ledger, and an identity that it
/// renews.
fn folders(config: &Config, ledger: Option<&Path>) -> anyhow::Result<Vec<PathBuf>> {
    let spool = &config.spool.folder;
    let beside =
        |path: &Path| std::path::absolute(path).map(|path| path.parent().map(PathBuf::from));
    let folders = [Some(spool.as_path()), ledger].into_iter().flatten().map(beside);
    let folders = folders.collect::<io::Result<Vec<_>>>()?.into_iter().flatten();
    Ok(folders.chain(Papers::kept(&config.identity).map(|papers| papers.folder())).collect())
}

fn spool_status(config: &Path) -> anyhow::Result<()> {
    let config: Config = Layers::of_process(Some(config), Vec::new()).load()?;
    let folder = &config.spool.folder;
    anyhow::ensure!(folder.is_dir(), "{}: there is no spool", folder.display());
    let status = Spool::status(folder).context("is the sensor running?")?;
    writeln!(io::stdout(), "{}", serde_json::to_string_pretty(&status)?)?;
    Ok(())
}

fn check(config: &Path) -> anyhow::Result<()> {
    Config::load(&Layers::of_process(Some(config), Vec::new()))?;
    writeln!(io::stdout(), "the configuration is valid")?;
    Ok(())
}

fn show(path: &Path, origin: bool, with_defaults: bool) -> anyhow::Result<()> {
    let layers = Layers::of_process(Some(path), Vec::new());
    let defaults = with_defaults.then(|| Config::read(&layers)).transpose()?;
    let shown = layers.show(origin, defaults.map_or_default(|config| config.defaults()))?;
    Ok(io::stdout().write_all(shown.as_bytes())?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bad_configuration_has_its_own_exit_code() {
        let config = || PathBuf::from("no-such-folder/sensor.toml");
        let common = || Common { config: config(), aggregator: None, ledger: None, again: false };
        let commands = [
            Command::Run(Run { import: Vec::new(), common: common() }),
            Command::Config(ConfigCommand::Check { config: config() }),
            Command::Config(ConfigCommand::Show { config: config(), origin: true, defaults: true }),
        ];
        for command in commands {
            let text = format!("{command:?}");
            assert_eq!(run(command), ExitCode::from(3), "{text}");
        }
    }
}
