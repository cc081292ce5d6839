//! Access to a live Kubernetes cluster.
