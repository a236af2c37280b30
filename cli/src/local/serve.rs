//! `wardmesh serve`: one persistent node in this process, and one sensor as its child.
//!
//! Every step of the first start is atomic or repeatable, so a start resumes wherever the last one died.
//! New addresses and settings of the node take effect by a restart, in which the process replaces itself.

use std::net::SocketAddr;
use std::num::NonZeroU16;
use std::ops::Deref;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_api::tls::TlsFiles;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::{shutdown, supervisor, telemetry};
use wardmesh_node::aggregator::{Aggregator, Served};
use wardmesh_node::config::Config;
use wardmesh_node::replica::Replica;

use crate::commands::prelude::*;
use crate::commands::vulnerabilities::advisories::Update;

mod addresses;
mod backup_folder;
mod backup_key;
mod backups;
mod banner;
mod bootstrap;
mod capture;
mod certificate;
mod changes;
mod choices;
mod configs;
mod controls;
mod directory;
mod identity;
mod job;
mod limits;
mod recovery;
mod repair;
mod restore;
mod revocations;
mod sensor;
mod settings;
mod updates;
mod uploads;

use addresses::Addresses;
use capture::Capture;
use choices::Choices;
use controls::Controls;
use directory::Directory;
use settings::Settings;

/// The time in which a browser loads the page that announces a restart.
const RESTART_NOTICE: Duration = Duration::from_secs(1);

pub(crate) const EXAMPLES: &str = "Examples:\n  \
    wardmesh serve --data /var/lib/wardmesh --interface eth1\n  \
    wardmesh serve --data data --replay ward.pcap\n  \
    wardmesh serve --data data --listen 0.0.0.0 --advertise box-1.example.org\n  \
    wardmesh serve --data data --restore backup.snapshot.age --identity key.txt\n\n\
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
    /// Serve the API on IP[:PORT] [default: 127.0.0.1:8443]
    ///
    /// It uses HTTP on loopback, and HTTPS elsewhere. The ingest and Raft ports bind the same IP address.
    #[arg(long, value_name = "ADDRESS", value_parser = addresses::parse_listen)]
    listen: Option<SocketAddr>,
    /// Enrol the built-in sensor at this site on first start [default: local]
    #[arg(long, value_name = "NAME")]
    site: Option<SiteId>,
    /// Tell remote sensors and nodes to connect to this DNS name or IP address
    ///
    /// The default is the listen address, or the host name if that is 0.0.0.0 or [::].
    #[arg(long, value_name = "HOST", value_parser = crate::commands::system::certs::parse_host)]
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
    #[command(flatten)]
    restore: restore::Flags,
}

/// The resolved inputs of one start.
struct Start {
    controls: Arc<Controls>,
    config: Config,
    served: Served,
    wanted_tls: Option<TlsFiles>,
    token: String,
    update: Update,
}

/// The machine with its started node.
struct Running {
    controls: Arc<Controls>,
    config: Config,
    /// The configured certificate. If it could not be read, `config` has the one that `serve` issued.
    wanted_tls: Option<TlsFiles>,
    /// The folder of uploaded captures.
    uploads: Option<PathBuf>,
    replica: Arc<Replica>,
    client: Client,
}

impl Deref for Running {
    type Target = Controls;

    fn deref(&self) -> &Controls {
        &self.controls
    }
}

impl Running {
    fn has_source(&self) -> bool {
        !(self.choices().interfaces.is_empty() && self.args.replay.is_empty())
    }

    /// A joined node gets a sensor only once it is given a source, and a retired site has none.
    fn has_sensor(&self) -> bool {
        let Settings { join, site, .. } = self.settings();
        let is_retired =
            |site| self.replica.state().is_site_retired(&TenantId::default_tenant(), &site);
        (!join || self.has_source() || self.directory.is_enrolled())
            && !site.parse().is_ok_and(is_retired)
    }

    /// Runs a step that blocks.
    async fn aside<T: Send + 'static>(self: &Arc<Self>, step: fn(&Self) -> T) -> anyhow::Result<T> {
        let running = Arc::clone(self);
        Ok(tokio::task::spawn_blocking(move || step(&running)).await?)
    }
}

enum End {
    Stop,
    Restart,
}

/// Runs until a stop signal arrives or the node fails.
pub(crate) fn run(args: Args) -> Result<(), Failure> {
    sensor::check_sources(&args)?;
    Update::parse(args.update_advisories.as_deref().unwrap_or_default())?;
    let directory = Directory::open(&args.data)?;
    args.restore.run(&directory)?;
    if directory.awaits_restore() {
        restore::explain(&directory);
        if directory.has_lost_data() {
            std::fs::remove_file(directory.path(directory::DATA_LOST))?;
        }
    }
    if args.restore.no_start {
        return Ok(());
    }
    let start = prepare(args, directory)?;
    let program = start.controls.program.clone();
    let port = start.controls.addresses.api.port();
    telemetry::init(&start.config.log).context("cannot set up logging")?;
    let runtime = tokio::runtime::Runtime::new().context("cannot start the async runtime")?;
    let end = runtime.block_on(supervise(start));
    runtime.shutdown_background();
    if matches!(end?, End::Stop) {
        return Ok(());
    }
    note("restarting with new addresses or settings");
    let mut again = std::process::Command::new(program);
    again.args(std::env::args_os().skip(1)).env(addresses::DRAWN_PORT, port.to_string());
    Err(anyhow::Error::new(again.exec()).context("cannot restart").into())
}

