//! Puts a workspace's checkout at the same absolute path in every phase of every run: `abspath` and `path.cwd` write that
//! path into plans and states.
//!
//! With a mount namespace, each executor mounts its own directory there. Without one, executors on the same host take turns.
//! An ECS task has a file system of its own, so it never waits.

use std::ffi::{CStr, CString};
use std::fs::{File, Permissions, TryLockError};
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::{ForkResult, fork, getegid, geteuid};
use plumbline_formats::ids::WorkspaceId;

use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

const LOCK_POLL: Duration = Duration::from_millis(100);

/// Gives this process a mount namespace if the host allows it. Call it before a thread starts and while the process is still
/// dumpable.
pub(crate) fn enter_mount_namespace() -> bool {
    // A user namespace cannot be left, and some hosts allow creating one but not using it: a child tries first.
    // SAFETY: the process has one thread, and the child exits without running destructors.
    let is_possible = geteuid().is_root()
        || match unsafe { fork() } {
            Ok(ForkResult::Child) => unsafe { libc::_exit(i32::from(unshare().is_err())) },
            Ok(ForkResult::Parent { child }) => matches!(waitpid(child, None), Ok(WaitStatus::Exited(_, 0))),
            Err(_) => false,
        };
    is_possible && unshare().is_ok()
}

fn unshare() -> io::Result<()> {
    let (uid, gid) = (geteuid(), getegid());
    let user = if uid.is_root() { 0 } else { libc::CLONE_NEWUSER };
    // SAFETY: a system call with an integer.
    if unsafe { libc::unshare(libc::CLONE_NEWNS | user) } < 0 {
        return Err(io::Error::last_os_error());
    }
    if user != 0 {
        std::fs::write("/proc/self/setgroups", "deny")?;
        std::fs::write("/proc/self/uid_map", format!("{uid} {uid} 1"))?;
        std::fs::write("/proc/self/gid_map", format!("{gid} {gid} 1"))?;
    }
    // Mounts made from here on stay in this namespace.
    mount(c"none", c"/", libc::MS_REC | libc::MS_SLAVE)
}

fn mount(source: &CStr, target: &CStr, flags: libc::c_ulong) -> io::Result<()> {
    // SAFETY: both strings outlive the call; these flags need no file system type and no data.
    let result =
        unsafe { libc::mount(source.as_ptr(), target.as_ptr(), std::ptr::null(), flags, std::ptr::null()) };
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// The path of a workspace's checkout.
pub(crate) fn of(workspace: WorkspaceId) -> io::Result<PathBuf> {
    let parent = std::env::temp_dir().canonicalize()?.join(format!("plumbline.workspaces.{}", geteuid()));
    Ok(parent.join(workspace.to_string()))
}

/// The path of a run's checkout. A named one is beside [`of`].
pub(crate) fn of_run(workspace: WorkspaceId, name: Option<&str>) -> io::Result<PathBuf> {
    let is_plain =
        |name: &&str| Path::new(name).file_name().is_some_and(|last| last == *name) && name.len() <= 255;
    let path = of(workspace)?;
    Ok(name.filter(is_plain).map_or(path.clone(), |name| path.with_extension("named").join(name)))
}

/// The use of the path. Dropping it removes the checkout.
pub(crate) struct Occupied {
    path: PathBuf,
    _lock: Option<File>,
}

impl Drop for Occupied {
    fn drop(&mut self) {
        // What stays is removed with the attempt's directory, or by the next run of the workspace.
        let _ = std::fs::remove_dir_all(&self.path);
    }
}

/// Creates the empty directory `layout.repo`, for this attempt alone.
pub(crate) async fn occupy(session: &Session, log: &Log) -> Result<Occupied, StepError> {
    let failed = || StepError::machine("failed to create the checkout directory");
    let (repo, unnamed) = (&session.layout.repo, of(session.bundle.workspace_id).map_err(failed())?);
    let parent = unnamed.parent().unwrap_or(&unnamed);
    let path = repo.ancestors().find(|above| above.parent() == Some(parent)).unwrap_or(repo).to_owned();
    ensure_own(parent).map_err(failed())?;
    let is_private = session.settings.has_mount_namespace && mount_private(session, parent).is_ok();
    let lock = if is_private { None } else { Some(lock(session, &path, log).await?) };
    if path.exists() {
        std::fs::remove_dir_all(&path).map_err(failed())?;
    }
    if path != *repo {
        ensure_own(&path).map_err(failed())?;
    }
    std::fs::create_dir(repo).map_err(failed())?;
    Ok(Occupied { path, _lock: lock })
}

/// The directory has a predictable name in a place where every user can write.
fn ensure_own(directory: &Path) -> io::Result<()> {
    match std::fs::create_dir(directory) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
        Ok(()) | Err(_) => {}
    }
    let found = std::fs::symlink_metadata(directory)?;
    if !found.is_dir() || found.uid() != geteuid().as_raw() {
        return Err(io::Error::other(format!("{} belongs to another user; remove it", directory.display())));
    }
    std::fs::set_permissions(directory, Permissions::from_mode(0o711))
}

fn mount_private(session: &Session, target: &Path) -> io::Result<()> {
    let source = session.layout.ours.join("checkouts");
    ensure_own(&source)?;
    let text = |path: &Path| CString::new(path.as_os_str().as_bytes());
    mount(&text(&source)?, &text(target)?, libc::MS_BIND)
}

async fn lock(session: &Session, path: &Path, log: &Log) -> Result<File, StepError> {
    let failed = || StepError::machine("failed to lock the checkout directory");
    let file = File::create(path.with_extension("lock")).map_err(failed())?;
    let mut is_announced = false;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::Error(error)) => return Err(failed()(error)),
            Err(TryLockError::WouldBlock) if is_announced => tokio::time::sleep(LOCK_POLL).await,
            Err(TryLockError::WouldBlock) => {
                log.line("Waiting for another run of this workspace: this executor has no mount namespace");
                is_announced = true;
            }
        }
        session.stop.check()?;
    }
}
