//! The list of commands in `wardmesh --help` and `--help-all`, grouped as the console's menu groups its pages.

use clap::{Arg, ArgAction, Command};

/// Each group with its everyday commands, and with those that only `--help-all` lists.
#[rustfmt::skip]
const GROUPS: [(&str, &[&str], &[&str]); 6] = [
    ("Get started", &["demo", "analyze", "serve"], &["simulate"]),
    ("Inventory", &["overview", "list", "devices", "questions", "risks"], &["look-alikes", "flows", "models", "fields", "utilisation", "impact", "events", "pack"]),
    ("Detect", &["findings", "hunts", "exceptions"], &["detection", "guides", "drills", "contacts"]),
    ("Protect", &["exposures", "advisories", "policies"], &["sboms", "scans", "recalls", "groups", "remote-access"]),
    ("Work", &["work", "report"], &["activity", "views", "undo"]),
    ("Administer", &["login", "status", "doctor", "sites", "networks", "sensors", "sinks", "people", "snapshot"], &[
        "logout", "whoami", "token", "credentials", "connectors", "audit", "cluster", "certs", "config", "top", "debug", "completions", "man",
    ]),
];

/// Replaces the single list of commands, because clap has no headings for them.
pub(crate) fn grouped(program: Command, lists_all: bool) -> Command {
    let (header, literal) = (program.get_styles().get_header(), program.get_styles().get_literal());
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, everyday, others) in GROUPS {
        let names = everyday.iter().chain(others.iter().filter(|_| lists_all));
        let line = |command: &Command| {
            let (name, about) =
                (command.get_name(), command.get_about().cloned().unwrap_or_default());
            format!(
                "  {literal}{name:width$}{literal:#}  {about}\n",
                width = if lists_all { 13 } else { 10 }
            )
        };
        let lines: String =
            names.filter_map(|name| program.find_subcommand(name)).map(line).collect();
        if !lines.is_empty() {
            template += &format!("\n{header}{heading}:{header:#}\n{lines}");
        }
    }
    template += &format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}");
    let all = Arg::new("help-all")
        .long("help-all")
        .action(ArgAction::HelpShort)
        .help("Print help with every command");
    program.arg(all).help_template(template)
}

/// Hides the flags that repeat a term of `--filter`. `wardmesh help COMMAND` and redirected help list them.
pub(crate) fn without_field_flags(command: Command) -> Command {
    let repeats_a_term = |flag: &Arg| {
        flag.get_help_heading().is_some_and(|heading| heading.starts_with("Filters by "))
    };
    if !command.get_arguments().any(repeats_a_term) {
        return command.mut_subcommands(without_field_flags);
    }
    let examples = command.get_after_help().map(|text| text.ansi().to_string()).unwrap_or_default();
    command
        .mut_args(|flag| if repeats_a_term(&flag) { flag.hide(true) } else { flag })
        .after_help(format!("Most fields also have a flag, such as --vlan. `wardmesh help COMMAND` lists them.\n\n{examples}"))
}

#[cfg(all(test, feature = "sensor"))]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_help_has_few_commands_and_the_full_help_has_all() {
        let listed = |lists_all| -> Vec<String> {
            let help = grouped(crate::cli::commands(), lists_all).render_help().to_string();
            let lines = help
                .split("Options:")
                .next()
                .unwrap()
                .lines()
                .filter(|line| line.starts_with("  "));
            lines.filter_map(|line| Some(line.split_whitespace().next()?.to_owned())).collect()
        };
        assert_eq!(listed(false).len(), 25);
        let program = crate::cli::commands();
        let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
        let visible: BTreeSet<_> = visible.map(|command| command.get_name().to_owned()).collect();
        assert_eq!(
            (listed(true).len(), BTreeSet::from_iter(listed(true))),
            (visible.len(), visible)
        );
    }

    #[test]
    fn a_terminal_gets_one_filter_flag_in_place_of_one_for_each_field() {
        let program = without_field_flags(crate::cli::commands());
        let help = program
            .try_get_matches_from(["wardmesh", "devices", "count", "--help"])
            .unwrap_err()
            .to_string();
        assert!(
            help.contains("--filter <TERMS>")
                && help.contains("Examples:")
                && !help.contains("--ssid"),
            "{help}"
        );
        assert!(help.lines().count() < 110, "{help}");
    }

    #[test]
    fn the_help_of_the_visible_list_is_short() {
        let parsed = crate::cli::commands().try_get_matches_from(["wardmesh", "list", "--help"]);
        let help = parsed.unwrap_err().to_string();
        assert!(help.contains("--filter <TERMS>") && help.lines().count() < 60, "{help}");
    }

    #[test]
    fn the_documented_aliases_lead_to_their_commands() {
        let program = crate::cli::commands();
        for (word, name) in [
            ("backup", "snapshot"),
            ("alerts", "findings"),
            ("vulnerabilities", "exposures"),
            ("notifications", "sinks"),
            ("api-tokens", "credentials"),
            ("enrolment-tokens", "token"),
        ] {
            assert_eq!(program.find_subcommand(word).map(Command::get_name), Some(name));
        }
    }

    #[test]
    fn only_the_other_programs_are_hidden() {
        fn hidden(command: &Command) -> Vec<&str> {
            let each = command.get_subcommands().flat_map(|below| match below.is_hide_set() {
                true => vec![below.get_name()],
                false => hidden(below),
            });
            each.collect()
        }
        assert_eq!(hidden(&crate::cli::commands()), ["sensor", "node"]);
    }
}
