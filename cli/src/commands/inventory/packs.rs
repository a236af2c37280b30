//! `wardmesh pack`: fingerprint packs and the OUI registry.

use std::path::PathBuf;

use wardmesh_common::text::visible;
use wardmesh_domain::packs::{self, Proof};
use wardmesh_inventory::classify::ImportedPack;

use crate::commands::prelude::*;
use crate::table_import::{self, TableOptions};

mod imported;

const TESTED: &[Column] = &[
    Column { heading: "PACK", cell: |pack| at(pack, "/pack") },
    Column { heading: "RIGHT", cell: |pack| at(pack, "/right") },
    Column {
        heading: "WRONG",
        cell: |pack| pack["wrong"].as_array().map_or(0, Vec::len).to_string(),
    },
    Column {
        heading: "FIRST",
        cell: |pack| pack["wrong"].get(0).map(output::text).unwrap_or_default(),
    },
];

/// Import and test fingerprint packs, and update the IEEE OUI registry
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh pack import --dry-run hospital.toml\n  \
    wardmesh pack test\n  \
    wardmesh pack registry oui.csv mam.csv oui36.csv")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    #[command(flatten)]
    Imported(imported::Verb),
    /// Test fingerprint packs against their examples, without a cluster
    #[command(after_help = "Examples:\n  \
        wardmesh pack test                          # built-in packs\n  \
        wardmesh pack test aggregator/packs/devices.toml\n  \
        wardmesh pack test recog/xml/ssh_banners.xml -o json | jq '.[].wrong'")]
    Test {
        /// Test these TOML or Recog XML packs (default: the built-in packs)
        files: Vec<PathBuf>,
    },
    /// Import the IEEE OUI registry, which maps MAC addresses to vendors
    #[command(after_help = "Example:\n  wardmesh pack registry oui.csv mam.csv oui36.csv\n\n\
        Download the CSV files from https://standards-oui.ieee.org/.\n\
        Vendors update within minutes. OUIs missing from the files are unchanged.")]
    Registry {
        #[command(flatten)]
        table: TableOptions,
        /// Import these MA-L, MA-M or MA-S CSV files
        #[arg(required = true)]
        files: Vec<PathBuf>,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of a pack or file, of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    match &args.verb {
        Verb::Imported(verb) => imported::run(verb, access, out),
        Verb::Test { files } => {
            let proofs = if files.is_empty() { built_in() } else { read(files) }?;
            let mut lister = Lister::new(access.output, TESTED, out);
            lister.page(proofs.iter().map(view).collect())?;
            lister.finish()?;
            match proofs.iter().map(|(_, proof)| proof.wrong.len()).sum::<usize>() {
                0 => Ok(()),
                wrong => Err(Failure::Partial(format!("{wrong} are wrong: see -o json"))),
            }
        }
        Verb::Registry { files, table } => files.iter().try_for_each(|file| {
            let post = |path: &str, kind, bytes| access.client().post_bytes(path, kind, bytes);
            let answer = table.upload(file, ("/api/v1/registry/import", Vec::new()), post)?;
            table_import::print(answer, access.output, out)
        }),
    }
}

fn view((name, proof): &(String, Proof)) -> Value {
    json!({"pack": name, "right": proof.right, "wrong": proof.wrong})
}

fn built_in() -> Result<Vec<(String, Proof)>, Failure> {
    let all = packs::all().map(|(name, text)| {
        let proof = packs::prove(text.as_bytes(), |_| None)
            .map_err(|cause| Failure::unreadable(name, &cause))?;
        Ok((name.to_owned(), proof))
    });
    all.collect()
}

fn read(files: &[PathBuf]) -> Result<Vec<(String, Proof)>, Failure> {
    let all = files.iter().map(|file| {
        let name = file.display().to_string();
        // Long examples lie in a folder beside the file, which is called like it.
        let load = |example: &str| std::fs::read(file.with_extension("").join(example)).ok();
        let bytes = crate::input::read(file)?;
        let compiled = str::from_utf8(&bytes).map(|text| ImportedPack::compile(&name, text));
        for warning in compiled.iter().flatten().flat_map(ImportedPack::warnings) {
            note(&visible(&format!("warning: {name}: {warning}")));
        }
        // Format version 2 is tested by compiling it.
        let proof = packs::prove(&bytes, load)
            .or_else(|cause| {
                let pack = compiled.map_err(|_| cause)?.map_err(|cause| cause.to_string())?;
                Ok::<_, String>(Proof { right: pack.examples(), wrong: Vec::new() })
            })
            .map_err(|cause| Failure::unreadable(&name, &cause))?;
        Ok((name, proof))
    });
    all.collect()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn test(line: &str) -> (Result<(), Failure>, String) {
        let mut out = Vec::new();
        let done = crate::testing::run_line(line.split(' '), &mut out);
        (done, String::from_utf8(out).unwrap())
    }

    #[test]
    fn packs_are_tried_and_faults_told() {
        let (done, told) = test("wardmesh pack test");
        assert!(done.is_ok() && told.contains("devices"), "{told}");
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("own.toml");
        let pack = "version = 1\n[[attribute]]\nkey = 'dhcp.hostname'\n[[attribute.means]]\n\
            field = 'class'\nweight = 300\nsource = 'our names'\nbegins = { PUMP = 'infusion-pump' }\n\
            examples = { PUMP-7 = 'infusion-pump', BED-1 = 'bed' }";
        std::fs::write(&file, pack).unwrap();
        let (done, told) = test(&format!("wardmesh pack test {} -o json", file.display()));
        assert_eq!(done.unwrap_err().exit() as u8, 8);
        assert!(told.contains("'BED-1' means '' and not 'bed'"), "{told}");
        std::fs::write(&file, "version = 9").unwrap();
        let (done, _) = test(&format!("wardmesh pack test {}", file.display()));
        assert!(done.unwrap_err().to_string().contains("version 9"));
    }
}
