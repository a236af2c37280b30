//! `wardmesh advisories`: imports, updates and lists vulnerability advisories.

pub(super) mod bulk;
pub mod files;
mod letter;
mod saved;
mod summary;
#[cfg(test)]
mod tests;
mod update;
mod upload;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use wardmesh_domain::advisory::Document;
use wardmesh_domain::state::vulnerabilities::advisories::Notice;
use wardmesh_vulnerabilities::advisories::records::archive::Item;
use wardmesh_vulnerabilities::advisories::records::sweep::Sweep;
use wardmesh_vulnerabilities::advisories::{self, Coverage};
use wardmesh_vulnerabilities::feeds;

use crate::commands::prelude::*;
use crate::commands::vulnerabilities::exposures;
use crate::list;
pub(crate) use update::Update;
use upload::is_beside;
pub(crate) use upload::{Options, upload};

const LIST: &[Column] = &[
    Column { heading: "ADVISORY", cell: |one| at(one, "/id") },
    Column { heading: "CVES", cell: |one| count(one, "/cves") },
    Column { heading: "EXPLOITED", cell: |one| count(one, "/known_exploited") },
    Column { heading: "PRODUCTS", cell: |one| at(one, "/products") },
    Column { heading: "IMPORTED", cell: |one| at(one, "/imported_at") },
    Column { heading: "TITLE", cell: |one| at(one, "/title") },
    Column { heading: "CVSS", cell: |one| at(one, "/cvss") },
];

fn count(item: &Value, list: &str) -> String {
    item.pointer(list).and_then(Value::as_array).map_or(0, Vec::len).to_string()
}

