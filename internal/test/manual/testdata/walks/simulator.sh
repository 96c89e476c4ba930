# Studies, scenarios, and the simulator in a browser.
# needs: make:make curl:curl
installed
rows() { test "$(grep -c ',ok,' "$2/results.csv")" = "$1"; }

# More seeds only repeat the same eight configurations. make readme-study runs all five.
seeds=${ZEPH_TEST_STUDY_SEEDS:-2}
block README.md 'zeph experiment' '--seeds 1-5' "--seeds 1-$seeds"
rows $((8 * seeds)) study
ls study/report.html study/figures/*.svg study/figures/*.pdf
cp study/results.csv first.csv
# This is the same command, which finds its runs complete.
block docs/experiment/simulator.md 'host-loss' '--seeds 1-5' "--seeds 1-$seeds"
cmp first.csv study/results.csv

text docs/experiment/simulator.md 'zipf' >own.yaml
zeph experiment own.yaml --seeds 1 --out own
rows 1 own

block docs/experiment/simulator.md 'zeph sim calibrate'
for study in predicted real; do grep 4MiB $study/results.csv && fails grep ,failed, $study/results.csv; done

block docs/experiment/simulator.md 'lossy-heartbeats' '--seeds 1-10' '--seeds 1'
rows 9 grace
ls grace/figures/detection_seconds.svg grace/figures/live_marked_down.svg

text docs/experiment/simulator.md 'two-hosts-quarrel' >quarrel.yaml
zeph sim run --seed 1 --scenario quarrel.yaml
sed -i 's/from: osd.2/from: [osd.2, osd.3]/' quarrel.yaml
fails zeph sim run --seed 1 --scenario quarrel.yaml

cd "$CHECKOUT"
block docs/experiment/simulator.md 'cluster.osdmap.json'
grep 'to the same placement as in whatif' "$OUTPUT"
ctrl_c 'zeph sim play' 'says "<html" curl -fsS "$(grep -o -m 1 "http://[^ ]*" "$OUTPUT")"'
block docs/experiment/simulator.md 'zeph sim play'
grep -q 'id="recording".*a rack loses power' run.html
test "$(head -c 4 dist/page/play.wasm | tail -c 3)" = asm
test -s dist/page/index.html
