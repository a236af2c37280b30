//! `wardmesh token`: sensor enrolment tokens.

use wardmesh_common::id::{SensorId, SiteId};
use wardmesh_common::time::span;

use crate::commands::prelude::*;
use crate::list;

/// Where tokens are.
const TOKENS: &str = "/api/v1/enrolment-tokens";

/// Columns of `token list`.
const LIST: &[Column] = &[
    Column { heading: "TOKEN", cell: |token| at(token, "/id") },
    Column { heading: "STATE", cell: |token| at(token, "/state") },
    Column { heading: "SITE", cell: |token| at(token, "/site") },
    Column { heading: "NAME", cell: |token| at(token, "/name") },
    Column { heading: "USED", cell: |token| at(token, "/used") },
    Column { heading: "OF", cell: |token| at(token, "/uses") },
    Column { heading: "EXPIRES", cell: |token| at(token, "/expires_at") },
    Column { heading: "BY", cell: |token| at(token, "/by") },
];

/// Manage sensor enrolment tokens
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh token create --site a --name icu-span-1\n  \
    wardmesh token list\n\n\
    For API tokens, use 'wardmesh credentials'.")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Create an enrolment token and print the command to run on the sensor's machine
    #[command(after_help = "Examples:\n  wardmesh token create --site a --name icu-span-1\n  \
        wardmesh token create --site a --uses 20 --ttl 7d --approval\n  \
        wardmesh token create --site a --replace 5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11\n\n\
        Keep the token secret: anyone who has it can enrol a sensor at this site.")]
    Create {
        /// Enrol sensors at this site
        #[arg(long)]
        site: SiteId,
        /// Set the sensors' display name; if empty, each sensor supplies its own
        #[arg(long, default_value = "")]
        name: String,
        /// Expire the token after this duration, such as 30m, 1h or 7d
        #[arg(long, value_name = "SPAN", default_value = "1h", value_parser = seconds)]
        ttl: u64,
        /// Allow this many enrolments
        #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
        uses: u32,
        /// Replace this sensor with the new machine, keeping its history
        #[arg(long, value_name = "UUID")]
        replace: Option<SensorId>,
        /// Accept no events from a new sensor until `sensors approve`
        #[arg(long)]
        approval: bool,
    },
    /// List enrolment tokens, newest first
    #[command(
        after_help = "Example:\n  wardmesh token list -o json | jq '.[] | select(.state == \"open\")'"
    )]
    List,
    /// Revoke an enrolment token; enrolled sensors are unaffected
    #[command(after_help = "Example:\n  wardmesh token revoke 81200")]
    Revoke {
        /// Select the token by ID, as shown by `token list`
        id: u64,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    match &args.verb {
        Verb::Create { site, name, ttl, uses, replace, approval } => {
            let body = json!({
                "site": site.as_str(), "name": name, "ttl_seconds": ttl, "uses": uses,
                "replaces": replace.map(|id| id.to_string()), "approval": approval,
            });
            let made = access.client().post(TOKENS, &body)?;
            if access.output != Format::Table {
                return Ok(output::thing(&made, access.output, out)?);
            }
            // Alone on standard output, so that it can be piped to where it is run.
            writeln!(out, "{}", at(&made, "/command"))?;
            note(&format!("run it on the sensor's machine until {}", at(&made, "/expires_at")));
            Ok(())
        }
        Verb::List => list::print_all(access, TOKENS, LIST, out),
        Verb::Revoke { id } => {
            let client = access.client();
            client.post(&format!("{TOKENS}/{id}/withdraw"), &json!({}))?;
            let all = client.whole(TOKENS)?.items;
            let token = all.iter().find(|token| token["id"] == *id);
            Ok(output::changed(
                token.unwrap_or(&Value::Null),
                &format!("Revoked token {id}."),
                access.output,
                out,
            )?)
        }
    }
}

/// Seconds of a span such as `30m`, `1h` or `7d`; a token's life has no smaller part.
fn seconds(text: &str) -> Result<u64, String> {
    let span = span(text).filter(|span| !span.is_zero() && !text.ends_with("ms"));
    let span = span.ok_or_else(|| format!("'{text}' is no span: write 30m, 1h or 7d"))?;
    Ok(span.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_are_read() {
        for (text, expected) in [("90s", 90), ("30m", 1_800), ("1h", 3_600), ("7d", 604_800)] {
            assert_eq!(seconds(text), Ok(expected), "{text}");
        }
        for text in ["", "h", "0h", "1", "1w", "-1h", "1é", "99999999999999999999d"] {
            assert!(seconds(text).is_err(), "{text}");
        }
    }
}
