# Distributes the keys of the cluster in stack.yml, which says how to use both files.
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
