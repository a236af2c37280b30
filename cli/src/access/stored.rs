//! The server and token that `wardmesh login` stores, and their use as the defaults of later commands.

use std::fs::{self, DirBuilder};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::PathBuf;

use anyhow::Context;
use clap::parser::ValueSource;
use clap::{ArgMatches, Command};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use wardmesh_common::atomic_file::{self, PRIVATE};

use super::Server;

const LOGIN: &str = "login.toml";
const AUTHORITY: &str = "ca.pem";

/// Only commands with [`Access`](super::Access) have this argument.
const ACCESS_MARK: &str = "plain_token";

#[derive(Deserialize, Serialize)]
pub(crate) struct Login {
    pub(crate) servers: Vec<String>,
    pub(crate) token: String,
    /// The copy of the CA certificate.
    pub(crate) ca: Option<PathBuf>,
    pub(crate) plain_token: bool,
}

fn folder() -> Option<PathBuf> {
    let variable =
        |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    Some(
        variable("XDG_CONFIG_HOME")
            .or_else(|| Some(variable("HOME")?.join(".config")))?
            .join("wardmesh"),
    )
}

/// Replaces a file with one that only its owner can read.
fn write_private(name: &str, content: &[u8]) -> anyhow::Result<PathBuf> {
    let folder = folder().context("set HOME or XDG_CONFIG_HOME, where the login is stored")?;
    let path = folder.join(name);
    let write = || -> io::Result<()> {
        DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
        atomic_file::replace(&path, PRIVATE, |file| file.write_all(content))
    };
    write().with_context(|| format!("cannot write {}", path.display()))?;
    Ok(path)
}

/// The proof of an earlier sign-in as one account. It outlasts a logout, and opens nothing by itself.
pub(crate) struct ClientMark {
    file: String,
}

impl ClientMark {
    pub(crate) fn of(servers: &[String], tenant: Option<&str>, address: &str) -> Self {
        let account = format!(
            "{} {} {}",
            servers.join(","),
            tenant.unwrap_or("default"),
            address.trim().to_lowercase()
        );
        let hash = HEXLOWER.encode(&Sha256::digest(account)[..8]);
        Self { file: format!("known-{hash}") }
    }

    pub(crate) fn load(&self) -> Option<String> {
        fs::read_to_string(folder()?.join(&self.file)).ok()
    }

    pub(crate) fn store(&self, mark: &str) -> anyhow::Result<()> {
        write_private(&self.file, mark.as_bytes()).map(drop)
    }
}

impl Login {
    /// `None` if nobody has logged in, or this user cannot reach the folder.
    pub(crate) fn load() -> anyhow::Result<Option<Self>> {
        let Some(path) = folder().map(|folder| folder.join(LOGIN)) else { return Ok(None) };
        let Ok(metadata) = path.metadata() else { return Ok(None) };
        let name = path.display();
        anyhow::ensure!(
            metadata.permissions().mode() & 0o077 == 0,
            "other users can read the token in {name}: run 'chmod 600' on it, or 'wardmesh login' again"
        );
        let text = fs::read_to_string(&path).with_context(|| format!("cannot read {name}"))?;
        // The parser's message would quote the token.
        toml::from_str(&text)
            .map(Some)
            .map_err(|_| anyhow::anyhow!("{name} is damaged: run 'wardmesh login' again"))
    }

    /// Stores this login with a copy of its CA certificate, and returns the file's path.
    pub(crate) fn store(mut self) -> anyhow::Result<PathBuf> {
        self.ca = self.ca.map(|path| write_private(AUTHORITY, &fs::read(path)?)).transpose()?;
        write_private(LOGIN, toml::to_string(&self)?.as_bytes())
    }

    pub(crate) fn forget() -> io::Result<()> {
        folder().map_or(Ok(()), |folder| fs::remove_file(folder.join(LOGIN)))
    }

    fn as_defaults(&self, command: Command) -> Command {
        if !command.get_arguments().any(|argument| argument.get_id() == ACCESS_MARK) {
            return command.mut_subcommands(|inner| self.as_defaults(inner));
        }
        let values = [
            ("server", Some(self.servers.join(","))),
            ("token", Some(self.token.clone())),
            ("ca", self.ca.as_ref().map(|path| path.display().to_string())),
            ("plain_token", self.plain_token.then(|| true.to_string())),
        ];
        let values = values.into_iter().filter_map(|(name, value)| Some((name, &*value?.leak())));
        values.fold(command, |command, (name, value)| {
            command.mut_arg(name, |argument| argument.default_value(value))
        })
    }
}

/// Parses the command line. The stored login applies if no token is given, and no server but its own.
pub(crate) fn parse(program: fn() -> Command) -> anyhow::Result<ArgMatches> {
    let matches = program().get_matches();
    let innermost =
        std::iter::successors(Some(&matches), |outer| Some(outer.subcommand()?.1)).last();
    let is_given = |own: &ArgMatches, name| {
        own.value_source(name).is_some_and(|source| source != ValueSource::DefaultValue)
    };
    let asks = |own: &&ArgMatches| own.ids().any(|id| id == ACCESS_MARK);
    let Some(own) = innermost
        .filter(asks)
        .filter(|own| !is_given(own, "token") && !is_given(own, "token_file"))
    else {
        return Ok(matches);
    };
    let Some(login) = Login::load()? else { return Ok(matches) };
    let is_stored = |server: &Server| login.servers.iter().any(|own| own == server.as_str());
    let is_elsewhere = is_given(own, "server")
        && !own.get_many::<Server>("server").into_iter().flatten().all(is_stored);
    Ok(if is_elsewhere { matches } else { login.as_defaults(program()).get_matches() })
}
