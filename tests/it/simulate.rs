//! `wardmesh simulate` writes the view that its command line names.

use std::process::Command;

use wardmesh_simulator::{Frames, Scenario, View, save};

use crate::harness::PROGRAM;

#[test]
fn the_view_flag_selects_the_frames() {
    let scenario = Scenario::of_site("a", 1);
    let cases: [(Option<&str>, Frames); 2] = [
        (None, Box::new(scenario.traffic())),
        (Some("--view=mirrored-twice"), scenario.view(View::MirroredTwice)),
    ];
    for (flag, frames) in cases {
        let file = tempfile::NamedTempFile::new().unwrap();
        let output = Command::new(PROGRAM)
            .args(["simulate", "-o"])
            .arg(file.path())
            .args(flag)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let mut expected = Vec::new();
        save(frames, &mut expected).unwrap();
        assert!(std::fs::read(file.path()).unwrap() == expected, "{flag:?}");
    }
}
