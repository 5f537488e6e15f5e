apiVersion: v2
name: rollcall
description: The voters of a Rollcall cluster, and a template for the agents beside services
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.30.0-0" # for native sidecars, and preStop hooks that sleep
