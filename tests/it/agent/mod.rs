//! The agent's syncs with the real `callback`, in process. `server::agents` tests the program.

mod rounds;
mod unsaved;
