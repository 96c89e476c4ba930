# A cluster in three sites, of which two lose contact, and then one fails.
installed
zeph lab up --osds 6 --hosts 6 --racks 1 --no-pool --no-page
for id in 0 1 2 3 4 5; do zeph crush move h$((id + 1)) root=default zone=z$((id / 2)); done

block docs/operate/sites.md 'zeph crush rule create-replicated by-zone'
await clean
store data

block docs/operate/sites.md 'osd_heartbeat_min_healthy_ratio'
for want in '2 osd_heartbeat_grace +7s' '3 osd_heartbeat_grace +7s' '4 osd_heartbeat_grace +12s' \
	'5 osd_heartbeat_grace +12s' '0 osd_heartbeat_min_healthy_ratio +0.9'; do
	zeph config get osd.${want%% *} | grep -E "${want#* }"
done
only_down() { test "$(zeph osd ls | awk '/down/ { printf "%s ", $1 }')" = "$1 "; }
for id in 2 3; do zeph lab osd cut $id --from osd.0,osd.1; done
await only_down 'osd.2 osd.3' # z0 is preferred to z1
stored data

# With a replica in each zone, the data survives the loss of any one.
zeph lab osd kill 2 3
zeph lab mend
zeph lab osd start 2 3
await clean
zeph lab osd kill 0 1
stored data
zeph put data/later/ "$(samples)"
