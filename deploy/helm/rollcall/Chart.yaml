apiVersion: v2
name: rollcall
description: The voters of a Rollcall cluster, agents beside labelled pods, and the sync with Kubernetes Services
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.30.0-0" # for native sidecars, and preStop hooks that sleep
