//! Package URLs and CPE names, and the keys under which CVE records list products.

use std::borrow::Cow;

use packageurl::PackageUrl;
use wardmesh_domain::state::vulnerabilities::records::{Form, ProductKind, Span};

use super::records::products::NAME_BYTES_MAX;
use super::records::span;

/// Namespaces under which tools write the same distribution.
const NAMESPACES: [(&str, &str); 5] = [
    ("rhel", "redhat"),
    ("alma", "almalinux"),
    ("rocky-linux", "rocky"),
    ("rockylinux", "rocky"),
    ("sles", "suse"),
];

/// The code names of Debian and Ubuntu, which some SBOM tools give as the release.
const CODE_NAMES: [(&str, &str); 12] = [
    ("jessie", "8"),
    ("stretch", "9"),
    ("buster", "10"),
    ("bullseye", "11"),
    ("bookworm", "12"),
    ("trixie", "13"),
    ("trusty", "14.04"),
    ("xenial", "16.04"),
    ("bionic", "18.04"),
    ("focal", "20.04"),
    ("jammy", "22.04"),
    ("noble", "24.04"),
];

/// A purl or CPE name, split into the package and its version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Identifier {
    /// `pkg:maven/org.example/parser` or `cpe:example:parser`, in lower case.
    pub(crate) package: String,
    pub version: Option<String>,
    /// The release of a distribution, such as `12` or `3.17.2`.
    pub release: Option<String>,
    pub(crate) epoch: Option<String>,
    /// The source package of a binary one, and its version if that differs.
    pub source: Option<(String, Option<String>)>,
}

impl Identifier {
    pub fn read(text: &str) -> Option<Self> {
        if !text.starts_with("pkg:") {
            let cpe = Cpe::read(text)?;
            let update = Some(&*cpe.update).filter(|update| !matches!(*update, "" | "*" | "-"));
            let version = Some(&*cpe.version).filter(|one| !matches!(*one, "" | "*" | "-"));
            let version =
                version.map(|one| update.map_or(one.to_owned(), |more| format!("{one} {more}")));
            return Some(Self { package: cpe.key(), version, ..Self::default() });
        }
        // Some tools leave the `@` of an npm scope unescaped.
        let purl: PackageUrl<'_> = text.replacen("/@", "/%40", 1).parse().ok()?;
        let namespace = purl.namespace().map(|written| {
            let known = NAMESPACES.iter().find(|(alias, _)| alias.eq_ignore_ascii_case(written));
            format!("{}/", known.map_or(written, |(_, name)| name))
        });
        let start = format!("pkg:{}/{}", purl.ty(), namespace.unwrap_or_default()).to_lowercase();
        let name = match purl.ty() {
            "pypi" => purl.name().replace(['_', '.'], "-"),
            _ => purl.name().to_owned(),
        };
        let qualifier = |name: &str| purl.qualifiers().get(name).map(|value| value.to_lowercase());
        let source = qualifier("upstream").map(|upstream| {
            let (name, version) = source_package(&upstream);
            (format!("{start}{name}"), version.map(str::to_owned))
        });
        Some(Self {
            package: format!("{start}{}", name.to_lowercase()),
            version: purl.version().filter(|one| !matches!(*one, "" | "*")).map(str::to_owned),
            release: qualifier("distro")
                .or_else(|| qualifier("os_version"))
                .and_then(|one| release(&one)),
            epoch: qualifier("epoch"),
            source,
        })
    }

    /// The last segment of the package.
    pub fn name(&self) -> &str {
        self.package.rsplit(['/', ':']).next().unwrap_or_default()
    }

    /// Whether this is a language's package. Generic and distribution packages repackage a product of the same name.
    pub(crate) fn is_language_package(&self) -> bool {
        let kind = self.package.strip_prefix("pkg:").and_then(|rest| rest.split('/').next());
        matches!(
            kind,
            Some("cargo" | "composer" | "gem" | "golang" | "maven" | "npm" | "nuget" | "pypi")
        )
    }

    /// Whether a key names the package of a Linux distribution.
    pub(crate) fn is_distributed(key: &str) -> bool {
        ["pkg:deb/", "pkg:rpm/", "pkg:apk/"].iter().any(|start| key.starts_with(start))
    }
}

