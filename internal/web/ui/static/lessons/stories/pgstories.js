// The stories of the course, in its order.
import { detection } from './pgstory-detection.js'
import { domains } from './pgstory-domains.js'
import { erasure } from './pgstory-erasure.js'
import { failover } from './pgstory-failover.js'
import { flapping } from './pgstory-flapping.js'
import { leases } from './pgstory-leases.js'
import { minSize } from './pgstory-minsize.js'
import { placement } from './pgstory-placement.js'
import { quorum } from './pgstory-quorum.js'
import { raft } from './pgstory-raft.js'
import { rebalance } from './pgstory-rebalance.js'
import { recovery } from './pgstory-recovery.js'
import { shardLoss } from './pgstory-shardloss.js'
import { write } from './pgstory-write.js'

export const stories = [
  placement, write, detection, recovery, rebalance, domains, minSize, failover, leases, raft, quorum, erasure,
  flapping, shardLoss,
]
