//! Turns the answer to a question into its ordinary writes, for the console and the command line.

use serde_json::{Value, json};

use crate::prelude::*;

/// The refusal of an ID that is not among the open questions.
pub const CHANGED: &str =
    "the question is answered, or its subjects have changed; look at the questions again";

/// Whether several answers may be right at once.
#[must_use]
pub fn takes_several(question: &Value) -> bool {
    let write = &question["write"];
    write["body"].pointer(write["answer_at"].text()).is_some_and(Value::is_array)
}

/// The bodies to post to the question's path. `chosen` has keys or names of its subjects, or nothing for all.
///
/// # Errors
/// An answer is empty or one too many, or a chosen name is not that of exactly one subject.
pub fn bodies(question: &Value, answers: &[&str], chosen: &[&str]) -> Result<Vec<Value>, String> {
    let answer = match answers {
        _ if answers.iter().any(|one| one.trim().is_empty()) => {
            return Err("the answer is empty".to_owned());
        }
        ["none"] if takes_several(question) => json!([]),
        _ if takes_several(question) => json!(answers),
        [only] => json!(only),
        _ => return Err("this question takes one answer".to_owned()),
    };
    let subjects = question["subjects"].items();
    let key_of = |name: &&str| match Vec::from_iter(
        subjects.iter().filter(|one| one["key"] == *name || one["name"] == *name),
    )[..]
    {
        [only] => Ok(only["key"].clone()),
        [] => Err(format!("'{name:.80}' is no subject of this question")),
        _ => Err(format!("several subjects are named '{name:.80}': give the key")),
    };
    let keys: Vec<_> = match chosen {
        [] => subjects.iter().map(|one| one["key"].clone()).collect(),
        _ => chosen.iter().map(key_of).collect::<Result<_, _>>()?,
    };
    let write = &question["write"];
    let filled = |subject: Value| {
        let mut body = write["body"].clone();
        *body.pointer_mut(write["answer_at"].text())? = answer.clone();
        *body.pointer_mut(write["subject_at"].text())? = subject;
        Some(body)
    };
    let takes_all = write["body"].pointer(write["subject_at"].text()).is_some_and(Value::is_array);
    let each = if takes_all { vec![keys.into()] } else { keys };
    each.into_iter()
        .map(filled)
        .collect::<Option<_>>()
        .ok_or_else(|| "this question needs a newer program".to_owned())
}
