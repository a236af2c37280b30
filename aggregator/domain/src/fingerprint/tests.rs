//! Tests of pattern translation and parameter values. `tests/golden/recog.rs` runs recog's own
//! examples.

#![allow(clippy::unwrap_used, clippy::panic)]

use super::pattern::{Options, translate};
use super::*;

/// A file with one fingerprint, whose child elements are a description and the XML in `elements`.
fn file(pattern: &str, flags: &str, elements: &str) -> File {
    let escaped = pattern.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;");
    let xml = format!(
        "<?xml version='1.0'?>\n<fingerprints matches=\"toy\" preference=\".8\">\n\
        <fingerprint pattern=\"{escaped}\" flags=\"{flags}\">\
        <description>A  toy</description>{elements}</fingerprint></fingerprints>"
    );
    File::read(xml.as_bytes()).unwrap()
}

const WHOLE: &str = r#"<param pos="1" name="one"/>"#;

/// Checks the text that a pattern matches in each input; `None` expects no match.
#[track_caller]
fn check(pattern: &str, flags: &str, texts: &[(&str, Option<&str>)]) {
    let (pack, refused) = Pack::new(&file(&format!("({pattern})"), flags, WHOLE));
    assert_eq!(refused, [], "{pattern}");
    for (text, expected) in texts {
        let known = pack.recognise(text.as_bytes());
        let found = known.as_ref().and_then(|known| known.values.first());
        assert_eq!(found.map(|(_, value)| value.as_str()), *expected, "{pattern} on {text:?}");
    }
}

#[test]
fn expressions_mean_what_they_mean_in_ruby() {
    check("^b$", "", &[("a\nb\nc", Some("b")), ("abc", None)]);
    check(r"\Aa.b\z", "", &[("a-b", Some("a-b")), ("a\nb", None), ("x\na-b", None)]);
    check("a.b", "REG_DOT_NEWLINE,REG_ICASE", &[("A\nb", Some("A\nb"))]);
    check("(?m)a.b", "", &[("a\nb", Some("a\nb"))]);
    check("(?i:a)b", "", &[("Ab", Some("Ab")), ("AB", None)]);
    // An inline flag lasts until the end of its group, and encloses the later alternatives.
    check("x(?i)a|b", "", &[("xB", Some("xB")), ("b", None)]);
    check(r"\h{2}:\H", "", &[("fF:g", Some("fF:g")), ("fg:g", None)]);
    check(r"\d\s\w\S", "", &[("1\u{b}a-", Some("1\u{b}a-")), ("\u{661} a-", None)]);
    check(r"a\<\-\/\_b", "", &[("a<-/_b", Some("a<-/_b"))]);
    check("a{,2}b{x}{", "", &[("aaab{x}{", Some("aab{x}{"))]);
    check("ab{2}?c", "", &[("ac", Some("ac")), ("abbc", Some("abbc")), ("abc", None)]);
    check("ab{1,2}?", "", &[("abb", Some("ab"))]);
    check("a.c|d\u{b7}e", "", &[("a\u{b7}c", Some("a\u{b7}c")), ("d\u{b7}e", Some("d\u{b7}e"))]);
    check(r"\u00ae\x41\052", "", &[("\u{ae}A*", Some("\u{ae}A*"))]);
    check(r"a\R", "", &[("a\r\n", Some("a\r\n")), ("a\u{b}", Some("a\u{b}"))]);
    check("a(?#no (comment)b", "", &[("ab", Some("ab"))]);
}

#[test]
fn classes_mean_what_they_mean_in_ruby() {
    check("[]x]+", "", &[("x]y", Some("x]"))]);
    check("[^]x]+", "", &[("x]y", Some("y"))]);
    check("[+--b~~]+", "", &[("-b~+,a", Some("-b~+,"))]);
    check("[-~~ #]+", "", &[("-~ #a", Some("-~ #"))]);
    check(r"[\w-]+", "", &[("a-1.", Some("a-1"))]);
    check(r"[\S&&[^a]]+", "", &[("ab c", Some("b"))]);
    check("[[:digit:]x]+", "", &[("a1x", Some("1x"))]);
    check(r"[\h\b]+", "", &[("\u{8}f", Some("\u{8}f"))]);
    check("[\u{ae}\u{2122}]", "", &[("a\u{2122}", Some("\u{2122}")), ("\u{e2}", None)]);
}

#[test]
fn what_would_go_back_over_the_text_is_refused_by_name() {
    for (pattern, reason) in [
        ("a(?=b)", "look_ahead"),
        ("a(?!b)", "look_ahead"),
        ("(?<=a)b", "look_behind"),
        ("(?<!a)b", "look_behind"),
        ("(?>a+)b", "atomic_group"),
        ("a++b", "possessive_quantifier"),
        ("a?+b", "possessive_quantifier"),
        (r"(a)\1", "back_reference"),
        (r"(?<x>a)\k<x>", "back_reference"),
        (r"(?<x>a\g<x>?)", "subexpression_call"),
        ("(?~ab)", "absent_operator"),
        ("(a)?(?(1)b|c)", "conditional"),
        (r"\Ga", "moved_match"),
        ("(?x) a b", "extended_form"),
        (r"a\Zb", "end_of_text_within"),
        (r"(a\Z)", "end_of_text_within"),
        (r"\p{Alpha}", "character_property"),
        ("[a", "class_without_end"),
        ("(a", "group_without_end"),
        ("a)", "end_without_group"),
    ] {
        assert_eq!(translate(pattern, Options::default()), Err(reason), "{pattern}");
        let (pack, refused) = Pack::new(&file(pattern, "", WHOLE));
        let expected = Refused { line: 3, description: "A toy".into(), reason: reason.into() };
        assert_eq!(refused, [expected]);
        assert!(pack.recognise(b"ab").is_none());
    }
    let refused = |pattern: &str, flags: &str| Pack::new(&file(pattern, flags, WHOLE)).1;
    assert_eq!(refused("a", "")[0].reason, "group_missing");
    assert_eq!(refused("(a)", "REG_NOSUB")[0].reason, "unknown flag REG_NOSUB");
    assert_eq!(refused(r"((\S{999}){999})", "")[0].reason, "larger_than_allowed");
    assert!(refused("(*a)", "")[0].reason.contains("repetition"));
}

