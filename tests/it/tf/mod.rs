//! `plumb tf` and the commands for states, as a person runs them: the real program and the real terraform against a
//! server over HTTP, with an object store that signed URLs reach.

mod apply;
mod away;
mod backends;
mod grants;
mod large;
mod pushing;
mod stage;
