//! Groups the commands in `wardmesh --help` as the console's menu groups its pages.

use clap::Command;

/// The last group also takes any command that is not listed.
#[rustfmt::skip]
const GROUPS: [(&str, &[&str]); 7] = [
    ("Get started", &["demo", "analyze", "serve", "simulate"]),
    ("Inventory", &["status", "devices", "model", "fields", "risks", "utilisation", "impact", "flows", "events", "pack"]),
    ("Work", &["work", "activity", "views", "undo"]),
    ("Detect", &["findings", "hunts", "exceptions", "suppressions", "detection"]),
    ("Protect", &["exposures", "advisories", "sboms", "scans", "recalls", "patches", "policies", "groups", "remote-access"]),
    ("Prepare", &["report", "guides", "drills", "contacts"]),
    ("System", &[
        "sites", "networks", "sensors", "token", "sinks", "connectors", "people", "login", "logout", "credentials", "whoami", "audit", "cluster", "snapshot",
        "certs", "config", "top", "doctor", "debug", "completions", "man",
    ]),
];

/// The group of a command and its position there.
fn place(name: &str) -> Option<(usize, usize)> {
    let mut groups = GROUPS.iter().enumerate();
    groups.find_map(|(group, (_, names))| Some((group, names.iter().position(|one| *one == name)?)))
}

/// Replaces the single list of commands, because clap has no headings for them.
pub(crate) fn grouped(program: Command) -> Command {
    let mut commands: Vec<_> = program
        .get_subcommands()
        .filter(|command| !command.is_hide_set())
        .map(|command| {
            (place(command.get_name()).unwrap_or((GROUPS.len() - 1, usize::MAX)), command)
        })
        .collect();
    commands.sort_by_key(|(place, _)| *place);
    let width = commands.iter().map(|(_, command)| command.get_name().len()).max().unwrap_or(0);
    let (header, literal) = (program.get_styles().get_header(), program.get_styles().get_literal());
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    let mut current = None;
    for ((group, _), command) in commands {
        if current.replace(group) != Some(group) {
            template += &format!("\n{header}{}:{header:#}\n", GROUPS[group].0);
        }
        let (name, about) = (command.get_name(), command.get_about().cloned().unwrap_or_default());
        template += &format!("  {literal}{name:width$}{literal:#}  {about}\n");
    }
    template += &format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}");
    program.help_template(template)
}

#[cfg(all(test, feature = "sensor"))]
mod tests {
    use super::*;

    #[test]
    fn every_visible_command_is_listed_once_in_its_group() {
        let mut program = crate::cli::program();
        let visible = program.get_subcommands().filter(|command| !command.is_hide_set()).count();
        let help = program.render_help().to_string();
        for (heading, names) in GROUPS {
            let group = help.split("\n\n").find(|group| group.starts_with(&format!("{heading}:")));
            let lines = group.unwrap().lines().skip(1);
            let listed: Vec<_> = lines.filter_map(|line| line.split_whitespace().next()).collect();
            assert_eq!(listed, names, "{heading}");
        }
        assert_eq!(GROUPS.iter().map(|(_, names)| names.len()).sum::<usize>(), visible);
        assert!(help.contains("--version") && help.contains("Exit codes"), "{help}");
    }
}
