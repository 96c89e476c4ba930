# A page from another origin uses AWS's JavaScript SDK against "zeph s3", with the default CORS settings.
# needs: curl:curl chromium:chromium esbuild:esbuild nginx:nginx-light
esbuild gateway/s3/clienttest/testdata/js/page.js --bundle --format=esm --define:global=window --outfile=/var/www/html/page.js
echo '<script type="module" src="page.js"></script>' >/var/www/html/page.html
nginx
installed
ZEPH_S3_ACCESS_KEY=root ZEPH_S3_SECRET_KEY=secret-of-root ZEPH_S3_BUCKETS=demo zeph s3 &
await says demo curl -s --aws-sigv4 aws:amz:us-east-1:s3 --user root:secret-of-root \
	-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' http://127.0.0.1:9000/
chromium --headless --no-sandbox --disable-gpu --disable-background-networking --no-proxy-server --remote-debugging-port=0 \
	--enable-logging=stderr http://127.0.0.1/page.html 2>browser.log &
await grep -E 'all done|Uncaught' browser.log
says 'all done' grep CONSOLE browser.log
