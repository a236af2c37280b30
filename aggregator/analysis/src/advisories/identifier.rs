//! Package URLs and CPE names.

/// A purl or CPE name, split into the package and its version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Identifier {
    /// `pkg:maven/org.example/parser` or `cpe:example:parser`, in lower case.
    pub(crate) package: String,
    pub(crate) version: Option<String>,
}

impl Identifier {
    pub(crate) fn read(text: &str) -> Option<Self> {
        let (package, version) = if text.starts_with("pkg:") {
            let path = text.split(['?', '#']).next()?;
            let versioned = path.rsplit_once('@').filter(|(_, version)| !version.contains('/'));
            let (package, version) = versioned.unwrap_or((path, ""));
            (package.replace("%40", "@"), version.replace("%2B", "+"))
        } else {
            let fields = text.strip_prefix("cpe:2.3:").or_else(|| text.strip_prefix("cpe:/"))?;
            let mut fields = fields.split(':').skip(1);
            let (vendor, product) = (fields.next()?, fields.next().filter(|name| *name != "*")?);
            (format!("cpe:{vendor}:{product}"), fields.next().unwrap_or_default().replace('\\', ""))
        };
        let version = Some(version).filter(|version| !matches!(version.as_str(), "" | "*" | "-"));
        Some(Self { package: package.to_lowercase(), version })
    }

    /// The last segment of the package.
    pub(crate) fn name(&self) -> &str {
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
}
