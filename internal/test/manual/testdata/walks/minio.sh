# A CI job moves from MinIO to zeph s3. A second Zeph stands in for MinIO where that is not installed.
# needs: rclone:rclone curl:curl
installed
export MINIO_ROOT_USER=app MINIO_ROOT_PASSWORD=long-secret
if command -v minio; then
	MINIO_UPDATE=off minio server --address 127.0.0.1:9001 --console-address 127.0.0.1:9002 old >old.log 2>&1 &
else
	zeph s3 --dir old --s3-listen 127.0.0.1:9001 >old.log 2>&1 &
fi
await curl -fsS http://127.0.0.1:9001/minio/health/cluster
rclone config create old s3 provider=Minio access_key_id=app secret_access_key=long-secret endpoint=http://127.0.0.1:9001
rclone copy --header-upload 'Content-Type: image/png' --header-upload 'X-Amz-Meta-Color: black' "$(samples)" old:photos
rm ~/.config/rclone/rclone.conf
unset MINIO_ROOT_USER MINIO_ROOT_PASSWORD

block docs/use/coming-from-minio.md 'zeph s3 --rm'
block docs/use/coming-from-minio.md 'rclone copy'
printed '0 differences found'
says uploads rclone lsd new:
rclone copy new:photos got
same "$(samples)" got
says image/png rclone lsjson --metadata new:photos/100
says black rclone lsjson --metadata new:photos/100
