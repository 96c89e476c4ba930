# The functions of the walks that use containers. Sourcing this file restarts the walk with a container engine of its
# own, so it has to come first.
test -n "${ZEPH_NO_UPLINK:-}" || exec scripts/no-uplink.sh bash -c "$BASH_EXECUTION_STRING" "$0"
docker info >/dev/null
exec 0<>/dev/ptmx # the reader's keyboard: Compose 1.29 needs a terminal unless it gets -T

# Debian's docker client comes first, because it has both builders without a plugin.
mkdir ~/bin
PATH=~/bin:$PATH
test ! -x /usr/bin/docker || ln -s /usr/bin/docker ~/bin

# compose runs Compose 1.29, unless the walk has installed the current one at $PLUGIN.
PLUGIN=~/.docker/cli-plugins/docker-compose
mkdir -p "${PLUGIN%/*}"
compose() { if test -e "$PLUGIN"; then command docker compose "$@"; else docker-compose "$@"; fi; }

# This function lets the reader type "docker compose" for either version.
#
# Docker 20.10 sometimes counts stale endpoints in an empty network, and then cannot remove the network until the engine
# restarts (github.com/moby/moby/issues/42119). In that case "down" fails before it removes the volumes.
docker() {
	local out
	[[ $1 == compose ]] || { command docker "$@"; return; }
	[[ " $* " == *" down "* ]] || { "$@"; return; }
	out=$("$@" 2>&1) && return
	echo "$out" >&2
	[[ $out == *"active endpoints"* ]] || return
	[[ " $* " != *" -v "* ]] || docker volume ls -q --filter "name=^${PWD##*/}_" | xargs -r docker volume rm
}

# clone makes a repository ~/upstream of the checkout's files, and changes to a fresh clone of it, ~/zeph.
clone() {
	export GIT_{AUTHOR,COMMITTER}_NAME=reader GIT_{AUTHOR,COMMITTER}_EMAIL=reader@example.org
	git init -q ~/upstream
	git -C "$CHECKOUT" -c safe.directory='*' ls-files -zco --exclude-standard | tar -C "$CHECKOUT" --null --ignore-failed-read -T - -c | tar -C ~/upstream -x
	git -C ~/upstream -c core.compression=0 add -A
	git -C ~/upstream commit -qm 'the first version'
	git clone -q ~/upstream ~/zeph
	cd ~/zeph
}

# local_binaries prepares the clone for ZEPH_BUILD_TARGET=local.
local_binaries() {
	mkdir -p dist/image # the walk "compose" covers the build inside a container
	CGO_ENABLED=0 go -C "$CHECKOUT" build -buildvcs=false -o "$PWD/dist/image/zeph" ./cmd/zeph
	chmod 755 dist/image dist/image/zeph # as scripts/image-build.sh does
	for name in zeph-mon zeph-osd; do ln -s zeph dist/image/$name; done
	touch dist/ca-certificates.crt
}

# programs NAME... lists the files of this machine's programs and of their libraries.
programs() { type -P "$@" | tee >(xargs ldd | grep -o '\s/[^ ]*' | tr -d ' \t' | sort -u) | cat; }

# import NAME CHANGE... makes an image of the files that stdin lists. It stands in for an image from a registry.
import() {
	local changes=("${@:2}")
	sort -u | tar -ch --hard-dereference --exclude=testdata --exclude='*_test.go' -T - 2> >(grep -v 'Removing leading' >&2) |
		docker import "${changes[@]/#/--change=}" - "$1" >/dev/null
}

# import_golang makes the Dockerfile's Go image from this machine's toolchain and modules. To save minutes, the image
# also has a build cache for the sources in the current directory, and the flags with which that cache was filled.
import_golang() {
	local image goroot
	image=$(sed -n 's/^FROM \(golang:[^ ]*\).*/\1/p' Dockerfile) goroot=$(go env GOROOT)
	{
		programs sh cat chmod cp find grep ln mkdir nproc sed sha256sum sort env xargs
		echo /bin/sh /etc/ssl/certs/ca-certificates.crt "$goroot"/{VERSION,go.env,bin/go,lib,pkg,src} | tr ' ' '\n'
		go -C gateway/s3 mod download -json | sed -n 's/^\t"\(Dir\|Zip\)": "\(.*\)",$/\2/p'
		find "$GOMODCACHE/cache/download" -type f \( -name '*.mod' -o -name '*.info' -o -name '*.ziphash' \)
	} | import toolchain "ENV PATH=$goroot/bin:/usr/bin:/bin GOMODCACHE=$GOMODCACHE GOCACHE=/cache GOPROXY=off GOTMPDIR=/" \
		"ENV GOFLAGS=\"-trimpath=false -gcflags=all= $GOFLAGS\""
	docker run --name warm --network none -v "$PWD:/src:ro" -v "$GOCACHE:/all" -w /src toolchain sh -ec '
		GOCACHE=/all sh scripts/image-build.sh list -buildvcs=false -deps -export -f "{{.Export}}" ./cmd/image >/exports
		mkdir -p /cache
		sed -n "s|.*/\(.*\)-d$|\1|p" /exports >/ids
		cd /all
		{ sed -n "s|^/all/||p" /exports; grep -rlFf /ids --include="*-a" .; } | xargs cp --parents -t /cache'
	docker commit --change 'WORKDIR /' warm "$image" >/dev/null
	docker rm warm >/dev/null
}

# course_runs URL follows a web UI's link to the course, and simulates the first seconds of a lesson as a browser would.
course_runs() {
	local course token lesson
	course=$1/$(curl -fsS "$1/about.json" | sed -n 's/.*"course":"\([^"]*\)".*/\1/p')
	says '<html' curl -fsS "$course"
	token=$(curl -fsS "${course}about.json" | sed -n 's/.*"kind":"simulator".*"token":"\([^"]*\)".*/\1/p')
	sim() { curl -fsS -H "Zeph-Token: $token" -d "$2" "${course}sim/$1"; }
	lesson=$(sim lessons '[]' | grep -oP '"name":"rack-loss".*?"text":\K"(\\.|[^"])*"')
	says '"ok":true' sim start "[1, $lesson]"
	says 8000000 sim advance '[8000000, 50000]'
	says OSD_DOWN sim frame '[0, ""]'
}
