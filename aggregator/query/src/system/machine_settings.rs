//! Changes to the machine of `serve`, which all go one way: permit, validate, test, commit, and audit the outcome.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_common::rule::RuleName;
use wardmesh_common::wording::has_private_key;
use wardmesh_connectors::sinks::outlets::Outlet;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::intents::Intent;
use wardmesh_model::system::setup::{MachineChange, MachineStatus};

use crate::backend::machine::Machine;
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi, aside};

const AUDIT: &str = "setup";

/// The audit log's words for the steps that set up the recovery file.
const FIRST_RECIPIENT: &str = "keep a recovery file";
const DOWNLOAD: &str = "download the recovery file";
const DOWNLOAD_KEY: &str = "download the key of the backups";

/// The first download belongs to the set-up for this long.
const SET_UP_WITHIN: Duration = Duration::from_hours(24);

fn invalid(cause: impl Into<String>) -> Error {
    Error::new(ErrorKind::InvalidBody, cause.into())
}

/// The words of a finding, if a change could take the means of a restore from the hospital.
fn guarded_deed(change: &MachineChange, now: &MachineStatus) -> Option<&'static str> {
    match change {
        MachineChange::Recovery { .. } if !now.recovery_recipients.is_empty() => {
            Some("changed the recipient of the recovery file")
        }
        MachineChange::Backups { dir, recipient } => {
            let has_same_keys = match recipient {
                Some(keys) => keys.split_whitespace().eq(&now.backup_recipients),
                None => !now.backup_recipients.is_empty(),
            };
            let is_same = now.backup_dir.as_ref()? == dir && has_same_keys;
            (!is_same).then_some("changed the folder or the key of the backups")
        }
        _ => None,
    }
}

impl QueryApi {
    /// Fails unless `serve` runs this node.
    pub fn machine(&self) -> Result<Arc<dyn Machine>, Error> {
        self.backend.machine().ok_or_else(|| {
            Error::new(ErrorKind::Refused, "Only 'wardmesh serve' can be set up this way.")
        })
    }

    /// Unlike [`Self::check_second_factor`], this holds without `http.require_mfa` too.
    fn demand_second_factor(&self, asked: &Requester, act: &str) -> Result<(), Error> {
        if asked.principal.proof.has_second_factor() {
            return Ok(());
        }
        self.refuse("denied", &asked.principal, format!("{act} without a second factor"));
        Err(Error::new(ErrorKind::Forbidden, format!("Only an administrator with a second factor can {act}."))
            .hint("Sign in to the console with your password and code, or by single sign-on with a second factor."))
    }

    async fn raise(&self, asked: &Requester, raise: Vec<Alert>) -> Result<(), Error> {
        self.record_decision(
            &asked.principal.tenant,
            Intent::Alerts(Alerts { raise, clear: Vec::new() }),
        )
        .await
    }

    /// Each access is a finding of its own, so that an open one hides no other.
    async fn report_recovery_access(&self, asked: &Requester, deed: &str) -> Result<(), Error> {
        let occasion = format!("{deed} {}", self.backend.state().applied());
        let key = AlertKey::new(RuleName::RecoveryFileAccess, None, &occasion);
        let title = format!("{} {deed}", asked.principal.name);
        self.raise(asked, vec![Alert::new(key, Severity::High, title, self.now())]).await
    }

