//! Gives the demo's nodes local accounts or an identity provider, and says how to enter the console.

use std::io;
use std::path::{Path, PathBuf};

use toml::{Table, Value};
use wardmesh_query::access::draw;

use crate::commands::prelude::*;
use crate::local::{Mesh, write_private};

fn token_file(mesh: &Mesh) -> PathBuf {
    mesh.folder().join("admin-token")
}

fn read(path: &Path) -> anyhow::Result<Table> {
    let parse = || anyhow::Ok(std::fs::read_to_string(path)?.parse::<Table>()?);
    parse().with_context(|| format!("cannot read {}", path.display()))
}

/// Copies `[http.oidc]` from a file to every node. Loopback is no longer trusted, so the demo gets an admin token.
pub(super) fn configure(mesh: &mut Mesh, path: &Path) -> anyhow::Result<()> {
    let given = read(path)?;
    let oidc = given.get("http").and_then(|http| http.get("oidc"));
    let oidc = oidc.with_context(|| format!("{} has no [http.oidc] section", path.display()))?;
    let token = draw("wma_").map_err(anyhow::Error::msg)?;
    write_private(&token_file(mesh), &token)?;
    mesh.show_token(&token);
    set_http(mesh, "oidc", oidc)?;
    set_http(mesh, "trust_loopback", &false.into())?;
    set_http(mesh, "admin_token", &Value::try_from(token_file(mesh))?)
}

/// Gives the nodes the key that local accounts need.
pub(super) fn enable_accounts(mesh: &Mesh) -> anyhow::Result<()> {
    let path = mesh.folder().join("account-key");
    write_private(&path, &draw("wmk_").map_err(anyhow::Error::msg)?)?;
    set_http(mesh, "account_key", &Value::try_from(path)?)
}

fn set_http(mesh: &Mesh, key: &str, value: &Value) -> anyhow::Result<()> {
    for node in mesh.nodes() {
        let mut config = read(&node.config)?;
        let http = config.get_mut("http").and_then(Value::as_table_mut);
        http.context("a node has no [http] section")?.insert(key.to_owned(), value.clone());
        std::fs::write(&node.config, config.to_string())?;
    }
    Ok(())
}

pub(super) fn print_address(mesh: &Mesh, out: &mut dyn Write) -> io::Result<()> {
    let (url, token) =
        (format!("http://{}/console", mesh.nodes()[0].http_address), token_file(mesh));
    writeln!(out, "Console     {url}")?;
    if token.exists() {
        writeln!(out, "Callback    {url}/sign-in/callback   (register it with the provider)")?;
        writeln!(out, "Token       export WARDMESH_TOKEN_FILE='{}'", token.display())?;
    }
    Ok(())
}
