# Growing a pool, and balancing it.
installed
zeph lab up --mons 1 --pool app --pg-num 16 --no-page
says '"active": false' zeph balancer status -o json
mkdir many
head -c 16M /dev/urandom | split -b 32K - many/
zeph put app/many/ many >/dev/null
intact() { rm -rf got && zeph get -r app/many/ got >/dev/null && same many got; }
# fullest prints the largest deviation, in tenths of a percent.
fullest() { zeph osd df -o json | awk '/deviation_share/ && $2 + 0 > max { max = $2 + 0 } END { print int(max * 1000) }'; }

await clean
counted() { zeph df | grep -E ' app +16 +512 '; } # the plan depends on the sizes that the OSDs have reported
await counted
before=$(fullest)
block docs/operate/balance.md 'zeph balancer optimize --execute'
printed DEVIATION upmap
improved() { clean && (($(fullest) < before)); }
await improved
intact

store app
zeph config set mon target_max_misplaced_ratio 0.5 # fewer steps
block docs/operate/balance.md 'zeph pool set app pg_num 128'
grown() { zeph pool get app | grep -E 'pgp_num +128' && says '128 active+clean' zeph status; }
await grown
intact
stored app
