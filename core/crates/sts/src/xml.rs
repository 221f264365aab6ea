//! Reads elements of STS responses.

use quick_xml::Reader;
use quick_xml::events::Event;

/// The raw content of the element with this name; `None` unless there is exactly one.
pub(crate) fn element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    let mut found = elements(xml, name)?;
    found.pop().filter(|_| found.is_empty()).map(str::trim)
}

/// The text of every element with this name. Empty if the document is malformed.
pub fn texts(xml: &str, name: &str) -> Vec<String> {
    elements(&plumbline_formats::text_files::normalize(xml), name)
        .into_iter()
        .flatten()
        .map(unescape)
        .collect()
}

fn elements<'a>(xml: &'a str, name: &str) -> Option<Vec<&'a str>> {
    let (mut reader, mut found) = (Reader::from_str(xml), Vec::new());
    loop {
        match reader.read_event().ok()? {
            Event::Start(tag) if tag.name().as_ref() == name => {
                let span = reader.read_to_end(tag.name()).ok()?;
                found.push(xml.get(span.start as usize..span.end as usize)?);
            }
            Event::Eof => return Some(found),
            _ => {}
        }
    }
}

/// The same, where it is plain text without anything escaped.
pub(crate) fn plain<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    element(xml, name).filter(|text| !text.is_empty() && !text.contains(['<', '&']))
}

/// Resolves entity and character references; malformed text is returned unchanged.
pub(crate) fn unescape(text: &str) -> String {
    quick_xml::escape::unescape(text).map_or_else(|_| text.to_owned(), String::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_element_is_there_once_or_not() {
        assert_eq!(element("<a><b> x </b></a>", "b"), Some("x"));
        assert_eq!(element("<b>x</b><b>y</b>", "b"), None);
        assert_eq!(plain("<b>&lt;</b>", "b"), None);
        assert_eq!(plain("<b></b>", "b"), None);
        assert_eq!(unescape("a &amp;lt; &quot;b&quot;"), "a &lt; \"b\"");
    }
}
