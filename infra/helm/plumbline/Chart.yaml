apiVersion: v2
name: plumbline
description: Control plane for Terraform and Helm, with executors as Kubernetes Jobs
type: application
version: 0.6.0
