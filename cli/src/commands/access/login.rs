//! `wardmesh login` and `wardmesh logout`: a stored server and personal token.

use std::io::{self, IsTerminal};
use std::path::PathBuf;

use rustix::termios::{LocalModes, OptionalActions, SpecialCodeIndex, tcgetattr, tcsetattr};
use wardmesh_common::text::visible;

use crate::access::Server;
use crate::access::stored::{ClientMark, Login};
use crate::commands::prelude::*;

const CTRL_C: u8 = 3;

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh login --server https://wardmesh.example.org --ca ca.pem\n  \
    wardmesh login --server https://wardmesh.example.org --ca ca.pem --with-token\n\n\
    Asks for your address, password and code, or reads them from standard input, one a\n\
    line. After single sign-on, create a personal token under your name in the console.\n\
    The login is stored in ~/.config/wardmesh, and only you can read it.")]
pub(crate) struct Args {
    /// Use this API URL; list several for failover [default: that of the last login]
    #[arg(long, value_name = "URL", env = "WARDMESH_SERVER", value_delimiter = ',')]
    server: Vec<Server>,
    /// Verify servers with this CA certificate (PEM); required for HTTPS
    #[arg(long, value_name = "FILE", env = "WARDMESH_CA")]
    ca: Option<PathBuf>,
    /// Sign in with this e-mail address
    #[arg(long)]
    address: Option<String>,
    /// Sign in to this tenant [default: default]
    #[arg(long)]
    tenant: Option<String>,
    /// Expire the token after this duration, at most 90d [default: 30d]
    #[arg(long, value_name = "SPAN")]
    ttl: Option<String>,
    /// Store an existing token, which is read from standard input
    #[arg(long, conflicts_with_all = ["address", "tenant", "ttl"])]
    with_token: bool,
    /// Allow unencrypted HTTP to a remote host, also for later commands
    #[arg(long = "plain-token")]
    is_plain: bool,
}

/// A client with a login's settings. It refuses to send anything in cleartext to another host, even without a token.
fn client(login: &Login) -> Result<Client, Failure> {
    let server = login
        .servers
        .iter()
        .map(|url| url.parse())
        .collect::<Result<Vec<Server>, _>>()
        .map_err(Failure::Usage)?;
    if let Some(exposed) =
        server.iter().find(|one| !(one.is_encrypted() || one.is_own_host() || login.plain_token))
    {
        let url = exposed.as_str();
        return Err(Failure::Usage(format!(
            "{url}: your credentials could be read on the way: use https://, or --plain-token"
        )));
    }
    let read = |path: &PathBuf| {
        path.to_string_lossy()
            .parse()
            .map_err(|cause| Failure::Usage(format!("{}: {cause}", path.display())))
    };
    let (ca, token) = (
        login.ca.as_ref().map(read).transpose()?,
        Some(login.token.clone()).filter(|token| !token.is_empty()),
    );
    let plain_token = login.plain_token;
    Ok(Access {
        server,
        ca,
        token,
        token_file: None,
        plain_token,
        consistency: None,
        timeout: 30,
        output: Format::Table,
    }
    .client())
}

/// Reads one line, after a prompt on a terminal. A secret is not shown.
fn ask(prompt: &str, is_secret: bool) -> Result<String, Failure> {
    let (stdin, mut line) = (io::stdin(), String::new());
    if stdin.is_terminal() {
        write!(io::stderr(), "{prompt}: ")?;
    }
    let before = tcgetattr(&stdin).ok().filter(|_| is_secret);
    if let Some(mut hidden) = before.clone() {
        // Ctrl-C ends the line instead of the program, which would leave the terminal without echo.
        hidden.local_modes.remove(LocalModes::ECHO | LocalModes::ISIG);
        hidden.special_codes[SpecialCodeIndex::VEOL] = CTRL_C;
        tcsetattr(&stdin, OptionalActions::Now, &hidden).map_err(io::Error::from)?;
    }
    let read = read_line(&mut line);
    if let Some(before) = before {
        tcsetattr(&stdin, OptionalActions::Now, &before).map_err(io::Error::from)?;
        note("");
    }
    match read?.then_some(line) {
        None => Err(Failure::Interrupted),
        Some(line) if line.is_empty() => {
            Err(Failure::Usage(format!("{}: nothing was entered", prompt.to_lowercase())))
        }
        Some(line) => Ok(line),
    }
}

/// Returns false if Ctrl-C ended the line.
fn read_line(line: &mut String) -> io::Result<bool> {
    let mut bytes = Vec::new();
    for byte in io::Read::bytes(io::stdin().lock()) {
        match byte? {
            CTRL_C => return Ok(false),
            b'\n' => break,
            byte => bytes.push(byte),
        }
    }
    String::from_utf8_lossy(&bytes).trim_end_matches('\r').clone_into(line);
    Ok(true)
}

/// Returns a personal token.
fn sign_in(anonymous: &Client, body: &Value, mark: &ClientMark) -> Result<String, Failure> {
    const PATH: &str = "/api/v1/account/sign-in";
    let mut marked = body.clone();
    if let Some(mark) = mark.load() {
        marked["client_mark"] = json!(mark);
    }
    let answer = anonymous.post(PATH, &marked)?;
    answer["client_mark"].as_str().map_or(Ok(()), |text| mark.store(text))?;
    Ok(at(&answer, "/token"))
}

pub(crate) fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let servers: Vec<_> = args.server.iter().map(|server| server.as_str().to_owned()).collect();
    let mut login = match Login::load().ok().flatten().filter(|_| servers.is_empty()) {
        Some(last) => Login { token: String::new(), ca: args.ca.clone().or(last.ca), ..last },
        None => {
            Login { servers, token: String::new(), ca: args.ca.clone(), plain_token: args.is_plain }
        }
    };
    if login.servers.is_empty() {
        login.servers.push("http://127.0.0.1:8443".to_owned());
    }
    let anonymous = client(&login)?;
    login.token = if args.with_token {
        ask("Token", true)?.trim().to_owned()
    } else {
        let address = args.address.clone().map_or_else(|| ask("E-mail address", false), Ok)?;
        let (password, code) = (ask("Password", true)?, ask("Code", false)?);
        let body = json!({"address": address, "password": password, "code": code, "tenant": args.tenant, "ttl": args.ttl});
        sign_in(
            &anonymous,
            &body,
            &ClientMark::of(&login.servers, args.tenant.as_deref(), &address),
        )?
    };
    let user = client(&login)?.get("/api/v1/whoami", &[])?;
    let until = user["until"].as_str().map(|time| format!(" until {time:.10}")).unwrap_or_default();
    let (name, servers) = (visible(&at(&user, "/name")).to_string(), login.servers.join(", "));
    writeln!(
        out,
        "Signed in to {servers} as {name}{until}. The login is in {}.",
        login.store()?.display()
    )?;
    Ok(())
}

/// Forgets the login even if the token cannot be revoked. A token that is not personal stays valid for its other users.
pub(crate) fn logout(out: &mut dyn Write) -> Result<(), Failure> {
    let Some(login) = Login::load()? else { return Ok(writeln!(out, "Nobody is signed in.")?) };
    let revoked = client(&login).and_then(|client| {
        let id = at(&client.get("/api/v1/whoami", &[])?, "/credential");
        client.delete(&format!("/api/v1/account/tokens/{}", segment(&id)), &[])
    });
    Login::forget().context("cannot remove the stored login")?;
    if let Err(cause) = revoked {
        note(&format!("note: the token was not revoked: {cause}"));
    }
    Ok(writeln!(out, "Signed out.")?)
}
