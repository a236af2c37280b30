//! `wardmesh serve`: one persistent node in this process, and one sensor as its child.
//!
//! Every step of the first start is atomic or repeatable, so a start resumes wherever the last one died.

use std::net::SocketAddr;
use std::num::NonZeroU16;
use std::path::PathBuf;
use std::sync::Arc;

use self::controls::Controls;
use tokio::task::spawn_blocking;
use wardmesh_aggregator::aggregator::Aggregator;
use wardmesh_aggregator::config::{Config, Extras};
use wardmesh_common::id::SiteId;
use wardmesh_common::{shutdown, supervisor, telemetry};

use crate::commands::advisories::Update;
use crate::commands::prelude::*;

mod addresses;
mod backups;
mod banner;
mod bootstrap;
mod configs;
mod controls;
mod directory;
mod job;
mod sensor;
mod settings;
mod updates;
mod uploads;

use addresses::Addresses;
use directory::Directory;
use sensor::Sensor;
use settings::Settings;

pub(crate) const EXAMPLES: &str = "Examples:\n  \
    wardmesh serve --data /var/lib/wardmesh --interface eth1\n  \
    wardmesh serve --data data --replay ward.pcap\n  \
    wardmesh serve --data data --listen 0.0.0.0 --advertise box-1.example.org\n\n\
    API requests need the token in DIR/admin-token. WARDMESH__SECTION__KEY variables\n\
    override the generated node and sensor configurations.";

/// Arguments of `wardmesh serve`.
#[derive(clap::Args, Debug)]
#[allow(rustdoc::broken_intra_doc_links, reason = "the brackets are help text")]
pub(crate) struct Args {
    /// Keep all data in this directory; it is created on first start
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Capture on this network interface; needs CAP_NET_RAW (repeatable)
    #[arg(long, value_name = "IF")]
    interface: Vec<String>,
    /// Ingest this capture file exactly once, even across restarts (repeatable)
    #[arg(long, value_name = "FILE", num_args = 1..)]
    replay: Vec<PathBuf>,
    /// Serve the API on IP[:PORT]: HTTP on loopback, HTTPS elsewhere
    ///
    /// The ingest and Raft ports bind the same IP address.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:8443", value_parser = addresses::parse_listen)]
    listen: SocketAddr,
    /// Enrol the built-in sensor at this site on first start [default: local]
    #[arg(long, value_name = "NAME")]
    site: Option<SiteId>,
    /// Tell remote sensors and nodes to connect to this DNS name or IP address
    ///
    /// The default is the listen address, or the host name if that is 0.0.0.0 or [::].
    #[arg(long, value_name = "HOST", value_parser = crate::commands::certs::parse_host)]
    advertise: Option<String>,
    /// Accept sensors on this UDP and TCP port; remembered for later starts
    ///
    /// The default is 4433, or a free port if the API port is not 8443.
    #[arg(long, value_name = "PORT")]
    ingest_port: Option<NonZeroU16>,
    /// Accept other nodes on this UDP port; remembered for later starts
    ///
    /// The default is 4434, or a free port if the API port is not 8443.
    #[arg(long, value_name = "PORT")]
    raft_port: Option<NonZeroU16>,
    /// Wait for 'wardmesh cluster add' instead of creating a cluster
    ///
    /// First copy authority/ and admin-token from the first node's directory into DIR.
    #[arg(long)]
    join: bool,
    /// Run 'advisories update' at the start and then daily, with these options if any
    ///
    /// For example: --update-advisories='--only csaf,kev,nvd'. This contacts the publishers.
    #[arg(long, value_name = "OPTIONS", num_args = 0..=1, require_equals = true, default_missing_value = "")]
    update_advisories: Option<String>,
    #[command(flatten)]
    backups: backups::Schedule,
}

/// The resolved inputs of one start.
struct Instance {
    args: Arc<Args>,
    directory: Arc<Directory>,
    controls: Arc<Controls>,
    settings: Settings,
    addresses: Addresses,
    config: Config,
    extras: Extras,
}

impl Instance {
    fn has_source(&self) -> bool {
        !(self.controls.interfaces().is_empty() && self.args.replay.is_empty())
    }

    /// A joined node gets a sensor only once it is given a source.
    fn has_sensor(&self) -> bool {
        !self.settings.join || self.has_source() || self.directory.is_enrolled()
    }
}

