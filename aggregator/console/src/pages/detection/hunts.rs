//! Searches for indicators of compromise.

use wardmesh_common::rule::RuleName;
use wardmesh_model::detection::hunts::HuntView;
use wardmesh_model::sets::HuntState;

use crate::pages::parts;
use crate::prelude::*;

const HITS_PER_PAGE: usize = 100;

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/hunts", get(list))
        .form("/console/hunts", start, "POST /api/v1/hunts")
        .route("/console/hunts/{id}", get(show))
        .route("/console/hunts/{id}/stop", post(stop))
}

async fn list(page: Page) -> Reply {
    let hunts = parts::list_where(&page, Link::api("/hunts"), |hunt: &HuntView| {
        parts::in_view(&page, &hunt.sites)
    })
    .await?;
    let table = Table::new("Hunts")
        .columns(&["Hunt", "Indicators", "Sites", "Status", "Started"])
        .numbers(&["Hits"])
        .empty("No hunts yet", "A hunt shows whether any device has contacted the addresses or domains in a threat bulletin.")
        .paged(&page, &hunts)
        .rows(&hunts.data, |hunt| html! {
            td { a.nowrap href=(page.link("/hunts").join(hunt.id)) { "Hunt " (hunt.id) } small { (hunt.reason) } }
            td.anywhere {
                @if let Some(first) = hunt.indicators.first() { (first) }
                @if let count @ 2.. = hunt.indicator_count { small { "and " (ui::number(count - 1)) " more" } }
            }
            td { (parts::scope(&page, &hunt.sites)) }
            td { (ui::status(hunt.state.as_str())) }
            td { (ui::ago(&page, hunt.at)) small { (hunt.by) } }
            td.num { (ui::number(hunt.met)) }
        });
    let heading =
        Heading::new("Hunts").lead("Search recorded and new traffic for indicators of compromise.");
    page.render(heading, html! { (parts::tabs(&page, "Hunts", &super::findings::VIEWS)) @if page.may("POST", "/hunts") { div.split { (table) (ui::card("New hunt", form(&page))) } } @else { (table) }
    })
}

fn form(page: &Page) -> Html {
    page.upload_form(Link::console("/hunts"), html! {
        (Field::new("indicators", "Indicators").placeholder("203.0.113.7\nevil[.]example")
            .hint("IP addresses, ranges, domains, URLs, JA4 fingerprints or certificate hashes.").textarea(4))
        (Field::new("file", "Or a STIX, MISP, CSV or text file").input("file"))
        (Field::new("since", "Period").placeholder("All retained events").select(parts::PERIODS))
        (Field::new("expires", "Keep watching new traffic").placeholder("No").select([("7d", "For 7 days"), ("30d", "For 30 days"), ("365d", "For a year")]))
        (parts::some_sites(page))
        (Field::new("lookup", "Look up only").hint("Hits raise no findings.").checkbox(false))
        (parts::reason().text())
        button.primary { "Start hunt" }
        @if page.may("POST", "/connectors") { small { "To keep indicators current, " a href=(Link::console("/admin/connectors").with("type", "taxii")) { "connect a TAXII feed" } "." } }
    })
}

async fn start(page: Page, upload: Upload) -> Reply {
    let form = &upload.form;
    let mut request = parts::filled(form, &["since", "expires", "reason"]);
    request["indicators"] = json!(parts::words(form.get("indicators")));
    request["sites"] = json!(form.all("sites"));
    request["lookup"] = form.optional("lookup").is_some().into();
    request["watch"] = form.optional("expires").is_some().into();
    if !upload.bytes.is_empty() {
        request["file"] = parts::uploaded_text(&upload)?.into();
    }
    let hunt: HuntView = page.send("POST", Link::api("/hunts"), &request).await?.read()?;
    let results = Link::console("/hunts").join(hunt.id);
    let Some(remarks) = hunt.remarks.filter(|all| all.skipped_count + all.widened_count > 0) else {
        return page.done(results, "Hunt started.");
    };
    // Only this answer carries the remarks.
    page.render(Heading::new("Hunt started").parent("Hunts", page.link("/hunts")), html! {
        p data-url=(results) { a.button.primary href=(results) { "See the results" } }
        (ui::notice(Tone::Medium, "Not every entry is searched as written", parts::sections(&page, &[
            (&format!("Not searched for: {}", ui::plural(remarks.skipped_count, "entry")), &remarks.skipped),
            (&format!("Matched more widely than written: {}", ui::plural(remarks.widened_count, "entry")), &remarks.widened),
        ])))
    })
}

