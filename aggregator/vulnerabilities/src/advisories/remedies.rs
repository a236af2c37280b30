//! Reads whether an advisory's remedies offer a version as the fix. In doubt they do not, and the action quotes them instead.

use std::cmp::Ordering;

use wardmesh_domain::state::vulnerabilities::publications::Remediation;
use wardmesh_inventory::version::{Relation, Version};
use wardmesh_inventory::words::is_among;

/// Words of a sentence about a version that cannot be installed yet.
const NOT_YET: &str = "no not yet will planned plans scheduled upcoming future expected pending";

/// Words before a version that only ends the affected ones.
const BEFORE: &str = "before below prior than until earlier under";

/// Words that may stand between those and the version.
const FILLERS: &str = "to version release firmware software";

/// Whether a remedy is the vendor's fix, or names the version as one that can be installed.
pub fn offer(remedies: &[&Remediation], version: &str) -> bool {
    let version = Version::read(version);
    remedies.iter().any(|remedy| match remedy.category.as_str() {
        "vendor_fix" => true,
        "none_available" | "no_fix_planned" | "fix_planned" => false,
        _ => {
            let text = remedy.details.to_lowercase();
            let mut sentences = text.split(['\n', ';']).flat_map(|line| line.split(". "));
            version.as_ref().is_some_and(|version| sentences.any(|one| offers(one, version)))
        }
    })
}

fn offers(sentence: &str, version: &Version) -> bool {
    let words = sentence.split([' ', ',', ':', '(', ')']).map(|word| word.trim_end_matches('.'));
    let words = Vec::from_iter(words.filter(|word| !word.is_empty() && !is_among(word, FILLERS)));
    let is_version = |word: &str| {
        let relation = Version::read(word).map(|named| named.relation(version));
        !word.starts_with('<')
            && matches!(relation, Some(Relation::Ordered(Ordering::Equal) | Relation::Finer))
    };
    let is_bound =
        |at: usize| words[..at].last().is_some_and(|word| *word == "<" || is_among(word, BEFORE));
    !words.iter().any(|word| is_among(word, NOT_YET))
        && (0..words.len()).any(|at| is_version(words[at]) && !is_bound(at))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bound_is_a_fix_only_if_a_remedy_offers_it() {
        for (category, details, is_offered) in [
            ("mitigation", "Update to 2.5.", true),
            ("mitigation", "Isolate the device. Version V2.5 corrects this", true),
            ("mitigation", "Devices before 2.5 must be updated to 2.5", true),
            ("vendor_fix", "Call your service engineer", true),
            ("mitigation", "No update exists yet", false),
            ("mitigation", "Change the Wi-Fi key", false),
            ("mitigation", "Isolate all versions prior to version 2.5", false),
            ("mitigation", "Isolate versions <2.5", false),
            ("mitigation", "This will be corrected in 2.5", false),
            ("mitigation", "Update to 12.5", false),
            ("none_available", "Wait for 2.5", false),
        ] {
            let remedy =
                Remediation { category: category.into(), details: details.into(), url: None };
            assert_eq!(offer(&[&remedy], "2.5"), is_offered, "{details}");
        }
    }
}