    /// Fails if new limits would stop a sink or a connector that the present ones allow.
    async fn try_limits(
        &self,
        networks: Option<&[String]>,
        bindings: Option<&[String]>,
    ) -> Result<(), Error> {
        let present = self.backend.delivery();
        let mut next = present.clone();
        if let Some(networks) = networks {
            let parse = |text: &String| {
                text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from))
            };
            let parsed: Option<_> = networks.iter().map(parse).collect();
            next.networks = parsed.ok_or_else(|| {
                Error::field("/allowed_networks", "expected networks such as 10.20.0.0/16")
            })?;
        }
        if let Some(bindings) = bindings {
            let parse = |text: &String| {
                text.split_once('=').map(|(name, host)| (name.to_owned(), host.to_owned()))
            };
            let parsed: Option<_> = bindings.iter().map(parse).collect();
            next.secret_hosts =
                parsed.ok_or_else(|| Error::field("/secret_hosts", "expected NAME=HOST pairs"))?;
        }
        let outlets = Outlet::all(&self.backend.state());
        let stopped = aside(move || {
            outlets.iter().find_map(|one| {
                let cause = one.obstacle(&next).filter(|_| one.obstacle(&present).is_none())?;
                Some(format!("These settings would stop '{}': {cause}.", one.name))
            })
        });
        stopped.await?.map(invalid).map_or(Ok(()), Err)
    }

    /// Returns the audit log's words for the change.
    async fn commit_change(
        &self,
        asked: &Requester,
        mut change: MachineChange,
    ) -> Result<String, Error> {
        if has_private_key(&change.about()) {
            return Err(invalid(
                "That is a private key, and it was not stored. Only a public key, which begins with age1, belongs here.",
            ));
        }
        match &mut change {
            MachineChange::Secret { name, .. } => {
                let checked = self.backend.delivery().secret_name(&asked.principal.tenant, name);
                *name = checked.map_err(|cause| Error::field("/name", cause))?;
            }
            MachineChange::Access { allowed_networks, secret_hosts, .. } => {
                self.try_limits(allowed_networks.as_deref(), secret_hosts.as_deref()).await?;
            }
            MachineChange::BackupKeySaved if self.latest_step(asked, &[DOWNLOAD_KEY]).is_none() => {
                return Err(invalid("Download the key first."));
            }
            _ => {}
        }
        let about = change.about();
        let machine = self.machine()?;
        aside(move || machine.change(change)).await?.map_err(invalid)?;
        Ok(about)
    }

    async fn commit_and_audit(
        &self,
        asked: &Requester,
        change: MachineChange,
        deed: Option<&str>,
    ) -> Result<(), Error> {
        let setting = change.setting();
        let is_of_recovery = matches!(change, MachineChange::Recovery { .. });
        match self.commit_change(asked, change).await {
            Ok(about) => self.note(asked, AUDIT, about).await?,
            Err(refusal) => {
                self.note(asked, AUDIT, format!("refused: a change of {setting}")).await?;
                return Err(refusal);
            }
        }
        match deed {
            Some(deed) => self.report_recovery_access(asked, deed).await?,
            None if is_of_recovery => self.note(asked, AUDIT, FIRST_RECIPIENT.to_owned()).await?,
            None => {}
        }
        self.machine()?.restart_if_needed();
        Ok(())
    }

    /// Changes a setting. A failure keeps the working settings.
    pub async fn change_machine(
        &self,
        asked: &Requester,
        change: MachineChange,
    ) -> Result<MachineStatus, Error> {
        let machine = self.machine()?;
        let own = Arc::clone(&machine);
        let deed = guarded_deed(&change, &aside(move || own.status()).await?);
        let needs_second_factor = match change {
            MachineChange::Recovery { .. }
            | MachineChange::Access { .. }
            | MachineChange::BackupKeySaved => true,
            MachineChange::Network { .. } | MachineChange::Certificate { .. } => {
                self.sign_in.require_mfa
            }
            _ => deed.is_some(),
        };
        if needs_second_factor {
            self.demand_second_factor(asked, &format!("change {}", change.setting()))?;
        }
        // An empty write fails now if the outcome could not be audited.
        self.raise(asked, Vec::new()).await?;
        // In its own task, so that a caller who hangs up does not prevent the audit.
        let api = self.clone();
        let author = Requester::new(asked.principal.clone());
        let task = tokio::spawn(async move { api.commit_and_audit(&author, change, deed).await });
        task.await.map_err(|cause| Error::new(ErrorKind::Internal, cause.to_string()))??;
        aside(move || machine.status()).await
    }

    /// The author and the words of the latest recent audit entry that has one of these words.
    fn latest_step(&self, asked: &Requester, steps: &[&str]) -> Option<(String, String)> {
        let state = self.backend.state();
        let recent = state.audit_entries(&asked.principal.tenant, None);
        let mut recent = recent.take_while(|deed| state.at().since(deed.at) <= SET_UP_WITHIN);
        let deed =
            recent.find(|deed| deed.what == AUDIT && steps.contains(&deed.about.as_str()))?;
        Some((deed.by.clone(), deed.about.clone()))
    }

    /// Whether the caller has just chosen the first recipient of the recovery file, and nobody has downloaded it since.
    fn is_setting_up_recovery(&self, asked: &Requester) -> bool {
        self.latest_step(asked, &[FIRST_RECIPIENT, DOWNLOAD])
            .is_some_and(|(by, step)| step == FIRST_RECIPIENT && by == asked.principal.name)
    }

    /// The private key of the backups, until it is saved. It is returned only after the audit entry is stored.
    pub async fn download_backup_key(&self, asked: &Requester) -> Result<String, Error> {
        let machine = self.machine()?;
        self.demand_second_factor(asked, DOWNLOAD_KEY)?;
        let key = aside(move || machine.backup_key()).await?;
        let key = key.map_err(|cause| Error::new(ErrorKind::Refused, cause))?;
        self.note(asked, AUDIT, DOWNLOAD_KEY.to_owned()).await?;
        Ok(key)
    }

    /// The encrypted recovery file. It is returned only after the audit entry and the finding are stored.
    pub async fn download_recovery_file(&self, asked: &Requester) -> Result<Vec<u8>, Error> {
        let machine = self.machine()?;
        self.demand_second_factor(asked, DOWNLOAD)?;
        let file = aside(move || machine.recovery_file()).await?;
        let file = file.map_err(|cause| Error::new(ErrorKind::Refused, cause))?;
        let is_set_up = self.is_setting_up_recovery(asked);
        self.note(asked, AUDIT, DOWNLOAD.to_owned()).await?;
        if !is_set_up {
            self.report_recovery_access(asked, "downloaded the recovery file").await?;
        }
        Ok(file)
    }
}
