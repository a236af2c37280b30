//! Changes of the machine's settings. Each is validated and tested before anything is stored, and no error quotes a secret.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs, UdpSocket};
use std::path::Path;
use std::time::Duration;

use anyhow::ensure;
use wardmesh_api::tls::TlsFiles;
use wardmesh_common::time::span;
use wardmesh_model::system::setup::MachineChange;

use super::addresses::{self, LOOPBACK};
use super::choices::{CERTIFICATE, Choices, IN_DATA, KEY, recipients};
use super::controls::Controls;
use super::directory::{BACKUP_KEY, HTTPS};
use super::{backup_folder, backup_key, certificate, configs, sensor};
use crate::commands::prelude::*;
use crate::commands::system::certs::parse_host;

/// A shorter idle limit would leave no time to change it back.
const IDLE_MIN: Duration = Duration::from_mins(2);

/// As much as a node reads of a secret.
const SECRET_BYTES_MAX: usize = 8_192;

const REQUIRE_MFA: &str = "WARDMESH__HTTP__REQUIRE_MFA";
const IDLE_TIMEOUT: &str = "WARDMESH__HTTP__IDLE_TIMEOUT";
const NETWORKS: &str = "WARDMESH__DELIVERY__ALLOWED_NETWORKS";
const SECRET_HOSTS: &str = "WARDMESH__DELIVERY__SECRET_HOSTS";

/// The variables that the console can set.
pub(super) const VARIABLES: [&str; 6] =
    [CERTIFICATE, KEY, REQUIRE_MFA, IDLE_TIMEOUT, NETWORKS, SECRET_HOSTS];

/// The choices while a change is tested.
struct Draft<'a> {
    controls: &'a Controls,
    choices: Choices,
}

impl Draft<'_> {
    fn unless_flag(&self, flag: &str) -> anyhow::Result<()> {
        ensure!(
            !self.controls.flags().contains(&flag),
            "'wardmesh serve' was started with {flag}, which settles this"
        );
        Ok(())
    }

    /// Sets a variable, or removes it if the value is empty.
    fn set(&mut self, variable: &str, value: String) -> anyhow::Result<()> {
        self.unless_flag(variable)?;
        match value.is_empty() {
            true => self.choices.variables.remove(variable),
            false => self.choices.variables.insert(variable.to_owned(), value),
        };
        Ok(())
    }

    fn in_effect(&self) -> Choices {
        self.choices.clone().in_effect(&self.controls.args, &self.controls.directory)
    }

    fn back_up(&mut self, folder: &Path, recipient: Option<String>) -> anyhow::Result<()> {
        self.unless_flag("--backup-dir")?;
        ensure!(folder.is_absolute(), "the folder must be an absolute path");
        ensure!(
            recipients(recipient.as_deref())?.is_empty() == recipient.is_none(),
            "the key is empty"
        );
        let founded = self.controls.node.get().map(|node| backup_folder::founded(&node.state()));
        let is_foreign = backup_folder::backups(folder).iter().any(|(at, _)| Some(*at) < founded);
        ensure!(
            !is_foreign || self.choices.backup_dir.as_deref() == Some(folder),
            "the folder has the backups of another server: restore one of them, or choose another folder"
        );
        backup_folder::try_folder(folder)
            .map_err(|fault| anyhow::anyhow!("{}; {}", fault.message, fault.remedy))?;
        self.choices.backup_dir = Some(folder.to_owned());
        self.choices.backup_recipient = recipient.or(self.choices.backup_recipient.take());
        backup_key::provide(&self.controls.directory, &mut self.choices)
    }

    /// Listens on every interface under a name, or without one only on loopback.
    fn open(&mut self, host: Option<&str>) -> anyhow::Result<()> {
        self.unless_flag("--listen")?;
        let bound = &self.controls.addresses;
        let host = host.map(parse_host).transpose().map_err(anyhow::Error::msg)?;
        if let Some(host) = &host {
            let present = Vec::from_iter(addresses::own().keys().map(IpAddr::to_string)).join(", ");
            ensure!(
                !host.parse().is_ok_and(addresses::is_lost),
                "{host} is not among this machine's addresses ({present}); behind NAT, give a DNS name"
            );
            (host.as_str(), 0).to_socket_addrs().with_context(|| {
                format!("{host} has no address: add it to the DNS, or give an IP address")
            })?;
            let tls = self.in_effect().tls();
            ensure!(
                tls.is_none_or(|files| certificate::covers(&files.certificate, host)),
                "the HTTPS certificate is not valid for {host}: remove it first"
            );
            let is_new = |ip: &IpAddr| !bound.api.ip().is_unspecified() && bound.api.ip() != *ip;
            for ip in addresses::own().into_keys().filter(is_new) {
                addresses::try_listen(SocketAddr::new(ip, bound.api.port()))?;
                for port in [bound.ingest.port(), bound.raft.port()] {
                    UdpSocket::bind((ip, port))
                        .with_context(|| format!("cannot listen on UDP port {port} of {ip}"))?;
                }
            }
        }
        let ip = if host.is_some() { Ipv4Addr::UNSPECIFIED.into() } else { LOOPBACK };
        self.choices.listen = Some(SocketAddr::new(ip, self.choices.api_address().port()));
        self.choices.advertise = host;
        Ok(())
    }

    /// Takes a certificate chain and its key, or without them returns to the certificate that `serve` issues.
    fn certify(&mut self, pem: &str) -> anyhow::Result<()> {
        let is_given = !pem.trim().is_empty();
        let file = if is_given { format!("{IN_DATA}{HTTPS}") } else { String::new() };
        self.set(CERTIFICATE, file.clone())?;
        self.set(KEY, file)?;
        if !is_given {
            return Ok(());
        }
        let Controls { addresses, directory, .. } = self.controls;
        let pem = certificate::in_order(pem)?;
        // A file in memory, so that a refused key never reaches the disk.
        let mut trial = std::fs::File::from(rustix::fs::memfd_create(
            "trial",
            rustix::fs::MemfdFlags::CLOEXEC,
        )?);
        trial.write_all(pem.as_bytes())?;
        let path = format!("/proc/self/fd/{}", std::os::fd::AsRawFd::as_raw_fd(&trial));
        let files = TlsFiles { certificate: path.clone().into(), key: path.into() };
        certificate::check(&files)?;
        let host = &addresses.host;
        ensure!(
            addresses.api.ip().is_loopback() || certificate::covers(&files.certificate, host),
            "the certificate is not valid for {host}, the name of this server"
        );
        directory.write(HTTPS, &pem)
    }

    /// Stores the choices if a node would start with them.
    fn commit(self) -> anyhow::Result<()> {
        if self.choices.variables != self.controls.stored().variables {
            configs::try_node(&self.controls.directory, &self.in_effect())?;
        }
        self.controls.store(self.choices)
    }
}

