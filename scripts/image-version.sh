#!/bin/sh
# Print the version for the binary of the container image. Run this in the root of the source tree.
#
#   scripts/image-version.sh [VERSION [REVISION]]
#
# VERSION defaults to the version in the source. Without a revision, it is followed by the checked-out commit and a hash
# of the sources, as in 0.7.0-dev+147cb23b420a.src1a2b3c4d. The hash distinguishes builds with uncommitted changes, and
# builds outside a clone. The script reads .git itself, because the build context has only the repository's references.
set -eu
case ${1:-} in
"" | latest | unknown) version=$(sed -n 's/^const sourceVersion = "\(.*\)"$/\1/p' internal/run/daemon/version.go) ;;
*) version=$1 ;;
esac
if [ "${2:-unknown}" != unknown ]; then
	echo "$version+$2"
	exit
fi
commit=$(cat .git/HEAD 2>/dev/null) || true
ref=${commit#ref: }
if [ "$ref" != "$commit" ]; then
	commit=$(cat ".git/$ref" 2>/dev/null || grep -s " $ref\$" .git/packed-refs) || true
fi
if [ -f .git ]; then # a linked work tree, whose references are elsewhere
	commit=$(git rev-parse HEAD 2>/dev/null) || true
fi
sources=$(find cmd gateway internal pkg go.mod go.sum \( -name testdata -o -name '*_test.go' \) -prune -o -type f -exec sha256sum {} + |
	LC_ALL=C sort | sha256sum)
[ -z "$commit" ] || commit=$(printf %.12s. "$commit")
printf '%s+%ssrc%.8s\n' "$version" "$commit" "$sources"
