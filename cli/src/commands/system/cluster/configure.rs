//! `wardmesh cluster configure`: one directory for each node, ready to be copied to its host.

use std::collections::BTreeSet;
use std::fs::{self, DirBuilder};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::num::NonZeroU16;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use wardmesh_common::id::TenantId;

use crate::access::quoted;
use crate::commands::prelude::*;
use crate::commands::system::certs;
use crate::local::write_private;

pub(super) const EXAMPLES: &str = "Examples:\n  \
    wardmesh cluster configure nodes --hosts agg-1.example.org,agg-2.example.org,agg-3.example.org\n  \
    wardmesh cluster configure trial --hosts 127.0.0.1,127.0.0.2,127.0.0.3 --in-place";

/// The paths of the package's systemd unit.
const CONFIG_FOLDER: &str = "/etc/wardmesh-aggregator";
const DATA_FOLDER: &str = "/var/lib/wardmesh-aggregator";

const AUTHORITY: &str = "authority";
const CONFIG: &str = "aggregator.toml";

/// The API's CA key is not among them: only `certs renew` needs it.
const NODE_FILES: [&str; 8] = [
    "ingest-ca.pem",
    "ingest-ca.key",
    "raft-ca.pem",
    "raft-ca.key",
    "api-ca.pem",
    "api.pem",
    "api.key",
    "admin-token",
];

#[derive(clap::Args, Debug)]
pub(super) struct Args {
    /// Write the files to this directory, which must not exist yet
    folder: PathBuf,
    /// List the DNS names or IP addresses of 1, 3 or 5 nodes (comma-separated)
    #[arg(long, required = true, value_delimiter = ',', value_parser = certs::parse_host)]
    hosts: Vec<String>,
    /// Name the cluster in its certificates
    #[arg(long, default_value = "wardmesh", value_parser = parse_name)]
    name: String,
    /// Accept sensors on this UDP and TCP port
    #[arg(long, value_name = "PORT", default_value = "4433")]
    ingest_port: NonZeroU16,
    /// Accept other nodes on this UDP port
    #[arg(long, value_name = "PORT", default_value = "4434")]
    raft_port: NonZeroU16,
    /// Serve the API and the console on this TCP port
    #[arg(long, value_name = "PORT", default_value = "8443")]
    api_port: NonZeroU16,
    /// Serve metrics on this TCP port of the loopback interface
    #[arg(long, value_name = "PORT", default_value = "9464")]
    metrics_port: NonZeroU16,
    /// Run the nodes from the written directories instead of /etc and /var/lib
    #[arg(long)]
    in_place: bool,
}

fn parse_name(text: &str) -> Result<String, &'static str> {
    let label = text.parse::<TenantId>().map(|label| label.to_string());
    label.map_err(|_| "expected lower-case letters, digits and inner hyphens")
}

pub(super) fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    check(args).map_err(Failure::Usage)?;
    let root = std::path::absolute(&args.folder)?;
    create_folder(&root)?;
    if let Err(cause) = write(args, &root) {
        // Lets the command be repeated; the directory is the one created above.
        let _ = fs::remove_dir_all(&root);
        return Err(cause.into());
    }
    Ok(instruct(args, &root, out)?)
}

fn check(args: &Args) -> Result<(), String> {
    if ![1, 3, 5].contains(&args.hosts.len()) {
        return Err(format!("--hosts lists {} nodes; a cluster has 1, 3 or 5", args.hosts.len()));
    }
    let mut seen = BTreeSet::new();
    if let Some(host) = args.hosts.iter().find(|host| !seen.insert(host.to_lowercase())) {
        return Err(format!("--hosts lists '{host}' twice; each node needs its own address"));
    }
    let ports = [args.ingest_port, args.raft_port, args.api_port, args.metrics_port];
    if BTreeSet::from(ports).len() < ports.len() {
        return Err(format!("the ingest, Raft, API and metrics ports must differ: {ports:?}"));
    }
    Ok(())
}

fn create_folder(path: &Path) -> anyhow::Result<()> {
    let created = DirBuilder::new().mode(0o700).create(path);
    created.with_context(|| format!("cannot create the new directory {}", path.display()))
}

