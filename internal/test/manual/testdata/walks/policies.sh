# A policy, from an empty file to a plot, and the examples.
# needs: python3:python3
installed
text docs/experiment/policies.md 'import zeph_policy' >mine.py
text docs/experiment/policies.md 'overrides' >mixed.yaml
block docs/experiment/policies.md 'zeph experiment' '--seeds 1-5' '--seeds 1-2'
printed 'log: demoting 2' 'difference from policy=none'
ls mine/figures/read_p99_ms.svg mine/figures/policy_worst_commit_us.svg
grep -q 'osd primary-affinity id=2 weight=0' mine/report.html
echo '# edited' >>mine.py
says 'another version of mine.py' zeph experiment mixed.yaml --policy none --policy 'python3 mine.py' --vary policy.limit_ms=1,50 --out mine

cd "$CHECKOUT/docs/examples/policies"
for name in demote throttle balance; do
	zeph sim run --seed 1 --scenario $name.yaml --policy "python3 $name.py" | grep '^policy  *actions [1-9]'
done
