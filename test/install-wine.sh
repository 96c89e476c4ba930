#!/usr/bin/env bash
# Installs Debian 13 with its Wine below a directory, and prints the path of a command that runs that Wine. Go's runtime
# does not start on the Wine of Debian 12. Both the script and the command need root, and the script needs debootstrap.
#
#   export ZEPH_TEST_WINE=$(test/install-wine.sh /opt/zeph-wine)
#
# Of this machine's files, a Windows program sees only those in /tmp and $TMPDIR, and it must be started in there.
set -eu

root=$(realpath -m "${1:?usage: install-wine.sh DIR}")
if [ ! -x "$root/usr/bin/apt-get" ] || [ -d "$root/debootstrap" ]; then # an interrupted run leaves the latter
	debootstrap --variant=minbase trixie "$root" >&2
fi
DEBIAN_FRONTEND=noninteractive unshare --mount-proc --root "$root" \
	apt-get install -y -q --no-install-recommends wine wine64 >&2

cat >"$root/wine" <<'END'
#!/usr/bin/env -S unshare --mount sh -eu
root=${0%/*}
for dir in /proc /dev /sys /tmp ${TMPDIR:+"$TMPDIR"}; do
	mount --mkdir --rbind "$dir" "$root$dir"
done
unset XDG_RUNTIME_DIR XDG_STATE_HOME TMPDIR
HOME=/root LANG=C.UTF-8 exec chroot "$root" env -C "$PWD" /usr/lib/wine/wine64 "$@"
END
chmod +x "$root/wine"
echo "$root/wine"