/// Runs until a stop signal arrives or the node or the sensor fails.
pub(crate) fn run(args: Args) -> Result<(), Failure> {
    sensor::check_sources(&args)?;
    let update = Update::parse(args.update_advisories.as_deref().unwrap_or_default())?;
    let directory = Directory::open(&args.data)?;
    let listen = addresses::check(&args)?;
    let settings = Settings::resolve(&args, &directory)?;
    let addresses = Addresses::new(listen, args.advertise.clone(), &settings);
    let token = directory.prepare_credentials(&addresses.certificate_names())?;
    if !settings.join {
        directory.prepare_account_key()?;
    }
    let (config, mut extras) = configs::node(&directory, &addresses)?;
    // Reading an upload would interrupt a live capture.
    if args.interface.is_empty() && !settings.join {
        extras.captures = Some(uploads::prepare(&directory)?);
    }
    telemetry::init(&config.log).context("cannot set up logging")?;
    let (args, directory) = (Arc::new(args), Arc::new(directory));
    let controls = Arc::new(Controls::open(
        Arc::clone(&args),
        Arc::clone(&directory),
        extras.delivery.secrets.clone(),
    )?);
    extras.machine = Some(Arc::clone(&controls) as _);
    let instance =
        Arc::new(Instance { args, directory, controls, settings, addresses, config, extras });

    let runtime = tokio::runtime::Runtime::new().context("cannot start the async runtime")?;
    let result = runtime.block_on(supervise(&instance, token, update));
    runtime.shutdown_background();
    Ok(result?)
}

async fn supervise(instance: &Arc<Instance>, token: String, update: Update) -> anyhow::Result<()> {
    let mut signal = std::pin::pin!(shutdown::signal());
    let node = tokio::select! {
        node = Aggregator::start_with(instance.config.clone(), instance.extras.clone()) => node?,
        () = &mut signal => return Ok(()),
    };
    let client = Arc::new(Client::in_process(node.api(), Some(token)));
    let step = |step: fn(&Instance, &Client) -> anyhow::Result<()>| {
        let (instance, client) = (Arc::clone(instance), Arc::clone(&client));
        spawn_blocking(move || step(&instance, &client))
    };
    let mut sensor = None;
    let work = async {
        let announce = |is_member, invitation: Option<String>| {
            banner::print(instance, is_member, invitation.as_deref());
            tokio::spawn(supervisor::reassure());
        };
        // Joining waits for an operator, longer than a service manager waits for readiness.
        let must_join = instance.settings.join && !node.is_admitted();
        if must_join {
            announce(false, None);
        }
        let is_new = !instance.settings.join && !instance.directory.is_enrolled();
        step(bootstrap::cluster).await??;
        if instance.has_sensor() {
            step(bootstrap::enrol).await??;
            sensor = Some(Sensor::start(instance, None).await?);
        }
        if !must_join {
            let inviter = Arc::clone(&client);
            announce(
                true,
                spawn_blocking(move || is_new.then(|| bootstrap::first_administrator(&inviter))?)
                    .await?,
            );
        }
        updates::start(update, &instance.controls, Arc::clone(&client))
            .context("cannot start the daily update")?;
        backups::start(&instance.controls, Arc::clone(&client))
            .context("cannot start the backups")?;
        loop {
            let exited = async {
                match &mut sensor {
                    Some(running) => running.exited().await,
                    None => std::future::pending().await,
                }
            };
            let upload = tokio::select! {
                status = exited => anyhow::bail!("the sensor stopped unexpectedly ({})", status?),
                upload = uploads::next(instance) => Some(upload),
                () = instance.controls.capture_changed.notified() => None,
            };
            if let Some(upload) = upload {
                uploads::read(instance, &upload, &mut sensor).await?;
                continue;
            }
            if let Some(running) = sensor.take() {
                running.stop().await;
            }
            step(bootstrap::enrol).await??;
            sensor = Some(Sensor::start(instance, None).await?);
        }
    };
    let result = tokio::select! {
        biased;
        () = signal => Ok(()),
        cause = node.failed() => anyhow::bail!("the node failed: {cause}"),
        result = work => result,
    };
    if let Some(sensor) = sensor {
        sensor.stop().await;
    }
    node.shutdown().await;
    result
}
