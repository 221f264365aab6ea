//! Attribute macros for the workspace's own crates.

use proc_macro::{Delimiter, Group, Spacing, TokenStream, TokenTree};

/// Compiles the body of an `async fn` once, in its own crate, behind a `Box<dyn Future + Send>`.
///
/// The future of a plain `async fn` contains every future that it awaits. Each crate that awaits it checks that whole
/// tree for `Send`, computes its layout and generates its code. Use this attribute on a large function that another
/// crate awaits. The signature stays the same, and each call costs one allocation.
///
/// The function must be a free function without generic parameters. Its parameters must be plain names, and its result
/// must not borrow from them.
#[proc_macro_attribute]
pub fn boxed(_: TokenStream, item: TokenStream) -> TokenStream {
    let tokens = Vec::from_iter(item);
    let keyword = tokens.iter().position(|token| is_word(token, "fn")).expect("#[boxed] needs a function");
    let (head, rest) = tokens.split_at(keyword + 2);
    let [TokenTree::Group(parameters), result @ .., body] = rest else {
        panic!("#[boxed] does not support generic parameters");
    };
    let (signature, names, types) = split(parameters);
    let output = result.get(2..).map_or_else(|| code("()"), stream);

    // `__erase` is neither async nor generic, so callers see only its signature. `__Arguments` implies that every
    // borrowed argument outlives `'f`.
    let wrapper = [
        code("struct __Arguments<'f, T>(T, ::std::marker::PhantomData<&'f T>);"),
        code("async fn __body"),
        parenthesized([parameters.stream()]),
        stream(result),
        body.clone().into(),
        code("#[inline(never)] #[allow(clippy::type_complexity)] fn __erase<'f>"),
        parenthesized([code("__arguments: __Arguments<'f,"), types, code(">")]),
        code("-> ::std::pin::Pin<Box<dyn ::std::future::Future<Output ="),
        output,
        code("> + Send + 'f>>"),
        braced([
            code("let"),
            names.clone(),
            code("= __arguments.0; Box::pin"),
            parenthesized([code("__body"), names.clone()]),
        ]),
        code("__erase"),
        parenthesized([code("__Arguments"), parenthesized([names, code(", ::std::marker::PhantomData")])]),
        code(".await"),
    ];
    TokenStream::from_iter([stream(head), signature, stream(result), braced(wrapper)])
}

/// Splits `(mut a: A, b: B)` into `(a: A, b: B)`, `(a, b,)` and `(A, B,)`.
fn split(parameters: &Group) -> (TokenStream, TokenStream, TokenStream) {
    let tokens = Vec::from_iter(parameters.stream());
    let is_punct = |at: usize, wanted: char| matches!(tokens.get(at), Some(TokenTree::Punct(one)) if *one == wanted && one.spacing() == Spacing::Alone);
    let is_name = |at: usize| matches!(tokens.get(at), Some(TokenTree::Ident(_))) && is_punct(at + 1, ':');
    let (mut signature, mut names, mut types) = (Vec::new(), Vec::new(), Vec::new());
    for (at, token) in tokens.iter().enumerate() {
        if is_word(token, "mut") && is_name(at + 1) {
            continue;
        }
        let token = TokenStream::from(token.clone());
        signature.push(token.clone());
        if is_name(at) {
            names.extend([token, code(",")]);
        } else if at == 0 || !is_name(at - 1) {
            types.push(token);
        }
    }
    if !tokens.is_empty() && !is_punct(tokens.len() - 1, ',') {
        types.push(code(","));
    }
    (parenthesized(signature), parenthesized(names), parenthesized(types))
}

fn is_word(token: &TokenTree, word: &str) -> bool {
    matches!(token, TokenTree::Ident(ident) if ident.to_string() == word)
}

fn code(text: &str) -> TokenStream {
    text.parse().expect("the text has balanced delimiters")
}

fn stream(tokens: &[TokenTree]) -> TokenStream {
    tokens.iter().cloned().collect()
}

fn parenthesized(parts: impl IntoIterator<Item = TokenStream>) -> TokenStream {
    TokenTree::from(Group::new(Delimiter::Parenthesis, TokenStream::from_iter(parts))).into()
}

fn braced(parts: impl IntoIterator<Item = TokenStream>) -> TokenStream {
    TokenTree::from(Group::new(Delimiter::Brace, TokenStream::from_iter(parts))).into()
}