/// Resolves the settings, and creates or mends the files. A first start refuses what a later one works around.
fn prepare(args: Args, directory: Directory) -> Result<Start, Failure> {
    let is_established = directory.has_data();
    let mut choices = Choices::load(&directory)?.in_effect(&args, &directory);
    let update = Update::parse(choices.feed_options.as_deref().unwrap_or_default())?;
    if args.advertise.is_some() && choices.api_address().ip().is_loopback() {
        let message = "--advertise needs a --listen address other than loopback, such as 0.0.0.0";
        return Err(Failure::Usage(message.to_owned()));
    }
    if !is_established {
        addresses::try_listen(choices.api_address())?;
    }
    let settings = Settings::resolve(&args, &choices, &directory)?;
    // On an unmounted disk, only the backups show that a server has run before.
    let has_run = || {
        settings.sensor.is_some()
            || directory.is_enrolled()
            || choices.backup_dir.as_deref().is_some_and(backup_folder::is_used)
    };
    if !is_established && !settings.join && has_run() {
        directory
            .write(directory::DATA_LOST, "Delete this file to go on without the earlier data.\n")?;
    }
    backup_key::provide_for_flag(&args, &directory)?;
    let addresses = Addresses::claim(&choices, &settings)?;
    let token = directory.prepare_credentials()?;
    if !settings.join {
        directory.prepare_account_key()?;
    }
    let own_tls = certificate::own_files(&directory);
    // On a full disk the former certificate serves, and the checks report it.
    certificate::mend(&directory, &addresses.certificate_names(), wardmesh_common::clock::now())
        .or_else(|cause| own_tls.load().map(drop).map_err(|_| cause))?;
    let unreadable = choices.tls().filter(|files| is_established && files.load().is_err());
    if unreadable.is_some() {
        choices.set_tls(&own_tls);
    }
    limits::Limits::fit_new(&directory)?;
    let config = configs::node(&directory, &addresses, &choices)?;
    let mut served = Served::default();
    let wanted_tls = unreadable.or_else(|| config.http.tls.clone());
    // Reading an upload would interrupt a live capture.
    if args.interface.is_empty() && !settings.join {
        served.captures = Some(uploads::prepare(&directory)?);
    }
    let secrets = std::path::absolute(config.delivery.secrets.clone().unwrap_or_default())?;
    let controls = Arc::new(Controls::open(args, directory, settings, addresses, secrets)?);
    served.machine = Some(Arc::clone(&controls) as _);
    Ok(Start { controls, config, served, wanted_tls, token, update })
}

async fn supervise(start: Start) -> anyhow::Result<End> {
    let Start { controls, config, served, wanted_tls, token, update } = start;
    let uploads = served.captures.clone();
    let mut signal = std::pin::pin!(shutdown::signal());
    let node = tokio::select! {
        node = Aggregator::start(config.clone(), served) => node.inspect_err(|_| {
            if controls.directory.has_data() && controls.started_with.backup_dir.is_some() {
                note("If the data is damaged, move node/data aside and use --restore; see docs/administer/backups.md.");
            }
        })?,
        () = &mut signal => return Ok(End::Stop),
    };
    let replica = Arc::clone(controls.node.get_or_init(|| node.replica()));
    let client = Client::in_process(node.api(), Some(token));
    let running = Arc::new(Running { controls, config, wanted_tls, uploads, replica, client });
    let mut capture = Capture::new(&running);
    let must_join = running.settings().join && !node.is_admitted();
    let end = tokio::select! {
        biased;
        () = &mut signal => Ok(End::Stop),
        cause = node.failed() => anyhow::bail!("the node failed: {cause}"),
        result = work(&running, &mut capture, update, must_join) => result.map(|()| End::Restart),
    };
    capture.stop().await;
    node.shutdown().await;
    if let Err(cause) = running.aside(revocations::keep).await? {
        note(&format!("warning: {}", revocations::fault(&cause).message));
    }
    // A signal during the shutdown cancels a restart.
    if matches!(end, Ok(End::Restart)) && tokio::time::timeout(Duration::ZERO, signal).await.is_ok()
    {
        return Ok(End::Stop);
    }
    end
}

/// Starts the cluster, the sensor and the jobs. Returns when a restart is needed.
async fn work(
    running: &Arc<Running>,
    capture: &mut Capture,
    update: Update,
    must_join: bool,
) -> anyhow::Result<()> {
    let announce = |is_member, invitation: Option<String>| {
        banner::print(running, is_member, invitation.as_deref());
        tokio::spawn(supervisor::reassure());
    };
    // Joining waits for an operator, longer than a service manager waits for readiness.
    if must_join {
        announce(false, None);
    }
    let is_new = !running.settings().join && !running.directory.is_enrolled();
    running.aside(bootstrap::cluster).await??;
    capture.mend().await;
    running.aside(repair::check).await?;
    if !must_join {
        announce(
            true,
            if is_new { running.aside(bootstrap::first_administrator).await? } else { None },
        );
    }
    updates::start(update, running).context("cannot start the daily update")?;
    backups::start(running)
        .and_then(|()| recovery::start(running))
        .and_then(|()| revocations::start(running))
        .context("cannot start the backups")?;
    let changed = async {
        running.restart_wanted.notified().await;
        tokio::time::sleep(RESTART_NOTICE).await;
    };
    tokio::select! {
        result = capture.run() => result,
        result = repair::until_restart(running) => result,
        () = changed => Ok(()),
    }
}
