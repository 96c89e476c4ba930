# A data pool is converted to erasure coding under a gateway whose caps name it. The reader forgets to stop the gateway
# at first, and follows the advice that results. The objects are too large to be stored in the index.
# needs: curl:curl
installed
export ZEPH_CLUSTER=~/lab/zeph.yaml ZEPH_S3_ACCESS_KEY=root ZEPH_S3_SECRET_KEY=secret-of-root
start() {
	zeph-s3 run --name client.s3 --keyring s3.keyring --data-pool s3-data --buckets photos >gateway.log 2>&1 &
	gateway=$!
	zeph-s3 check --wait 3m
}
stop() { kill $gateway && wait $gateway; }
s3() {
	curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user root:secret-of-root -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
		"http://127.0.0.1:9000/photos/$1" "${@:2}"
}

head -c 100000 /dev/urandom >body
zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --no-pool --no-page
zeph pool create s3 --pg-num 4
zeph pool create s3-data --pg-num 4
zeph auth get-or-create client.s3 mon 'allow r' osd 'allow rw pool=s3, allow rw pool=s3-data' --out s3.keyring
start
s3 before -T body

mistake() {
	await grep -F 'zeph pool copy s3-data.old s3-data && zeph-s3 data-pools bind --pool s3 s3-data=s3-data' gateway.log
	says 'is the data pool of 1 S3 bucket (photos)' zeph pool rm s3-data.old s3-data.old --yes
	stop
	says 'to complete it: zeph pool copy s3-data.old s3-data' zeph-s3 data-pools bind s3-data=s3-data
	zeph pool copy s3-data.old s3-data
}
before 'zeph pool rename s3-data s3-data.old' 's3 during -T body'
before 'zeph-s3 data-pools bind' mistake
block docs/use/s3.md 'zeph pool copy s3-data'
start
s3 after -T body
fails grep -F s3-data.old gateway.log <(zeph-s3 data-pools)
block docs/use/s3.md 'zeph pool rm s3-data.old'
fails printed warning
for key in before during after; do s3 $key | cmp - body; done
stop
