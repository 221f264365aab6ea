//! What an unquoted scalar means: in YAML 1.2, and in go-yaml v2, the parser of Helm and Kubernetes.

use serde_json::{Number, Value};

use super::YamlError;

#[derive(Clone)]
pub(super) struct Scalar {
    pub(super) text: String,
    /// Whether the text decides the type. Quoted scalars and block scalars are always strings.
    pub(super) is_plain: bool,
}

impl Scalar {
    pub(super) fn is_null(&self) -> bool {
        self.is_plain && matches!(self.text.as_str(), "" | "~" | "null" | "Null" | "NULL")
    }

    /// Includes the words of YAML 1.1.
    pub(super) fn boolean(&self) -> Option<bool> {
        match self.text.as_str() {
            _ if !self.is_plain => None,
            "true" | "True" | "TRUE" | "y" | "Y" | "yes" | "Yes" | "YES" | "on" | "On" | "ON" => Some(true),
            "false" | "False" | "FALSE" | "n" | "N" | "no" | "No" | "NO" | "off" | "Off" | "OFF" => {
                Some(false)
            }
            _ => None,
        }
    }

    /// The value in YAML 1.2. Digits with a leading zero or beyond 64 bits stay text, so that none is lost.
    pub(super) fn standard(&self) -> Value {
        let text = self.text.as_str();
        let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
        let number = match text {
            _ if !self.is_plain => None,
            _ if self.is_null() => return Value::Null,
            "true" | "True" | "TRUE" => return Value::Bool(true),
            "false" | "False" | "FALSE" => return Value::Bool(false),
            _ if !digits.bytes().all(|byte| byte.is_ascii_digit()) => integer(text).or_else(|| float(text)),
            _ if digits.len() > 1 && digits.starts_with('0') => None,
            _ => integer(text),
        };
        number.map_or_else(|| text.into(), Value::Number)
    }

    /// The value in Helm. Timestamps and sexagesimal numbers stay text.
    pub(super) fn helm(&self) -> Result<Value, YamlError> {
        if self.is_null() {
            return Ok(Value::Null);
        }
        if let Some(boolean) = self.boolean() {
            return Ok(Value::Bool(boolean));
        }
        let text = self.text.as_str();
        let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
        let is_infinite = matches!(unsigned, ".inf" | ".Inf" | ".INF");
        let number = match text.as_bytes() {
            _ if !self.is_plain => None,
            _ if is_infinite || matches!(text, ".nan" | ".NaN" | ".NAN") => {
                return Err(YamlError::new("Helm does not accept infinity or NaN; quote the value"));
            }
            [b'.', b'0'..=b'9', ..] | [b'+' | b'-' | b'0'..=b'9', ..] => {
                let text = text.replace('_', "").to_ascii_lowercase();
                integer(&text).or_else(|| float(&text))
            }
            _ => None,
        };
        Ok(number.map_or_else(|| text.into(), Value::Number))
    }

    /// The key in Helm, which converts keys of other types back to text: `no` becomes `false`.
    pub(super) fn helm_key(&self) -> Result<String, YamlError> {
        match self.helm()? {
            Value::Null => Err(YamlError::new("Helm does not accept a null key; quote the key")),
            Value::String(text) => Ok(text),
            Value::Number(number) if number.is_f64() => Ok(go_float(number.as_f64().unwrap_or_default())),
            other => Ok(other.to_string()),
        }
    }
}

/// An integer of at most 64 bits, with an optional sign and base prefix. A leading zero means octal.
fn integer(text: &str) -> Option<Number> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (radix, digits) = match unsigned.as_bytes() {
        [b'0', b'x', ..] => (16, &unsigned[2..]),
        [b'0', b'o', ..] => (8, &unsigned[2..]),
        [b'0', b'b', ..] => (2, &unsigned[2..]),
        [b'0', ..] => (8, unsigned),
        _ => (10, unsigned),
    };
    let magnitude = u64::from_str_radix(digits, radix).ok().filter(|_| !digits.starts_with('+'))?;
    if text.starts_with('-') {
        0_i64.checked_sub_unsigned(magnitude).map(Number::from)
    } else {
        Some(magnitude.into())
    }
}

/// A finite number in decimal or exponent notation.
fn float(text: &str) -> Option<Number> {
    Number::from_f64(text.parse().ok()?)
}

/// Go's `strconv.FormatFloat(number, 'g', -1, 32)`.
fn go_float(number: f64) -> String {
    let number = number as f32;
    let scientific = format!("{number:e}");
    let parts =
        scientific.split_once('e').and_then(|(digits, power)| Some((digits, power.parse::<i32>().ok()?)));
    match parts {
        Some((digits, power)) if !(-4..6).contains(&power) => format!("{digits}e{power:+03}"),
        _ => number.to_string(),
    }
}
