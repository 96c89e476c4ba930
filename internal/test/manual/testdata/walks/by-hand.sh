# The daemons, started one by one.
installed
mkdir cluster
cd cluster
says 'zeph-mon new-cluster' zeph-osd run --mkfs --data disk1
block docs/start/by-hand.md 'new-cluster'
await printed 'ready mon.a' 'ready osd.0' 'ready osd.1' 'ready osd.2'
block docs/start/by-hand.md 'zeph pool create'
cmp copy "$(command -v zeph)"
block docs/start/by-hand.md 'zeph host wait'
printed 'the least possible was' 'h4 has joined with 1 OSD'
says '"by_default": true' zeph balancer status -o json
fails says OSD_DOWN zeph log
block docs/start/by-hand.md 'kill -9'
cmp copy second-copy
await says 'osd.3 is down' zeph status

# Three machines with the same name. Both remedies work as pasted.
mkdir ../namesakes
cd ../namesakes
for n in 1 2 3; do ip addr add 192.0.2.$n/32 dev lo; done
zeph-mon new-cluster a=192.0.2.1
zeph-mon run --mkfs --name a --data mon.a 2>mon.log &
for n in 1 2 3; do zeph-osd run --mkfs --data disk$n --public-addr 192.0.2.$n 2>disk$n.log & done
await says 'osd  3 up, 3 in' zeph status
for pool in first "it's"; do
	eval "$(zeph pool create "$pool" --pg-num 4 2>&1 | sed -n 's/.*on different OSDs: //p')"
	store "$pool"
done
zeph pool create third --pg-num 4
await says 'its own location' zeph health detail
eval "$(zeph health detail | sed -n 's/.*its own location: //p')"
await clean

# A daemon rejects the other kind's directory, and takes no id for it.
says 'belongs to a monitor' zeph-osd run --mkfs --data mon.a --public-addr 192.0.2.1
says 'belongs to an OSD' zeph-mon mkfs --name a --data disk1
fails says osd.3 zeph osd tree

# A corrected location is not applied, but the warning's commands apply it.
restart() {
	local pid
	pid=$(cat disk1/pid)
	kill "$pid" && wait "$pid"
	: >disk1.log
	zeph-osd run --data disk1 --public-addr 192.0.2.1 --crush-location "$1" >disk1.log 2>&1 &
	await grep '^ready' disk1.log
}
for location in host=new 'rack=r1 host=new' 'host=newer rack=r2'; do
	restart "$location"
	await clean
	move=$(grep -oP 'which moves data: \K[^"]+' disk1.log)
	eval "$move"
	restart "$location"
	fails grep ignored disk1.log
done

# With two OSDs on a host, the rule by-osd deserves a note.
zeph-osd run --mkfs --data disk4 --public-addr 192.0.2.1 --crush-location host=newer 2>disk4.log &
await says '"pool first has the rule by-osd' zeph status -o json
