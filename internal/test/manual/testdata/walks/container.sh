# One container, as a lab and in place of MinIO, and the Dockerfile's "local" target. The engine has no Go image.
# needs: dockerd:docker.io docker-compose:docker-compose make:make curl:curl aws:awscli
. "$TESTDATA/containers.sh"
installed
clone

# Without the binaries, a build that is known to need them fails.
DOCKER_BUILDKIT=1 says 'dist/ca-certificates.crt' docker build --target local .
DOCKER_BUILDKIT=0 ZEPH_BUILD_TARGET=local says 'COPY failed' docker compose build

cd "$CHECKOUT"
make image-binaries TRIMPATH= # with the flags of the other tests, whose build cache it then shares
go run ./scripts/image-tar -o ~/zeph-1.0-image-amd64.tar.gz # as make release does
for builder in 0 1; do
	DOCKER_BUILDKIT=$builder docker build -q -t local$builder --target local .
	test "$(docker run --rm local$builder zeph version)" = "$(dist/image/zeph version)"
done
cd

block docs/operate/install.md 'docker load'
await says 'ready in' docker logs zeph
block docs/operate/install.md 'docker exec zeph'
printed 'osd  6 up, 6 in'
await says '<html' curl -fsS http://localhost:9283
course_runs http://localhost:9283
docker exec -i zeph zeph put demo/large - <"$(samples)/9000000"
docker stop zeph
docker rm zeph
docker run -d --name zeph --read-only -v zeph:/cluster zeph
await docker exec zeph zeph stat demo/large
docker exec zeph zeph get demo/large - | cmp - "$(samples)/9000000"
docker stop zeph

mkdir ~/app
cd ~/app
text docs/use/coming-from-minio.md 'image: zeph' >docker-compose.yml
healthy() {
	local id
	id=$(docker compose ps -q minio)
	test "$(docker inspect -f '{{.State.Health.Status}}' "$id")" = healthy || { docker logs --tail 20 "$id" && false; }
}
export AWS_ACCESS_KEY_ID=app AWS_SECRET_ACCESS_KEY=long-secret AWS_DEFAULT_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true
s3() { aws --endpoint-url http://127.0.0.1:9000 s3 "$@" --only-show-errors; }
docker compose up -d
await healthy
s3 sync "$(samples)" s3://uploads
s3 cp "$(samples)/70000" s3://assets/logo
docker compose down
docker compose up -d
await healthy
s3 sync s3://uploads got
same "$(samples)" got
curl -fsS http://127.0.0.1:9000/assets/logo | cmp - "$(samples)/70000"
says 403 curl -fsS http://127.0.0.1:9000/uploads/70000
