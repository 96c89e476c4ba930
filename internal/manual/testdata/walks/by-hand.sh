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
