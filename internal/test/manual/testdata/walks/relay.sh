# A client in a network namespace from which only the relay's port can be reached: the lab listens on loopback.
# needs: ip:iproute2
installed
zeph lab up --auth cephx --no-page --osds 4 --hosts 4
ip netns add outside
ip link add inside type veth peer name outside netns outside
ip addr add 10.0.0.1/24 dev inside
ip link set inside up
ip -n outside addr add 10.0.0.9/24 dev outside
ip -n outside link set outside up

block docs/operate/configure.md 'zeph relay config'
relay=$!
test "$(stat -c %a outside.yaml)" = 600
lab=~/.local/state/zeph/lab
inside() { "$BIN/zeph" --cluster "$lab/zeph.yaml" "$@"; }
zeph() { ip netns exec outside "$BIN/zeph" --cluster outside.yaml "$@"; }

store demo
stored demo
says client.admin zeph whoami
says 'proxy: socks5://10.0.0.1:7180' zeph mon file
says 'omits the key' zeph mon file

# The relay changes nothing about authentication.
inside relay config 10.0.0.1:7180 >anonymous.yaml
says 'zeph relay config --with-key' zeph --cluster anonymous.yaml ls demo
inside auth get-or-create client.reader mon 'allow r' osd 'allow r' --out "$lab/zeph.client.reader.keyring"
ZEPH_RELAY_ADDRESS=10.0.0.1:7180 inside --name client.reader relay config --with-key | sed 's/$/\r/' >reader.yaml
chmod 644 reader.yaml
says 'chmod 600 reader.yaml' zeph --cluster reader.yaml ls demo
says client.reader zeph --cluster reader.yaml whoami
says "may not write" zeph --cluster reader.yaml rm demo/samples/1

# Neither daemons nor another relay accept the file.
says 'only for clients' zeph-osd run --mkfs --id 9 --data osd.9 --cluster outside.yaml
says 'only for clients' zeph-mon run --mkfs --name a --data mon.a --cluster outside.yaml
says 'names the proxy' zeph relay

# In ./zeph.yaml, the file takes precedence over a lab, which says so.
cp outside.yaml zeph.yaml
says 'proxy: socks5://' "$BIN/zeph" mon file
says 'use ./zeph.yaml, not this lab' "$BIN/zeph" lab up
rm zeph.yaml

# A refresh keeps the proxy and the key.
control=$(sed -n 's|^  a: {control: "tcp://\([^"]*\)".*|\1|p' outside.yaml)
sed -i '/^  [bc]: /d' outside.yaml
says 'now lists mon.a, mon.b, mon.c' zeph mon refresh --from "$control"
test "$(stat -c %a outside.yaml)" = 600

# OSDs come and go.
inside lab osd add
inside lab osd kill 0
stored demo
await says 'osd  4 of 5 up' zeph status
zeph ceph tell osd.4 version

kill $relay
wait $relay
await says 'cannot connect to the proxy socks5://10.0.0.1:7180, which outside.yaml names' zeph --timeout 1s status

# The relay's own key needs only to read the maps.
inside auth get-or-create client.relay mon 'allow r' --out relay.keyring
"$BIN/zeph" --keyring relay.keyring relay --listen 10.0.0.1:7180 &
relay=$!
stored demo
kill $relay
wait $relay

# Without a quorum, a new relay still reaches the remaining monitor.
inside lab mon kill b
inside lab mon kill c
inside relay --listen 10.0.0.1:7180 &
await says 'no quorum' zeph --timeout 2s status
