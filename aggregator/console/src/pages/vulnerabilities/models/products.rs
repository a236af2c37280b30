//! The page on which a person confirms the sources' products for one model.

use wardmesh_model::sets::Relation;
use wardmesh_model::vulnerabilities::products::{ModelProduct, ModelProducts};

use crate::prelude::*;

const LEAD: &str = "Tick every name under which the sources list this model, its family or its firmware. The answer holds for all of its devices.";

/// The page of a model's products.
pub(in crate::pages) fn link(page: &Page, vendor: &str, model: &str) -> Link {
    page.link("/models/products").with("vendor", vendor).with("model", model)
}

fn opens(page: &Page, product: &ModelProduct) -> Html {
    let further = product.opens_count.saturating_sub(product.opens.len());
    html! {
        @for id in &product.opens { a href=(page.link("/vulnerabilities").join(id)) { (id) } " " }
        @if further > 0 { "and " (ui::number(further)) " more " }
        @if product.known_exploited { (ui::badge(Tone::Critical, "Known exploited")) }
        @if product.records_missing { small { "The next feed update after a link fetches its records." } }
        @else if product.relation == Relation::Is { span.muted { "Linked" } }
        @else if product.opens.is_empty() { span.muted { "No further vulnerability in your versions" } }
    }
}

fn table(page: &Page, model: &ModelProducts, may_decide: bool) -> Html {
    let table = Table::new("Products").columns(&["Product", "A link would open"]);
    let table = table
        .empty("No further product resembles it", "Search for another name, or import more feeds.");
    table.rows(&model.products, |one| html! {
        @let product = &one.product;
        @let title = product.replacen(':', ": ", 1);
        td.wide {
            @if may_decide {
                (Field::new("is", &title).value(product).checkbox(one.relation == Relation::Is))
                (ui::hidden("shown", product))
            } @else { (title) }
            @if one.relation == Relation::Imported { (ui::badge(Tone::Info, "From an imported file")) }
            @else if one.relation == Relation::IsNot { (ui::badge(Tone::Neutral, "Rejected")) }
            @else if one.strong && one.relation != Relation::Is { (ui::badge(Tone::Info, "Likely")) }
            small { (one.described_with) }
        }
        td { (opens(page, one)) }
    })
}

fn names<'a>(list: impl IntoIterator<Item = &'a String>) -> Html {
    ui::or_dash(html! { @for name in list { div { (name.replacen(':', ": ", 1)) } } })
}

pub(super) async fn show(page: Page) -> Reply {
    let model: ModelProducts =
        page.get(page.forward(Link::api("/models/products"), &["vendor", "model", "q"])).await?;
    let named =
        html! { (ui::hidden("vendor", model.vendor.text())) (ui::hidden("model", &model.model)) };
    let may_decide = page.may("POST", "/models/links") && !model.products.is_empty();
    let products = match may_decide {
        true => page.form(Link::console("/models/products"), html! {
            (named) (table(&page, &model, true))
            p.muted { "Names that you leave unticked are rejected. Tick none if none is right." }
            button.primary { "Confirm" }
        }),
        false => table(&page, &model, false),
    };
    let title = format!("{} {}", model.vendor.text(), model.model);
    let review = super::link(&page, model.vendor.text(), &model.model);
    let heading = Heading::new(format!("Products of {}", title.trim()))
        .parent(title.trim(), review.clone())
        .lead(LEAD);
    page.render(heading, html! { div.stack {
        @if !model.still_matched.is_empty() { (ui::card("Rejected, but still matched", html! {
            (names(&model.still_matched))
            p {
                "The model's own name matches these names or their family, so its exposures and actions stay. If an advisory does not apply, "
                a href=(review) { "open it from the model's page" } " and record a decision for the whole model."
            }
        })) }
        form.filters method="get" action="/console/models/products" {
            (named) (Field::new("q", "Search all products").value(page.query("q")).input("search")) button { "Search" }
        }
        (ui::card(if page.query("q").is_empty() { "Candidates" } else { "Search results" }, products))
        @if let untried @ 1.. = model.versions_untried {
            p.muted { "A link may open further vulnerabilities: " (ui::number(untried)) " firmware versions were not tried." }
        }
        (ui::card("Settled names", html! { dl.facts {
            (ui::fact("Matched without a link", names(&model.matched)))
            (ui::fact("Rejected", names(&model.rejected)))
            @if let Some(by) = &model.decided_by { (ui::fact("Last decision", html! { (by) ", " (ui::day(model.decided_at)) })) }
        } }))
    } })
}

pub(super) async fn decide(page: Page, form: Form) -> Reply {
    let mut decision = crate::pages::parts::filled(&form, &["vendor", "model"]);
    decision["is"] = json!(form.all("is"));
    decision["is_not"] = json!(form.all("shown"));
    page.send("POST", Link::api("/models/links"), &decision).await?;
    page.done(
        link(&page, form.get("vendor"), form.get("model")),
        "Saved. Any names that are still unticked below are further candidates.",
    )
}
