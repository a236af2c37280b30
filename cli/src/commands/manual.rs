//! `wardmesh completions` and `man`: shell completions and manual pages, generated from the commands' help.

use std::path::PathBuf;

use clap::Command;
use clap_complete::Shell;

use crate::commands::prelude::*;

/// Arguments of `wardmesh completions`.
#[derive(clap::Args, Debug)]
pub struct Completions {
    /// Generate completions for this shell
    shell: Shell,
}

/// Arguments of `wardmesh man`.
#[derive(clap::Args, Debug)]
pub struct Man {
    /// Write one page per command to this directory, creating it if needed
    folder: PathBuf,
}

/// Writes the script that a shell reads to complete these commands.
///
/// # Errors
/// [`Failure::Output`].
pub fn complete(
    Completions { shell }: &Completions,
    mut command: Command,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut script = Vec::new();
    clap_complete::generate(*shell, &mut command, "wardmesh", &mut script);
    Ok(out.write_all(&script)?)
}

/// Writes the manual pages.
///
/// # Errors
/// Where the folder cannot be written.
pub fn pages(Man { folder }: &Man, command: Command) -> Result<(), Failure> {
    let written =
        std::fs::create_dir_all(folder).and_then(|()| clap_mangen::generate_to(command, folder));
    Ok(written.with_context(|| folder.display().to_string())?)
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;
    use crate::cli::commands;

    #[test]
    fn every_shell_and_every_command_has_its_file() {
        for shell in Shell::value_variants() {
            let mut script = Vec::new();
            let done = complete(&Completions { shell: *shell }, commands(), &mut script);
            let script = String::from_utf8_lossy(&script);
            assert!(done.is_ok() && script.contains("transfer-leader"), "{shell}");
        }
        let folder = std::env::temp_dir().join(format!("wardmesh-man-{}", std::process::id()));
        let done = pages(&Man { folder: folder.clone() }, commands());
        let page = std::fs::read_to_string(folder.join("wardmesh-cluster-prune.1"));
        let hidden = folder.join("wardmesh-node.1").exists();
        // Whatever was found, nothing is left behind.
        let _ = std::fs::remove_dir_all(&folder);
        assert!(done.is_ok() && !hidden, "{done:?}");
        assert!(page.is_ok_and(|page| page.contains("quorum")));
    }
}
