apiVersion: v2
name: zeph
description: A Ceph-style object store with an S3 gateway
type: application
version: 0.14.0-dev
kubeVersion: ">=1.30.0-0"
