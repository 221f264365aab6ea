//! What to do about each failed check, by the launcher that the deployment uses.

pub(super) const PAUSED: &str = "Run `plumb admin resume`.";
pub(super) const BUSY: &str = "Retry when `plumb admin status` shows fewer executors, or raise \
    PLUMBLINE_LIMIT_EXECUTORS_MAX and PLUMBLINE_LIMIT_UNIT_EXECUTORS_MAX.";
pub(super) const GATES: &str = "Install the program in the executor's image, or on the server's PATH if runs are its processes. \
    Or turn the gate off with `plumb integration set`.";
/// No launcher is known before a worker has claimed the task.
pub(super) const NO_WORKER: &str = "On AWS, check the log and the queue trigger of the `worker` function. On Compose \
    and Kubernetes, check the log of the server, which runs the worker.";

pub(super) struct Remedies {
    pub(super) executor: &'static str,
    pub(super) tmp: &'static str,
    pub(super) isolation: &'static str,
    pub(super) downloads: &'static str,
    pub(super) state_lock: &'static str,
    pub(super) objects: &'static str,
}

impl Remedies {
    pub(super) fn of(launcher: Option<&str>) -> Self {
        match launcher {
            Some("ecs") => ECS,
            Some("docker") => COMPOSE,
            Some("kubernetes") => KUBERNETES,
            _ => LOCAL,
        }
    }
}

const ECS: Remedies = Remedies {
    executor: "Check the stopped task in the ECS console and its log in CloudWatch. The executor image must exist and \
        have the server's version, and its subnets need a route to ECR and to the public URL.",
    tmp: "Run `make deploy`, whose task definition mounts a volume at /tmp.",
    isolation: "Run the executor image as root, and keep the capabilities of the task definition in infra/aws.",
    downloads: "Allow HTTPS from the executors' subnets to the download site, or set PLUMBLINE_TOOL_MIRROR for executors.",
    state_lock: "Check the log of the `callback` function, and that API Gateway forwards /executor/v1/state.",
    objects: "Check that the executors' subnets reach S3, and that the bucket policy and the KMS key let the \
        `callback` role read and write below runs/.",
};

const COMPOSE: Remedies = Remedies {
    executor: "Check `docker compose logs launcher server`. The image in PLUMBLINE_EXECUTOR_IMAGE must exist on this \
        host and have the server's version.",
    tmp: "Upgrade the `launcher` service, which mounts /tmp in executors, and check the Docker host's free disk space.",
    isolation: "Run the executor image as root. With rootless Docker, check the ranges in /etc/subuid and /etc/subgid.",
    downloads: "Allow HTTPS from the executors' Docker network to the download site, or set PLUMBLINE_TOOL_MIRROR for \
        executors.",
    state_lock: "Check `docker compose logs server`, and that no proxy between executors and the server changes requests.",
    objects: "Check `docker compose logs server`, and the free space of the object store's volume. With S3, check \
        the access key and that executors reach the endpoint.",
};

const KUBERNETES: Remedies = Remedies {
    executor: "Run `kubectl get events` in the executors' namespace. Check its pull Secret, quota and NetworkPolicy, \
        and that the chart's executor image exists and has the server's version.",
    tmp: "Upgrade the chart, whose executor pod mounts a volume at /tmp, and check that no admission policy removes it.",
    isolation: "Let executor pods run as root with the chart's capabilities: their namespace needs the `baseline` \
        Pod Security level.",
    downloads: "Allow HTTPS to the download site in the executors' NetworkPolicy, or set PLUMBLINE_TOOL_MIRROR for \
        executors.",
    state_lock: "Check the server's log, and that no proxy or service mesh changes requests to /executor/v1/state.",
    objects: "Allow the object store's endpoint in the executors' NetworkPolicy, and check that the server's \
        credentials can read and write the bucket.",
};

const LOCAL: Remedies = Remedies {
    executor: "Check the server's log, and that `executor-task` is installed and has the server's version.",
    tmp: "Give /tmp free space and mode 1777.",
    isolation: "Start the server as root with all capabilities, or as another user.",
    downloads: "Check this machine's network and HTTPS_PROXY, or set PLUMBLINE_TOOL_MIRROR.",
    state_lock: "Check the server's log.",
    objects: "Check the server's log, the free space and permissions of the object store, and the body limit of a proxy.",
};
