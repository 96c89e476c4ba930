# The README's lines that need no containers, from a fresh clone. The walk "compose" runs the others.
# needs: make:make curl:curl
block README.md 'make demo'
printed PASS 'Nothing was lost.' 'read back unchanged'
test ! -e ~/.local/state/zeph/lab
fails grep -s '^zeph-' /proc/[0-9]*/comm

ctrl_c 'bin/zeph s3' 'grep -q "ready in" "$OUTPUT" && curl -fsS http://127.0.0.1:9000/minio/health/ready'
block README.md 'zeph s3'
printed 'aws --endpoint-url'

PATH=$PWD/bin:$PATH
ctrl_c 'zeph sim play' 'says "<html" curl -fsS "$(grep -o -m 1 "http://[^ ]*" "$OUTPUT")"'
block README.md 'zeph sim play'
printed 'Lose an OSD'
