//! Bodies in protocol buffers: Go clients send the objects that they make themselves in no other form. Helm does so with its
//! releases, `kubectl create` with what it builds from flags.
//!
//! The tables have the fields that these set. A field that is set and in no table is refused, so that nothing is lost unseen.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value, json};

/// How a body begins that holds one wrapped object.
pub(crate) const MAGIC: &[u8] = b"k8s\0";

/// Number, name and form of each field.
type Fields = &'static [(u64, &'static str, Form)];

enum Form {
    Text,
    /// Base64 in JSON.
    Bytes,
    Number,
    Flag,
    Texts,
    /// From text to values of this form.
    Map(&'static Form),
    One(Fields),
    Many(Fields),
    /// What clients do not decide.
    Ignored,
}

use Form::{Bytes, Flag, Ignored, Many, Map as MapOf, Number, One, Text, Texts};

const WRAPPER: Fields =
    &[(1, "type", One(TYPE)), (2, "raw", Bytes), (3, "encoding", Text), (4, "contentType", Text)];
const TYPE: Fields = &[(1, "apiVersion", Text), (2, "kind", Text)];
const METADATA: Fields = &[
    (1, "name", Text),
    (2, "generateName", Text),
    (3, "namespace", Text),
    (5, "uid", Text),
    (6, "resourceVersion", Text),
    (7, "generation", Ignored),
    (8, "creationTimestamp", Ignored),
    (11, "labels", MapOf(&Text)),
    (12, "annotations", MapOf(&Text)),
    (14, "finalizers", Texts),
    (17, "managedFields", Ignored),
];
const CONTAINER: Fields = &[
    (1, "name", Text),
    (2, "image", Text),
    (3, "command", Texts),
    (4, "args", Texts),
    (6, "ports", Many(&[(1, "name", Text), (3, "containerPort", Number), (4, "protocol", Text)])),
];
const PODS: Fields =
    &[(2, "containers", Many(CONTAINER)), (3, "restartPolicy", Text), (6, "dnsPolicy", Text)];
const TEMPLATE: Fields = &[(1, "metadata", One(METADATA)), (2, "spec", One(PODS))];
const SELECTOR: Fields = &[(1, "matchLabels", MapOf(&Text))];
const DEPLOYMENT: Fields =
    &[(1, "replicas", Number), (2, "selector", One(SELECTOR)), (3, "template", One(TEMPLATE))];

fn of_kind(kind: &str) -> Option<Fields> {
    Some(match kind {
        "ConfigMap" => &[
            (1, "metadata", One(METADATA)),
            (2, "data", MapOf(&Text)),
            (3, "binaryData", MapOf(&Bytes)),
            (4, "immutable", Flag),
        ],
        "DeleteOptions" => &[
            (1, "gracePeriodSeconds", Number),
            (2, "preconditions", One(&[(1, "uid", Text), (2, "resourceVersion", Text)])),
            (4, "propagationPolicy", Text),
            (5, "dryRun", Texts),
        ],
        "Deployment" => &[(1, "metadata", One(METADATA)), (2, "spec", One(DEPLOYMENT))],
        "Job" => &[(1, "metadata", One(METADATA)), (2, "spec", One(&[(6, "template", One(TEMPLATE))]))],
        "Namespace" | "ServiceAccount" => &[(1, "metadata", One(METADATA))],
        "Pod" => &[(1, "metadata", One(METADATA)), (2, "spec", One(PODS))],
        "Secret" => &[
            (1, "metadata", One(METADATA)),
            (2, "data", MapOf(&Bytes)),
            (3, "type", Text),
            (4, "stringData", MapOf(&Text)),
            (5, "immutable", Flag),
        ],
        _ => return None,
    })
}

/// The wrapped object as JSON. The error says what is wrong with it.
pub(crate) fn parse(body: &[u8]) -> Result<Value, String> {
    let wrapped = body.strip_prefix(MAGIC).ok_or("it is no object of Kubernetes in protocol buffers")?;
    let wrapper = message(WRAPPER, wrapped)?;
    let raw =
        STANDARD.decode(wrapper["raw"].as_str().unwrap_or_default()).map_err(|error| error.to_string())?;
    let kind = wrapper["type"]["kind"].as_str().unwrap_or_default();
    let fields = of_kind(kind)
        .ok_or_else(|| format!("a {kind:?} is read as JSON alone: send it with `kubectl apply`"))?;
    let mut object = message(fields, &raw)?;
    for field in ["apiVersion", "kind"] {
        object[field] = wrapper["type"][field].clone();
    }
    Ok(object)
}

/// One field as it is written.
enum Raw<'a> {
    Number(u64),
    Bytes(&'a [u8]),
}

impl Raw<'_> {
    /// Go also writes fields that were never set, and messages of nothing else.
    fn is_unset(&self) -> bool {
        match *self {
            Self::Number(number) => number == 0,
            Self::Bytes(mut bytes) => {
                while !bytes.is_empty() {
                    if !next(&mut bytes).is_some_and(|(_, inner)| inner.is_unset()) {
                        return false;
                    }
                }
                true
            }
        }
    }
}

