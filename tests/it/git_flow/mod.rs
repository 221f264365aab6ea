//! Pushes and pull requests, from the webhook delivery to the apply.
