//! Keeps utoipa out of the product.
//!
//! A node serves the committed `openapi.json`. Only the tests of `api` generate that document, with utoipa's macros.
//! Other builds import these macros instead, which accept the same attributes and generate nothing.

use proc_macro::{Delimiter, Group, Punct, Spacing, TokenStream, TokenTree};

/// Stands in for `utoipa::ToSchema`.
#[proc_macro_derive(ToSchema, attributes(schema))]
pub fn to_schema(_: TokenStream) -> TokenStream {
    TokenStream::new()
}

/// Stands in for `utoipa::IntoParams`.
#[proc_macro_derive(IntoParams, attributes(into_params, param))]
pub fn into_params(_: TokenStream) -> TokenStream {
    TokenStream::new()
}

/// Describes a handler with the arguments of `utoipa::path`, except the method and the path: its row has those.
#[proc_macro_attribute]
pub fn describe(arguments: TokenStream, handler: TokenStream) -> TokenStream {
    let for_utoipa = call("utoipa::path", prefixed(r#"get, path = "/","#, arguments));
    let attribute = call("cfg_attr", prefixed("test,", for_utoipa));
    let mut described = TokenStream::from_iter([
        TokenTree::from(Punct::new('#', Spacing::Alone)),
        Group::new(Delimiter::Bracket, attribute).into(),
    ]);
    described.extend(handler);
    described
}

fn call(name: &str, arguments: TokenStream) -> TokenStream {
    prefixed(name, TokenTree::from(Group::new(Delimiter::Parenthesis, arguments)).into())
}

fn prefixed(code: &str, rest: TokenStream) -> TokenStream {
    code.parse::<TokenStream>().into_iter().chain([rest]).collect()
}
