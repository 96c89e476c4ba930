# A bucket with an erasure-coded data pool is rolled back, and then restored into a new cluster. "as USER" runs the AWS
# CLI, and "intact" checks the versions in the backup.
# needs: aws:awscli
installed
export ZEPH_CLUSTER=~/lab/zeph.yaml
export ZEPH_S3_MASTER_KEY_FILE=$PWD/master.key AWS_EC2_METADATA_DISABLED=true AWS_DEFAULT_REGION=us-east-1
export AWS_MAX_ATTEMPTS=1
cluster() {
	zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --no-pool --no-page
	zeph pool create s3 --pg-num 4
	zeph osd erasure-code-profile set ec21 k=2 m=1
	zeph pool create s3-data erasure ec21 --pg-num 4
}
start() {
	zeph-s3 run --data-pool s3-data >>gateway.log 2>&1 &
	gateway=$!
	zeph-s3 check --wait 1m
}
stop() { kill $gateway && wait $gateway; }
as() {
	user=$1; shift
	AWS_ACCESS_KEY_ID=$user AWS_SECRET_ACCESS_KEY=secret-of-$user aws --endpoint-url http://127.0.0.1:9000 "$@"
}
add_user() { echo "secret-of-$1" | zeph-s3 key add --user "$1" --existing "$1" >/dev/null; }
intact() {
	as alice s3api get-object --bucket docs --key report --version-id "$(cat version)" got
	cmp got first
	as alice s3 cp --quiet s3://docs/report got
	cmp got second
	test "$(as alice s3 ls s3://docs | wc -l)" = 1
}

mkdir backup
head -c 32 /dev/urandom | base64 >master.key
head -c 100000 /dev/urandom >first
head -c 9000000 /dev/urandom >second
cluster
add_user alice
add_user bob
start
as alice s3 mb s3://docs
as alice s3api put-bucket-versioning --bucket docs --versioning-configuration Status=Enabled
as alice s3api put-object --bucket docs --key report --body first --query VersionId --output text >version
zeph ls s3-data -n docs >data
as alice s3 cp --quiet --sse AES256 second s3://docs/report
stop

block docs/operate/backup.md 'zeph snap rm s3'
start

block docs/operate/backup.md 'zeph pool export s3 backup/s3.tar'
as alice s3api delete-object --bucket docs --key report --version-id "$(cat version)"
as alice s3 cp --quiet first s3://docs/later
zeph-s3 key rm bob
says 'a gateway is running' zeph-s3 restore --snap nightly --yes
stop
says 'zeph-s3 restore' zeph snap rollback -r s3 nightly --dry-run
zeph rm s3-data/"$(cat data)" -n docs
says 'data of 1 version is missing' zeph-s3 restore --snap nightly --yes

block docs/operate/backup.md 'zeph-s3 restore --snap'
says '2 versions in 1 bucket: 0 missing' zeph-s3 restore --keep-keys all
test "$(zeph ls s3-data -n docs | grep -c later)" = 0
start
intact
says InvalidAccessKeyId as bob s3 ls
stop
zeph lab down --rm
cluster

block docs/operate/backup.md 'zeph pool import backup/s3.tar'
test "$(zeph-s3 key ls | grep -c bob)" = 0
says 'add --keep-keys' zeph-s3 restore
zeph-s3 key rm alice
add_user alice
start
intact
stop
