apiVersion: v2
name: zeph
description: A Ceph-style object store with an S3 gateway
type: application
version: 0.13.0
kubeVersion: ">=1.30.0-0"
