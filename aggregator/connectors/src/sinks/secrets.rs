//! Reads the secrets of sinks. A secret is sent to a destination that an API caller chose, so only the files
//! that the node's operator put into the tenant's secrets directory can be named.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use url::Url;
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::Environment;
use super::settings::is_name;
use crate::outbound::{Trust, host_of};

const SECRET_BYTES_MAX: usize = 8_192;

impl Environment {
    fn secrets_of(&self, tenant: &TenantId) -> Result<PathBuf, String> {
        let root = self.secrets.clone().ok_or("this node has no directory for sink secrets")?;
        Ok(if *tenant == TenantId::default_tenant() {
            root
        } else {
            root.join("tenants").join(tenant.as_str())
        })
    }

    /// The name of a secret that was given by name or by its full path.
    pub fn secret_name(&self, tenant: &TenantId, given: &str) -> Result<String, String> {
        let directory = self.secrets_of(tenant)?;
        let name =
            Path::new(given).strip_prefix(&directory).ok().and_then(Path::to_str).unwrap_or(given);
        is_name(name).then(|| name.to_owned()).ok_or_else(|| {
            format!(
                "expected the name of a file in {}: put the secret there on every node",
                directory.display()
            )
        })
    }

    /// The trust of a sink or a connector, which has an optional CA of its own.
    pub(crate) fn trust(&self, ca: Option<&str>) -> Result<Trust, String> {
        let trust = ca.map(|pem| Trust::from_pem(pem.as_bytes())).transpose();
        let mut trust =
            trust.map_err(|cause| format!("invalid CA file: {cause}"))?.unwrap_or_default();
        trust.destinations.networks.clone_from(&self.networks);
        Ok(trust)
    }

    /// Fails if a secret is bound to hosts, and a URL names another.
    pub(crate) fn check_host(
        &self,
        tenant: &TenantId,
        secret: Option<&str>,
        url: &Url,
    ) -> Result<(), String> {
        let Some(name) = secret.map(|given| self.secret_name(tenant, given)).transpose()? else {
            return Ok(());
        };
        let mut hosts = self.secret_hosts.iter().filter(|(own, _)| *own == name).peekable();
        if hosts.peek().is_none() || hosts.any(|(_, host)| host.eq_ignore_ascii_case(&host_of(url)))
        {
            return Ok(());
        }
        Err(format!("delivery.secret_hosts does not allow the secret {name} for this host"))
    }

    /// When a secret's file was last written, if it can be read.
    pub(crate) fn secret_changed_at(&self, tenant: &TenantId, name: &str) -> Option<Timestamp> {
        let path = self.secrets_of(tenant).ok()?.join(self.secret_name(tenant, name).ok()?);
        let modified = path.metadata().ok()?.modified().ok()?;
        Some(Timestamp::EPOCH.plus(modified.duration_since(std::time::UNIX_EPOCH).ok()?))
    }

    /// The reason why a secret cannot be read on this node, if there is one. Blocks.
    pub fn secret_fault(&self, tenant: &TenantId, name: &str) -> Option<String> {
        self.secret_lines(tenant, name).err()
    }

    /// Errors never quote the content.
    pub(crate) fn secret(&self, tenant: &TenantId, name: &str) -> Result<String, String> {
        self.read_secret(tenant, name, false)
    }

    pub(super) fn secret_lines(&self, tenant: &TenantId, name: &str) -> Result<String, String> {
        self.read_secret(tenant, name, true)
    }

    fn read_secret(
        &self,
        tenant: &TenantId,
        name: &str,
        has_lines: bool,
    ) -> Result<String, String> {
        let path = self.secrets_of(tenant)?.join(self.secret_name(tenant, name)?);
        read_text(&path, has_lines).map_err(|cause| {
            format!("cannot read the secret {} on node {}: {cause}", path.display(), self.node)
        })
    }
}

/// Follows symbolic links, with which Kubernetes mounts secrets.
fn read_text(path: &Path, has_lines: bool) -> io::Result<String> {
    if !path.metadata()?.is_file() {
        return Err(io::Error::other("not a regular file"));
    }
    let mut text = String::new();
    File::open(path)?.take(SECRET_BYTES_MAX as u64 + 1).read_to_string(&mut text)?;
    let line = text.trim_start_matches('\u{feff}').trim();
    if text.len() > SECRET_BYTES_MAX
        || line.is_empty()
        || line
            .contains(|sign: char| sign.is_control() && !(has_lines && matches!(sign, '\r' | '\n')))
    {
        return Err(io::Error::other(format!(
            "expected one line of 1 to {SECRET_BYTES_MAX} bytes"
        )));
    }
    Ok(line.to_owned())
}
