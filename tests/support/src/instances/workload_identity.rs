//! An EKS cluster without stored credentials.

use serde_json::{Value, json};

use crate::api::cloud_accounts::{ACCOUNT, kubeconfig};

pub fn eks_user() -> Value {
    let args = ["eks", "get-token", "--cluster-name", "main"];
    json!({ "apiVersion": "client.authentication.k8s.io/v1beta1", "command": "aws", "args": args })
}

/// The request that registers an EKS cluster of the account in [`trusting_aws`].
pub fn eks_cluster() -> Value {
    let config = kubeconfig(&format!("exec: {}", eks_user()));
    json!({ "name": "eks", "kubeconfig": config, "aws_account_id": ACCOUNT })
}
