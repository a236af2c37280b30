//! Backups in the age format (age-encryption.org/v1). The plain snapshot never reaches the backup's volume.

use std::fs::File;
use std::io::{self, BufReader, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use age::secrecy::ExposeSecret;
use age::{Decryptor, Encryptor, IdentityFile};
use anyhow::Context;
use tempfile::TempDir;
use wardmesh_node::backup::SideFile;

use crate::failure::Failure;

/// The start of the name of a decrypted copy's folder.
pub(crate) const COPY_PREFIX: &str = "decrypted-";

const PUBLIC_KEY: &str = "# public key: ";
const MAGIC: &[u8] = b"age-encryption.org/";
const ARMOR: &[u8] = b"-----BEGIN AGE ENCRYPTED FILE-----";

/// A public key, as `age-keygen` prints it.
#[derive(Clone, Debug)]
pub(crate) struct Recipient(String);

impl Recipient {
    #[expect(deprecated, reason = "age before 1.3 makes and reads only classic keys")]
    fn key(&self) -> Option<Box<dyn age::Recipient>> {
        let classic = self
            .0
            .parse::<age::x25519::Recipient>()
            .ok()
            .map(|key| Box::new(key) as Box<dyn age::Recipient>);
        classic.or_else(|| Some(Box::new(self.0.parse::<age::pq::Recipient>().ok()?)))
    }
}

impl std::fmt::Display for Recipient {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl FromStr for Recipient {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let recipient = Self(text.trim().to_owned());
        recipient
            .key()
            .map(|_| recipient)
            .ok_or("expected a public key such as age1…, which 'age-keygen -y FILE' prints")
    }
}

/// Parses a flag's [`Recipient`]. Unlike clap's own errors, its error does not quote the value, which may be a secret.
#[derive(Clone)]
pub(crate) struct RecipientParser;

impl clap::builder::TypedValueParser for RecipientParser {
    type Value = Recipient;

    fn parse_ref(
        &self,
        command: &clap::Command,
        flag: Option<&clap::Arg>,
        value: &std::ffi::OsStr,
    ) -> Result<Recipient, clap::Error> {
        value.to_string_lossy().parse().map_err(|cause| {
            let flag = flag.map(ToString::to_string).unwrap_or_default();
            command.clone().error(
                clap::error::ErrorKind::ValueValidation,
                format!("invalid value for '{flag}': {cause}"),
            )
        })
    }
}

/// A new private key's file, as `age-keygen` writes it, and its public key.
#[expect(deprecated, reason = "age before 1.3 reads only classic keys")]
pub(crate) fn new_key() -> (String, Recipient) {
    let key = age::x25519::Identity::generate();
    let public = key.to_public().to_string();
    (format!("{PUBLIC_KEY}{public}\n{}\n", key.to_string().expose_secret()), Recipient(public))
}

/// The public key in a file of [`new_key`].
pub(crate) fn public_key(file: &str) -> Option<Recipient> {
    file.lines().find_map(|line| line.strip_prefix(PUBLIC_KEY)?.parse().ok())
}

/// Lets `fill` write a file, through encryption if there are recipients.
pub(crate) fn write(
    file: &mut dyn Write,
    recipients: &[Recipient],
    fill: impl FnOnce(&mut dyn Write) -> Result<(), Failure>,
) -> Result<(), Failure> {
    if recipients.is_empty() {
        return fill(file);
    }
    let keys: Vec<_> = recipients.iter().filter_map(Recipient::key).collect();
    let encryptor = Encryptor::with_recipients(keys.iter().map(AsRef::as_ref))
        .context("cannot encrypt to these recipients")?;
    let mut encrypting = encryptor.wrap_output(file)?;
    fill(&mut encrypting)?;
    Ok(encrypting.finish().map(drop)?)
}

/// A backup that can be read. A decrypted copy is removed when this is dropped.
pub(crate) struct Opened {
    pub(crate) path: PathBuf,
    _copy: Option<TempDir>,
}

impl Opened {
    /// Decrypts an encrypted backup and its side files into a private folder in `scratch`.
    pub(crate) fn new(
        file: &Path,
        identity: Option<&Path>,
        scratch: &Path,
    ) -> Result<Self, Failure> {
        if !is_encrypted(file) {
            return Ok(Self { path: file.to_owned(), _copy: None });
        }
        let missing = || {
            Failure::Usage(format!(
                "{} is encrypted: name the private key's file with --identity",
                file.display()
            ))
        };
        let identity = identity.ok_or_else(missing)?;
        let folder = std::fs::create_dir_all(scratch).and_then(|()| {
            tempfile::Builder::new()
                .prefix(COPY_PREFIX)
                .permissions(PermissionsExt::from_mode(0o700))
                .tempdir_in(scratch)
        });
        let folder = folder.with_context(|| format!("cannot write to {}", scratch.display()))?;
        let path = folder.path().join("snapshot");
        let sides = SideFile::ALL.into_iter().map(|side| (side.path(file), side.path(&path)));
        let sides = sides.filter(|(own, _)| own.exists());
        for (from, to) in [(file.to_owned(), path.clone())].into_iter().chain(sides) {
            decrypt(&from, identity, &mut File::create(to)?).with_context(|| {
                format!("cannot decrypt {} with {}", from.display(), identity.display())
            })?;
        }
        Ok(Self { path, _copy: Some(folder) })
    }
}

/// A file that cannot be read counts as plain, so that its reader reports the cause.
fn is_encrypted(file: &Path) -> bool {
    let mut start = [0; MAGIC.len()];
    File::open(file).and_then(|mut file| file.read_exact(&mut start)).is_ok() && start == MAGIC
}

pub(crate) fn decrypt(from: &Path, identity: &Path, to: &mut dyn Write) -> anyhow::Result<()> {
    let text = std::fs::read(identity)?;
    anyhow::ensure!(
        !text.starts_with(MAGIC) && !text.starts_with(ARMOR),
        "a passphrase protects the key's file: run 'age -d -o key.txt {}', and give key.txt",
        identity.display()
    );
    let keys = IdentityFile::from_buffer(text.as_slice())?.into_identities()?;
    let decryptor = Decryptor::new_buffered(BufReader::new(File::open(from)?))?;
    let mut plain = decryptor.decrypt(keys.iter().map(|key| &**key as &dyn age::Identity))?;
    io::copy(&mut plain, to)?;
    Ok(())
}