/// Splits `openssl@3.0.11-1` and `openssl-1.1.1k-7.el8.src.rpm`.
fn source_package(upstream: &str) -> (&str, Option<&str>) {
    match (upstream.strip_suffix(".src.rpm"), upstream.split_once('@')) {
        (Some(file), _) => (file.rsplitn(3, '-').last().unwrap_or(file), None),
        (None, Some((name, version))) => (name, Some(version)),
        (None, None) => (upstream, None),
    }
}

/// The number in `debian-12`, `alpine-3.17.2` or `bookworm`.
fn release(distro: &str) -> Option<String> {
    let named =
        CODE_NAMES.iter().find(|(name, _)| distro.contains(name)).map(|(_, number)| *number);
    let number = distro.trim_start_matches(|c: char| !c.is_ascii_digit());
    let number = number.split(|c: char| !c.is_ascii_digit() && c != '.').next();
    number.filter(|number| !number.is_empty()).or(named).map(str::to_owned)
}

/// The key of a product that has a name and no identifier.
pub(crate) fn named_key(vendor: &str, product: &str) -> String {
    format!("name:{:.200}:{product:.1000}", vendor.replace(':', " "))
}

/// The vendor and product in a CPE key or a named key.
pub(crate) fn split_key(key: &str) -> Option<(&str, &str)> {
    key.strip_prefix("cpe:").or_else(|| key.strip_prefix("name:"))?.split_once(':')
}

/// A key's name as people write it, and without the word that tells firmware from its hardware.
pub(crate) fn spelled(name: &str) -> String {
    name.replace('_', " ").replace(" firmware", "").trim().to_owned()
}

/// The name by which a model is linked to a product: `cisco:ip phone 7841`. `None` if a part is missing, or it is too long.
pub(crate) fn product_name(vendor: &str, name: &str) -> Option<String> {
    let parts = [vendor.replace(['_', ':'], " ").trim().to_owned(), spelled(name)];
    let is_named = |part: &String| part.contains(char::is_alphanumeric) && part != "n/a";
    let product = parts.iter().all(is_named).then(|| parts.join(":").to_lowercase());
    product.filter(|product| product.len() <= NAME_BYTES_MAX)
}

/// The vendor and the name in a [`product_name`].
pub(crate) fn split_product(product: &str) -> (&str, &str) {
    product.split_once(':').unwrap_or(("", product))
}

/// A CPE name in the formatted string binding of version 2.3 or the URI binding of 2.2 (NIST IR 7695).
pub(crate) struct Cpe<'a> {
    pub(crate) kind: ProductKind,
    vendor: Cow<'a, str>,
    product: Cow<'a, str>,
    version: Cow<'a, str>,
    update: Cow<'a, str>,
    target: Cow<'a, str>,
}

impl<'a> Cpe<'a> {
    pub(crate) fn read(text: &'a str) -> Option<Self> {
        let rest = text.strip_prefix("cpe:2.3:").or_else(|| text.strip_prefix("cpe:/"))?;
        let mut is_escaped = false;
        let fields = rest.split(move |c: char| {
            let is_separator = c == ':' && !is_escaped;
            is_escaped = c == '\\' && !is_escaped;
            is_separator
        });
        let mut fields = fields.map(|field| match field.contains(['\\', '%']) {
            true => Cow::Owned(
                field.replace('\\', "").replace("%28", "(").replace("%29", ")").replace("%2f", "/"),
            ),
            false => Cow::Borrowed(field),
        });
        let kind = match &*fields.next()? {
            "o" => ProductKind::OperatingSystem,
            "h" => ProductKind::Hardware,
            _ => ProductKind::Application,
        };
        let (vendor, product) = (fields.next()?, fields.next().filter(|name| name != "*")?);
        let mut next = |skipped| fields.nth(skipped).unwrap_or_default();
        Some(Self { kind, vendor, product, version: next(0), update: next(0), target: next(3) })
    }

    pub(crate) fn key(&self) -> String {
        ["cpe", &self.vendor, &self.product].join(":").to_lowercase()
    }

    /// The software that the product runs in, such as `wordpress`; empty for any.
    pub(crate) fn target(&self) -> &str {
        if matches!(&*self.target, "*" | "-") { "" } else { &self.target }
    }

    /// Its version, `-` if it has none, or all versions.
    pub(crate) fn span(&self) -> Span {
        let update = if matches!(&*self.update, "*" | "-") { "" } else { &self.update };
        match (&*self.version, update) {
            ("" | "*", "") => span(Form::FromBefore, "", ""),
            ("" | "*", update) => span(Form::Exact, "-", update),
            (version, update) => span(Form::Exact, version, update),
        }
    }
}
