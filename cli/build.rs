//! Packs the program's relocations where the C library can load them, which saves some 3 MB.

#![allow(clippy::print_stdout, clippy::disallowed_methods)]

use std::process::Command;

/// The first glibc that reads `DT_RELR`.
const GLIBC_MIN: [u32; 2] = [2, 36];

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let variable = |name| std::env::var(name).unwrap_or_default();
    let target = variable("TARGET");
    let is_native_glibc = target == variable("HOST") && target.ends_with("-linux-gnu");
    if variable("PROFILE") == "release" && is_native_glibc && glibc_version() >= Some(GLIBC_MIN) {
        println!("cargo::rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
}

fn glibc_version() -> Option<[u32; 2]> {
    let output = Command::new("getconf").arg("GNU_LIBC_VERSION").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let mut numbers = text.trim().strip_prefix("glibc ")?.split('.').map(str::parse);
    Some([numbers.next()?.ok()?, numbers.next()?.ok()?])
}
