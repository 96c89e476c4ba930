// Package advice holds the commands that the manual shows and that several messages repeat, so that they stay the same.
package advice

// ComposeClusterFile writes the cluster file with which clients on the host use the Compose cluster. The file contains
// the administrator's key. An older one is removed first, because it would keep its mode.
const ComposeClusterFile = "rm -f zeph.yaml && (umask 077 && docker compose exec -T relay zeph relay config --with-key >zeph.yaml)"

// ComposeRestoreKey gives the administrator's current key to the host and to the containers of the Compose cluster.
const ComposeRestoreKey = "scripts/up.sh --restore-key"
