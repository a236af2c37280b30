//! The whole router over a fake node: each route, each error, and who is served.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod access;
mod accounts;
mod activity;
mod advisories;
mod classification;
mod conditional;
mod contacts;
mod credentials;
mod decisions;
mod delivery;
mod detection;
mod docs;
mod documents;
mod drills;
mod errors;
mod exports;
mod exposures;
mod fake;
mod feeds;
mod figures;
mod findings;
mod imports;
mod long_lists;
mod members;
mod networks;
mod oidc;
mod openapi;
mod paging;
mod people;
mod permits;
mod read_path;
mod reads;
mod risks;
mod scope;
mod sessions;
mod setup;
mod tls;
mod traffic;
mod trend;
mod upgrade;
mod writes;
