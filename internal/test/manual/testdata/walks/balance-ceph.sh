# Balancing a real Ceph cluster, whose OSDs keep their data in memory.
# needs: ceph-mon:ceph-mon ceph-mgr:ceph-mgr ceph-osd:ceph-osd
installed
uuid=5b0cbf4e-2f6d-4c57-9f0a-3d1e8c7a6b2 # one digit short
mkdir -p /etc/ceph
cat >/etc/ceph/ceph.conf <<END
[global]
fsid = ${uuid}f
mon_host = [v2:127.0.0.1:3300]
public_addr = 127.0.0.1
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
run_dir = /run
mon_data = $HOME/mon
mon_data_avail_crit = 0
mgr_initial_modules = status
paxos_propose_interval = 0.05
osd_data = $HOME/osd.\$id
osd_objectstore = memstore
osd_crush_chooseleaf_type = 0
osd_pool_default_size = 2
osd_pool_default_pg_autoscale_mode = off
END
monmaptool --create --fsid ${uuid}f --addv a '[v2:127.0.0.1:3300]' monmap
ceph-mon --mkfs -i a --monmap monmap
ceph-mon -i a
ceph config set mgr mgr/devicehealth/enable_monitoring false --force
ceph config set mgr mgr/balancer/upmap_max_deviation 100 --force # keeps Ceph's balancer from acting first
ceph-mgr -i x
for id in 0 1 2 3; do
	mkdir osd.$id
	ceph osd new $uuid$id $id
	ceph-osd --mkfs -i $id --osd-uuid $uuid$id
	ceph-osd -i $id
done
ceph osd pool create demo 32
ceph osd set-require-min-compat-client luminous
mkdir files got
head -c 8M /dev/urandom | split -b 64K - files/
each() { /usr/bin/python3 -c "import os, rados
with rados.Rados(conffile='') as cluster, cluster.open_ioctx('demo') as pool:
    for name in os.listdir('files'): $1"; }
each 'pool.write_full(name, open("files/" + name, "rb").read())'
settled() { says '32 pgs: 32 active+clean; 8 MiB data' ceph pg stat; }
await settled
await ceph balancer status

block docs/operate/balance.md 'ceph report'
grep '^ceph osd pg-upmap-items' plan.sh
diff <(awk '$3 == "pg-upmap-items" { print $4 }' plan.sh | sort -u) \
	<(ceph osd dump | awk '$1 == "pg_upmap_items" { print $2 }' | sort)
says '"active": false' ceph balancer status
await settled
each 'open("got/" + name, "wb").write(pool.read(name, 1 << 20))'
same files got
