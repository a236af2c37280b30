//! Components that pages are built from.

mod blocks;
pub(crate) mod chart;
mod commands;
mod contacts;
mod coverage;
mod field;
mod icons;
mod table;
mod words;

pub(crate) use blocks::*;
pub(crate) use commands::advice;
pub(crate) use contacts::contacts;
pub(crate) use coverage::*;
pub(crate) use field::*;
pub(crate) use icons::*;
pub(crate) use table::*;
pub(crate) use words::*;
