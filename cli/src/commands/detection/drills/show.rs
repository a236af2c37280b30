//! A drill's steps and debrief as text.

use std::io;

use crate::commands::prelude::*;
use crate::commands::segmentation::policies::show::items;
use crate::output::wrapped;

pub(super) fn drill(drill: &Value, out: &mut dyn Write) -> io::Result<()> {
    wrapped("", &format!("{} (drill {})", at(drill, "/title"), drill["id"]), out)?;
    writeln!(out, "Everything here is fictional. Your choices change nothing and notify nobody.")?;
    progress(drill, out)
}

/// The consequence of the latest choice, then the next step or the debrief.
pub(super) fn progress(drill: &Value, out: &mut dyn Write) -> io::Result<()> {
    wrapped("Outcome: ", &at(drill, "/outcome"), out)?;
    writeln!(out)?;
    let step = &drill["step"];
    if step.is_null() {
        return debrief(drill, out);
    }
    let title = format!(
        "Step {} of {}: {} (target {} s)",
        step["number"],
        drill["steps"],
        at(step, "/phase"),
        step["target_seconds"]
    );
    wrapped("[DRILL] ", &title, out)?;
    wrapped("", &at(step, "/situation"), out)?;
    for one in items(&step["evidence"]) {
        writeln!(out)?;
        wrapped(
            "  ",
            &format!("{} ({}, {})", at(one, "/title"), at(one, "/severity"), at(one, "/site")),
            out,
        )?;
        wrapped("          ", &at(one, "/facts"), out)?;
    }
    writeln!(out)?;
    wrapped("", &at(step, "/question"), out)?;
    items(&step["choices"])
        .iter()
        .try_for_each(|one| wrapped(&format!("  {}) ", at(one, "/id")), &at(one, "/text"), out))
}

fn debrief(drill: &Value, out: &mut dyn Write) -> io::Result<()> {
    let (result, debrief) = (&drill["result"], &drill["debrief"]);
    let time = |of: &Value| format!("{} s (target {} s)", of["seconds"], of["target_seconds"]);
    wrapped("[DRILL] Debrief for ", &at(drill, "/participant"), out)?;
    writeln!(
        out,
        "{} of {} best choices, {} unsafe, in {}",
        result["best_choices"],
        drill["steps"],
        result["unsafe_choices"],
        time(result)
    )?;
    for one in items(&debrief["decisions"]) {
        writeln!(out)?;
        let rating = at(one, "/chosen/rating").to_uppercase();
        wrapped(
            "",
            &format!("{}. {}: {rating}, {}", one["number"], at(one, "/phase"), time(one)),
            out,
        )?;
        wrapped("   Chosen: ", &at(one, "/chosen/text"), out)?;
        wrapped("      Why: ", &at(one, "/chosen/explanation"), out)?;
        for best in items(&one["alternatives"]).iter().filter(|choice| choice["rating"] == "best") {
            wrapped(
                "   Better: ",
                &format!("{} {}", at(best, "/text"), at(best, "/explanation")),
                out,
            )?;
        }
    }
    writeln!(out, "\nRemember")?;
    items(&debrief["lessons"])
        .iter()
        .try_for_each(|lesson| wrapped("  - ", &output::text(lesson), out))?;
    wrapped("Guides: ", &at(debrief, "/guides"), out)
}
