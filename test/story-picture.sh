#!/bin/sh
# Generate the picture for docs/experiment/teaching.md: the story shown to a student who claims that no client notices a
# dead OSD. "make picture-story" builds bin/zeph and runs this script. It needs Chromium.
set -eu
cd "$(dirname "$0")/.."
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

bin/zeph learn start 1 "$dir/lab1" >/dev/null
cat >>"$dir/lab1/one-osd.yaml" <<END
  - no gap over 500ms
  - available at least 90 %
  - healthy within 3s
END
for file in two-of-three rack; do
	cat >>"$dir/lab1/$file.yaml" <<END
  - a gap over 1s
  - health says OSD_DOWN while osd.1 not up
  - health says PG_AVAILABILITY while osd.1 not up
END
done
bin/zeph learn check "$dir/lab1" >/dev/null || test $? = 1

sandbox=
test "$(id -u)" != 0 || sandbox=--no-sandbox # Chromium does not run as root with its sandbox enabled
chromium --headless $sandbox --user-data-dir="$dir/browser" --hide-scrollbars --window-size=1400,900 --virtual-time-budget=3000 \
	--screenshot="$PWD/docs/images/story.png" "file://$dir/lab1/story.html#t=4.25&theme=light" 2>/dev/null
echo "docs/images/story.png"
