//! Drills: the exercises, the current step and past results.

use crate::prelude::*;

mod debrief;

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/drills", get(list).post(start))
        .route("/console/drills/{id}", get(show).post(answer))
}

/// Minutes and seconds.
fn clock(seconds: &Value) -> String {
    format!("{}:{:02}", seconds.number() / 60, seconds.number() % 60)
}

fn start_form(page: &Page, exercise: &Value, label: &str) -> Html {
    page.form(
        page.link("/drills"),
        html! { (ui::hidden("exercise", exercise.text())) button.primary { (label) } },
    )
}

async fn list(page: Page) -> Reply {
    let exercises = page.all(Link::api("/drills/exercises")).await?;
    let drills = page.list(Link::api("/drills")).await?;
    let table = Table::new("Drills")
        .columns(&["Drill", "Participant", "Started", "Result"])
        .numbers(&["Time"])
        .empty("No drill has been run yet", "Start an exercise above. Its debrief is kept here.")
        .export(&Link::api("/drills"))
        .paged(&page, &drills);
    let body = html! {
        div.grid.exercises { @for exercise in exercises.items() {
            (ui::card(exercise["title"].text(), html! {
                p { (exercise["summary"].text()) }
                p.muted { (ui::plural(exercise["steps"].number(), "decision")) " · about " (ui::duration(exercise["target_seconds"].number())) }
                (start_form(&page, &exercise["name"], "Start"))
            }))
        } }
        (ui::card("Results", table.rows(drills.items(), |drill| result_cells(&page, drill))))
    };
    let lead = "Practise an incident on fictional data. Nothing reaches the inventory, risk scores, reports or notifications.";
    page.render(Heading::new("Drills").lead(lead), body)
}

fn result_cells(page: &Page, drill: &Value) -> Html {
    let (result, steps) = (&drill["result"], drill["steps"].number());
    let mistakes = result["unsafe_choices"].number();
    html! {
        td { a href=(page.link("/drills").join(&drill["id"])) { (drill["title"].text()) } }
        td { (drill["participant"].text()) small { (page.site_titles(&drill["sites"])) } }
        td { (ui::ago(page, &drill["started_at"])) }
        @if result.is_null() {
            td { (ui::badge(Tone::Info, format!("At step {} of {steps}", drill["answered"].number() + 1))) }
            td.num { (ui::or_dash("")) }
        } @else {
            td {
                (ui::badge(if mistakes > 0 { Tone::Critical } else { Tone::Good }, ui::plural(mistakes, "unsafe choice")))
                " " (result["best_choices"].number()) " of " (steps) " best"
            }
            td.num { (clock(&result["seconds"])) }
        }
    }
}

async fn start(page: Page, form: Form) -> Reply {
    let drill = page
        .send("POST", Link::api("/drills"), &json!({ "exercise": form.get("exercise") }))
        .await?;
    page.done(page.link("/drills").join(&drill["id"]), "")
}

async fn answer(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let answer =
        json!({ "step": form.get("step").parse::<u8>().ok(), "choice": form.get("choice") });
    page.send("POST", Link::api("/drills").join(&id).join("answers"), &answer).await?;
    page.done(page.link("/drills").join(id), "")
}

async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let drill = page.get(Link::api("/drills").join(id)).await?;
    let body = html! { div.stack.drill {
        p.drill-banner { b { "This is a drill." } " Its sites, devices and findings are fictional. Your choices change nothing and notify nobody." }
        @if drill["step"].is_null() { (debrief::render(&page, &drill)) } @else { (step(&page, &drill)) }
    } };
    let lead =
        html! { "Started by " (drill["participant"].text()) ", " (ui::time(&drill["started_at"])) };
    page.render(
        Heading::new(drill["title"].text()).parent("Drills", page.link("/drills")).lead(lead),
        body,
    )
}

fn step(page: &Page, drill: &Value) -> Html {
    let (step, steps) = (&drill["step"], drill["steps"].number());
    let title = format!("Step {} of {steps}: {}", step["number"], step["phase"].text());
    let situation = html! {
        (chart::meter(step["number"].number(), steps, Tone::Info))
        p.story { (step["situation"].text()) }
        @if !step["evidence"].items().is_empty() {
            (Table::new("Drill findings").columns(&["Severity", "Finding", "Site"]).rows(step["evidence"].items(), |one| html! {
                td { (ui::status(one["severity"].text())) }
                td { b { (one["title"].text()) } small { (one["facts"].text()) } }
                td.nowrap { (one["site"].text()) }
            }))
        }
    };
    let question = html! {
        (ui::hidden("step", step["number"].number()))
        fieldset disabled[!drill["own"].flag()] {
            legend.story { (step["question"].text()) }
            @for choice in step["choices"].items() {
                label.drill-choice { input type="radio" name="choice" value=(choice["id"].text()) required; (choice["text"].text()) }
            }
        }
        @if drill["own"].flag() { button.primary { "Confirm" } } @else { p.muted { "Only the participant can answer." } }
    };
    html! {
        @if let Some(outcome) = drill["outcome"].as_str() { (ui::notice(Tone::Neutral, "After your last choice", outcome)) }
        (ui::card_with(&title, format!("Aim to decide within {}", clock(&step["target_seconds"])), situation))
        div.card { (page.form(page.link("/drills").join(&drill["id"]), question)) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FakeApi, MARKUP};

    #[tokio::test]
    async fn the_last_answer_leads_to_a_marked_debrief_with_times_and_reasons() {
        let decision = json!({
            "seconds": 65,
            "chosen": { "rating": "unsafe", "explanation": "It may be infusing." },
            "alternatives": [{ "rating": "best", "text": "Call the ward." }],
        });
        let drill =
            json!({ "id": 7, "participant": MARKUP, "debrief": { "decisions": [decision] } });
        let api = FakeApi::new().on("POST /drills/7/answers", json!({})).on("GET /drills/7", drill);
        let sent = api.post("/console/drills/7", &[("step", "5"), ("choice", "c")]).await;
        assert_eq!(api.sent("POST /drills/7/answers"), json!({ "step": 5, "choice": "c" }));
        let page = api.get(&sent.location).await;
        page.assert_escaped();
        for text in ["This is a drill.", "1:05", "It may be infusing.", "Call the ward."] {
            page.assert_has(text);
        }
    }
}
