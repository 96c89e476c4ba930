// Definitions from docs/reference/glossary.md. Written by: go test ./pkg/page -run Glossary -update

/** @type {Record<string, string>} */
export const glossary = {
  "CRUSH": "CRUSH: the algorithm that computes which OSDs hold a PG.",
  "OSD": "OSD (object storage daemon): a process that stores objects, usually on one disk.",
  "PG": "PG (placement group): a group of objects that are kept together on the same few OSDs.",
  "PG log": "PG log: a replica's recent changes, from tail to head.",
  "clean": "clean: fully replicated on the up set.",
  "client": "client: a program that reads and writes objects.",
  "degraded": "degraded: some objects have too few replicas.",
  "down": "up, down: whether an OSD is serving.",
  "durable": "durable: able to survive a power failure.",
  "epoch": "epoch: the version number of the osdmap, which grows with each change to the cluster.",
  "grace": "grace: how long pings may go unanswered before an OSD sends a failure report.",
  "monitor": "monitor: one of the few processes that keep track of which OSDs are working.",
  "object": "object: a named piece of data, like a file.",
  "out": "in, out: whether CRUSH may place data on an OSD.",
  "peered": "peered: below min_size; can recover, but cannot serve clients.",
  "peering": "peering: the process by which a PG's OSDs agree on its history at the start of an interval.",
  "pool": "pool: a set of objects that share settings, such as their number of replicas.",
  "primary": "primary: the one OSD of a PG that clients talk to, which orders writes and serves reads.",
  "recovery": "recovery: copying missing objects, which the primary pulls from or pushes to replicas.",
  "replica": "replica (copy): one OSD's copy of a PG.",
}
