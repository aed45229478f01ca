apiVersion: v2
name: weir
description: A replicated log that serves gRPC and the Kafka protocol.
keywords: [kafka, grpc, streaming, messaging]
type: application
version: 0.1.0
appVersion: 0.1.0-SNAPSHOT
# Pods are numbered from 1, and take their node id from the pod index label.
kubeVersion: ">=1.28.0-0"
