# A bucket with a data pool and the operator's master key is restored beside production, rolled back, and restored into a
# new cluster. "as USER" runs the AWS CLI, and "intact" checks the versions in the backup.
# needs: aws:awscli
installed
export ZEPH_CLUSTER=~/lab/zeph.yaml
export ZEPH_S3_MASTER_KEY_FILE=$PWD/master.key AWS_EC2_METADATA_DISABLED=true AWS_DEFAULT_REGION=us-east-1
export AWS_MAX_ATTEMPTS=1
cluster() { zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --no-pool --no-page; }
start() {
	zeph-s3 run "$@" >>gateway.log 2>&1 &
	gateway=$!
	zeph-s3 check --wait 3m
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

head -c 32 /dev/urandom | base64 >master.key
head -c 100000 /dev/urandom >first
head -c 9000000 /dev/urandom >second
cluster
zeph pool create s3 --pg-num 4
zeph pool create s3-data --pg-num 4
add_user alice
add_user bob
start --data-pool s3-data
as alice s3 mb s3://docs
as alice s3api put-bucket-versioning --bucket docs --versioning-configuration Status=Enabled
as alice s3api put-object --bucket docs --key report --body first --query VersionId --output text >version
as alice s3 cp --quiet --sse AES256 second s3://docs/report
says 'a restore needs your master key' zeph backup create backup
fails grep -rF "$(cat master.key)" backup
stop
zeph snap create s3 monday
zeph snap create s3-data monday

block docs/operate/backup.md '--as drill'
ZEPH_S3_POOL=drill add_user alice
start --pool drill
intact
says InvalidAccessKeyId as bob s3 ls
as alice s3api delete-object --bucket docs --key report --version-id "$(cat version)"
stop
zeph-s3 restore --pool drill --keep-keys all # collects the garbage now
start --data-pool s3-data
intact

as alice s3api delete-object --bucket docs --key report --version-id "$(cat version)"
as alice s3 cp --quiet first s3://docs/later
zeph-s3 key rm bob
says 'a gateway is running' zeph-s3 restore --snap monday --yes
stop
says 'zeph-s3 restore' zeph snap rollback -r s3 monday --dry-run

block docs/operate/backup.md 'zeph-s3 restore --snap'
test "$(zeph ls s3-data -n docs | grep -c later)" = 0
start
intact
says InvalidAccessKeyId as bob s3 ls
stop
zeph lab down --rm
cluster

ZEPH_S3_MASTER_KEY_FILE= says 'need your master key' zeph backup restore backup --credentials
test "$(zeph pool ls | grep -c s3)" = 0
ZEPH_S3_MASTER_KEY_FILE= zeph backup restore backup --credentials --master-key-file master.key
start
intact
stop