#[test]
fn values_name_others_and_the_last_of_a_name_counts() {
    let params = r#"<param pos="0" name="os.version" value="0"/>
        <param pos="2" name="_tmp.minor"/>
        <param pos="1" name="os.version"/>
        <param pos="0" name="os.product" value="{os.version}.{_tmp.minor} {x y}"/>
        <param pos="0" name="os.cpe23" value="cpe:/o:toy:{hw.version}:{os.version}"/>
        <param pos="0" name="os.family" value="{hw.family}"/>"#;
    let (pack, refused) = Pack::new(&file(r"toy (\d+)(?:\.(\d+))?", "", params));
    assert_eq!(refused, []);
    let said = |text: &str| {
        let known = pack.recognise(text.as_bytes()).unwrap();
        known.values.into_iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>()
    };
    let cpe = "os.cpe23=cpe:/o:toy:-:7";
    assert_eq!(said("a toy 7.1"), ["os.version=7", "os.product=7.1 {x y}", cpe]);
    // A value that refers to an unmatched group is omitted.
    assert_eq!(said("toy 7"), ["os.version=7", cpe]);
}

#[test]
fn values_cannot_swell() {
    let mut params = r#"<param pos="1" name="v0"/>"#.to_owned();
    for n in 1..60 {
        let before = n - 1;
        let value = format!("{{v{before}}}{{v{before}}}");
        params.push_str(&format!(r#"<param pos="0" name="v{n}" value="{value}"/>"#));
    }
    let (pack, _) = Pack::new(&file("(a+)", "", &params));
    let text = "a".repeat(100_000);
    let known = pack.recognise(text.as_bytes()).unwrap();
    assert_eq!(known.values[0].1.len(), TEXT_BYTES_MAX);
    assert_eq!(known.values.len(), 1);
    assert_eq!(pack.recognise(b"a").unwrap().values.len(), 13);
}

#[test]
fn the_first_in_the_file_wins_and_examples_prove_it() {
    let xml = r#"<fingerprints protocol="ssh" database_type="service">
        <fingerprint pattern="^Drop(bear)$" certainty="0.95"><description>b</description>
            <example _encoding="base64">RHJvcGJl YXI=</example>
            <example service.product="bear">Dropbear</example>
            <example service.product="other">Dropbear</example>
            <example _filename="banner">not this</example>
            <example _filename="missing"/>
            <example _encoding="rot13">Qebcorne</example>
            <param pos="1" name="service.product"/></fingerprint>
        <fingerprint pattern="bear|^[0-9]+$"><description>any</description>
            <example>12</example><example>x</example><example>Dropbear</example>
        </fingerprint></fingerprints>"#;
    let file = File::read(xml.as_bytes()).unwrap();
    assert_eq!((file.protocol.as_deref(), file.matches.as_deref()), (Some("ssh"), None));
    assert_eq!((file.preference, file.fingerprints[0].certainty), (100, Some(950)));
    let (pack, refused) = Pack::new(&file);
    assert_eq!(refused, []);
    let banner = |name: &str| (name == "banner").then(|| b"Dropbear".to_vec());
    let Verdict { right, wrong } = pack.prove(&file, banner);
    let value = Fault::Value("service.product".into());
    let expected = [
        (2, value),
        (2, Fault::Unreadable),
        (2, Fault::Unreadable),
        (10, Fault::Unknown),
        (10, Fault::Other(2)),
    ];
    assert_eq!((right, wrong.as_slice()), (4, &expected[..]));
}

#[test]
fn what_is_no_fingerprint_file_says_why() {
    let bomb = "<!DOCTYPE f [<!ENTITY a \"aaaa\">]><fingerprints>&a;</fingerprints>";
    for (text, expected) in [
        ("", "it is no XML"),
        ("<fingerprints>", "it is no XML"),
        (bomb, "it is no XML"),
        ("<rules/>", "its root is 'rules'"),
    ] {
        let error = File::read(text.as_bytes()).unwrap_err().to_string();
        assert!(error.starts_with(expected), "{error}");
    }
    assert_eq!(File::read(&[0xff]), Err(FileError::NotText));
    assert_eq!(File::read(&vec![b' '; 9 << 20]), Err(FileError::TooLarge(9 << 20)));
}

/// A backtracking engine would take exponential time on this input.
#[test]
fn a_hostile_text_costs_linear_time() {
    let (pack, refused) = Pack::new(&file("^((?:a+a+)+b)$", "", WHOLE));
    assert_eq!(refused, []);
    assert!(pack.recognise("a".repeat(TEXT_BYTES_MAX).as_bytes()).is_none());
}
