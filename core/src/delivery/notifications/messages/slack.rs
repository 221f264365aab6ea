//! A message in Slack's blocks.

use serde_json::{Value, json};
use uuid::Uuid;

use super::Message;
use crate::formats::text::truncate;

/// Longest header, in characters.
const HEADER_CHARS_MAX: usize = 150;
/// Longest value of a field, in characters.
const VALUE_CHARS_MAX: usize = 300;
/// Slack rejects a message with more.
const SECTION_FIELDS_MAX: usize = 10;

/// What an incoming webhook takes, and a bot with the channel beside it.
pub fn render(message: &Message, id: Uuid) -> Value {
    let header = truncate(&[message.icon, " ", &message.title].concat(), HEADER_CHARS_MAX);
    // Even with `verbatim`, `mrkdwn` formats *, _ and `, which cannot be escaped.
    let field =
        |(name, value): &(&str, String)| plain(&format!("{name}:\n{}", truncate(value, VALUE_CHARS_MAX)));
    let fields: Vec<Value> = message.facts.iter().map(field).collect();
    // Seen by whoever looks for a repetition.
    let mut blocks = vec![json!({ "type": "header", "block_id": id, "text": plain(&header) })];
    blocks.extend(
        fields.chunks(SECTION_FIELDS_MAX).map(|fields| json!({ "type": "section", "fields": fields })),
    );
    if let Some(note) = &message.note {
        blocks.push(json!({ "type": "context", "elements": [plain(note)] }));
    }
    if let Some(quote) = &message.quote {
        let text = json!({ "type": "text", "text": quote });
        let block = json!({ "type": "rich_text_preformatted", "elements": [text] });
        blocks.push(json!({ "type": "rich_text", "elements": [block] }));
    }
    let (label, url) = &message.link;
    // Not a button: Slack reports each click to the app, and shows a warning if the app has no interactivity URL.
    let link = json!({ "type": "link", "url": url, "text": label });
    let section = json!({ "type": "rich_text_section", "elements": [link] });
    blocks.push(json!({ "type": "rich_text", "elements": [section] }));
    json!({ "text": escaped(&header), "mrkdwn": false, "blocks": blocks, "unfurl_links": false })
}

fn plain(text: &str) -> Value {
    json!({ "type": "plain_text", "text": text, "emoji": false })
}

/// The fallback text is parsed for `<!channel>` and links even without `mrkdwn`.
fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_section_has_at_most_ten_fields() {
        let facts = vec![("Step", "Apply".to_owned()); 11];
        let body = render(&Message { facts, ..Message::test("default", "https://example.com") }, Uuid::nil());
        let sections =
            body["blocks"].as_array().unwrap().iter().filter_map(|block| block["fields"].as_array());
        assert_eq!(Vec::from_iter(sections.map(Vec::len)), [10, 1]);
    }
}
