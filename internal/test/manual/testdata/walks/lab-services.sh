# What local-cluster.md and cli.md promise about a lab's web UI, gateway and logs, and about an empty cluster file.
# needs: curl:curl script:bsdutils
installed
: >zeph.yaml
says 'zeph.yaml is empty' zeph status
zeph lab up --dir lab --mons 1 --osds 1 --no-pool --s3 --page-listen 127.0.0.1:9283
says 'uses the running lab' zeph status
zeph status

echo 'Only a terminal gets the link and the secret key. A file that is asked to hold one of them becomes private.'
umask 022
zeph serve link >link
zeph lab ls -o json >ls.json
test "$(stat -c %a link ls.json | xargs)" = '600 600'
link=$(cat link) secret=$(sed -n 's/^aws_secret_access_key = //p' lab/s3/credentials)
on_terminal() { script -qec "$*" /dev/null </dev/null; }
says "$link" on_terminal zeph lab ls
says "$secret" on_terminal zeph lab ls
zeph lab ls >ls.log
grep 'zeph serve link' ls.log
fails grep -r -e "${link#*=}" -e "$secret" ls.log lab/page

pidOf() { tr -d ' \t\n' <lab/lab.json | sed "s/.*\"name\":\"$1\"[^}]*\"pid\":\([0-9]*\).*/\1/"; }

# end NAME kills the web UI or the gateway.
end() {
	local pid
	pid=$(pidOf "$1")
	kill -KILL "$pid"
	await test ! -e "/proc/$pid/cwd"
}
end page
end s3
ZEPH_S3_BUCKETS=Not_Valid fails zeph lab up --dir lab 2>error
grep 's3: not started' error
grep Not_Valid error
zeph lab up --dir lab
curl -fsS 127.0.0.1:9283/livez
zeph-s3 check
says '"owner":true' curl -fsS -H "Zeph-Token: ${link#*=}" 127.0.0.1:9283/about.json

isShort() { test "$(stat -c %s "lab/$1/log")" -lt 9000000; }
# A process is stopped while its log grows, so that it does not trim half of the lines.
for name in mon.a osd.0 page s3; do
	kill -STOP "$(pidOf $name)"
	seq 2500000 >>lab/$name/log
	kill -CONT "$(pidOf $name)"
done
for name in mon.a osd.0 page s3; do await isShort $name; done
grep -x 2500000 lab/osd.0/log

zeph lab down --dir lab
says "$link" on_terminal zeph lab up --dir lab --page-listen 127.0.0.1:9283
