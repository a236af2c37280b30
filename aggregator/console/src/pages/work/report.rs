//! The posture report, as a page and as a download.

use crate::export::attachment;
use crate::prelude::*;
use crate::report::{self, Evidence, ReportScope};

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/report", get(show))
        .route("/console/report/download", get(download))
}

async fn gather(page: &Page) -> Result<Evidence, Failure> {
    let scope =
        if page.site().is_empty() { ReportScope::AllSites } else { ReportScope::Site(page.site()) };
    report::gather(page, scope).await
}

async fn show(page: Page) -> Reply {
    let evidence = gather(&page).await?;
    let actions = html! {
        (super::views::menus(&page, "report", &page.here(), &[]).await?)
        button type="button" data-print { "Print" }
        a.button.primary href=(page.link("/report/download")) { "Download" }
    };
    page.render(
        Heading::new(report::TITLE).lead(report::subtitle(&evidence)).actions(actions),
        report::body(&evidence),
    )
}

async fn download(page: Page) -> Reply {
    let evidence = gather(&page).await?;
    let scope = if page.site().is_empty() { "all-sites" } else { page.site() };
    let day = evidence.as_of().map_or_default(|time| format!("{time:.10}"));
    let name = format!("posture-{scope}-{day}.html");
    Ok(attachment(&name, "text/html; charset=utf-8", report::document(&evidence)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FakeApi, MARKUP};

    fn group() -> FakeApi {
        let list = |items: Value| json!({ "data": items });
        let figures = json!([{ "key": "medical_devices", "value": 3, "quarter_ago": 4 }, { "key": "unchecked", "share": true, "value": 2, "quarter_ago": 3 }]);
        let coverage = json!({ "summary": "1 of 3 devices checked", "checked": 1, "devices": 3 });
        let both = json!(["north", "south"]);
        FakeApi::new()
            .on("GET /sites", list(json!([{ "id": "north", "title": MARKUP, "health": "ok" }, { "id": "south", "health": "silent" }])))
            .on("GET /feeds", json!({ "feeds": [{ "feed": "csaf", "state": "stale", "entries": 1 }] }))
            .on("GET /risks", json!({ "data": [{ "name": MARKUP, "sites": both, "risk": { "score": 80 } }], "meta": { "coverage": coverage } }))
            .on("GET /figures", list(figures))
            .on("GET /findings", list(json!([{ "rule": "campaign", "title": "From south", "display_title": "From south", "sites": both }])))
            .on("GET /exposures/matrix", list(json!([{ "advisory": "south-1", "sites": { "south": { "likely": 2 } } }])))
            .on("GET /policies", list(json!([{ "name": "south-pumps", "sites": [{ "site": "south", "deployed_revision": 1 }] }])))
    }

    #[tokio::test]
    async fn the_file_states_its_figures_and_limits_and_loads_nothing() {
        let api = group();
        let file = api.get("/console/report/download").await;
        file.assert_escaped();
        for text in [
            "3 (75%)",
            "missing from 1 of 2 sites",
            "advisories are out of date",
            "1 advisory with open",
            "Not fully checked for vulnerabilities: 2 of 3 medical devices",
            "deployed: 1 of 1",
            "does not establish compliance",
        ] {
            file.assert_has(text);
        }
        for reference in ["<script", "<link", "<img", "url(", "@import", "href=\"/"] {
            assert!(!file.body.contains(reference), "{reference}");
        }
        assert!(api.calls("GET /devices").is_empty() && api.calls("GET /drills").is_empty());
    }

    #[tokio::test]
    async fn a_site_report_names_no_other_site() {
        let file = group().get("/console/report/download?site=north").await;
        file.assert_has("0 advisories with open");
        assert!(!file.body.contains("south"), "{}", file.body);
    }

    #[tokio::test]
    async fn missing_data_is_not_reported_as_safety() {
        let page = FakeApi::new().get("/console/report").await;
        page.assert_has("Vulnerabilities were not assessed");
        page.assert_has("The lines begin after the first day");
        let api = group().failing("GET /sites/nroth/contacts", 404, "site 'nroth' not found.");
        assert_eq!(api.get("/console/report?site=nroth").await.status, 404);
    }
}
