//! Documentation that the node serves by itself, since a hospital's network has no way out: the API's
//! description and its page, and a page for each kind of error.

use axum::extract::Path;
use axum::http::header;
use axum::response::{Html, IntoResponse, Response};
use maud::{DOCTYPE, html};
use wardmesh_describe::describe;

use super::operation::operations;
#[cfg(test)]
use super::problem::ProblemBody;
use super::problem::{Kind, Problem, kinds};

operations! {
    GET "/openapi.json" => description: KNOWN, Sites, Page, Seconds, Never, Bearer;
    GET "/docs" => api_page: KNOWN, Sites, Page, Seconds, Never, Bearer;
    GET "/docs/" => api_page: KNOWN, Sites, Page, Seconds, Never, Bearer;
    GET "/docs/{*rest}" => part: KNOWN, Sites, Page, Seconds, Never, Bearer;
    GET "/docs/errors/{code}" => error_page: KNOWN, Sites, Page, Seconds, Never, Bearer;
}

const PAGE: &str = "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><title>Wardmesh API</title>\
    <link rel=\"stylesheet\" href=\"/docs/swagger-ui.css\"></head><body><div id=\"api\"></div>\
    <script src=\"/docs/swagger-ui-bundle.js\"></script><script src=\"/docs/page.js\"></script></body></html>\n";

/// No page of this server has scripts within it, so that none can be slipped in.
const SCRIPT: &str = "SwaggerUIBundle({url: '/openapi.json', dom_id: '#api', validatorUrl: null, deepLinking: true});\n";

macro_rules! packed {
    ($name:literal) => {
        include_bytes!(concat!(env!("OUT_DIR"), "/", $name, ".gz"))
    };
}

/// The page of the API, with all that it needs. It asks nobody else, not even a validator.
#[describe(tag = "hidden")]
async fn api_page() -> Html<&'static str> {
    Html(PAGE)
}

#[describe(tag = "hidden")]
async fn part(Path(name): Path<String>) -> Result<Response, Problem> {
    let packed = |kind, bytes: &'static [u8]| {
        ([(header::CONTENT_TYPE, kind), (header::CONTENT_ENCODING, "gzip")], bytes).into_response()
    };
    Ok(match name.as_str() {
        "swagger-ui.css" => packed("text/css", packed!("swagger-ui.css")),
        "swagger-ui-bundle.js" => packed("text/javascript", packed!("swagger-ui-bundle.js")),
        "page.js" => ([(header::CONTENT_TYPE, "text/javascript")], SCRIPT).into_response(),
        _ => return Err(Problem::no_such("page", clipped(&name))),
    })
}

/// Get the OpenAPI 3.1 document
#[describe(tag = "documentation",
    responses((status = 200, body = Object)))]
async fn description() -> Response {
    ([(header::CONTENT_TYPE, "application/json")], super::openapi::DOCUMENT).into_response()
}

/// Get the documentation of an error code
#[describe(tag = "documentation",
    params(("code" = String, Path, description = "The `code` of an error response.")),
    responses((status = 200, body = String, content_type = "text/html"),
        (status = 404, body = ProblemBody, content_type = "application/problem+json")))]
async fn error_page(Path(code): Path<String>) -> Result<Html<String>, Problem> {
    let kind = kinds::ALL.iter().find(|kind| kind.code == code);
    let kind = kind.ok_or_else(|| Problem::no_such("error code", clipped(&code)))?;
    Ok(Html(page(kind)))
}

fn page(kind: &Kind) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head { meta charset="utf-8"; title { (kind.title) } }
            body {
                h1 { (kind.title) }
                p { code { (kind.code) } ", HTTP status " (kind.status) }
                p { (kind.page) }
                h2 { "All error codes" }
                ul {
                    @for other in kinds::ALL {
                        li { a href={ "/docs/errors/" (other.code) } { (other.code) } ": " (other.title) }
                    }
                }
            }
        }
    };
    page.into_string()
}

fn clipped(text: &str) -> String {
    text.chars().take(80).collect()
}
