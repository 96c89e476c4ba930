package status

import "zeph/pkg/osdmap"

// Top is the reply to "top". It covers roughly the last second of client I/O. Each list is sorted busiest first.
type Top struct {
	Total   TopLoad     `json:"total"`
	Pools   []TopPool   `json:"pools"`
	PGs     []TopPG     `json:"pgs"`
	Clients []TopClient `json:"clients"`
	Objects []TopObject `json:"objects"`
	// Disks has the OSDs whose disks were in use, by any pool and for any reason.
	Disks []TopDisk `json:"disks,omitempty"`
	// Hidden is the number of entries omitted from Clients and Objects because the caller's caps do not allow it to see
	// them.
	Hidden int `json:"hidden"`
	// Missing explains which OSDs are not included, and why. It is empty if every OSD that is up is included.
	Missing []string `json:"missing"`
}

// TopLoad is a rate of completed client operations. Listings count as reads.
type TopLoad struct {
	Ops        uint64 `json:"ops_per_second"`
	ReadOps    uint64 `json:"read_ops_per_second"`
	WriteOps   uint64 `json:"write_ops_per_second"`
	ReadBytes  uint64 `json:"read_bytes_per_second"`
	WriteBytes uint64 `json:"write_bytes_per_second"`
	LatencyUS  uint64 `json:"latency_us"` // mean time that an operation spent in its PG, including replication
}

// TopDisk is the load on an OSD's disk.
type TopDisk struct {
	OSD osdmap.OSDID `json:"osd"`
	DiskLoad
}

// DiskLoad describes the reads and transactions that an OSD has passed to its store, and that have not completed.
type DiskLoad struct {
	Utilization Decimal `json:"disk_utilization"`  // share of the time in which there were any, from 0 to 1
	QueueLength Decimal `json:"disk_queue_length"` // their mean number
}

// TopPool is the load on a pool.
type TopPool struct {
	Pool string `json:"pool"`
	TopLoad
}

// TopPG is the load on a PG.
type TopPG struct {
	PG   string `json:"pg"`
	Pool string `json:"pool"`
	TopLoad
}

// TopClient is the load that all clients with the same name put on a pool. Its rates are lower bounds.
type TopClient struct {
	Client string `json:"client"`
	Pool   string `json:"pool"`
	TopLoad
}

// TopObject is the load on an object, including its chunks. Its rates are lower bounds.
type TopObject struct {
	Pool      string `json:"pool"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	PG        string `json:"pg"`
	// Client is the client that sent the majority of the operations or, if there is no majority, any client that sent
	// some.
	Client string `json:"client"`
	TopLoad
}
