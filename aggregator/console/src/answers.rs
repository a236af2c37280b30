//! Turns the answer to a question into its ordinary writes, for the console and the command line.

use serde::Deserialize;
use serde_json::{Value, json};
use wardmesh_model::inventory::questions::{QuestionSubject, QuestionWrite};

/// The refusal of an ID that is not among the open questions.
pub const CHANGED: &str =
    "the question is answered, or its subjects have changed; look at the questions again";

const TOO_NEW: &str = "this question needs a newer program";

/// Reads one member of a question. The whole may be of a kind that this release does not know.
fn member<'a, T: Deserialize<'a>>(question: &'a Value, name: &str) -> Result<T, String> {
    T::deserialize(&question[name]).map_err(|_| TOO_NEW.to_owned())
}

fn has_array_at(write: &QuestionWrite, pointer: &str) -> bool {
    write.body.pointer(pointer).is_some_and(Value::is_array)
}

/// Whether several answers may be right at once.
#[must_use]
pub fn takes_several(question: &Value) -> bool {
    member(question, "write")
        .is_ok_and(|write: QuestionWrite| has_array_at(&write, &write.answer_at))
}

/// The bodies to post to the question's path. `chosen` has keys or names of its subjects, or nothing for all.
///
/// # Errors
/// An answer is empty or one too many, a chosen name is not that of exactly one subject, or the question is unreadable.
pub fn bodies(question: &Value, answers: &[&str], chosen: &[&str]) -> Result<Vec<Value>, String> {
    let subjects: Vec<_> = member(question, "subjects")?;
    requests(&member(question, "write")?, &subjects, answers, chosen)
}

/// [`bodies`] from the parts of a question.
pub(crate) fn requests(
    write: &QuestionWrite,
    subjects: &[QuestionSubject],
    answers: &[&str],
    chosen: &[&str],
) -> Result<Vec<Value>, String> {
    let takes_several = has_array_at(write, &write.answer_at);
    let answer = match answers {
        _ if answers.iter().any(|one| one.trim().is_empty()) => {
            return Err("the answer is empty".to_owned());
        }
        ["none"] if takes_several => json!([]),
        _ if takes_several => json!(answers),
        [only] => json!(only),
        _ => return Err("this question takes one answer".to_owned()),
    };
    let key_of = |name: &&str| match Vec::from_iter(
        subjects.iter().filter(|one| one.key == *name || one.name == *name),
    )[..]
    {
        [only] => Ok(json!(only.key)),
        [] => Err(format!("'{name:.80}' is no subject of this question")),
        _ => Err(format!("several subjects are named '{name:.80}': give the key")),
    };
    let keys: Vec<_> = match chosen {
        [] => subjects.iter().map(|one| json!(one.key)).collect(),
        _ => chosen.iter().map(key_of).collect::<Result<_, _>>()?,
    };
    let filled = |subject: Value| {
        let mut body = write.body.clone();
        *body.pointer_mut(&write.answer_at)? = answer.clone();
        *body.pointer_mut(&write.subject_at)? = subject;
        Some(body)
    };
    let takes_all = has_array_at(write, &write.subject_at);
    let each = if takes_all { vec![keys.into()] } else { keys };
    each.into_iter().map(filled).collect::<Option<_>>().ok_or_else(|| TOO_NEW.to_owned())
}
