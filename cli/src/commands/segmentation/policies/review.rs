//! `policies review`, `answer` and `reach`: the effect of the rules at one site, and the questions about them.

use super::export::FORMATS;
use super::rollout::{Chosen, need_and_answer};
use super::show::{self, columns, items};
use super::{Reason, path};
use crate::commands::prelude::*;

const GROUPS: &[Column] =
    columns!("SIDE" "/side", "HOSTS" "/title", "SERVICES" "/detail", "WHERE" "/place");

const VERDICTS: &[Column] = columns!(
    "POLICY" "/policy", "REVISION" "/revision", "STATE" "/state", "PASSES" "/passes", "RULE" "/rule", "ENTRY" "/entry"
);

const QUESTIONS: &[Column] =
    columns!("ID" "/id", "QUESTION" "/question", "PROPOSED" "/proposed", "ANSWER" "/answer");

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Show who may reach the devices at a site, and the open questions
    #[command(after_help = "Examples:\n  wardmesh policies review pumps --site south\n  \
        wardmesh policies review pumps --site south --format cisco-acl -o json")]
    Review {
        #[command(flatten)]
        policy: Chosen,
        /// Select the site by ID
        #[arg(long)]
        site: String,
        /// Judge IPv6 as this format covers it [default: nftables]
        #[arg(long, value_parser = FORMATS)]
        format: Option<String>,
    },
    /// Answer a site's questions; yes, network and internet add rules in a new revision
    #[command(
        after_help = "Examples:\n  wardmesh policies answer monitors --site south 10.20.202.0/24=network\n  \
        wardmesh policies answer pumps --site south vendor-service=yes:10.9.0.0/28 disaster-recovery=not-needed"
    )]
    Answer {
        /// Select the policy by name
        name: String,
        /// Give yes[:PREFIXES] or not-needed for a need, network or hosts for a network, internet or hosts for a name
        #[allow(rustdoc::broken_intra_doc_links, reason = "the brackets are help text")]
        #[arg(required = true, value_name = "ID=ANSWER", value_parser = need_and_answer)]
        answers: Vec<(String, String)>,
        /// Select the site by ID
        #[arg(long)]
        site: String,
        #[command(flatten)]
        reason: Reason,
    },
    /// Tell whether a host may reach a device on a port, and name the deciding rule
    #[command(
        after_help = "Example:\n  wardmesh policies reach 10.1.3.31 icu-pump-2 3389 --site south"
    )]
    Reach {
        /// Name the client by its address, name or ID
        from: String,
        /// Name the server likewise
        to: String,
        /// Give the server's port
        port: u16,
        /// Select the site by ID
        #[arg(long)]
        site: String,
        /// Choose the transport
        #[arg(long, value_parser = ["tcp", "udp"], default_value = "tcp")]
        protocol: String,
    },
}

impl Verb {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let client = access.client();
        match self {
            Self::Review { policy, site, format } => {
                let mut query = policy.query();
                query.push(("site", site.clone()));
                query.extend(format.iter().map(|format| ("format", format.clone())));
                review(&client.get(&path(&policy.name, "/review"), &query)?, access.output, out)
            }
            Self::Reach { from, to, port, site, protocol } => {
                let query = [
                    ("from", from.clone()),
                    ("to", to.clone()),
                    ("port", port.to_string()),
                    ("protocol", protocol.clone()),
                ];
                let reach =
                    client.get(&format!("/api/v1/sites/{}/reach", segment(site)), &query)?;
                if access.output != Format::Table {
                    return Ok(output::thing(&reach, access.output, out)?);
                }
                show::lines([at(&reach, "/answer")], out)?;
                show::section(VERDICTS, items(&reach["verdicts"]), out)
            }
            Self::Answer { name, answers, site, reason } => {
                let before = client.get(&path(name, ""), &[])?["revision"].clone();
                let mut body = json!({"site": site, "revision": before, "reason": reason.text});
                answers.iter().for_each(|(id, answer)| body["answers"][id] = json!(answer));
                let policy = client.post(&path(name, "/answers"), &body)?;
                if policy["revision"] == before {
                    note("recorded; no rule has changed");
                    return show::status(&policy, access.output, out);
                }
                show::proposal(&policy, access.output, out)
            }
        }
    }
}

fn review(review: &Value, format: Format, out: &mut dyn Write) -> Result<(), Failure> {
    if format != Format::Table {
        return Ok(output::thing(review, format, out)?);
    }
    let number = |member: &str| at(review, member);
    writeln!(
        out,
        "{}: {} of {} flows would be blocked (revision {}, devices: {})",
        number("/site"),
        number("/blocked"),
        number("/flows"),
        number("/revision"),
        number("/devices"),
    )?;
    show::section(GROUPS, items(&review["groups"]), out)?;
    show::section(columns!("BLOCKED HOST" ""), items(&review["offenders"]), out)?;
    if items(&review["groups"]).is_empty() {
        show::section(columns!("DEVICE" "/name", "ID" "/id"), items(&review["subjects"]), out)?;
    }
    show::section(columns!("BLOCKED WHILE IN USE" ""), items(&review["in_use"]), out)?;
    let mut questions = items(&review["questions"]).to_vec();
    for question in &mut questions {
        question["answer"] = review["answers"][at(question, "/id")].clone();
    }
    show::section(QUESTIONS, &questions, out)?;
    out.flush()?;
    show::warn(&items(&review["cautions"]).iter().map(|one| one["text"].clone()).collect());
    show::warn(&review["limits"]);
    Ok(())
}
