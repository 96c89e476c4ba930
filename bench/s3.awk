# Turns the measurements of s3.sh into a Markdown table. Each line of input has a workload, a server and its operations
# per second, as in "put/4KiB/16 minio 240". The nth lines of two servers for a workload belong to the same turn.

!($1 in known) { known[$1]; workloads[++columns] = $1 }
{ rates[$1, $2, ++turns[$1, $2]] = $3 }

# median sorts the first n values, and returns the middle one, or the lower of the two in the middle.
function median(values, n,    i, j, value) {
	for (i = 2; i <= n; i++) {
		value = values[i]
		for (j = i; j > 1 && values[j - 1] > value; j--) values[j] = values[j - 1]
		values[j] = value
	}
	return values[int((n + 1) / 2)]
}

# cell returns a server's median rate. With a peer, it returns the median and the range of their ratios in each turn.
function cell(workload, server, peer,    n, turn, values, middle) {
	n = turns[workload, server]
	for (turn = 1; turn <= n; turn++) {
		values[turn] = rates[workload, server, turn]
		if (peer) values[turn] /= rates[workload, peer, turn]
	}
	middle = median(values, n)
	if (peer) return sprintf("%.2f (%.2f–%.2f)", middle, values[1], values[n])
	return sprintf(middle < 100 ? "%.1f" : "%.0f", middle)
}

function row(title, server, peer,    i) {
	if (!turns[workloads[1], peer ? peer : server]) return
	printf "| %s |", title
	for (i = 1; i <= columns; i++) printf " %s |", cell(workloads[i], server, peer)
	print ""
}

END {
	printf "| server |"
	for (i = 1; i <= columns; i++) {
		split(workloads[i], parts, "/")
		sub(/[KM]iB/, " &", parts[2])
		printf " %s %s, %d in flight |", parts[1], parts[2], parts[3]
		rule = rule "---:|"
	}
	print "\n|---|" rule
	row("Zeph, 3 replicas", "replicas")
	row("Zeph, 2+2", "shards")
	row("radosgw, 3 replicas", "rgw-replicas")
	row("radosgw, 2+2", "rgw-shards")
	row("four MinIO processes, 2+2", "minio4")
	row("one MinIO process, 2+2", "minio")
	row("Zeph ÷ radosgw, 3 replicas", "replicas", "rgw-replicas")
	row("Zeph ÷ radosgw, 2+2", "shards", "rgw-shards")
	row("Zeph, 2+2 ÷ four MinIO", "shards", "minio4")
	row("Zeph, 3 replicas ÷ four MinIO", "replicas", "minio4")
	row("Zeph, 2+2 ÷ one MinIO", "shards", "minio")
	row("Zeph, 3 replicas ÷ one MinIO", "replicas", "minio")
}
