//! The steps of a root key rotation.

use std::sync::Arc;
use std::time::{Duration, Instant};

use plumbline_core::Deps;
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::rekeys::{self, Rekey, RekeyStatus};
use plumbline_core::platform::secrets::Keyring;
use plumbline_runtime::Function;

use crate::plane::{ROOT_KEY, TestPlane};

/// The root key after that of every plane.
pub const NEXT_ROOT_KEY: &str = "the next root key for tests only, 32 characters or more";
pub const PATIENCE: Duration = Duration::from_secs(240);

/// Both root keys, the new one being the current.
pub fn both() -> Arc<Keyring> {
    Arc::new(Keyring::from_roots(NEXT_ROOT_KEY, &[ROOT_KEY]).unwrap())
}

pub fn superadmin() -> Ctx {
    super::audit_context()
}

pub async fn progress(deps: &Deps) -> Rekey {
    rekeys::service::get(deps, &superadmin()).await.unwrap()
}

/// Sweeps until the job has ended; the clock is moved past the last look.
pub async fn finish(plane: &TestPlane) -> Rekey {
    let reconciler = plane.as_function(Function::Reconciler);
    let deadline = Instant::now() + PATIENCE;
    loop {
        rekeys::sweeps::reseal(&reconciler).await.unwrap();
        let job = progress(&plane.deps).await;
        if job.status != RekeyStatus::Running {
            return job;
        }
        assert!(Instant::now() < deadline, "{job:?}");
        plane.advance(Duration::from_secs(31)).await;
    }
}