/// Import and list vulnerability advisories (CSAF, NVD, OSV, KEV, EPSS)
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh advisories import csaf/ known_exploited_vulnerabilities.json\n  \
    wardmesh advisories list\n  \
    wardmesh list exposures --filter state:affected")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Import CSAF advisories, CVE records (NVD, CVE JSON 5, OSV), KEV and EPSS
    #[command(after_help = "Examples:\n  \
        wardmesh advisories import csaf/ known_exploited_vulnerabilities.json epss_scores-current.csv.gz\n  \
        wardmesh advisories import nvdcve-2.0-2025.json.gz osv/Maven/all.zip CVE-2024-6387.json\n  \
        wardmesh advisories import --dry-run -o json icsma-22-174-01.json | jq .unclear\n\n\
        Use this for vendors' files and air-gapped sites; `advisories update` downloads.\n\
        A document replaces an earlier import with the same ID. If a .sha512 file\n\
        accompanies a document, the checksum must match.\n\
        Of feeds and archives, only CVEs in KEV or about products of the inventory or\n\
        the catalogue are stored, so import equipment lists and SBOMs first.")]
    Import {
        /// Report what the documents contain and can match, without a cluster
        #[arg(long)]
        dry_run: bool,
        /// Replace KEV or EPSS data even with an older version
        #[arg(long)]
        force: bool,
        /// Store every CVE record of feeds and archives
        #[arg(long)]
        all: bool,
        /// Import these files or directories
        #[arg(required = true)]
        paths: Vec<PathBuf>,
    },
    /// Download and import the changes in CSAF, KEV, EPSS, NVD, OSV and FDA recalls
    #[command(after_help = "Examples:\n  wardmesh advisories update\n  \
        wardmesh advisories update --save feeds/    # for an air-gapped site\n\n\
        Contacts github.com, codeload.github.com, www.cisa.gov, epss.empiricalsecurity.com,\n\
        nvd.nist.gov, storage.googleapis.com and api.fda.gov unless a URL is given.\n\
        Records are filtered locally. Honours HTTPS_PROXY, HTTP_PROXY, ALL_PROXY and NO_PROXY.\n\
        Exits with 8 if some files failed, and with 7 if none could be fetched.")]
    Update(Box<Update>),
    /// Record a vendor's letter about a vulnerability that has no advisory
    Add(Box<letter::Letter>),
    /// List imported advisories
    #[command(after_help = "Examples:\n  wardmesh advisories list\n  \
        wardmesh advisories list -o json | jq '.[] | select(.known_exploited != [])'")]
    List {
        /// Find advisories by CVE, ID, title, vendor or product
        #[arg(long, value_name = "TEXT")]
        search: Option<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Show an advisory with its products, scores and remediations
    #[command(after_help = "Example:\n  wardmesh advisories get ICSMA-22-174-01")]
    Get {
        /// Select the advisory by its ID or a CVE
        id: String,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the files, of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    match &args.verb {
        Verb::Import { dry_run: true, paths, .. } => look(paths, access, out),
        Verb::Import { dry_run: false, force, all, paths } => {
            import(paths, Options { force: *force, all: *all }, access, out)
        }
        Verb::Add(letter) => letter.run(access, out),
        Verb::Update(update) => update.run(access, out),
        Verb::List { search, limit } => exposures::print(
            access,
            ("/api/v1/advisories", list::query([("q", search)])),
            *limit,
            LIST,
            out,
        ),
        Verb::Get { id } => {
            let path = format!("/api/v1/advisories/{}", segment(id));
            let advisory = access.client().get(&path, &[])?;
            match access.output == Format::Table {
                true => Ok(summary::print(&advisory, out)?),
                false => Ok(output::thing(&advisory, access.output, out)?),
            }
        }
    }
}

fn import(
    paths: &[PathBuf],
    options: Options,
    access: &Access,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let uploaded = upload(paths, &access.client(), options)?;
    output::thing(&json!(uploaded), access.output, out)?;
    partial(uploaded.refused.len())
}

fn refusal(path: &Path, reason: String) -> Value {
    json!({"file": path.display().to_string(), "reason": format!("{reason:.600}")})
}

fn partial(refused: usize) -> Result<(), Failure> {
    match refused {
        0 => Ok(()),
        count => Err(Failure::Partial(format!("{count} files were not read: see refused"))),
    }
}

/// Says what is in the documents.
fn look(paths: &[PathBuf], access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
    let mut summary = Summary::default();
    for path in files::documents(paths)? {
        if files::is_bulk(&path) {
            let causes = summary.read_bulk(&path)?;
            summary.refused.extend(causes.into_iter().map(|cause| refusal(&path, cause)));
            continue;
        }
        let bytes = files::read(&path);
        if bytes.as_ref().is_ok_and(|bytes| is_beside(paths, &path, bytes)) {
            summary.beside += 1;
            continue;
        }
        if let Err(cause) = bytes.and_then(|bytes| summary.read(&bytes)) {
            summary.refused.push(refusal(&path, format!("{cause:#}")));
        }
    }
    output::thing(&summary.value(), access.output, out)?;
    partial(summary.refused.len())
}

/// What was in the documents, and what nobody can match.
#[derive(Debug, Default)]
struct Summary {
    documents: usize,
    /// Records of NVD, the CVE List and OSV.
    records: Option<u64>,
    cves: BTreeSet<String>,
    /// Those that are used in attacks, of whatever product.
    exploited: BTreeSet<String>,
    /// Vulnerabilities with a score.
    scored: usize,
    /// Products with bounds, with versions by name, and with all of theirs.
    comparator: usize,
    list: usize,
    all: usize,
    /// Products whose versions are not understood, each with what is written there.
    unclear: Vec<Value>,
    /// Files that publishers put beside their documents, such as feeds.
    beside: usize,
    refused: Vec<Value>,
}

impl Summary {
    fn read(&mut self, bytes: &[u8]) -> anyhow::Result<()> {
        match feeds::read(bytes)? {
            Some(Document::KnownExploited(known)) => self.exploited.extend(known.cves),
            Some(Document::Scored(scored)) => {
                self.scored += scored.years.values().map(Vec::len).sum::<usize>()
            }
            _ => self.add(&advisories::read(bytes)?.publication.notice),
        }
        Ok(())
    }

    /// Returns the faults of an archive or a file of CVE records.
    fn read_bulk(&mut self, path: &Path) -> Result<Vec<String>, Failure> {
        let mut file = std::fs::File::open(path)
            .map_err(|cause| Failure::unreadable(path.display(), &cause))?;
        let (mut sweep, mut faults) = (
            Sweep::default(),
            Vec::from_iter(files::verify_stream(path).err().map(|cause| cause.to_string())),
        );
        let walked = bulk::walk(&mut file, &mut |item| {
            match &item {
                Item::Document { bytes, .. } if feeds::is_unrelated(bytes) => self.beside += 1,
                Item::Document { name, bytes } => {
                    faults.extend(self.read(bytes).err().map(|cause| format!("{name}: {cause:#}")))
                }
                _ => self
                    .cves
                    .extend(sweep.take(&item, |_| true).into_iter().flat_map(|record| record.cves)),
            }
            Ok(())
        })?;
        *self.records.get_or_insert(0) += sweep.kept;
        Ok(faults.into_iter().chain(sweep.reasons).chain(walked.err()).collect())
    }

    fn add(&mut self, advisory: &Notice) {
        self.documents += 1;
        self.cves.extend(advisory.cves.iter().cloned());
        for product in &advisory.products {
            match advisories::coverage(product) {
                Coverage::Comparator => self.comparator += 1,
                Coverage::List => self.list += 1,
                Coverage::All => self.all += 1,
                _ => self.unclear.push(json!({
                    "advisory": advisory.id,
                    "vendor": &*product.vendor,
                    "product": &*product.name,
                    "versions": &*product.versions,
                })),
            }
        }
    }

    /// `leaves` are products with their versions, as CSAF's tree ends in them.
    fn value(&self) -> Value {
        let unclear = self.unclear.len();
        let mut value = json!({
            "documents": self.documents,
            "leaves": self.comparator + self.list + self.all + unclear,
            "comparator": self.comparator,
            "list": self.list,
            "all": self.all,
            "not_understood": unclear,
            "cves": self.cves.len(),
            "scored": self.scored,
            "known_exploited": self.cves.intersection(&self.exploited).collect::<Vec<_>>(),
            "unclear": self.unclear,
            "beside": self.beside,
            "refused": self.refused,
        });
        self.records.into_iter().for_each(|count| value["records"] = count.into());
        value
    }
}
