//! `wardmesh-sensor enroll`: exchanges an enrolment token for a certificate, and stores it.

use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use wardmesh_common::config::Layers;
use wardmesh_common::id::SensorId;
use wardmesh_common::tls::token::Token;

use crate::config::Config;
use crate::enrolment::Papers;
use crate::uplink::route::Route;

/// See [`Command::Enroll`](super::Command::Enroll).
#[derive(Args, Debug)]
pub struct Enroll {
    /// Connect to these aggregator ingest addresses (comma-separated host:port)
    #[arg(long, value_name = "ADDRESSES", required = true, value_delimiter = ',')]
    server: Vec<String>,
    /// Authenticate with this enrolment token from `wardmesh token create`
    #[arg(
        long,
        value_name = "TOKEN",
        env = "WARDMESH_ENROLMENT_TOKEN",
        hide_env_values = true,
        required_unless_present = "token_file"
    )]
    token: Option<String>,
    /// Read the enrolment token from this file, or - for standard input
    #[arg(long, value_name = "FILE", conflicts_with = "token")]
    token_file: Option<PathBuf>,
    /// Name the sensor, unless the token sets a name (default: the host name)
    #[arg(long)]
    name: Option<String>,
    /// Read the identity path and the proxy from this configuration file
    #[arg(short, long, value_name = "FILE", env = "WARDMESH_CONFIG")]
    config: Option<PathBuf>,
    /// Override `uplink.proxy`, the HTTP proxy for networks that block UDP
    #[arg(long, value_name = "URL")]
    proxy: Option<String>,
    /// Succeed without changes if this host is already enrolled
    #[arg(long)]
    if_needed: bool,
}

pub(super) fn run(args: &Enroll) -> anyhow::Result<()> {
    let config = Config::read(&Layers::of_process(args.config.as_deref(), Vec::new()))?;
    let papers = Papers::kept(&config.identity).context(
        "the configuration keeps certificate and key in two files, which somebody else writes; \
         leave [identity] out to enrol this machine",
    )?;
    let kept = config.identity.certificate.display();
    if papers.exist() {
        if args.if_needed {
            writeln!(io::stdout(), "this machine has an identity already: {kept}")?;
            return Ok(());
        }
        anyhow::bail!(
            "this machine has an identity already: {kept}; move it away first if it shall get another"
        );
    }
    let token = token(args)?.parse::<Token>()?;
    let papers = papers.via(route(args)?);
    let name = args.name.clone().unwrap_or_else(machine);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let certified = runtime.block_on(papers.enrol(&args.server, &token, &name))?;
    let (sensor, site) = (SensorId(certified.sensor), certified.site);
    writeln!(io::stdout(), "sensor {sensor} of site {site} is enrolled; its identity is {kept}")?;
    if args.proxy.is_some() {
        writeln!(
            io::stderr(),
            "--proxy is not saved: the sensor reads uplink.proxy or HTTPS_PROXY"
        )?;
    }
    let spool = &config.spool.folder;
    if std::fs::read_dir(spool).is_ok_and(|mut files| files.next().is_some()) {
        writeln!(
            io::stderr(),
            "{} is not empty: what this machine holds there as another sensor is refused and set aside",
            spool.display()
        )?;
    }
    Ok(())
}

/// Reads the transport and proxy for enrolment. Without `--config`, they come from the installed
/// configuration if it is readable, so that a pasted command works behind a proxy.
fn route(args: &Enroll) -> anyhow::Result<Route> {
    let installed =
        Some(Path::new(super::INSTALLED)).filter(|path| std::fs::File::open(path).is_ok());
    let flags = args.proxy.iter().map(|url| ("uplink.proxy".to_owned(), url.clone())).collect();
    let layers = Layers::of_process(args.config.as_deref().or(installed), flags);
    Ok(crate::config::route(&Config::read(&layers)?.uplink, &layers)?)
}

fn token(args: &Enroll) -> anyhow::Result<String> {
    let Some(file) = &args.token_file else { return Ok(args.token.clone().unwrap_or_default()) };
    if file == Path::new("-") {
        let mut text = String::new();
        io::stdin().read_to_string(&mut text)?;
        return Ok(text);
    }
    std::fs::read_to_string(file).with_context(|| file.display().to_string())
}

/// The machine's host name.
fn machine() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}
