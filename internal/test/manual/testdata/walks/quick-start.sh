# The quick start, from a fresh clone.
# needs: make:make curl:curl
block docs/start/quick-start.md 'make build'
says 'mon  3 of 3' zeph status
says 'osd  6 up, 6 in' zeph status
says '<html' curl -fsS "$(grep -o 'http://[^ ]*' "$OUTPUT")"
store demo

block docs/start/quick-start.md 'zeph ls demo'
printed docs/start/quick-start.md acting

block docs/start/quick-start.md 'zeph chaos kill osd.3'
printed "$(tail -n 1 README.md)"
await says osd.3 zeph health detail
stored demo

ctrl_c 'zeph status --watch' 'zeph status | grep -E "([0-9]+): +\1 active\+clean$" && printed active+clean'
block docs/start/quick-start.md 'zeph osd out 3'
says 'osd  5 of 6 up, 5 in' zeph status

block docs/start/quick-start.md 'zeph lab osd add'
printed osd.6
await says 'osd  7 up, 7 in' zeph status
await clean
stored demo
zeph get -r demo/docs/ ~/docs
same docs ~/docs

block docs/start/quick-start.md 'zeph lab down --rm'
test ! -e ~/.local/state/zeph/lab
fails grep -s '^zeph-' /proc/[0-9]*/comm