fn write_secret(controls: &Controls, name: &str, value: &str) -> anyhow::Result<()> {
    let is_line = !value.trim().is_empty()
        && value.len() <= SECRET_BYTES_MAX
        && !value.contains(char::is_control);
    ensure!(is_line, "a secret is one line of 1 to {SECRET_BYTES_MAX} bytes");
    controls.directory.write(&controls.secrets.join(name).to_string_lossy(), value)
}

pub(super) fn apply(controls: &Controls, change: MachineChange) -> anyhow::Result<()> {
    let mut draft = Draft { controls, choices: controls.stored() };
    match change {
        MachineChange::Capture { interfaces } => {
            draft.unless_flag("--interface")?;
            interfaces.iter().try_for_each(|name| sensor::check_interface(name))?;
            draft.choices.interfaces = interfaces;
            draft.commit()?;
            controls.capture_changed.notify_one();
        }
        MachineChange::UpdateFeeds => controls.feeds.request(),
        MachineChange::DailyFeeds { enabled } => {
            draft.unless_flag("--update-advisories")?;
            draft.choices.daily_feeds = enabled;
            draft.commit()?;
            if enabled {
                controls.feeds.request();
            }
        }
        MachineChange::Backups { dir, recipient } => {
            draft.back_up(Path::new(&dir), recipient)?;
            draft.commit()?;
            controls.backups.request();
        }
        MachineChange::BackupKeySaved => {
            let file = controls.directory.path(BACKUP_KEY);
            file.exists().then(|| std::fs::remove_file(file)).transpose()?;
        }
        MachineChange::Recovery { recipient } => {
            draft.unless_flag("--backup-recipient")?;
            ensure!(!recipients(Some(&recipient))?.is_empty(), "the key is empty");
            draft.choices.recovery_recipient = Some(recipient);
            draft.commit()?;
        }
        MachineChange::Secret { name, value } => write_secret(controls, &name, &value)?,
        MachineChange::Network { host } => {
            draft.open(host.as_deref())?;
            draft.commit()?;
        }
        MachineChange::Certificate { pem } => {
            draft.certify(&pem)?;
            draft.commit()?;
            if controls.stored().tls().is_none() {
                // A restored certificate is in other files.
                let _ = std::fs::remove_file(controls.directory.path(HTTPS));
            }
        }
        MachineChange::Access { require_mfa, idle_timeout, allowed_networks, secret_hosts } => {
            let is_usable =
                |text: &str| text.is_empty() || span(text).is_some_and(|limit| limit >= IDLE_MIN);
            ensure!(
                idle_timeout.as_deref().is_none_or(is_usable),
                "the idle limit must be a duration of at least 2m, such as 15m"
            );
            let values = [
                (REQUIRE_MFA, require_mfa.map(|is_required| is_required.to_string())),
                (IDLE_TIMEOUT, idle_timeout),
                (NETWORKS, allowed_networks.map(|all| all.join(","))),
                (SECRET_HOSTS, secret_hosts.map(|all| all.join(","))),
            ];
            for (variable, value) in values {
                value.map_or(Ok(()), |value| draft.set(variable, value))?;
            }
            draft.commit()?;
        }
    }
    controls.recovery.request();
    controls.check_wanted.notify_one();
    Ok(())
}
