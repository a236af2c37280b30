//! Packs what the page of the API needs of Swagger UI: two files of twenty, a twentieth of the whole.

#![allow(clippy::print_stdout)]

use std::fs::File;
use std::io::{self, Cursor, Error};
use std::path::Path;

use flate2::{Compression, GzBuilder};
use utoipa_swagger_ui_vendored::SWAGGER_UI_VENDORED;

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let out = std::env::var_os("OUT_DIR").ok_or_else(|| Error::other("cargo names no OUT_DIR"))?;
    let mut archive = zip::ZipArchive::new(Cursor::new(SWAGGER_UI_VENDORED))?;
    for name in ["swagger-ui.css", "swagger-ui-bundle.js"] {
        let path = format!("/dist/{name}");
        let place =
            archive.file_names().flatten().find(|file| file.ends_with(&path)).map(String::from);
        let place = place.ok_or_else(|| Error::other(format!("Swagger UI has no {name}")))?;
        let packed = File::create(Path::new(&out).join(format!("{name}.gz")))?;
        // Without a time, so that two builds give the same bytes.
        let mut packed = GzBuilder::new().write(packed, Compression::best());
        io::copy(&mut archive.by_name(&place)?, &mut packed)?;
        packed.finish()?;
    }
    Ok(())
}