fn message(fields: Fields, mut bytes: &[u8]) -> Result<Value, String> {
    let mut object = Map::new();
    while !bytes.is_empty() {
        let (number, raw) = next(&mut bytes).ok_or("a field is cut off or of an unknown type")?;
        let Some((_, name, form)) = fields.iter().find(|(known, ..)| *known == number) else {
            if raw.is_unset() {
                continue;
            }
            return Err(format!("field {number} beside {} is read as JSON alone", fields[0].1));
        };
        let slot = object.entry(*name).or_insert(Value::Null);
        match (form, raw) {
            (Ignored, _) => {}
            (Texts, Raw::Bytes(text)) => push(slot, value(&Text, Raw::Bytes(text))?),
            (Many(fields), Raw::Bytes(item)) => push(slot, message(fields, item)?),
            (MapOf(form), Raw::Bytes(entry)) => {
                let (key, value) = entry_of(form, entry)?;
                slot[key] = value;
            }
            (form, raw) => *slot = value(form, raw)?,
        }
    }
    object.retain(|_, value| !value.is_null() && value != "");
    Ok(Value::Object(object))
}

fn push(list: &mut Value, item: Value) {
    match list {
        Value::Array(items) => items.push(item),
        _ => *list = json!([item]),
    }
}

fn entry_of(form: &Form, mut bytes: &[u8]) -> Result<(String, Value), String> {
    let (mut key, mut found) = (String::new(), value(form, Raw::Bytes(b""))?);
    while !bytes.is_empty() {
        match next(&mut bytes).ok_or("an entry is cut off")? {
            (1, Raw::Bytes(text)) => key = String::from_utf8_lossy(text).into_owned(),
            (_, raw) => found = value(form, raw)?,
        }
    }
    Ok((key, found))
}

fn value(form: &Form, raw: Raw<'_>) -> Result<Value, String> {
    match (form, raw) {
        (Text, Raw::Bytes(text)) => Ok(std::str::from_utf8(text).map_err(|error| error.to_string())?.into()),
        (Bytes, Raw::Bytes(bytes)) => Ok(STANDARD.encode(bytes).into()),
        (Number, Raw::Number(number)) => Ok(number.cast_signed().into()),
        (Flag, Raw::Number(number)) => Ok((number != 0).into()),
        (One(fields), Raw::Bytes(bytes)) => message(fields, bytes),
        _ => Err("a field is of another type than it should be".to_owned()),
    }
}

/// Takes the next field off the front.
fn next<'a>(bytes: &mut &'a [u8]) -> Option<(u64, Raw<'a>)> {
    let tag = varint(bytes)?;
    let raw = match tag & 7 {
        0 => Raw::Number(varint(bytes)?),
        2 => {
            let length = usize::try_from(varint(bytes)?).ok()?;
            let (field, rest) = bytes.split_at_checked(length)?;
            *bytes = rest;
            Raw::Bytes(field)
        }
        _ => return None,
    };
    Some((tag >> 3, raw))
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for shift in (0..64).step_by(7) {
        let (first, rest) = bytes.split_first()?;
        *bytes = rest;
        number |= u64::from(first & 0x7f) << shift;
        if first & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Field, length, content.
    fn field(number: u8, content: &[u8]) -> Vec<u8> {
        [&[number << 3 | 2, u8::try_from(content.len()).unwrap()], content].concat()
    }

    fn wrapped(kind: &str, raw: &[u8]) -> Vec<u8> {
        let of_type = [field(1, b"v1"), field(2, kind.as_bytes())].concat();
        [MAGIC, &field(1, &of_type), &field(2, raw)].concat()
    }

    #[test]
    fn an_object_is_read_with_its_maps_and_without_what_was_never_set() {
        let entry = [field(1, b"release"), field(2, b"H4s")].concat();
        let raw =
            [field(1, &[field(1, b"a"), field(2, b"")].concat()), field(2, &entry), vec![5 << 3, 1]].concat();
        let expected = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "a" },
            "data": { "release": "SDRz" }, "immutable": true,
        });
        assert_eq!(parse(&wrapped("Secret", &raw)), Ok(expected));
    }

    #[test]
    fn what_no_table_has_is_refused() {
        for (kind, raw) in [("Secret", field(9, b"new")), ("Service", vec![]), ("Secret", vec![10, 99])] {
            assert!(parse(&wrapped(kind, &raw)).is_err(), "{kind} {raw:?}");
        }
        assert!(parse(b"{}").is_err());
    }
}
