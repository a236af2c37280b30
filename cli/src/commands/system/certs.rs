//! `wardmesh certs`: creates a cluster's certificate authorities and its API certificate.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use wardmesh_common::clock;
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::Validity;
use wardmesh_common::tls::authority::{Authority, AuthorityFiles, to_pem};

use crate::commands::prelude::*;
use crate::local::write_private;

/// How long the API's certificate is good; who runs cert-manager has it renewed.
const API_LIFE: Duration = Duration::from_hours(825 * 24);

/// A new certificate with an early start must not raise `certificate-ends`.
const API_LIFE_LEFT_MIN: Duration = Duration::from_hours(60 * 24);

/// Create certificate authorities (CAs) and TLS certificates for a cluster
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh certs create /etc/wardmesh-authority --name agg-1.example.org\n  \
    wardmesh certs renew /etc/wardmesh-authority --name agg-1.example.org\n  \
    wardmesh certs kubernetes --release wardmesh --namespace wardmesh | kubectl apply -f -")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Create the sensor and node CAs, the API certificate and the admin token
    #[command(after_help = "Example:\n  \
        wardmesh certs create authority --name agg-1.example.org --name agg-2.example.org\n\n\
        Copy the directory to every node, readable only by the node's user, and keep a\n\
        secure backup. Its CA keys can issue sensor and node certificates.")]
    Create {
        /// Write the files to this directory, which must not exist yet
        folder: PathBuf,
        /// Include this DNS name in the API certificate (repeatable)
        #[arg(long = "name", value_name = "NAME", default_value = "localhost")]
        names: Vec<String>,
    },
    /// Renew the API certificate with the existing CA
    #[command(after_help = "Example:\n  \
        wardmesh certs renew authority --name agg-1.example.org --name agg-2.example.org\n\n\
        Copy api.pem and api.key to every node; they are reloaded without a restart.\n\
        Node and sensor certificates renew automatically.")]
    Renew {
        /// Use this directory from `certs create`
        folder: PathBuf,
        /// Include this DNS name in the API certificate (repeatable)
        #[arg(long = "name", value_name = "NAME", required = true)]
        names: Vec<String>,
    },
    /// Print the Kubernetes Secrets that the Helm chart requires
    #[command(after_help = "Example:\n  \
        wardmesh certs kubernetes --release wardmesh --namespace wardmesh | kubectl apply -f -\n\n\
        Run this once per release. Each run creates new CAs, and applying them\n\
        invalidates the certificates of enrolled sensors.")]
    Kubernetes {
        /// Set the Helm release name
        #[arg(long)]
        release: String,
        /// Set the release's namespace
        #[arg(long)]
        namespace: String,
        /// Set the Kubernetes cluster's DNS domain
        #[arg(long, default_value = "cluster.local")]
        domain: String,
        /// Include this additional DNS name in the API certificate (repeatable)
        #[arg(long = "name", value_name = "NAME")]
        names: Vec<String>,
        /// Print only a new API Secret; API clients must then trust its new CA
        #[arg(long)]
        api_only: bool,
    },
}

/// An authority with its key, as PEM.
struct Drawn {
    authority: Authority,
    certificate: String,
    key: String,
}

fn draw(name: &str) -> anyhow::Result<Drawn> {
    let (authority, key) = Authority::draw(name)?;
    let certificate = to_pem(&[authority.certificate()]);
    Ok(Drawn { authority, certificate, key })
}

/// Certificate chain and key of the API, valid at `since` and now.
fn api(
    authority: &Authority,
    names: &[String],
    since: Timestamp,
) -> anyhow::Result<(String, String)> {
    let until = since.plus(API_LIFE).max(clock::now().plus(API_LIFE_LEFT_MIN));
    let validity = Validity { from: since.minus(Duration::from_hours(24)), until };
    Ok(authority.issue_server(names, validity)?)
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the disk, or of a name.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match &args.verb {
        Verb::Create { folder, names } => create(folder, names, out)?,
        Verb::Renew { folder, names } => renew(folder, names, clock::now(), out)?,
        Verb::Kubernetes { release, namespace, domain, names, api_only } => {
            let hosts = [format!("{release}-api"), format!("*.{release}-nodes")];
            let within = hosts.iter().flat_map(|host| {
                let service = format!("{host}.{namespace}.svc");
                [host.clone(), service.clone(), format!("{service}.{domain}")]
            });
            let names: Vec<_> =
                within.chain(["localhost".to_owned()]).chain(names.clone()).collect();
            secrets((release, namespace), &names, *api_only, out)?;
        }
    }
    Ok(())
}

/// Writes the ingest, Raft and API CAs into a new folder.
pub(crate) fn create_authorities(folder: &Path) -> anyhow::Result<()> {
    std::fs::create_dir(folder).with_context(|| folder.display().to_string())?;
    for purpose in ["ingest", "raft", "api"] {
        let Drawn { certificate, key, .. } = draw(&format!("wardmesh {purpose}"))?;
        write_private(&folder.join(format!("{purpose}-ca.pem")), &certificate)?;
        write_private(&folder.join(format!("{purpose}-ca.key")), &key)?;
    }
    Ok(())
}

