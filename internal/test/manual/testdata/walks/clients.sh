# The pages on labs, the web UI and the clients, on one default lab.
# needs: aws:awscli curl:curl make:make $FSSPEC_PYTHON
installed
export AWS_EC2_METADATA_DISABLED=true

block docs/experiment/local-cluster.md 'zeph lab down'
fails zeph status --timeout 1s
test -d ~/.local/state/zeph/lab/osd.5

ctrl_c 'zeph serve' 'says "<html" curl -fsS http://127.0.0.1:9283'
block docs/experiment/web-ui.md 'zeph lab ls'
says '<html' curl -fsS "$(grep -o -m 1 'http://[^ ]*' "$OUTPUT")"
block docs/experiment/web-ui.md 'zeph serve link'
link=$(grep -o 'http://.*' "$OUTPUT")
says '"owner":true' curl -fsS -H "Zeph-Token: ${link#*=}" "${link%#*}about.json"
store demo

ctrl_c 'zeph serve' 'curl -fsS http://127.0.0.1:9283/metrics | grep "pool=\"demo\""'
block docs/experiment/web-ui.md 'client.page'
zeph whoami --name client.page --keyring zeph.client.page.keyring | grep client.page

block docs/use/erasure.md 'zeph pool create archive'
store archive
zeph lab osd kill 1
stored archive
zeph lab osd start 1

mkdir ~/mine && cd ~/mine
block docs/use/go.md 'go mod init' ../zeph "$CHECKOUT"
mkdir hello
text docs/use/go.md 'package main' >hello/main.go
test "$(go run ./hello)" = 'notes/hello 6'
test "$(zeph cat demo/notes/hello)" = 'Hello!'
zeph rm demo/notes/hello
block docs/use/s3.md 'go get' ../zeph "$CHECKOUT"
text docs/use/go.md 'package mine' >mine_test.go
cat >s3_test.go <<'END'
package mine

import (
	"testing"

	"zeph/gateway/s3/s3test"
)

func TestS3(t *testing.T) { s3test.Start(t) }
END
test "$(go test -vet=off -v . | grep -c '^--- PASS')" = 2

# There is no package index here, so pip finds the dependencies and its build tools already installed.
cd "$CHECKOUT"
"$FSSPEC_PYTHON" -m venv --system-site-packages --without-pip ~/venv
pip() { ~/venv/bin/python -m pip "$@"; }
export PIP_NO_INDEX=1 PIP_NO_BUILD_ISOLATION=0 # pip reads this as "no isolation"
block docs/use/python.md 'pip install'
test -s dist/zeph-*-py3-none-any.whl
cd
says "b'Hello!'" venv/bin/python -c "$(text docs/use/python.md 'zeph.connect()')"
test "$(zeph cat demo/notes/hello)$(zeph cat demo/results.json)" = 'Hello!{}'
printf 'city,people\nOslo,709000\n' | zeph put demo/cities.csv -
ln -s ~/.local/state/zeph/lab prod
says "[{'city': 'Oslo', 'people': 709000}]" venv/bin/python -c "$(text docs/use/python.md 'pandas')
print(table.to_pylist())"

cd "$CHECKOUT"
block docs/use/s3.md 'zeph-s3 run'
export AWS_ENDPOINT_URL=http://127.0.0.1:9000
s3() { aws --endpoint-url $AWS_ENDPOINT_URL "$@"; }
s3 s3 cp s3://photos/README.md - | cmp - README.md
says AccessControlListNotSupported s3 s3 cp --acl public-read README.md s3://photos/public
block docs/use/s3.md 'put-bucket-ownership-controls'
s3 s3 cp --acl public-read README.md s3://photos/public
curl -fsS $AWS_ENDPOINT_URL/photos/public | cmp - README.md

block docs/use/coming-from-ceph.md 'ceph osd tree'
printed '"name":"osd.5"'
rados -p demo get samples/70000 - | cmp - "$(samples)/70000"
stored demo
