//! The cloud account and region that a path names.

pub(super) const GLOBAL: &str = "global";
const ACCOUNT_PREFIX: &str = "account-";
/// So many digits in a row make a directory's name look like an account's.
const ACCOUNT_LIKE_DIGITS: usize = 6;

/// The Azure subscription and the GCP project that a directory is for, by its path: `azure/subscription-<id>/…` and
/// `gcp/project-<id>/…`.
#[cfg(feature = "store")]
pub(super) fn clouds_of(path: &str) -> (Option<String>, Option<String>) {
    let parts: Vec<&str> = path.split('/').collect();
    let named = |cloud: &str, prefix: &str| {
        let mut pairs = parts.windows(2).filter(|pair| pair[0] == cloud);
        pairs.find_map(|pair| pair[1].strip_prefix(prefix)).filter(|id| !id.is_empty()).map(str::to_owned)
    };
    (named("azure", "subscription-"), named("gcp", "project-"))
}

/// `account-<12 digits>/<region>/…` says both; a part that is a region says where; anything else is
/// everywhere. What was meant to be an account's directory and is not is an error.
pub(super) fn account_and_region<'p>(parts: &[&'p str]) -> Result<(&'p str, &'p str), String> {
    let first = parts.first().copied().unwrap_or_default();
    let second = parts.get(1).copied();
    if let Some(account) = first.strip_prefix(ACCOUNT_PREFIX).filter(|digits| is_account(digits)) {
        return match second {
            None => Ok((account, GLOBAL)),
            Some(region) if region == GLOBAL || is_region(region) => Ok((account, region)),
            Some(other) => Err(format!("{other} should be a region, such as eu-west-1, or global")),
        };
    }
    if looks_like_account(first) {
        return Err(format!("{first} looks like an account directory, but is not account-<12 digits>"));
    }
    let region = parts.iter().copied().find(|part| is_region(part));
    Ok((GLOBAL, region.unwrap_or(GLOBAL)))
}

fn is_account(digits: &str) -> bool {
    digits.len() == 12 && digits.bytes().all(|b| b.is_ascii_digit())
}

fn looks_like_account(part: &str) -> bool {
    let lower = part.to_ascii_lowercase();
    let prefixed =
        ["account-", "account_", "acount-", "acct-"].iter().any(|prefix| lower.starts_with(prefix));
    let mut run = 0;
    let many_digits = part.bytes().any(|b| {
        run = if b.is_ascii_digit() { run + 1 } else { 0 };
        run >= ACCOUNT_LIKE_DIGITS
    });
    prefixed && lower.bytes().any(|b| b.is_ascii_digit()) || many_digits
}

/// `eu-west-1`, `us-gov-east-1`, `us-isob-east-1`, `cn-northwest-1`, `il-central-1`, `mx-central-1`, `eusc-de-east-1` and so on.
pub(super) fn is_region(part: &str) -> bool {
    const AREAS: [&str; 10] = ["us", "eu", "ap", "sa", "ca", "me", "af", "il", "mx", "cn"];
    const PARTITIONS: [&str; 5] = ["gov", "iso", "isob", "isoe", "isof"];
    const DIRECTIONS: [&str; 9] =
        ["north", "south", "east", "west", "central", "northeast", "northwest", "southeast", "southwest"];
    let words: Vec<&str> = part.split('-').collect();
    let (area, direction, number) = match words[..] {
        [area, direction, number] => (area, direction, number),
        ["eusc", country, direction, number] if country.len() == 2 => ("eu", direction, number),
        [area, partition, direction, number] if PARTITIONS.contains(&partition) => (area, direction, number),
        _ => return false,
    };
    AREAS.contains(&area)
        && DIRECTIONS.contains(&direction)
        && number.len() == 1
        && number.bytes().all(|b| b.is_ascii_digit())
}
