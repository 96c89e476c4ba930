# Watch and notify, with the rados commands that the page mentions, and then zeph top while a client keeps writing an
# object whose name contains a terminal control sequence.
installed
zeph lab up --auth cephx --mons 1 --osds 3 --pg-num 8 --no-page
says 'no client operations' zeph top

text docs/use/watch.md 'zeph watch demo/config' | bash -e >first &
await says started cat first
block docs/use/watch.md 'zeph watchers'
printed 'acknowledged  "done"'
wait $!
says 'started   the object does not exist' cat first
says 'changed   version' cat first
says 'notified  "reload" from client.admin' cat first
says '0 watchers' zeph watchers demo/config

zeph watch demo/config --count 1 >text & zeph watch demo/config --count 1 -o json >json &
await says '2 watchers' zeph watchers demo/config
await says started cat text
await says started cat json
printf '\033[2J\n\377' | zeph notify demo/config -
wait
grep -F '"\x1b[2J\n\xff"' text
says '"payload_base64":"G1sySgr/"' cat json

mkfifo enter
zeph rados -p demo watch config <enter >first &
exec 3>enter
await says 'press enter to exit...' cat first
zeph rados -p demo listwatchers config | grep -E '^watcher=client.admin client.[0-9]+ cookie=[0-9]+$'
zeph rados -p demo notify config hello >second
echo >&3
wait $!
grep -E '^NOTIFY cookie [0-9]+ notify_id [0-9]+ from [0-9]+$' first
grep -E '^reply client.[0-9]+ cookie [0-9]+ : 9 bytes$' second
says '05 00 00 00 68 65 6c 6c  6f' cat first
says '05 00 00 00 68 65 6c 6c  6f' cat second

while echo x | zeph put "demo/$(printf 'hot\033[2J')" -; do sleep 0.2; done >/dev/null 2>&1 &
await says "client.admin  \$'demo/hot" zeph top
zeph top | tr -dc '\033' | cmp - /dev/null
says 'does not exist' zeph top --pool none
block docs/operate/monitor.md 'zeph top --pool demo'
block docs/operate/monitor.md 'client.viewer'
await says '"name": "hot' zeph top --pool demo --limit 1 -o json
await says '"name": "hot' zeph top --keyring viewer.keyring --name client.viewer -o json
zeph auth caps client.viewer mon 'allow r' osd 'allow w pool=demo'
await says '"hidden": 2' zeph top --keyring viewer.keyring --name client.viewer -o json
