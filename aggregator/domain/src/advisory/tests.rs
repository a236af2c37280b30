//! Tests of version ranges.

use std::assert_matches;

use super::*;

#[test]
fn each_notation_is_recognised() {
    for written in ["vers:all/*", "*", "All versions"] {
        assert_eq!(Versions::read(written), Versions::All, "{written}");
    }
    for (written, intervals) in [
        ("< 3.6.7", 1),
        (">= 2.0 | <= 3.0", 1),
        ("vers:generic/>=1.0|<1.5|>=2.0|<2.3", 2),
        ("<= U61 |<= L81", 2),
        ("2.3.6 and  below", 1),
        ("3.1 or later", 1),
        ("<= 12.2.x.x", 1),
    ] {
        let read = Versions::read(written);
        assert_matches!(read, Versions::Within(ref all) if all.len() == intervals, "{written}");
    }
    for (written, versions) in [("12.x", 1), ("1.1 | 1.2 | 1.4", 3), ("MMT-1711 | MMT-1712", 2)] {
        let read = Versions::read(written);
        assert_matches!(read, Versions::Listed(ref all) if all.len() == versions, "{written}");
    }
}

#[test]
fn sentences_are_not_understood() {
    for written in [
        "",
        "<8/30/2024",
        "< july 1 2017",
        "* (end-of-life 2011)",
        "9.x (with Wireless Battery Modules >= 22D19 | <= v22D28)",
        "A10 < A11",
        "A.01 <= C.0x | 4.0",
        "Accu-Chek Inform II",
        "1.2 | with wireless option",
        "99999999999999999999999",
        "!=1.2",
        "<=",
        "1..2",
        "vers:all",
        "1.0-2.0",
        "2.x-3.x",
        "1-3",
        "4.1x",
        "<=3.0 | >=2.0",
        ">= 3.0 | < 2.0",
    ] {
        assert_eq!(Versions::read(written), Versions::NotUnderstood, "{written:?}");
    }
}
