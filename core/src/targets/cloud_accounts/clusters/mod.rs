//! Kubernetes clusters, reached by a kubeconfig that was taken apart and written anew.

#[cfg(feature = "store")]
mod auth_provider;
#[cfg(feature = "store")]
mod exec_plugin;
#[cfg(feature = "store")]
mod kubeconfig;
mod model;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(all(test, feature = "store"))]
mod tests;

#[cfg(feature = "store")]
pub use kubeconfig::Kubeconfig;
pub use model::{Cluster, ClusterChange, ClusterFields, ClusterTest, NewCluster};
pub(crate) use rules::ClusterSettings;
