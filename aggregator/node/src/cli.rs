//! The node's command line. The `wardmesh` binary offers the same commands under `wardmesh node`.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use wardmesh_common::config::{ConfigError, EXIT_CODE, Layers};
use wardmesh_common::{shutdown, supervisor, telemetry};
use wardmesh_connectors::clickhouse::History;

use crate::aggregator::{Aggregator, Served};
use crate::config::Config;

/// What a node can be asked to do.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run the node until SIGTERM or Ctrl-C
    #[command(after_help = "Examples:\n  \
        wardmesh-aggregator run --config /etc/wardmesh-aggregator/aggregator.toml\n  \
        WARDMESH__LOG__FORMAT=json wardmesh-aggregator run --config aggregator.toml\n\n\
        A new node waits for 'wardmesh cluster init' (new cluster) or\n\
        'wardmesh cluster add' (existing cluster).")]
    Run {
        /// Read this TOML file; `WARDMESH__*` variables override it
        #[arg(short, long, value_name = "FILE", env = "WARDMESH_CONFIG")]
        config: PathBuf,
    },
    /// Validate or print the configuration
    #[command(subcommand)]
    Config(ConfigCommand),
}

/// See [`Command::Config`].
#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// Validate the configuration
    #[command(after_help = "Example:\n  wardmesh-aggregator config check --config aggregator.toml")]
    Check {
        /// Read the configuration from this TOML file
        #[arg(short, long, value_name = "FILE", env = "WARDMESH_CONFIG")]
        config: PathBuf,
    },
    /// Print the configuration values that are set
    #[command(
        after_help = "Example:\n  wardmesh-aggregator config show --config aggregator.toml --origin"
    )]
    Show {
        /// Read the configuration from this TOML file
        #[arg(short, long, value_name = "FILE", env = "WARDMESH_CONFIG")]
        config: PathBuf,
        /// Show the source of each value
        #[arg(long)]
        origin: bool,
        /// Also print the defaults of the keys that are not set
        #[arg(long)]
        defaults: bool,
    },
}

/// Run a cluster node that ingests sensor events and serves the HTTP API
#[derive(Parser)]
#[command(name = "wardmesh-aggregator", version)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

/// Parses the command line of `wardmesh-aggregator` and runs the command.
pub fn start() -> ExitCode {
    wardmesh_common::name_service::use_built_in_services();
    run(Arguments::parse().command)
}

/// Runs a command, and prints any error to standard error.
pub fn run(command: Command) -> ExitCode {
    let done = match command {
        Command::Run { config } => run_node(&config),
        Command::Config(ConfigCommand::Check { config }) => check(&config),
        Command::Config(ConfigCommand::Show { config, origin, defaults }) => {
            show(&config, origin, defaults)
        }
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(cause) => {
            // If standard error is closed, there is nowhere else to report the failure.
            let _ = writeln!(io::stderr(), "error: {cause:#}");
            match cause.is::<ConfigError>() {
                true => ExitCode::from(EXIT_CODE),
                false => ExitCode::FAILURE,
            }
        }
    }
}

fn layers(path: &Path) -> Layers {
    Layers::of_process(Some(path), Vec::new())
}

fn run_node(path: &Path) -> anyhow::Result<()> {
    let config = Config::load(&layers(path))?;
    telemetry::init(&config.log)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let end = runtime.block_on(async {
        tokio::spawn(supervisor::reassure());
        let mut signal = std::pin::pin!(shutdown::signal());
        let aggregator = tokio::select! {
            started = Aggregator::start(config, Served::default()) => started?,
            // Startup can wait indefinitely for free disk space, so a signal must interrupt it.
            () = &mut signal => return Ok(()),
        };
        tokio::select! {
            () = signal => {
                aggregator.shutdown().await;
                Ok(())
            }
            // Skip the graceful shutdown: nothing needs flushing, and a process that kept running
            // would serve stale answers. Only a removed node finishes its requests.
            cause = aggregator.failed() => {
                aggregator.drain_if_removed().await;
                Err(anyhow::anyhow!("this node cannot go on: {cause}"))
            }
        }
    });
    runtime.shutdown_background();
    end
}

fn check(path: &Path) -> anyhow::Result<()> {
    let layers = layers(path);
    let history = Config::load(&layers)?.history.clickhouse.map(History::new).transpose();
    history.map_err(|fault| layers.refuse("history.clickhouse", fault))?;
    writeln!(io::stdout(), "the configuration is valid")?;
    Ok(())
}

fn show(path: &Path, origin: bool, with_defaults: bool) -> anyhow::Result<()> {
    let layers = Layers::of_process(Some(path), Vec::new());
    let defaults = with_defaults.then(|| layers.load::<Config>()).transpose()?;
    let shown = layers.show(origin, defaults.map_or_default(|config| config.defaults()))?;
    Ok(io::stdout().write_all(shown.as_bytes())?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bad_configuration_has_its_own_exit_code() {
        let config = || PathBuf::from("no-such-folder/aggregator.toml");
        let commands = [
            Command::Run { config: config() },
            Command::Config(ConfigCommand::Check { config: config() }),
            Command::Config(ConfigCommand::Show { config: config(), origin: true, defaults: true }),
        ];
        for command in commands {
            let text = format!("{command:?}");
            assert_eq!(run(command), ExitCode::from(3), "{text}");
        }
    }
}
