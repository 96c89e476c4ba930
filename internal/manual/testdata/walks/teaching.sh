# A student solves lab 1, and a teacher writes a lab and grades both.
# limit: 20m
installed
block docs/experiment/teaching.md 'zeph learn start 1'
zeph learn pack --group Abe lab1
awk '/^\+\+ / { file = "lab1/" $2; next } file { print >>file }' "$CHECKOUT/pkg/learn/testdata/lab1-model.txt"
block docs/experiment/teaching.md 'zeph learn check lab1'

block docs/experiment/teaching.md 'secret.txt'
printed 'lab1-ada-ben.zip passed'
fails grep 'lab1-abe.zip passed' "$OUTPUT"

block docs/experiment/teaching.md 'zeph learn new'
test ! -e quorums-answer/solution
cp quorums/solution/* quorums-answer
zeph learn pack --group Ada quorums-answer
block docs/experiment/teaching.md '--lab quorums'
