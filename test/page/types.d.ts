// Types of the JSON that the page reads and sends. Written by: go test -run Types -update

type Level = 'good' | 'busy' | 'warning' | 'error' | 'unknown'

interface About {
  kind: 'cluster' | 'lab' | 'simulator' | 'recording'
  name?: string
  engine?: string
  token?: string
  verbs?: string[]
  cannot?: Record<string, string>
  owner?: boolean
  link_command?: string
  compose?: boolean
  max_upload?: number
  course?: string
  open_ms?: number
  title?: string
  text?: string[]
}

interface Answer {
  level: Level
  text: string
  detail?: string
  seconds?: number
}

interface Balancer {
  active: boolean
  mode: string
  tolerance_share: number
  by_default?: boolean
  state: string
  reason?: string
  blocked?: boolean
  planned_ms?: number
  upmaps: number
  upmap_primaries: number
}

interface BlockedLink {
  from: string
  to: string
  held?: boolean
  release_on?: string
  release_from?: string
}

interface Change {
  osd: number
  gains: number
  loses: number
}

interface ChaosRun {
  pool?: string
  abandoned: boolean
}

interface Check {
  code: string
  severity: string
  summary: string
  detail: string[]
  why: string
  next: string[]
  since_ms: number
  since_seconds: number
  count: number
  muted: boolean
  remedies?: Remedy[]
  shortage?: Shortage
  commands?: Command[]
  slow_pings?: SlowPings
}

interface Client {
  name: string
  op?: string
  pg?: string
  waits_ms?: number
}

interface Command {
  step: number
  text: string
}

interface Daemon {
  name: string
  state: 'runs' | 'dead' | 'paused' | 'hung' | 'starting'
  disk?: string
  cut_from?: string[]
  cut?: 'off' | 'partly' | 'opposite'
  delayed?: boolean
  corrupted?: boolean
  cut_from_clients?: boolean
  presumed?: boolean
}

interface Data {
  pools: number
  objects: number
  stored_bytes: number
  used_bytes: number
  size_bytes: number
  avail_bytes: number
}

interface DegradedRead {
  decoded: number[]
  sources: number[]
  messages: Message[]
}

interface Encoding {
  prefix: Excerpt
  header: Excerpt
  body: Excerpt
  bulk: Excerpt
}

interface Entry {
  epoch: number
  seq: number
  object: string
  request: string
  state: string
}

interface Envelope {
  id: number
  from: string
  to: string
  type: string
  pg?: string
  reply?: boolean
  heartbeat?: boolean
  routine?: string
  sent_us: number
  due_us: number
  end_us?: number
  lost?: boolean
  request?: string
  value?: string
  encoding?: Encoding
  label: string
  purpose: string
  rule: string
  fields?: Field[]
}

interface Excerpt {
  size: number
  hex: string
}

interface Explanation {
  object: string
  namespace?: string
  key?: string
  pool: string
  hash: number
  pg: string
  pg_num: number
  seed: number
  rule: string
  steps: RuleStep[]
  raw: OSDSet
  up: OSDSet
  acting: OSDSet
}

interface Fault {
  verb: string
  side: string[]
  from?: string[]
  effect: string
  ending: string
  delay_us?: number
  until_ms?: number
  of_run?: boolean
}

interface Field {
  name: string
  value: string
}

interface Flapping {
  osd: number
  downs: number
  seconds: number
}

interface Frame {
  time_ms: number
  verdict: Verdict
  unnoticed?: string[]
  gap?: boolean
  status?: Status
  tree?: OSDTree
  pgs?: PGList
  use?: OSDDF
  hot?: HotPG[]
  partial?: boolean
  home?: Record<string, number[]>
  log?: LogLine[]
  mons?: string[]
  daemons?: Daemon[]
  partitions?: string[][]
  load?: boolean
  balancer?: Balancer
  faults?: Fault[]
  services?: Record<string, string>
  clients?: Client[]
  client_ops_per_second?: number
  pg_states?: Record<string, string>
  messages?: Message[]
  degraded_read?: DegradedRead
}

interface Going {
  osd: number
  host?: string
  in: boolean
  out_seconds: number
  held?: string
  down_seconds: number
  reason?: string
  waits?: string
  goodbye?: boolean
  silent?: boolean
  maintenance?: string
  if_failed?: string
  destroyed?: boolean
  never_up?: boolean
}

