#!/bin/sh
# Tag each release in releases.txt, such as v0.5.0, in this clone. No existing tag is moved, and nothing is pushed.
#
#   make tags
set -eu
cd "$(dirname "$0")"
if ! git rev-parse --git-dir >/dev/null; then
	echo "$0: run this in a git clone" >&2
	exit 1
fi
status=0
while read -r version commit; do
	tag=v$version
	if tagged=$(git rev-parse -q --verify "refs/tags/$tag^{}"); then
		if [ "$tagged" = "$commit" ]; then
			echo "$tag $commit exists"
			continue
		fi
		echo "$0: $tag points to $tagged instead of $commit, and was kept; to replace it, first run: git tag -d $tag" >&2
		status=1
	elif git cat-file -e "$commit^{commit}" 2>/dev/null; then
		git update-ref "refs/tags/$tag" "$commit" "" # the empty old value makes this fail if the tag has appeared since
		echo "$tag $commit created"
	else
		echo "$0: the commit of $tag, $commit, is missing; in a shallow clone, run: git fetch --unshallow" >&2
		status=1
	fi
done <releases.txt
exit $status
