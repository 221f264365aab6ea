//! What `make soak` asks of the tests that can go on for longer.

/// Where to begin; the suite itself always takes the test's `own`.
pub fn seed(own: u64) -> u64 {
    setting("PLUMBLINE_TEST_SEED").unwrap_or(own)
}

/// For how long to go on; `None` in the suite itself.
pub fn minutes() -> Option<u64> {
    setting("PLUMBLINE_TEST_MINUTES")
}

/// How many operations to simulate; `None` in the suite itself.
pub fn operations() -> Option<usize> {
    setting("PLUMBLINE_TEST_OPERATIONS").map(|count| count.try_into().unwrap())
}

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{name} is a whole number")))
}
