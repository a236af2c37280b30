//! `wardmesh drills`: runs exercises. The cluster keeps the progress and rates the choices.

use std::io::{self, BufRead, IsTerminal};

use crate::commands::prelude::*;
use crate::commands::segmentation::policies::show::items;
use crate::list;
use crate::retry::Patience;

mod show;

const DRILLS: &str = "/api/v1/drills";

const EXERCISES: &[Column] = &[
    Column { heading: "EXERCISE", cell: |row| at(row, "/name") },
    Column { heading: "STEPS", cell: |row| at(row, "/steps") },
    Column { heading: "TITLE", cell: |row| at(row, "/title") },
];

const RESULTS: &[Column] = &[
    Column { heading: "DRILL", cell: |row| at(row, "/id") },
    Column { heading: "EXERCISE", cell: |row| at(row, "/exercise") },
    Column { heading: "PARTICIPANT", cell: |row| at(row, "/participant") },
    Column { heading: "ANSWERED", cell: |row| format!("{} of {}", row["answered"], row["steps"]) },
    Column { heading: "BEST", cell: |row| at(row, "/result/best_choices") },
    Column { heading: "UNSAFE", cell: |row| at(row, "/result/unsafe_choices") },
    Column { heading: "SECONDS", cell: |row| at(row, "/result/seconds") },
    Column { heading: "STARTED", cell: |row| at(row, "/started_at") },
    Column { heading: "SITES", cell: |row| at(row, "/sites") },
];

#[derive(clap::Args, Debug)]
#[command(
    after_help = "Examples:\n  wardmesh drills\n  wardmesh drills run ransomware\n  wardmesh drills results"
)]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Option<Verb>,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List the exercises (default)
    #[command(after_help = "Example:\n  wardmesh drills list")]
    List,
    /// Run an exercise and show the debrief
    #[command(after_help = "Examples:\n  wardmesh drills run ransomware\n  \
        wardmesh drills run pump-advisory --choices a,b,c,d,a -o json")]
    Run {
        /// Select the exercise by name
        exercise: String,
        #[command(flatten)]
        script: Script,
    },
    /// Continue an unfinished drill
    #[command(
        after_help = "Examples:\n  wardmesh drills resume 412\n  wardmesh drills resume 412 --choices b"
    )]
    Resume {
        /// Select the drill by ID
        id: u64,
        #[command(flatten)]
        script: Script,
    },
    /// Show a drill's debrief, or its current step
    #[command(after_help = "Example:\n  wardmesh drills show 412")]
    Show {
        /// Select the drill by ID
        id: u64,
    },
    /// List your drills, or everyone's for an auditor or administrator
    #[command(after_help = "Example:\n  wardmesh drills results --all -o csv > training.csv")]
    Results(Limit),
}

#[derive(clap::Args, Debug)]
struct Script {
    /// Answer with these letters instead of reading standard input
    #[arg(long, value_name = "LETTERS", value_delimiter = ',')]
    choices: Vec<String>,
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let fetch =
        |id: &u64| Patience::of(access).until(|client| client.get(&format!("{DRILLS}/{id}"), &[]));
    let (mut drill, script) = match verb.as_ref().unwrap_or(&Verb::List) {
        Verb::List => {
            list::print_all(access, &format!("{DRILLS}/exercises"), EXERCISES, out)?;
            out.flush()?;
            note("Start one with `wardmesh drills run EXERCISE`.");
            return Ok(());
        }
        Verb::Results(limit) => {
            return list::print(access, (DRILLS, Vec::new()), *limit, RESULTS, out);
        }
        Verb::Show { id } if access.output == Format::Table => {
            return Ok(show::drill(&fetch(id)?, out)?);
        }
        Verb::Show { id } => return Ok(output::thing(&fetch(id)?, access.output, out)?),
        Verb::Resume { id, script } => (fetch(id)?, script),
        Verb::Run { exercise, script } => {
            (access.client().post(DRILLS, &json!({"exercise": exercise}))?, script)
        }
    };
    let played = match access.output {
        Format::Table => play(access, &mut drill, script, out),
        _ if script.is_interactive() => play(access, &mut drill, script, &mut io::stderr()),
        _ => play(access, &mut drill, script, &mut io::sink()),
    };
    if access.output != Format::Table {
        output::thing(&drill, access.output, out)?;
    }
    out.flush()?;
    if !drill["step"].is_null() {
        note(&format!(
            "The drill is unfinished. Continue with `wardmesh drills resume {}`.",
            drill["id"]
        ));
    }
    played
}

impl Script {
    fn is_interactive(&self) -> bool {
        self.choices.is_empty() && io::stdin().is_terminal()
    }

    fn lines(&self) -> Box<dyn Iterator<Item = io::Result<String>> + '_> {
        if self.choices.is_empty() {
            Box::new(io::stdin().lock().lines())
        } else {
            Box::new(self.choices.iter().cloned().map(Ok))
        }
    }
}

/// Answers steps until the drill or the input ends.
fn play(
    access: &Access,
    drill: &mut Value,
    script: &Script,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let count = |member: &str| drill[member].as_u64().unwrap_or_default();
    let (given, left) =
        (script.choices.len() as u64, count("steps").saturating_sub(count("answered")));
    if given > left {
        return Err(Failure::Usage(format!("too many choices: {given} given, {left} needed")));
    }
    let (path, mut lines) = (format!("{DRILLS}/{}/answers", drill["id"]), script.lines());
    show::drill(drill, out)?;
    while !drill["step"].is_null() {
        let Some(choice) = ask(&drill["step"], &mut *lines, script.is_interactive(), out)? else {
            break;
        };
        let answer = json!({"step": drill["step"]["number"], "choice": choice});
        // Answers are idempotent, so they can be repeated through an election.
        *drill = Patience::of(access).until(|client| client.post(&path, &answer))?;
        show::progress(drill, out)?;
    }
    Ok(())
}

/// Reads a choice. A mistake in a script is an error, because its later letters would answer the wrong steps.
fn ask(
    step: &Value,
    lines: &mut dyn Iterator<Item = io::Result<String>>,
    is_interactive: bool,
    out: &mut dyn Write,
) -> Result<Option<String>, Failure> {
    let letters: Vec<_> = items(&step["choices"]).iter().map(|choice| at(choice, "/id")).collect();
    let expected = letters.join(", ");
    loop {
        write!(out, "Your choice ({expected}, or q to leave): ")?;
        out.flush()?;
        let line = lines
            .next()
            .transpose()
            .map_err(|cause| Failure::unreadable("standard input", &cause))?;
        let choice = line.as_deref().unwrap_or("q").trim().to_lowercase();
        if !is_interactive || line.is_none() {
            writeln!(out, "{}", choice.escape_debug())?;
        }
        match choice.as_str() {
            "q" => return Ok(None),
            _ if letters.contains(&choice) => return Ok(Some(choice)),
            _ if is_interactive => {}
            _ => {
                return Err(Failure::Usage(format!(
                    "invalid choice '{choice:.20}' at step {}; expected one of {expected}",
                    step["number"]
                )));
            }
        }
    }
}