/// Parses a host that the API certificate can name.
pub(crate) fn parse_host(text: &str) -> Result<String, &'static str> {
    let host = text.trim_matches(['[', ']']);
    let is_wildcard = host.parse().is_ok_and(|ip: IpAddr| ip.is_unspecified());
    if is_wildcard || rustls::pki_types::ServerName::try_from(host).is_err() {
        return Err("expected a DNS name or IP address, without a port");
    }
    Ok(host.to_owned())
}

pub(crate) fn create(folder: &Path, names: &[String], out: &mut dyn Write) -> anyhow::Result<()> {
    create_authorities(folder)?;
    write_private(&folder.join("admin-token"), &admin_token()?)?;
    renew(folder, names, clock::now(), &mut std::io::sink())?;
    writeln!(out, "the authorities and the administrator's token are in {}", folder.display())?;
    Ok(())
}

pub(crate) fn admin_token() -> anyhow::Result<String> {
    wardmesh_query::access::draw("wma_").map_err(anyhow::Error::msg)
}

pub(crate) fn renew(
    folder: &Path,
    names: &[String],
    since: Timestamp,
    out: &mut dyn Write,
) -> anyhow::Result<()> {
    let file = |name: &str| folder.join(name);
    let files =
        AuthorityFiles { certificate: file("api-ca.pem"), key: file("api-ca.key"), trusted: None };
    let (certificate, key) = api(&Authority::load(&files)?, names, since)?;
    // A node that looks in between keeps what it has until both fit.
    // Both are written before either is replaced, so a full disk leaves the working pair.
    let draft = |text: String| {
        let mut draft = tempfile::NamedTempFile::new_in(folder)?;
        draft.as_file_mut().write_all(text.as_bytes())?;
        draft.as_file().sync_all().map(|()| draft)
    };
    let drafts =
        draft(key).and_then(|key| Ok([("api.key", key), ("api.pem", draft(certificate)?)]));
    for (name, draft) in drafts.with_context(|| format!("cannot write to {}", folder.display()))? {
        draft.persist(file(name)).with_context(|| file(name).display().to_string())?;
    }
    writeln!(out, "api.pem and api.key in {} are new", folder.display())?;
    Ok(())
}

fn secrets(
    (release, namespace): (&str, &str),
    names: &[String],
    api_only: bool,
    out: &mut dyn Write,
) -> anyhow::Result<()> {
    let mut secret = |name: &str, kind: &str, entries: &[(&str, &str)]| -> anyhow::Result<()> {
        writeln!(out, "---\napiVersion: v1\nkind: Secret\ntype: {kind}\nmetadata:")?;
        writeln!(out, "  name: {release}-{name}\n  namespace: {namespace}\nstringData:")?;
        for (key, text) in entries {
            writeln!(out, "  {key}: |")?;
            text.lines().try_for_each(|line| writeln!(out, "    {line}"))?;
        }
        Ok(())
    };
    let tls = "kubernetes.io/tls";
    let drawn = draw("wardmesh api")?;
    let (certificate, key) = api(&drawn.authority, names, clock::now())?;
    let entries = [("tls.crt", &*certificate), ("tls.key", &*key), ("ca.crt", &*drawn.certificate)];
    secret("api-tls", tls, &entries)?;
    if api_only {
        return Ok(());
    }
    for purpose in ["ingest", "raft"] {
        let Drawn { certificate, key, .. } = draw(&format!("{release} {purpose}"))?;
        secret(&format!("{purpose}-ca"), tls, &[("tls.crt", &certificate), ("tls.key", &key)])?;
    }
    secret("admin", "Opaque", &[("token", &admin_token()?)])
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn what_is_written_can_be_signed_by() {
        let above = tempfile::tempdir().unwrap();
        let folder = above.path().join("authority");
        create(&folder, &["localhost".to_owned()], &mut Vec::new()).unwrap();
        for purpose in ["ingest", "raft", "api"] {
            let file = |end: &str| folder.join(format!("{purpose}-ca.{end}"));
            let files =
                AuthorityFiles { certificate: file("pem"), key: file("key"), trusted: None };
            Authority::load(&files).unwrap();
        }
        let read = |name: &str| std::fs::read_to_string(folder.join(name)).unwrap();
        let (certificate, authority) = (read("api.pem"), read("api-ca.pem"));
        renew(&folder, &["agg-1.example.org".to_owned()], clock::now(), &mut Vec::new()).unwrap();
        assert_ne!(read("api.pem"), certificate);
        assert_eq!(read("api-ca.pem"), authority, "clients go on");
        assert!(read("admin-token").starts_with("wma_"));
        // Nobody's authorities are overwritten.
        create(&folder, &["localhost".to_owned()], &mut Vec::new()).unwrap_err();
    }
}
