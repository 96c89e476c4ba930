#!/usr/bin/env bash
# Run a command against a throwaway Ceph cluster with one monitor, one in-memory OSD and the pool demo.
#
#   sudo scripts/no-uplink.sh python/tests/parity/with-ceph.sh COMMAND [ARGUMENT ...]
#
# The command finds the cluster through $CEPH_CONF. Needs Debian's ceph-mon, ceph-osd, ceph-mgr and python3-rados.
set -euo pipefail

dir=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null; wait 2>/dev/null; rm -rf "$dir"' EXIT
fsid=$(cat /proc/sys/kernel/random/uuid)
address='[v2:127.0.0.1:3300]' # the network namespace is private, so the port is free
export CEPH_CONF=$dir/ceph.conf
cat >"$CEPH_CONF" <<CONF
[global]
fsid = $fsid
mon_host = $address
public_addr = 127.0.0.1
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
run_dir = $dir
crash_dir = $dir
admin_socket =
log_file =
mon_cluster_log_file =
mon_data = $dir/mon
mon_data_avail_crit = 0
mon_allow_pool_delete = true
mgr_data = $dir/mgr
osd_data = $dir/osd
osd_objectstore = memstore
osd_pool_default_size = 1
osd_pool_default_pg_autoscale_mode = off
CONF
mkdir "$dir/osd"
monmaptool --create --fsid "$fsid" --addv a "$address" "$dir/monmap" >/dev/null
ceph-mon --mkfs -i a --monmap "$dir/monmap"
ceph-mon -i a -f &
ceph-mgr -i x -f 2>/dev/null & # reports pool statistics
ceph osd new "$fsid" 0 >/dev/null
ceph-osd --mkfs -i 0 --osd-uuid "$fsid"
ceph-osd -i 0 -f &
ceph osd pool create demo 8 8
"$@"
