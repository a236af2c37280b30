//! Drills: the exercises, the current step and past results.

use wardmesh_model::detection::drills::{DrillDetail, DrillExercise, DrillStep, DrillSummary};

use crate::prelude::*;

mod debrief;

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/drills", get(list).post(start))
        .route("/console/drills/{id}", get(show).post(answer))
}

/// Minutes and seconds.
fn clock(seconds: u64) -> String {
    format!("{}:{:02}", seconds / 60, seconds % 60)
}

fn start_form(page: &Page, exercise: &str, label: &str) -> Html {
    page.form(
        page.link("/drills"),
        html! { (ui::hidden("exercise", exercise)) button.primary { (label) } },
    )
}

async fn list(page: Page) -> Reply {
    let exercises: List<DrillExercise> = page.all(Link::api("/drills/exercises")).await?;
    let drills = page.list(Link::api("/drills")).await?;
    let table = Table::new("Drills")
        .columns(&["Drill", "Participant", "Started", "Result"])
        .numbers(&["Time"])
        .empty("No drill has been run yet", "Start an exercise above. Its debrief is kept here.")
        .export(&Link::api("/drills"))
        .paged(&page, &drills);
    let body = html! {
        div.grid.exercises { @for exercise in &exercises.data {
            (ui::card(&exercise.title, html! {
                p { (exercise.summary) }
                p.muted { (ui::plural(exercise.steps, "decision")) " · about " (ui::duration(exercise.target_seconds)) }
                (start_form(&page, &exercise.name, "Start"))
            }))
        } }
        (ui::card("Results", table.rows(&drills.data, |drill| result_cells(&page, drill))))
    };
    let lead = "Practise an incident on fictional data. Nothing reaches the inventory, risk scores, reports or notifications.";
    page.render(Heading::new("Drills").lead(lead), body)
}

fn result_cells(page: &Page, drill: &DrillSummary) -> Html {
    html! {
        td { a href=(page.link("/drills").join(drill.id)) { (drill.title) } }
        td { (drill.participant) small { (page.site_titles(&drill.sites)) } }
        td { (ui::ago(page, drill.started_at)) }
        @if let Some(result) = &drill.result {
            @let mistakes = result.unsafe_choices;
            td {
                (ui::badge(if mistakes > 0 { Tone::Critical } else { Tone::Good }, ui::plural(mistakes, "unsafe choice")))
                " " (result.best_choices) " of " (drill.steps) " best"
            }
            td.num { (clock(result.seconds)) }
        } @else {
            td { (ui::badge(Tone::Info, format!("At step {} of {}", drill.answered + 1, drill.steps))) }
            td.num { (ui::or_dash("")) }
        }
    }
}

async fn start(page: Page, form: Form) -> Reply {
    let drill: DrillDetail = page
        .send("POST", Link::api("/drills"), &json!({ "exercise": form.get("exercise") }))
        .await?
        .read()?;
    page.done(page.link("/drills").join(drill.summary.id), "")
}

async fn answer(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let answer =
        json!({ "step": form.get("step").parse::<u8>().ok(), "choice": form.get("choice") });
    page.send("POST", Link::api("/drills").join(&id).join("answers"), &answer).await?;
    page.done(page.link("/drills").join(id), "")
}

async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let drill: DrillDetail = page.get(Link::api("/drills").join(id)).await?;
    let body = html! { div.stack.drill {
        p.drill-banner { b { "This is a drill." } " Its sites, devices and findings are fictional. Your choices change nothing and notify nobody." }
        @if let Some(current) = &drill.step { (step(&page, &drill, current)) }
        @else if let (Some(result), Some(review)) = (&drill.summary.result, &drill.debrief) { (debrief::render(&page, &drill.summary, result, review)) }
    } };
    let lead = html! { "Started by " (drill.summary.participant) ", " (ui::time(drill.summary.started_at)) };
    page.render(
        Heading::new(&drill.summary.title).parent("Drills", page.link("/drills")).lead(lead),
        body,
    )
}

fn step(page: &Page, drill: &DrillDetail, step: &DrillStep) -> Html {
    let steps = drill.summary.steps;
    let title = format!("Step {} of {steps}: {}", step.number, step.phase);
    let situation = html! {
        (chart::meter(step.number as u64, steps as u64, Tone::Info))
        p.story { (step.situation) }
        @if !step.evidence.is_empty() {
            (Table::new("Drill findings").columns(&["Severity", "Finding", "Site"]).rows(&step.evidence, |one| html! {
                td { (ui::status(&one.severity)) }
                td { b { (one.title) } small { (one.facts) } }
                td.nowrap { (one.site) }
            }))
        }
    };
    let question = html! {
        (ui::hidden("step", step.number))
        fieldset disabled[!drill.own] {
            legend.story { (step.question) }
            @for choice in &step.choices {
                label.drill-choice { input type="radio" name="choice" value=(choice.id) required; (choice.text) }
            }
        }
        @if drill.own { button.primary { "Confirm" } } @else { p.muted { "Only the participant can answer." } }
    };
    html! {
        @if let Some(outcome) = &drill.outcome { (ui::notice(Tone::Neutral, "After your last choice", outcome)) }
        (ui::card_with(&title, format!("Aim to decide within {}", clock(step.target_seconds)), situation))
        div.card { (page.form(page.link("/drills").join(drill.summary.id), question)) }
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
        let drill = json!({ "id": 7, "participant": MARKUP, "result": {}, "debrief": { "decisions": [decision] } });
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
