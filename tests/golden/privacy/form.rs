//! The forms that a text can take on its way out, and the search for them.
//!
//! Case does not matter. Everything is looked at byte by byte, a character standing for each, since a
//! log may hold any bytes.

/// The alphabet of RFC 4648 section 4.
const BASE64: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// Which of `words` are in `bytes`, each with the form that it is there in.
pub(super) fn traces(words: &[String], bytes: &[u8]) -> Vec<String> {
    let told = folded(bytes);
    let found = |word: &String| {
        let forms = forms(word).into_iter().filter(|(_, form)| told.contains(&folded(form)));
        forms.map(|(name, _)| format!("{word} in {name}")).collect::<Vec<_>>()
    };
    words.iter().flat_map(found).collect()
}

fn folded(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| char::from(byte.to_ascii_lowercase())).collect()
}

fn forms(word: &str) -> Vec<(&'static str, Vec<u8>)> {
    let narrow = word.as_bytes();
    let wide = |bytes: fn(u16) -> [u8; 2]| word.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
    let little = wide(u16::to_le_bytes);
    let digits = |before: &str, bytes: &[u8]| {
        bytes.iter().map(|byte| format!("{before}{byte:02x}")).collect::<String>().into_bytes()
    };
    let mut forms = vec![
        ("UTF-8", narrow.to_vec()),
        ("UTF-16, little endian", little.clone()),
        ("UTF-16, big endian", wide(u16::to_be_bytes)),
        ("hexadecimal", digits("", narrow)),
        ("hexadecimal of UTF-16", digits("", &little)),
        ("hexadecimal with colons", digits(":", narrow)[1..].to_vec()),
        ("URL encoding", digits("%", narrow)),
    ];
    for before in 0..3 {
        forms.push(("base64", base64(before, narrow)));
        forms.push(("base64 of UTF-16", base64(before, &little)));
    }
    forms
}

/// The characters that `bytes` alone decide where so many others stand before them.
fn base64(before: usize, bytes: &[u8]) -> Vec<u8> {
    let bits: Vec<u8> = std::iter::repeat_n(&0, before)
        .chain(bytes)
        .flat_map(|byte| (0..8).rev().map(move |bit| byte >> bit & 1))
        .collect();
    let characters = bits.as_chunks::<6>().0.iter().map(|six| {
        let value = six.iter().fold(0, |value, bit| value << 1 | usize::from(*bit));
        BASE64[value]
    });
    characters.skip((8 * before).div_ceil(6)).collect()
}

#[test]
fn finds_a_word_in_every_form() {
    let cases: [&[u8]; 11] = [
        b"is zaunkoenig, ",
        b"Z\0A\0U\0N\0K\0O\0E\0N\0I\0G\0",
        b"\0Z\0a\0u\0n\0k\0o\0e\0n\0i\0g",
        b"5a61756e6b6f656e6967",
        b"5A:61:75:6E:6B:6F:65:6E:69:67",
        b"%5a%61%75%6e%6b%6f%65%6e%69%67",
        // "Zaunkoenig", "xZaunkoenig", "xyZaunkoenig" and "Zaunkoenig" in UTF-16.
        b"WmF1bmtvZW5pZw==",
        b"eFphdW5rb2VuaWc=",
        b"eHlaYXVua29lbmln",
        b"WgBhAHUAbgBrAG8AZQBuAGkAZwA=",
        b"5a00610075006e006b006f0065006e0069006700",
    ];
    let words = ["Zaunkoenig".to_owned()];
    for case in cases {
        assert_eq!(traces(&words, case).len(), 1, "{}", case.escape_ascii());
    }
    assert_eq!(traces(&words, b"zaunkoeni g"), Vec::<String>::new());
}
