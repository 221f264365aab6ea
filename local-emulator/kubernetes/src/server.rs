//! A running server, from its start in a directory to its end.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::home::Home;
use crate::objects::ensure_namespace;
use crate::requests::{RequestRecord, Requests};
use crate::routes::{Cluster, router};
use crate::store::Store;
use crate::{controller, tls};

/// How long workloads take to become ready, unless somebody wants it otherwise.
pub const READY_AFTER: Duration = Duration::from_millis(200);
/// Connections that are still open this long after the stop are left alone.
const STOP_TIMEOUT: Duration = Duration::from_secs(1);
/// The namespaces that every cluster has.
const NAMESPACES: [&str; 2] = ["default", "kube-system"];

/// How a server is started.
#[derive(Clone, Debug)]
pub struct Options {
    /// Holds the objects, the token, the certificate and the kubeconfig. It is made if need be.
    pub directory: PathBuf,
    /// Where it listens, on loopback; port 0 takes that of the last start, or another free one.
    pub listen: SocketAddr,
    /// How long workloads take to become ready.
    pub ready_after: Duration,
    /// Tokens as EKS clusters have them are taken, too, whoever signed them, until they are older than this.
    pub eks_token_age_max: Option<Duration>,
}

impl Options {
    /// A free port, and workloads that are ready soon.
    pub fn new(directory: impl Into<PathBuf>) -> Self {
        let listen = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        Self { directory: directory.into(), listen, ready_after: READY_AFTER, eks_token_age_max: None }
    }
}

/// A running server. It ends when this value is dropped; `stop` also waits for the end.
pub struct Server {
    address: SocketAddr,
    kubeconfig: PathBuf,
    requests: Requests,
    serving: JoinHandle<anyhow::Result<()>>,
    closing: DropGuard,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").field("address", &self.address).finish_non_exhaustive()
    }
}

impl Server {
    /// Starts on what the directory holds. It answers as soon as this returns.
    pub async fn start(options: &Options) -> anyhow::Result<Self> {
        ensure!(options.listen.ip().is_loopback(), "it listens on loopback only, such as 127.0.0.1:6443");
        let home = Home::open(&options.directory)?;
        let store = Arc::new(Store::open(&home.journal()).context("cannot read the journal")?);
        for namespace in NAMESPACES {
            store.with(|contents| ensure_namespace(contents, namespace))?;
        }
        let listener = listen(options.listen, home.last_port()).await?;
        let address = listener.local_addr()?;
        let kubeconfig = home.write_kubeconfig(address)?;
        let (requests, closing) = (Requests::default(), CancellationToken::new());
        let cluster = Cluster {
            store,
            requests: requests.clone(),
            closing: closing.clone(),
            token: home.token.as_str().into(),
            eks_token_age_max: options.eks_token_age_max,
        };
        let serving = tokio::spawn(serve(home, cluster, listener, options.ready_after));
        Ok(Self { address, kubeconfig, requests, serving, closing: closing.drop_guard() })
    }

    /// Where it listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The file that `helm` and `kubectl` need. It holds the token, and only this account can read it.
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    /// The latest requests, in the order in which they came.
    pub fn requests(&self) -> Vec<RequestRecord> {
        self.requests.all()
    }

    /// Ends watches, lets other requests finish, and gives the directory free.
    pub async fn stop(self) -> anyhow::Result<()> {
        drop(self.closing);
        self.serving.await.context("the server panicked")?
    }
}

/// With its old port back, a kubeconfig that somebody copied stays good.
async fn listen(at: SocketAddr, last_port: Option<u16>) -> anyhow::Result<TcpListener> {
    if let (0, Some(port)) = (at.port(), last_port)
        && let Ok(listener) = TcpListener::bind((at.ip(), port)).await
    {
        return Ok(listener);
    }
    TcpListener::bind(at).await.with_context(|| format!("cannot listen on {at}"))
}

async fn serve(
    home: Home,
    cluster: Cluster,
    listener: TcpListener,
    ready_after: Duration,
) -> anyhow::Result<()> {
    let listener = tls::TlsListener::new(listener, tls::acceptor(&home.identity)?)?;
    let closing = cluster.closing.clone();
    let controller = controller::run(Arc::clone(&cluster.store), ready_after, closing.clone());
    let controller = tokio::spawn(controller);
    let served =
        axum::serve(listener, router(cluster)).with_graceful_shutdown(closing.clone().cancelled_owned());
    let overdue = async {
        closing.cancelled().await;
        tokio::time::sleep(STOP_TIMEOUT).await;
    };
    tokio::select! {
        served = served.into_future() => served.context("the local Kubernetes API failed")?,
        () = overdue => {}
    }
    controller.await.context("the toy controller failed")
}
