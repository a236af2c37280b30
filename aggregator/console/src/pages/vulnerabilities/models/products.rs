//! The page on which a person confirms the sources' products for one model.

use crate::prelude::*;

const LEAD: &str = "Tick every name under which the sources list this model, its family or its firmware. The answer holds for all of its devices.";

/// The page of the model of anything that has `vendor` and `model`.
pub(in crate::pages) fn link(page: &Page, one: &Value) -> Link {
    page.link("/models/products")
        .with("vendor", one["vendor"].text())
        .with("model", one["model"].text())
}

fn opens(page: &Page, product: &Value) -> Html {
    let further =
        product["opens_count"].number().saturating_sub(product["opens"].items().len() as u64);
    html! {
        @for id in product["opens"].items() { a href=(page.link("/vulnerabilities").join(id.text())) { (id.text()) } " " }
        @if further > 0 { "and " (ui::number(further)) " more " }
        @if product["known_exploited"].flag() { (ui::badge(Tone::Critical, "Known exploited")) }
        @if product["records_missing"].flag() { small { "The next feed update after a link fetches its records." } }
        @else if product["relation"] == "is" { span.muted { "Linked" } }
        @else if product["opens"].items().is_empty() { span.muted { "No further vulnerability in your versions" } }
    }
}

fn table(page: &Page, model: &Value, may_decide: bool) -> Html {
    let table = Table::new("Products").columns(&["Product", "A link would open"]);
    let table = table
        .empty("No further product resembles it", "Search for another name, or import more feeds.");
    table.rows(model["products"].items(), |one| html! {
        @let product = one["product"].text();
        @let title = product.replacen(':', ": ", 1);
        td.wide {
            @if may_decide {
                (Field::new("is", &title).value(product).checkbox(one["relation"] == "is"))
                (ui::hidden("shown", product))
            } @else { (title) }
            @if one["relation"] == "imported" { (ui::badge(Tone::Info, "From an imported file")) }
            @else if one["relation"] == "is_not" { (ui::badge(Tone::Neutral, "Rejected")) }
            @else if one["strong"].flag() && one["relation"] != "is" { (ui::badge(Tone::Info, "Likely")) }
            small { (one["described_with"].text()) }
        }
        td { (opens(page, one)) }
    })
}

fn names(list: &Value) -> Html {
    ui::or_dash(
        html! { @for name in list.items() { div { (name.text().replacen(':', ": ", 1)) } } },
    )
}

pub(super) async fn show(page: Page) -> Reply {
    let model =
        page.get(page.forward(Link::api("/models/products"), &["vendor", "model", "q"])).await?;
    let named = html! { (ui::hidden("vendor", model["vendor"].text())) (ui::hidden("model", model["model"].text())) };
    let may_decide = page.may("POST", "/models/links") && !model["products"].items().is_empty();
    let products = match may_decide {
        true => page.form(Link::console("/models/products"), html! {
            (named) (table(&page, &model, true))
            p.muted { "Names that you leave unticked are rejected. Tick none if none is right." }
            button.primary { "Confirm" }
        }),
        false => table(&page, &model, false),
    };
    let title = format!("{} {}", model["vendor"].text(), model["model"].text());
    let heading = Heading::new(format!("Products of {}", title.trim()))
        .parent(title.trim(), super::link(&page, &model))
        .lead(LEAD);
    page.render(heading, html! { div.stack {
        @if !model["still_matched"].items().is_empty() { (ui::card("Rejected, but still matched", html! {
            (names(&model["still_matched"]))
            p {
                "The model's own name matches these names or their family, so its exposures and actions stay. If an advisory does not apply, "
                a href=(super::link(&page, &model)) { "open it from the model's page" } " and record a decision for the whole model."
            }
        })) }
        form.filters method="get" action="/console/models/products" {
            (named) (Field::new("q", "Search all products").value(page.query("q")).input("search")) button { "Search" }
        }
        (ui::card(if page.query("q").is_empty() { "Candidates" } else { "Search results" }, products))
        @if let untried @ 1.. = model["versions_untried"].number() {
            p.muted { "A link may open further vulnerabilities: " (ui::number(untried)) " firmware versions were not tried." }
        }
        (ui::card("Settled names", html! { dl.facts {
            (ui::fact("Matched without a link", names(&model["matched"])))
            (ui::fact("Rejected", names(&model["rejected"])))
            @if let Some(by) = model["decided_by"].as_str() { (ui::fact("Last decision", html! { (by) ", " (ui::date(&model["decided_at"])) })) }
        } }))
    } })
}

pub(super) async fn decide(page: Page, form: Form) -> Reply {
    let mut decision = crate::pages::parts::filled(&form, &["vendor", "model"]);
    decision["is"] = json!(form.all("is"));
    decision["is_not"] = json!(form.all("shown"));
    page.send("POST", Link::api("/models/links"), &decision).await?;
    page.done(
        link(&page, &decision),
        "Saved. Any names that are still unticked below are further candidates.",
    )
}