interface Health {
  status: string
  checks: Check[]
  waiting: number[]
  mutes: Mute[]
  chaos_run?: ChaosRun
}

interface HotPG {
  pg: string
  ops_per_second: number
  heat: number
}

interface IO {
  read_bytes_per_second: number
  write_bytes_per_second: number
  read_ops_per_second: number
  write_ops_per_second: number
}

interface Instant {
  us: number
  quiet?: boolean
  routine?: boolean
  state?: Snapshot
}

interface Listing {
  objects: StoredObject[]
  scanned: number
  more: boolean
  last?: string
  trouble?: string
  blocked?: string[]
}

interface LogLine {
  seq: number
  time_ms: number
  level: string
  channel: string
  who: string
  login?: string
  proof?: string
  text: string
  epoch?: number
  head?: string
  prev?: string
  prev_time_ms?: number
}

interface Message {
  from: string
  to: string
  type: string
  reply?: boolean
  object?: string
  request?: number
  sent_us: number
  at_us: number
  shard?: number
}

interface Mons {
  total: number
  quorum: string[]
  missing: string[]
  leader: string
  term: number
}

interface Moving {
  cause: string
  pgs: number
  done_bytes: number
  left_bytes: number
  bytes_per_second: number
  eta_seconds: number
  stalled?: string
  next?: string
  limit?: string
  waiting_pgs?: number
}

interface Mute {
  code: string
  sticky: boolean
  until_ms: number
}

interface OSDCounts {
  total: number
  up: number
  in: number
  down: Going[]
  joining?: number[]
  hosts_down?: string[]
  no_place?: boolean
}

interface OSDDF {
  osds: OSDUse[]
  summary: OSDUse
  report_age_ms?: number
}

interface OSDSet {
  osds: number[]
  primary: number
}

interface OSDTree {
  nodes: TreeNode[]
  stray: TreeNode[]
}

interface OSDUse {
  id: number
  host?: string
  class?: string
  crush_weight: number
  reweight: number
  size_bytes: number
  used_bytes: number
  avail_bytes: number
  used_share: number
  pgs: number
  primary: number
  up: boolean
  known: boolean
  held_pgs?: number
  deviation_share?: number
}

interface Operation {
  number: number
  client: string
  pg: string
  verb: string
  object: string
  value?: string
  done?: boolean
  error?: string
}

interface PG {
  pg: string
  pool: string
  state: string
  up: number[]
  acting: number[]
  min_size?: number
  primary: number
  objects: number
  bytes: number
  degraded_copies: number
  misplaced_copies: number
  unfound_objects: number
  inconsistent_objects: number
  left_bytes: number
  recovered_bytes: number
  cause?: string
  version: string
  log_entries: number
  interval: number
  last_epoch_clean: number
  reported_epoch: number
  blocked_by: number[]
  last_scrub_ms: number
  last_deep_scrub_ms: number
  state_seconds: number
  upmapped?: number[]
  lacking?: number[]
  k?: number
  shards?: number[]
  in_doubt_objects?: number
  read_ops?: number
  read_bytes?: number
  write_ops?: number
  write_bytes?: number
  clones?: number
  omap_bytes?: number
  footprint_bytes?: number
}

interface PGCounts {
  total: number
  by_state: StateCount[]
  object_copies: number
  degraded_copies: number
  misplaced_copies: number
  unfound_objects: number
  inconsistent_objects: number
  last_copy_pgs?: number
  no_parity_pgs?: number
  too_few_shards_pgs?: number
  primary_full_pgs?: number
  unjoined_pgs?: number
  corrupt_objects?: number
  unconfirmed_pgs?: number
  unreplicated_pgs?: number
}

interface PGList {
  pgs: PG[]
  known: boolean
}

interface Participant {
  name: string
  process: string
  role?: string
  epoch?: number
  down?: boolean
  state?: string
  phase?: string
  shard?: number
  lease_us?: number
  older_lease_us?: number
  lease_length_us?: number
  activated?: number
  log?: Entry[]
  host?: string
  rack?: string
  out?: boolean
  replicas?: Replica[]
}

interface Preview {
  text: string
  warning?: string
  obstacle?: string
  changes?: Change[]
  up?: Record<string, number[]>
}

interface RaftLine {
  index: number
  last_index: number
  term: number
  kind: string
  text: string
  on: Record<string, string>
}

