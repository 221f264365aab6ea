//! How a secret is written after Terraform has converted it to a number.

use serde_json::Number;

/// The unsigned number as Terraform prints it, and as it is printed after the plan's JSON was parsed, which rounds long
/// numbers. Empty if the value is not a number.
pub(super) fn forms(value: &str) -> Vec<String> {
    let Some(canonical) = canonical(value) else { return Vec::new() };
    let parsed = canonical.parse::<Number>().ok().map(|number| number.to_string());
    parsed.into_iter().chain([canonical]).collect()
}

fn canonical(value: &str) -> Option<String> {
    let value = value.trim().trim_start_matches(['+', '-']);
    let (whole, fraction) = value.split_once('.').unwrap_or((value, ""));
    if !whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
        // It may have an exponent.
        return value
            .parse::<f64>()
            .ok()
            .filter(|number| number.is_finite())
            .map(|number| number.to_string());
    }
    let (whole, fraction) = (whole.trim_start_matches('0'), fraction.trim_end_matches('0'));
    Some(format!("{whole:0>1}.{fraction}").trim_end_matches('.').to_owned())
}

#[cfg(test)]
mod tests {
    use plumbline_formats::plans::{Known, MASK, read_plan};
    use serde_json::Value;

    use crate::log_redaction::Secrets;

    #[test]
    fn a_secret_that_became_a_number_is_redacted_in_text_and_in_the_plan() {
        for (secret, number) in [
            ("0012345678901", "12345678901"),
            ("+4711.2500", "4711.25"),
            ("-.739140", "0.73914"),
            ("7.3914e6", "7391400"),
            ("0123456789012345678901234567", "123456789012345678901234567"),
        ] {
            let secrets = Secrets::new([secret]);
            let scrub = |text: &str| secrets.redact_text(text);
            assert_eq!(scrub(number).as_deref(), Some("(secret)"), "{secret}");
            let json = r#"{"format_version":"1.2","planned_values":{},"variables":{"pin":{"value":PIN}}}"#;
            let known = Known { variables: &[], scrub: &scrub };
            let plan = read_plan(json.replace("PIN", number).as_bytes(), known).unwrap();
            let plan: Value = serde_json::from_slice(&plan.json).unwrap();
            assert_eq!(plan["variables"]["pin"]["value"], MASK, "{secret}");
        }
        assert_eq!(Secrets::new(["000012"]).redact_text("12 to add"), None);
    }
}