async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let hunt: HuntView = page.get(Link::api("/hunts").join(&id)).await?;
    let heading = Heading::new(format!("Hunt {id}"))
        .parent("Hunts", page.link("/hunts"))
        .lead(html! { (ui::status(hunt.state.as_str())) " " (hunt.reason) })
        .actions(html! {
            @if hunt.met > 0 && !hunt.lookup {
                a.button.small href=(page.link("/findings").with("rule", RuleName::IndicatorSeen)) { "Triage the findings" }
            }
            @if hunt.expires.is_some() && hunt.feed.is_none() && hunt.state != HuntState::Done && page.may("POST", "/hunts/{id}/stop") {
                (parts::action(&page, Link::console("/hunts").join(&id).join("stop"), "Stop watching", "Stop matching new traffic?"))
            }
        });
    let (listed, count) = (&hunt.indicators, hunt.indicator_count);
    page.render(heading, html! {
        (gaps(&page, &hunt))
        div.split {
            (hits(&page, &hunt))
            (ui::card("Search", html! {
                dl.facts {
                    (ui::fact("Started", html! { (ui::ago(&page, hunt.at)) " by " (hunt.by) }))
                    (ui::fact("Sites", parts::scope(&page, &hunt.sites)))
                    @for (time, label) in [(hunt.since, "From"), (hunt.expires, "Watch ends")] {
                        @if time.is_some() { (ui::fact(label, ui::time(time))) }
                    }
                    (ui::fact("Events read", ui::number(hunt.events)))
                    (ui::fact("Raises findings", if hunt.lookup { "No" } else { "Yes" }))
                    dt { "Indicators" } dd { (ui::number(count)) @if count as usize > listed.len() { "; the first " (listed.len()) " follow" } }
                }
                (ui::code(&listed.join("\n")))
            }))
        }
    })
}

/// Every reason why the hits may be incomplete.
fn gaps(page: &Page, hunt: &HuntView) -> Html {
    let unsearched =
        Vec::from_iter(hunt.unsearched.iter().map(|period| ui::unsearched(page, period)));
    let reasons = html! {
        @if hunt.state == HuntState::Running { li data-reload { "The search is still running. This page updates when it ends." } }
        @if hunt.state == HuntState::Lost { li { "The search was interrupted, because its node stopped. " @if hunt.feed.is_none() { "Start the hunt again." } @else { "The feed's next sync repeats it." } } }
        @if hunt.incomplete { li { "ClickHouse was unavailable or lacked events. Start the hunt again when it has recovered." } }
        @if hunt.truncated { li { "There are more hits than a hunt can list. Hunt for fewer indicators or sites." } }
        @if !unsearched.is_empty() { li { (ui::missing_periods(&unsearched)) } }
    };
    html! { @if let Some(reasons) = ui::non_empty(reasons) { (ui::notice(Tone::Medium, "The hits may be incomplete", html! { ul { (reasons) } })) } }
}

fn hits(page: &Page, hunt: &HuntView) -> Html {
    let skipped = page.query("cursor").parse().unwrap_or(0);
    let hits = hunt.hits.iter().filter(|hit| parts::in_view(page, &[&hit.site])).skip(skipped);
    let next = hits.clone().nth(HITS_PER_PAGE).map(|_| (skipped + HITS_PER_PAGE).to_string());
    Table::new("Hits")
        .columns(&["Indicator", "Site", "Devices", "Last seen"])
        .numbers(&["Events"])
        .empty("No hits", "None of the events read so far matches these indicators.")
        .continued(page, next.as_deref(), &page.sites.meta)
        .rows(hits.take(HITS_PER_PAGE), |hit| html! {
            td.anywhere { (hit.indicator) small { (ui::label(hit.kind.as_str())) } }
            td { (page.site_title(&hit.site)) }
            td {
                @for name in &hit.device_names {
                    a href=(Link::console("/devices").with("site", &hit.site).with("q", name)) { (name) } " "
                }
                @let count = hit.devices.len();
                @let answered = hit.dns_answer_only.len();
                @if answered == 0 || answered < count {
                    small { @if hit.more_devices { "Over " } (ui::plural(count - answered, "device")) }
                }
                @if answered > 0 {
                    small { (ui::plural(answered, if answered < count { "further device" } else { "device" })) " only got it in a DNS answer" }
                }
            }
            td { (ui::ago(page, hit.last_seen)) small { "first " (ui::ago(page, hit.first_seen)) } }
            td.num { (ui::number(hit.count)) }
        })
}

async fn stop(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    page.send("POST", Link::api("/hunts").join(id).join("stop"), &Value::Null).await?;
    page.done(page.back(), "The watch has ended.")
}
