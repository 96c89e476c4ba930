# The commands that need no cluster, and those that Windows does not have.
cp -r "$CHECKOUT/docs/examples" .
maps=(--osdmap examples/cluster.osdmap.json --crush examples/cluster.crush.txt)
agrees place object photo.jpg --pool data "${maps[@]}"
agrees crush why data/photo.jpg "${maps[@]}"
agrees whatif 'osd out 3' "${maps[@]}"
agrees balancer optimize "${maps[@]}" --max-moves 2
zeph crush compile 'examples\cluster.crush.txt' --out map.bin
agrees crush tree -i map.bin
prints Register-ArgumentCompleter completion powershell
printf '0\r\n1\r\n' >'my placement.txt'
prints program place compare --topology hosts=2,osds=2 --num-rep 1 --inputs 2 --program 'type "my placement.txt"'
zeph durability --topology hosts=6 --vary pool=2,3 --out 'plans\one'
test -s plans/one/figures/capacity.svg

mkdir scenarios
echo 'disk: ssd' >hardware.yaml
echo "{hardware: '$(windows "$PWD/hardware.yaml")', seconds: 1, cluster: {mons: 1, osds: 3, pg_num: 2}}" >scenarios/mine.yaml
for shard in 1 2; do
	zeph experiment 'scenarios\mine.yaml' --vary workload.size=1MiB,4MiB --seeds 1 --shard $shard/2 --out "shards\\$shard"
done
zeph experiment --merge 'shards\1' 'shards\2' --out study
test -s study/report.html
test "$(wc -l <study/results.csv)" = 3

run=(sim run --seed 1 --seconds 2 --osds 4 --pgs 2)
prints "$(native "${run[@]}" | grep trace_hash)" "${run[@]}" --trace trace.jsonl --diagram diagram.svg --pg 1.0
zeph sim run --seed 1 --scenario 'scenarios\mine.yaml' --page run.html
test -s trace.jsonl -a -s diagram.svg -a -s run.html
zeph sim search --seeds 1-2 --seconds 1
agrees sim scenarios
agrees sim faults
serving sim play one-pg --listen 127.0.0.1:0
await grep http:// served
says '<html' curl -sSL "$(grep -oE 'http://127.0.0.1:[0-9]+' served | head -n 1)"
stop

for command in lab s3 chaos learn serve; do rejects WSL $command; done
rejects 'requires Linux' sim calibrate
rejects WSL sim run --seed 1 --policy 'cmd /C exit'
rejects Windows experiment 'scenarios\mine.yaml' --target lab --out real
