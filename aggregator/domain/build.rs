//! Packs the IEEE registry of `oui-data` for `state/inventory/oui/built_in.rs`, in a fifth of that crate's size.

#![allow(clippy::print_stdout)]

use std::collections::{BTreeMap, HashMap};
use std::error::Error;
use std::path::PathBuf;

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=build.rs");
    let blocks: BTreeMap<_, _> =
        oui_data::OUI_ENTRIES.values().map(|one| (one.oui(), one.organization())).collect();
    let mut rows = Vec::new();
    let mut names = String::new();
    let mut starts = HashMap::new();
    for (digits, name) in blocks {
        let start = *starts.entry(name).or_insert_with(|| {
            names.push_str(name);
            names.len() - name.len()
        });
        rows.extend(<[u8; 9]>::try_from(format!("{digits:9}").as_bytes())?);
        rows.extend(u32::try_from(start)?.to_le_bytes());
        rows.push(u8::try_from(name.len())?);
    }
    let out = PathBuf::from(std::env::var_os("OUT_DIR").ok_or("cargo names no OUT_DIR")?);
    std::fs::write(out.join("oui-rows"), rows)?;
    std::fs::write(out.join("oui-names"), names)?;
    Ok(())
}
