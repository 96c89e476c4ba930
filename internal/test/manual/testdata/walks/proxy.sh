# The gateway and the web UI are served through nginx with TLS. Then the reader forgets to pass Host on.
# needs: curl:curl nginx:nginx-light openssl:openssl
installed
export ZEPH_CLUSTER=~/lab/zeph.yaml ZEPH_S3_ACCESS_KEY=root ZEPH_S3_SECRET_KEY=secret-of-root ZEPH_S3_BUCKETS=files
files=https://s3.example.com/files ui=https://zeph.example.com
web() { curl -sS --noproxy '*' --fail-with-body --cacert /etc/nginx/zeph.crt --connect-to ::127.0.0.1: "$@"; }
s3() { web --aws-sigv4 aws:amz:us-east-1:s3 --user root:secret-of-root -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; }

zeph lab up --dir lab --mons 1 --osds 3 --pool s3 --pg-num 4 --no-page
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=zeph -addext 'subjectAltName=DNS:*.example.com' \
	-keyout /etc/nginx/zeph.key -out /etc/nginx/zeph.crt
echo "reader:$(openssl passwd -apr1 secret)" >/etc/nginx/zeph.passwords
nginx
text docs/operate/secure.md 'proxy_pass' >/etc/nginx/conf.d/zeph.conf
block docs/operate/secure.md 'zeph-s3 run --trusted-proxy'
await s3 $files

big=$(samples)/9000000
s3 $files/big -T "$big" -H 'x-amz-meta-with_underscore: 1'
s3 $files/big | cmp - "$big"
s3 "$files?policy=" -X PUT -H 'Content-Type: application/json' -d '{"Version": "2012-10-17", "Statement": [{
	"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::files/*",
	"Condition": {"IpAddress": {"aws:SourceIp": "127.0.0.7/32"}, "Bool": {"aws:SecureTransport": "true"}}}]}'
form=(-i -F key=note -F "file=@$(samples)/100")
forged=(--interface 127.0.0.8 -H 'X-Forwarded-For: 127.0.0.7' -H 'X-Forwarded-Proto: https')
says "Location: $files/note" web $files "${form[@]}" --interface 127.0.0.7
says AccessDenied web $files "${form[@]}" "${forged[@]}"
says AccessDenied web http://127.0.0.1:9000/files "${form[@]}" "${forged[@]}"

says 401 web $ui
await web -u reader:secret $ui
block docs/operate/secure.md 'zeph serve link'
token=$(grep -oP "^$ui/#token=\K.+" "$OUTPUT")
says 'zeph serve link' web -u reader:secret -X POST -H "Origin: $ui" "$ui/api/objects/list?pool=s3"
browse() { web -u reader:secret -X POST -H "Origin: $ui" -H "Zeph-Token: $token" "$ui/api/objects/list?pool=s3"; }
browse
says --allow-host web http://other.example.com:9283
sed -i '/proxy_set_header Host/d' /etc/nginx/conf.d/zeph.conf
nginx -s reload
await says 'proxy_set_header Host' browse
