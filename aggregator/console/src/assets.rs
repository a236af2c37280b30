//! The style sheet, script, icon and font. Their URLs carry a hash of the content, so browsers cache them for good.

use axum::Router;
use axum::routing::get;
use std::sync::LazyLock;

use axum::http::{Uri, header};
use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use crate::prelude::*;

pub(crate) const STYLES: &str = concat!(
    include_str!("../assets/base.css"),
    include_str!("../assets/layout.css"),
    include_str!("../assets/inventory.css"),
    include_str!("../assets/components.css"),
    include_str!("../assets/report.css"),
    include_str!("../assets/training.css"),
    include_str!("../assets/charts.css"),
    include_str!("../assets/workflows.css"),
    include_str!("../assets/policies.css"),
    include_str!("../assets/incident.css"),
    include_str!("../assets/manual.css"),
    include_str!("../assets/phone.css"),
    include_str!("../assets/lists.css"),
    include_str!("../assets/look-alikes.css"),
);

/// Runs before the body is parsed, so that the theme applies to the first paint.
const SCRIPT: &str = concat!(
    // Each file is one block, with names of its own.
    "'use strict';\n",
    include_str!("../assets/shell.js"),
    include_str!("../assets/forms.js"),
    include_str!("../assets/findings.js"),
    include_str!("../assets/suggestions.js"),
    include_str!("../assets/look-alikes.js"),
);

/// The downloaded report has [`STYLES`] alone, because it may load no font.
static SHEET: LazyLock<String> =
    LazyLock::new(|| [include_str!("../assets/fonts.css"), STYLES].concat());

static FILES: LazyLock<[(&str, &str, &[u8]); 5]> = LazyLock::new(|| {
    [
        ("console.css", "text/css; charset=utf-8", SHEET.as_bytes()),
        ("console.js", "text/javascript; charset=utf-8", SCRIPT.as_bytes()),
        ("icon.svg", "image/svg+xml", include_bytes!("../assets/icon.svg")),
        ("inter-latin.woff2", FONT, include_bytes!("../assets/inter-latin.woff2")),
        ("inter-latin-ext.woff2", FONT, include_bytes!("../assets/inter-latin-ext.woff2")),
    ]
});

/// A font's URL has no hash, so a changed font needs another name.
const FONT: &str = "font/woff2";

static VERSION: LazyLock<String> = LazyLock::new(|| {
    HEXLOWER.encode(&Sha256::digest(FILES.map(|(.., content)| content).concat())[..6])
});

pub(crate) fn url(name: &str) -> Link {
    Link::console("/assets").join(name).with("v", &*VERSION)
}

/// The files under `/console/assets`, which need no sign-in.
pub fn assets() -> Router {
    FILES.into_iter().fold(Router::new(), |router, (name, media_type, content)| {
        let serve = move |uri: Uri| async move {
            // During a rolling upgrade a node may be asked for another release's file.
            let is_current = media_type == FONT || Link::of(&uri) == url(name);
            let caching =
                if is_current { "public, max-age=31536000, immutable" } else { "no-store" };
            ([(header::CONTENT_TYPE, media_type), (header::CACHE_CONTROL, caching)], content)
        };
        router.route(url(name).path(), get(serve))
    })
}
