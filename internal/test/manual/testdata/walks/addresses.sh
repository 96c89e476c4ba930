# A cluster on IPv6 keeps the promises of install.md about names and addresses. All daemons share one machine.
# needs: dnsmasq:dnsmasq-base ip:iproute2
export PYTHONPATH=$PWD/python ZEPH_CLUSTER=~/zeph.yaml GODEBUG=netdns=go
installed
ip link add lan up type veth peer name other
ip link set other up
echo 2 >/proc/sys/net/ipv6/conf/lan/use_tempaddr
ip addr add fd77::1/64 dev lan mngtmpaddr
for n in a b; do ip addr add fd78::$n/64 dev lan nodad; done
await says temporary ip -6 addr show -tentative
await says fd77::1/ ip -6 addr show -tentative

dns() { exec dnsmasq -d -C /dev/null --no-resolv --no-hosts --local=/#/ --addn-hosts="$HOME/names" -z -a "$1"; }
python_client() { /usr/bin/python3 -c "import zeph; print(zeph.connect(timeout=$1).pool('demo').get('x'))"; }
mon() { exec zeph-mon run --mkfs --name "$1" --data "$1" "${@:2}" >>"$1.log" 2>&1; }
printf 'fd78::a a.lan\nfd78::b b.lan\n' >names
printf 'nameserver 127.0.0.2\nnameserver 127.0.0.3\n' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf
dns 127.0.0.2 &
first=$!
dns 127.0.0.3 &
second=$!
await getent hosts b.lan
zeph-mon new-cluster --cluster zeph.yaml a=a.lan b=b.lan

# The monitors form a quorum although the first DNS server is silent.
kill -STOP $first
mon a &
mon b &
zeph-osd run --mkfs --id 0 --data osd --capacity 1G --public-network fd77::/64 &
await says '[fd77::1]' zeph osd dump -o json
grep lookup a.log b.log
zeph pool create demo --pg-num 1 --size 1 --yes
echo hello | zeph put demo/x -
await says hello python_client 30
kill -KILL $first
kill -STOP $second
says 'lookup of' python_client 3
says 'lookup' zeph --timeout 20s pool ls
kill -CONT $second

# A monitor that the quorum needs follows its name.
ip addr del fd78::b/64 dev lan
ip addr add fd78::bb/64 dev lan nodad
sed -i s/::b/::bb/ names
kill -HUP $second
await grep -F new=fd78::bb b.log
await zeph osd set noout

# A new monitor picks the stable address, and warns when it is gone.
mon c --public-network fd77::/64 &
await grep 'ready mon.c' c.log
await says '[fd77::1]' zeph mon ls
ip addr del fd77::1/64 dev lan
await grep "no longer has the monitor's address" c.log
