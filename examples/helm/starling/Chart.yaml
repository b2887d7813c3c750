apiVersion: v2
name: starling
description: A Redis-compatible database, as a standalone server, a Raft group or a cluster of Raft groups
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.27.0-0"
