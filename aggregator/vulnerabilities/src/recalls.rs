//! Reads the responses of openFDA's `device/recall` and `device/enforcement` endpoints.

use std::fmt;

use serde::de::{Error as _, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use sha2::{Digest, Sha256};
use wardmesh_domain::state::vulnerabilities::recalls::Recall;

/// Characters that are kept of a product description, which is matched.
const PRODUCT_MAX: usize = 4_000;

/// Characters that are kept of other texts. Lists of serial numbers run to megabytes.
const TEXT_MAX: usize = 1_000;

const NAME_MAX: usize = 200;

/// The records of one document. openFDA's downloads have up to 100,000 in a file.
const RECORDS_MAX: usize = 200_000;

#[derive(Deserialize)]
struct Response {
    #[serde(default)]
    meta: Meta,
    #[serde(deserialize_with = "limited")]
    results: Vec<Record>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Meta {
    last_updated: Option<String>,
    results: Paging,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Paging {
    total: Option<u64>,
}

/// Reads at most [`RECORDS_MAX`] records.
fn limited<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Record>, D::Error> {
    struct Records;
    impl<'de> Visitor<'de> for Records {
        type Value = Vec<Record>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(f, "a list of at most {RECORDS_MAX} recalls")
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Vec<Record>, A::Error> {
            let mut records = Vec::new();
            while let Some(record) = list.next_element()? {
                if records.len() == RECORDS_MAX {
                    return Err(A::Error::invalid_length(RECORDS_MAX + 1, &self));
                }
                records.push(record);
            }
            Ok(records)
        }
    }
    from.deserialize_seq(Records)
}

#[derive(Deserialize)]
struct Record {
    recall_number: Option<String>,
    product_res_number: Option<String>,
    recalling_firm: Option<String>,
    product_description: Option<String>,
    product_type: Option<String>,
    code_info: Option<String>,
    reason_for_recall: Option<String>,
    action: Option<String>,
    #[serde(alias = "recall_status")]
    status: Option<String>,
    classification: Option<String>,
    #[serde(alias = "event_date_initiated")]
    recall_initiation_date: Option<String>,
    #[serde(alias = "event_date_terminated")]
    termination_date: Option<String>,
}

/// One response.
#[derive(Debug)]
pub struct Page {
    /// Each record as a recall, or the reason that it cannot be matched.
    pub records: Vec<Result<Recall, String>>,
    /// The number of records on all pages.
    pub total: Option<u64>,
    /// The day on which openFDA last changed the data.
    pub updated: Option<String>,
}

/// Reads a response.
pub fn read(bytes: &[u8]) -> Result<Page, String> {
    let refuse =
        |cause: &dyn fmt::Display| format!("not an openFDA response: {:.300}", cause.to_string());
    // The lists under `openfda` may have thousands of entries. They are skipped, so the limit on values does not apply.
    let text = wardmesh_files::text(bytes).map_err(|cause| refuse(&cause))?;
    let response: Response = serde_json::from_str(&text).map_err(|cause| refuse(&cause))?;
    Ok(Page {
        records: (1..)
            .zip(response.results)
            .map(|(number, record)| record.recall(number))
            .collect(),
        total: response.meta.results.total,
        updated: response.meta.last_updated.map(|day| format!("{day:.40}")),
    })
}

impl Record {
    fn recall(self, number: usize) -> Result<Recall, String> {
        let text = |value: Option<String>, most| abridged(&value.unwrap_or_default(), most);
        let id = self
            .recall_number
            .or(self.product_res_number)
            .filter(|id| id.contains(|c: char| c.is_ascii_digit()));
        let terminated =
            self.termination_date.filter(|date| !date.is_empty()).map(|_| "Terminated".to_owned());
        let class = text(self.classification, NAME_MAX);
        let mut recall = Recall {
            id: text(id, NAME_MAX),
            firm: text(self.recalling_firm, NAME_MAX),
            product: text(self.product_description, PRODUCT_MAX),
            units: text(self.code_info, TEXT_MAX),
            reason: text(self.reason_for_recall, TEXT_MAX),
            action: text(self.action, TEXT_MAX),
            status: text(self.status.or(terminated), NAME_MAX),
            initiated_on: text(self.recall_initiation_date, NAME_MAX),
            class: (1..)
                .zip(["Class I", "Class II", "Class III"])
                .find(|(_, name)| name.eq_ignore_ascii_case(&class))
                .map_or(0, |found| found.0),
        };
        let label = format!("record {number} {}", recall.id);
        if recall.firm.is_empty() || recall.product.is_empty() {
            return Err(format!(
                "{}: no recalling_firm or no product_description",
                label.trim_end()
            ));
        }
        if self.product_type.is_some_and(|kind| !kind.trim().eq_ignore_ascii_case("Devices")) {
            return Err(format!("{}: product_type is not Devices", label.trim_end()));
        }
        if recall.initiated_on.len() == 8
            && recall.initiated_on.bytes().all(|byte| byte.is_ascii_digit())
        {
            [6, 4].into_iter().for_each(|at| recall.initiated_on.insert(at, '-'));
        }
        if recall.id.is_empty() {
            let hash = Sha256::digest(format!(
                "{}\0{}\0{}",
                recall.firm, recall.product, recall.initiated_on
            ));
            recall.id = format!("unnumbered-{}", data_encoding::HEXLOWER.encode(&hash[..6]));
        }
        Ok(recall)
    }
}

/// A text on one line, ending in an ellipsis if it has more than `most` characters.
pub(crate) fn abridged(text: &str, most: usize) -> String {
    let mut letters =
        text.split_whitespace().flat_map(|word| [' '].into_iter().chain(word.chars())).skip(1);
    let mut line: String = letters.by_ref().take(most).collect();
    line.extend(letters.next().map(|_| '…'));
    line
}
