# Additions to stack.yml for a cluster that requires authentication:
#
#   zeph-mon new-cluster --auth cephx --cluster deploy/zeph.yaml a=mon-a b=mon-b c=mon-c    once: also generates keys
#   docker stack deploy -c deploy/stack.yml -c deploy/stack-auth.yml zeph
#
# OSD nodes get the bootstrap key with which OSDs register, but neither the cluster key nor client.admin's key.
version: "3.8"

x-mon: &mon
  environment: {ZEPH_KEYRING: /run/secrets}
  secrets: [{source: mon, target: zeph.mon.keyring, uid: "65532", gid: "65532", mode: 0400}]

services:
  mon-a: *mon
  mon-b: *mon
  mon-c: *mon
  osd:
    environment: {ZEPH_KEYRING: /run/secrets}
    secrets: [{source: bootstrap-osd, target: zeph.client.bootstrap-osd.keyring, uid: "65532", gid: "65532", mode: 0400}]
  client:
    environment: {ZEPH_KEYRING: /run/secrets}
    secrets: [{source: admin, target: zeph.client.admin.keyring, uid: "65532", gid: "65532", mode: 0400}]

secrets:
  mon: {file: ./zeph.mon.keyring}
  admin: {file: ./zeph.client.admin.keyring}
  bootstrap-osd: {file: ./zeph.client.bootstrap-osd.keyring}
