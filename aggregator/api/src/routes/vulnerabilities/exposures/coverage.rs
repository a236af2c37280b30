//! Works out the coverage of an answer about exposures.

use wardmesh_model::vulnerabilities::coverage::CoverageView;
use wardmesh_vulnerabilities::exposures::{Assessed, Coverage, Question, Selection, Survey};

use crate::access::principal::Principal;
use crate::http::coverage::coverage_view;
use crate::routes::prelude::*;

/// Products that a note names. It counts the others.
const PRODUCTS_MAX: usize = 8;

pub(crate) fn coverage(
    api: &Api,
    principal: &Principal,
    survey: &Survey,
    selection: &Selection,
) -> CoverageView {
    let (current, warnings) = {
        let view = api.view_of(principal);
        (view.current_feeds(), view.feed_warnings())
    };
    let questions: Vec<_> = selection
        .advisories
        .iter()
        .map(|id| Question::within(&survey.catalogue, id, principal.sites.as_deref()))
        .collect();
    let mut view = coverage_view(&survey.coverage(selection, &questions, current), warnings);
    let notes = selection.advisories.iter().zip(&questions).flat_map(|(id, question)| {
        notes(id, question, api.view_of(principal).was_filtered_out(id))
    });
    view.notes = notes.collect();
    view
}

pub(super) fn of_equipment(
    api: &Api,
    principal: &Principal,
    assessed: &Assessed<'_>,
) -> CoverageView {
    let (view, mut coverage) = (api.view_of(principal), Coverage::default());
    coverage.add(assessed.checked(view.current_feeds()), 1);
    let mut view = coverage_view(&coverage, view.feed_warnings());
    view.notes.extend(
        assessed.is_retired.then(|| "it is retired and not seen, so it is not assessed".to_owned()),
    );
    view
}

fn notes(id: &str, question: &Question<'_>, was_filtered_out: bool) -> Vec<String> {
    let (id, products) = (&format!("{:.80}", id.trim()), question.products());
    let named: Vec<_> =
        products.iter().take(PRODUCTS_MAX).map(|name| format!("{name:.80}")).collect();
    let more = Some(products.len() - named.len())
        .filter(|count| *count > 0)
        .map(|count| format!(" and {count} more"));
    let checked = (!named.is_empty()).then(|| {
        format!("{id} was checked against {}{}", named.join(", "), more.unwrap_or_default())
    });
    let lacking = match () {
        () if !question.lacks_record() => None,
        () if question.is_withdrawn() => {
            Some(format!("{id} was rejected or withdrawn by its publisher"))
        }
        () if was_filtered_out => Some(format!(
            "the record of {id} was filtered out, because it named no product of the inventory or the catalogue and was not in KEV; import it alone to check it"
        )),
        () if !question.is_stored() => Some(format!(
            "no imported advisory has the ID or CVE '{id}', so no device was checked for it"
        )),
        () if named.is_empty() => Some(format!(
            "the record of {id} names no product yet, so no device was checked for it"
        )),
        () => Some(format!(
            "no imported CVE record lists the products of {id}, so others may be affected too"
        )),
    };
    lacking.into_iter().chain(checked).collect()
}