fn write(args: &Args, root: &Path) -> anyhow::Result<()> {
    let names = [&args.hosts[..], &["localhost".to_owned()]].concat();
    certs::create(&root.join(AUTHORITY), &names, &mut io::sink())?;
    for host in &args.hosts {
        let folder = root.join(host);
        create_folder(&folder)?;
        create_folder(&folder.join(AUTHORITY))?;
        for file in NODE_FILES.map(|name| Path::new(AUTHORITY).join(name)) {
            write_private(&folder.join(&file), &fs::read_to_string(root.join(&file))?)?;
        }
        let config = match args.in_place {
            true => config(args, host, &folder, &folder.join("data")),
            false => config(args, host, CONFIG_FOLDER.as_ref(), DATA_FOLDER.as_ref()),
        };
        write_private(&folder.join(CONFIG), &config)?;
    }
    Ok(())
}

fn address(host: &str, port: NonZeroU16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// Writes no defaults, so that later releases can improve them.
fn config(args: &Args, host: &str, folder: &Path, data: &Path) -> String {
    let (public, local): (IpAddr, IpAddr) = match host.parse::<IpAddr>() {
        Ok(ip) if ip.is_loopback() => (ip, ip),
        Ok(IpAddr::V6(_)) => (Ipv6Addr::UNSPECIFIED.into(), Ipv6Addr::LOCALHOST.into()),
        _ => (Ipv4Addr::UNSPECIFIED.into(), Ipv4Addr::LOCALHOST.into()),
    };
    let path = |path: &Path| toml::Value::from(path.display().to_string());
    let file = |name: &str| path(&folder.join(AUTHORITY).join(name));
    let mut text =
        format!("[node]\nname = \"{host}\"\ncluster = \"{}\"\ndata = {}\n", args.name, path(data));
    for (section, port, table, stem) in [
        ("ingest", args.ingest_port, "authority", "ingest-ca"),
        ("raft", args.raft_port, "authority", "raft-ca"),
        ("http", args.api_port, "tls", "api"),
    ] {
        let (listen, advertise) = (SocketAddr::new(public, port.get()), address(host, port));
        let [certificate, key] =
            ["pem", "key"].map(|extension| file(&format!("{stem}.{extension}")));
        text += &format!(
            "\n[{section}]\nlisten = \"{listen}\"\nadvertise = \"{advertise}\"\n\
             {table}.certificate = {certificate}\n{table}.key = {key}\n"
        );
    }
    text += &format!("admin_token = {}\ntrust_loopback = false\n", file("admin-token"));
    text + &format!(
        "\n[metrics]\nlisten = \"{}\"\n",
        SocketAddr::new(local, args.metrics_port.get())
    )
}

fn instruct(args: &Args, root: &Path, out: &mut dyn Write) -> io::Result<()> {
    let path = |folder: &str, name: &str| quoted(&root.join(folder).join(name).to_string_lossy());
    let addresses = |port| args.hosts.iter().map(move |host| address(host, port));
    writeln!(out, "Keep a secure backup of {}: it holds the CA keys.", path(AUTHORITY, ""))?;
    if args.in_place {
        writeln!(out, "Start the nodes:")?;
        for host in &args.hosts {
            writeln!(out, "  wardmesh-aggregator run --config {}", path(host, CONFIG))?;
        }
    } else {
        writeln!(out, "Copy the contents of each directory to {CONFIG_FOLDER} on its machine:")?;
        args.hosts.iter().try_for_each(|host| writeln!(out, "  {}", path(host, "")))?;
        writeln!(out, "Start each node:\n  chown -R wardmesh-aggregator: {CONFIG_FOLDER}")?;
        writeln!(out, "  systemctl enable --now wardmesh-aggregator")?;
    }
    let server =
        quoted(&format!("https://{}", addresses(args.api_port).next().unwrap_or_default()));
    let seeds: Vec<_> = addresses(args.raft_port).map(|seed| quoted(&seed)).collect();
    writeln!(out, "Initialise the cluster:\n  export WARDMESH_SERVER={server}")?;
    writeln!(out, "  export WARDMESH_CA={}", path(AUTHORITY, "api-ca.pem"))?;
    writeln!(out, "  export WARDMESH_TOKEN_FILE={}", path(AUTHORITY, "admin-token"))?;
    writeln!(
        out,
        "  wardmesh cluster init --if-needed --expect {} --seeds {}",
        seeds.len(),
        seeds.join(",")
    )
}