interface RaftMonitor {
  name: string
  contact: string
  why?: string
  state?: RaftState
}

interface RaftState {
  role: string
  term: number
  leader?: string
  voted_for?: string
  vote_term?: number
  voters: string[]
  learners?: string[]
  last_index: number
  commit_index: number
  applied_index: number
  disk_hung?: boolean
  slow_commit_ms?: number
}

interface RaftStep {
  mon: string
  kind: string
  text: string
  count: number
  from?: string[]
  to?: string[]
  role?: string
  was?: string
}

interface RaftStory {
  term: number
  index?: number
  title: string
  leader?: string
  steps: RaftStep[]
}

interface RaftView {
  summary: string
  mons: RaftMonitor[]
  log: RaftLine[]
  elections: RaftStory[]
  changes: RaftStory[]
}

interface Remedy {
  step: number
  kind?: string
  daemons?: string[]
  may_be_paused?: boolean
  wait?: string
  reason?: string
  in_lab?: string
}

interface Replica {
  pg: string
  objects: number
  request?: string
}

interface Resize {
  pool: string
  pool_id: number
  pg_num: number
  pg_num_target: number
  pgp_num: number
  pgp_num_target: number
  waits?: string
  next?: string
  seconds: number
}

interface RuleEvent {
  bucket?: string
  attempt?: number
  straws?: Straw[]
  winner?: string
  leaf?: boolean
  position?: number
  item?: string
  verdict?: string
}

interface RuleStep {
  step: string
  events?: RuleEvent[]
}

interface Shortage {
  pool: string
  domain: string
  needs: number
  has: number
  erasure?: boolean
  spread_command?: string
}

interface SlowPings {
  osds?: number[]
  blocks_reads: boolean
}

interface Snapshot {
  epoch: number
  mons: Participant[]
  osds: Participant[]
  blocked?: BlockedLink[]
  operations?: Operation[]
  up?: Record<string, string[]>
}

interface Stage {
  at: string
  to?: string
  kind: string
  start_us: number
  took_us: number
  awaited: boolean
}

interface StateCount {
  state: string
  count: number
}

interface Status {
  fsid: string
  epoch: number
  time_ms: number
  health: Health
  mons: Mons
  osds: OSDCounts
  flags: string[]
  data: Data
  pgs: PGCounts
  io: IO
  moving: Moving[]
  recovery_bytes_per_second?: number
  auth: string
  changed_ms?: number
  known: boolean
  waiting: number[]
  resizing?: Resize[]
  deployment?: string
  backup_age_seconds?: number
  flapping?: Flapping[]
}

interface Step {
  at?: number
  after?: number
  when?: string
  within?: number
  do: string
  on?: string
  osd?: string[]
  mon?: string[]
  host?: string[]
  rack?: string[]
  zone?: string[]
  from?: string
  way?: string
  by?: number
  loss?: number
  to?: string
  args?: string[]
  count?: number
  power?: boolean
  pool?: string
  size?: number
  k?: number
  failure_domain?: string
  min_size?: number
  pg_num?: number
  read_lease_interval?: number
  object?: string
  bytes?: number
  value?: string
  flag?: string
  deep?: boolean
  random?: string
  that?: string
  for?: number
  until?: string
  outcome?: string
  new_host?: boolean
}

interface StoredObject {
  name: string
  size: number
  version: string
  striped?: boolean
  corrupt?: boolean
}

interface Straw {
  item: string
  weight: string
  u: number
  straw: number
}

interface Tape {
  pg: string
  pool: string
  k?: number
  min_size: number
  object: string
  grace_us: number
  now_us: number
  instants?: Instant[]
  messages?: Envelope[]
}

interface Trace {
  op: string
  object: string
  probe?: string
  pieces?: number
  piece?: number
  pg: string
  epoch: number
  acting: number[]
  time_ms: number
  total_us: number
  sends: number
  slowest: Stage
  text: string
  silent?: number[]
  stages: Stage[]
  messages: Message[]
  left?: number[]
  tries_us?: number[]
  worst?: string
}

interface TreeNode {
  id: number
  name: string
  type: string
  class?: string
  depth: number
  crush_weight: number
  children: number[]
  status?: string
  reweight: number
  primary_affinity: number
  auto_out?: boolean
}

interface Verdict {
  level: Level
  headline: string
  detail?: string
  fault?: string
  data: Answer
  clients: Answer
  next: Answer
}
