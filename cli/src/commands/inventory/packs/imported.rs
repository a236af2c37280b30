//! `wardmesh pack import`, `list` and `remove`: the packs that a cluster holds.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use wardmesh_common::text::visible;
use wardmesh_domain::state::resources::packs::Pack;
use wardmesh_inventory::classify::ImportedPack;

use crate::commands::prelude::*;
use crate::list;

const LIST: &[Column] = &[
    Column { heading: "NAME", cell: |pack| at(pack, "/name") },
    Column { heading: "FORMAT", cell: |pack| at(pack, "/format") },
    Column { heading: "RULES", cell: |pack| at(pack, "/rules") },
    Column { heading: "EXAMPLES", cell: |pack| at(pack, "/examples") },
    Column {
        heading: "WARNINGS",
        cell: |pack| pack["warnings"].as_array().map_or(0, Vec::len).to_string(),
    },
    Column { heading: "BY", cell: |pack| at(pack, "/by") },
    Column { heading: "AT", cell: |pack| at(pack, "/at") },
];

/// The columns before `BY`.
const IMPORTED: &[Column] = LIST.split_at(5).0;

const CHANGES: &[Column] = &[
    Column { heading: "PACK", cell: |change| at(change, "/pack") },
    Column { heading: "DEVICE", cell: |change| at(change, "/device") },
    Column { heading: "FIELD", cell: |change| at(change, "/field") },
    Column { heading: "BEFORE", cell: |change| at(change, "/before") },
    Column { heading: "AFTER", cell: |change| at(change, "/after") },
];

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Import fingerprint packs and reclassify known devices
    #[command(after_help = "Examples:\n  wardmesh pack import --dry-run hospital.toml\n  \
        wardmesh pack import recog/xml/*.xml\n\n\
        A pack replaces an imported pack of the same name. Nothing is imported if any\n\
        file is invalid. A dry run compares each file alone with the imported packs.")]
    Import {
        /// Import these TOML or Recog XML files
        #[arg(required = true)]
        files: Vec<PathBuf>,
        /// Name the pack (default: the file name without its extension)
        #[arg(long)]
        name: Option<String>,
        /// List the devices that would change, without importing
        #[arg(long)]
        dry_run: bool,
    },
    /// List imported fingerprint packs
    #[command(after_help = "Example:\n  wardmesh pack list -o json | jq '.[].warnings'")]
    List,
    /// Remove an imported pack and reclassify known devices
    #[command(after_help = "Example:\n  wardmesh pack remove --dry-run hospital")]
    Remove {
        /// Select the pack by name, as shown by `pack list`
        name: String,
        /// List the devices that would change, without removing
        #[arg(long)]
        dry_run: bool,
    },
}

pub(super) fn run(verb: &Verb, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
    match verb {
        Verb::List => list::print_all(access, "/api/v1/packs", LIST, out),
        Verb::Import { files, name, dry_run } => {
            import(access, read_all(files, name.as_deref())?, *dry_run, out)
        }
        Verb::Remove { name, dry_run } => {
            let path = format!("/api/v1/packs/{}", segment(name));
            let answer = access.client().delete(&path, &[("dry_run", dry_run.to_string())])?;
            if *dry_run {
                let mut lister = Lister::new(access.output, CHANGES, out);
                lister.page(changes(name, &answer["preview"]))?;
                lister.finish()?;
            }
            Ok(())
        }
    }
}

/// A valid pack's media type and text, by name.
type Packs = BTreeMap<String, (&'static str, String)>;

fn read_all(files: &[PathBuf], name: Option<&str>) -> Result<Packs, Failure> {
    let mut packs = Packs::new();
    for file in files {
        read(file, crate::input::text(file)?, name, &mut packs)
            .map_err(|cause| Failure::unreadable(file.display(), &cause))?;
    }
    Ok(packs)
}

fn read(file: &Path, text: String, name: Option<&str>, packs: &mut Packs) -> Result<(), String> {
    let compiled = ImportedPack::compile("", &text).map_err(|cause| cause.to_string())?;
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    let Pack { name, text, .. } = Pack::new(name.unwrap_or(&stem).to_owned(), text)
        .map_err(|cause| format!("{cause}: set one with --name"))?;
    if packs.contains_key(&name) {
        return Err(format!(
            "two files would be the pack '{name}': import each with its own --name"
        ));
    }
    let kind = if compiled.format() == "toml" { "application/toml" } else { "application/xml" };
    packs.insert(name, (kind, text));
    Ok(())
}

fn import(
    access: &Access,
    packs: Packs,
    dry_run: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let (client, mut rows) = (access.client(), Vec::new());
    let sent = packs.into_iter().try_for_each(|(name, (kind, text))| {
        let path = format!("/api/v1/packs/{}?dry_run={dry_run}", segment(&name));
        let answer = client.put_text(&path, kind, text)?;
        for warning in answer["pack"]["warnings"].as_array().into_iter().flatten() {
            note(&format!("warning: {name}: {}", visible(&output::text(warning))));
        }
        rows.extend(if dry_run {
            changes(&name, &answer["preview"])
        } else {
            vec![answer["pack"].clone()]
        });
        Ok(())
    });
    // After a failure, the rows show which packs were imported.
    if sent.is_ok() || !rows.is_empty() {
        let mut lister = Lister::new(access.output, if dry_run { CHANGES } else { IMPORTED }, out);
        lister.page(rows)?;
        lister.finish()?;
    }
    sent
}

/// The rows of a dry run. Its totals go to standard error.
fn changes(pack: &str, preview: &Value) -> Vec<Value> {
    let [changed, examined, listed] =
        ["/changed", "/examined", "/listed"].map(|count| at(preview, count));
    note(&format!("{pack}: {changed} of {examined} devices would change"));
    if preview["complete"] == false {
        note("note: the dry run reached its time limit; the other devices were not examined");
    }
    if listed != changed {
        note(&format!("note: only the first {listed} devices are listed"));
    }
    let mut rows = preview["changes"].as_array().cloned().unwrap_or_default();
    for row in rows.iter_mut().filter_map(Value::as_object_mut) {
        row.insert("pack".to_owned(), pack.into());
    }
    rows
}
