package layout

// table lists what each Zeph package may import: the packages named in its row and, transitively, whatever those may
// import. A row names only packages listed above it, so there can be no import cycle.
//
//	pure  no I/O, clock, goroutine, randomness or floating point: see impure and floats
//	core  pure, but may use durations (time.Duration)
//	io    no such limits
//
// The libraries variable below maps the library names to import paths. A package of kind "io" may import the whole
// standard library.
const table = `
package                                     kind  ours, without pkg/ or internal/           libraries

internal/text/units                         core  -                                         -
internal/sim/hardware                       core  text/units                                -
internal/sim/measure                        core  -                                         -
internal/run/logcap                         io    -                                         -
internal/net/connlimit                      io    -                                         unix
internal/text/textfile                      pure  -                                         text
internal/text/shell                         pure  -                                         -
internal/text/advice                        pure  -                                         -
internal/run/lastlines                      io    -                                         -
internal/disk/private                       io    -                                         -
internal/disk/blocking                      io    -                                         -
internal/disk/filestat                      io    -                                         -
internal/run/closedpipe                     io    -                                         -
internal/text/mapfile                       pure  text/textfile                             -
internal/text/yamlfile                      core  text/textfile                             yaml
pkg/crush                                   pure  text/mapfile                              xxhash,cbor
pkg/osdmap                                  pure  crush,text/shell                          cbor
pkg/placement                               pure  osdmap                                    -
internal/core/restoremark                   pure  osdmap                                    -
pkg/wire                                    core  osdmap                                    cbor
internal/core/bitrev                        pure  -                                         -
pkg/store                                   core  osdmap,core/bitrev                        -
internal/core/headroom                      core  store                                     -
pkg/store/mem                               core  store                                     -
pkg/store/internal/storetest                core  store                                     -
internal/core/caps                          pure  -                                         -
internal/core                               core  wire,store,core/caps                      -
internal/core/sched                         core  core                                      -
internal/core/raftrecord                    pure  -                                         -
internal/core/mapsync                       core  wire,placement                            -
internal/run/consensus/logtest              core  core                                      -
pkg/status                                  core  osdmap                                    -
internal/core/balance                       core  placement,status,text/units               -
internal/core/guard                         core  status,wire,core/caps,placement           -
internal/core/cephreply                     core  core/guard                                -
internal/core/shortpool                     core  text/units,placement,status,text/shell    -
internal/view                               core  placement,status,core/shortpool           -
internal/core/erasure                       core  store,wire                                reedsolomon
internal/core/pg/fallback                   core  wire                                      -
internal/core/pg/footprint                  core  store,core/erasure                        -
internal/core/pg                            core  core/pg/fallback,core,placement,status,text/units,core/headroom,core/pg/footprint,core/sched  xxhash
internal/core/top                           core  wire,store,core/caps,placement,status     xxhash
internal/core/compat                        core  core                                      -
internal/core/paged                         core  core                                      -
internal/core/mon/softstate                 core  core,status,core/balance,core/headroom,core/shortpool  -
internal/core/mon/softstate/softtest        core  core/mon/softstate                        -
internal/core/mon/health                    core  core/mon/softstate,core/restoremark,core/shortpool  -
internal/core/mon/query                     core  core/mon/health,core/guard                -
internal/core/mon                           core  core/mapsync,core/mon/query,core/raftrecord,core/compat,core/cephreply,core/top,core/paged  cbor
internal/core/objecter                      core  core,core/mapsync,placement,text/units,core/paged,core/compat  -
internal/core/osd                           core  core,core/mapsync,core/pg,text/units,core/compat,core/top,core/paged  -
internal/view/browse                        core  -                                         -
internal/sim/history                        core  -                                         porcupine
internal/sim/realmap                        core  core/mon/softstate,sim/measure            -
internal/sim/scenario                       core  sim/realmap,core/mon,sim/hardware,text/yamlfile  yaml
internal/sim/summary                        core  sim/scenario,text/units                   -
internal/sim/workload                       core  sim/scenario,core                         -
internal/sim/operations                     core  core                                      -
internal/sim/resource                       core  core,store,sim/hardware,sim/measure       -
internal/sim/preview                        core  sim/scenario,view,core/balance            -
internal/sim/policy                         core  wire                                      -
internal/view/sequence                      pure  -                                         -
internal/view/pgview                        core  wire                                      -
internal/sim                                core  sim/policy,view/pgview,view/sequence,core,core/mon,core/osd,core/objecter,store/mem,sim/history,sim/preview,view/browse,sim/resource,sim/operations,sim/workload  -

internal/run/proctime                       io    -                                         -
internal/run/sandbox                        io    run/proctime                              unix,landlock,seccomp,bpf
internal/run/lineproc                       io    run/proctime                              -
internal/run/userscript                     io    -                                         -
internal/sim/policyproc                     io    run/userscript,sim/policy,run/lineproc,core/guard,core/objecter  -
internal/view/why                           io    placement                                 -
internal/sim/placer                         io    core/balance,run/userscript               -
internal/sim/durability                     io    sim/hardware                              -
internal/run/terminal                       io    -                                         term
internal/test/script                        io    -                                         -
internal/test/cephmap                       io    osdmap                                    -
internal/lab/stats                          io    -                                         -
internal/lab/loadgen                        io    lab/stats                                 -
internal/cli/report                         io    -                                         gonum,plot,fonts,opentype
internal/net/buffers                        io    -                                         -
internal/net/auth                           io    wire,core/caps                            noise
internal/net/login                          io    wire                                      oidc,oauth2
internal/net/messenger                      io    wire,net/buffers,net/auth,core/compat     -
internal/net/socks                          io    net/messenger                             -
internal/net/hostaddr                       io    -                                         -
internal/net/messenger/zmq                  io    net/socks,net/hostaddr                    zmq4,unix
internal/net/messenger/inproc               io    net/messenger                             -
internal/net/share                          io    -                                         -
internal/net/sockbuf                        io    net/messenger/zmq,text/units              -
internal/net/clienttransport                io    net/sockbuf                               -
internal/net/messenger/backend              io    net/messenger/zmq,net/messenger/inproc    -
internal/net/messenger/messengertest/script io    wire,test/script                          -
internal/test/numbertest                    io    -                                         -
internal/test/bubble                        io    -                                         -
internal/net/messenger/messengertest        io    net/messenger,net/messenger/messengertest/script,test/bubble  -
internal/disk/diskspace                     io    -                                         unix
internal/disk/filesystem                    io    -                                         -
internal/disk/durable                       io    disk/filesystem,disk/blocking             unix
internal/fault                              io    -                                         -
internal/net/cutgate                        io    net/messenger,fault                       -
internal/disk/blockio                       io    disk/diskspace                            unix
internal/disk/blockio/powerloss             io    disk/blockio                              -
internal/disk/boltmeta                      io    disk/blockio,disk/filesystem              bbolt
pkg/store/disk/internal/journal             io    disk/blockio,disk/durable                 xxhash
internal/run/consensus                      io    core,net/messenger,disk/boltmeta,disk/durable,text/units,core/raftrecord,run/lastlines  raft,hclog,bbolt
pkg/store/disk                              io    store,store/disk/internal/journal,disk/boltmeta,disk/durable,net/buffers  bbolt,xxhash,btree
internal/run/realtime                       io    core,net/socks,net/connlimit,store,disk/durable,text/yamlfile,core/compat,run/lastlines  yaml,unix
internal/run/runninglab                     io    disk/durable,text/shell,text/textfile     -
internal/run/moncache                       io    run/realtime,status,run/runninglab        -
pkg/client/internal/archive                 io    store,disk/filestat                       xxhash
internal/net/monpoll                        io    wire                                      -
pkg/client                                  io    core/objecter,text/advice,net/clienttransport,run/moncache,net/monpoll,core/raftrecord,client/internal/archive  xxhash
internal/run/guarded                        io    client,core/guard                         -
internal/view/raftview                      io    client,core/raftrecord                    -
internal/backup/s3backup                    io    osdmap                                    -
internal/view/trace                         io    client,view                               -
internal/run/repeatflag                     io    -                                         cobra,pflag
internal/run/daemon/logqueue                io    -                                         -
internal/run/daemon                         io    client,net/messenger/backend,text/units,disk/diskspace,net/cutgate,net/hostaddr,run/logcap,run/daemon/logqueue,run/repeatflag,run/closedpipe,run/lastlines  cobra,pflag,yaml
internal/run/salvage                        io    run/daemon,core/osd,store/disk            -
internal/lab/weblink                        io    run/realtime                              -
internal/lab                                io    client,lab/weblink,disk/diskspace,fault,run/logcap,run/proctime  unix
internal/lab/deployment/engine              io    lab                                       -
internal/lab/deployment                     io    lab/deployment/engine                     -
internal/lab/chaos/targets                  io    lab/deployment,sim/scenario               yaml
internal/lab/chaos/record                   io    lab/chaos/targets,sim/history             -
internal/lab/chaos/cause                    io    lab/chaos/record                          -
internal/lab/chaos/workload                 io    lab/chaos/cause                           -
internal/lab/chaos/watch                    io    lab/chaos/workload                        -
internal/lab/chaos/faults                   io    lab/chaos/watch,sim/preview,core/erasure,run/guarded  -
internal/lab/chaos/live                     io    lab/chaos/cause,sim/preview,run/guarded,core/headroom,lab/loadgen  -
internal/lab/chaos/verdict                  io    lab/chaos/workload,sim/summary            -
internal/sim/tracefile                      io    -                                         -
internal/lab/chaos                          io    sim/policy,lab/chaos/faults,lab/chaos/verdict,lab/chaos/live,sim/tracefile,sim/workload,sim/measure,lab/loadgen  -
internal/learn/roster                       io    text/textfile                             text
internal/learn/lessons                      io    view/sequence                             -
internal/web/ui                             io    view                                      -
internal/web/play                           io    web/ui,sim,view/trace,view/why            -
internal/web/metrics                        io    status                                    prometheus
internal/web/serve                          io    web/ui,web/metrics,lab/chaos,view/trace,view/raftview,lab/loadgen,view/why,view/browse,net/share  singleflight
internal/learn/harness                      io    core,sim/history,view/sequence,run/lineproc  -
internal/learn/osdlab                       io    learn/harness                             -
internal/learn/raftlab                      io    learn/harness                             -
internal/learn                              io    run/sandbox,sim/policyproc,web/ui,lab,sim,learn/osdlab,learn/raftlab,sim/placer  yaml
internal/backup/s3pools                     io    client,backup/s3backup                    -
internal/run/mondaemon                      io    core/mon,run/daemon,run/consensus,run/salvage,net/login  cobra,pflag
internal/run/osddaemon                      io    core/osd,run/daemon,client,store/disk,run/salvage,run/terminal,core/guard  cobra,pflag
internal/cli/render                         io    client,text/units                         -
internal/cli/cmdline                        io    client,sim/scenario                       cobra,pflag
internal/cli/localfile                      io    cli/cmdline,disk/private                  -
internal/cli/app                            io    cli/localfile,cli/render,run/daemon,view,run/terminal,run/guarded  cobra
internal/cli/mapinput                       io    cli/app                                   cobra
internal/cli/pgsizes                        io    cli/mapinput,core/balance                 cobra
internal/cli/balancecmd                     io    cli/pgsizes                               cobra
internal/cli/space                          io    cli/pgsizes,sim/realmap                   -
internal/cli/whatif                         io    cli/space,core/headroom                   cobra
internal/helm                               io    cli/whatif,core/mon/softstate             cobra
internal/cli/clustercmd/relay               io    client,fault                              unix
internal/cli/clustercmd                     io    cli/whatif,view/raftview,cli/balancecmd,core/cephreply,cli/clustercmd/relay,core/osd,view,core/mon/softstate,sim/placer,backup/s3pools  cobra
internal/cli/cephcmd                        io    cli/clustercmd                            cobra
internal/backup                             io    client,backup/s3backup,core/restoremark,disk/diskspace,text/shell,text/units  xxhash,unix
internal/cli/objectcmd                      io    cli/app,backup,view/trace,net/buffers,lab/loadgen,backup/s3pools,net/connlimit  cobra,pflag,xxhash,unix
internal/cli/backupcmd                      io    cli/app,backup                            cobra
internal/cli/authcmd                        io    cli/app,core/mon                          cobra
internal/lab/elections                      io    run/consensus,core/mon,core/raftrecord    -
internal/lab/calibrate                      io    lab,run/daemon,disk/blockio,sim/hardware,lab/loadgen  -
internal/cli/simmap                         io    cli/space,sim                             cobra
internal/cli/experiment                     io    sim/policyproc,cli/simmap,cli/localfile,cli/render,sim,lab/chaos,cli/report  yaml
internal/cli/electioncmd                    io    cli/app,cli/experiment,lab/elections      cobra,pflag
internal/cli/benchmodel                     io    lab/calibrate,cli/experiment              -
internal/web/ui/recordraft                  io    lab,view/raftview                         -
internal/cli/simcmd                         io    cli/cephcmd,cli/app,web/play,lab/calibrate,cli/experiment,sim/summary  cobra,pflag
internal/cli/durabilitycmd                  io    cli/whatif,sim/durability,sim/placer,cli/experiment  cobra,pflag
internal/cli/placestudy                     io    cli/durabilitycmd                         cobra,pflag,errgroup
internal/cli/crushcmd                       io    cli/placestudy,view/why                   cobra
internal/learn/course                       io    web/play                                  -
internal/cli/labcmd                         io    cli/clustercmd,cli/simcmd,web/serve       cobra,pflag
internal/cli/learncmd                       io    learn/roster,learn,learn/lessons,cli/durabilitycmd  cobra,pflag
internal/cli/servecmd                       io    cli/app,web/serve,learn/course            cobra
internal/cli                                io    cli/objectcmd,cli/backupcmd,cli/authcmd,cli/crushcmd,cli/labcmd,cli/learncmd,cli/servecmd,cli/cephcmd,run/mondaemon,run/osddaemon,cli/durabilitycmd,cli/electioncmd  cobra,pflag
internal/test/testenv                       io    -                                         -
internal/learn/harness/labtest              io    learn/harness,test/testenv                -
internal/test/idp                           io    test/testenv                              -
internal/test/chaostest                     io    test/testenv,lab/chaos/verdict            -
internal/test/manual                        io    -                                         -
internal/test/latereply                     io    net/messenger                             -
internal/test/smalldisk                     io    test/testenv                              unix
internal/test/programs                      io    -                                         -
zephtest                                    io    run/realtime,run/consensus,core/mon,core/osd,client,store/mem,store/disk,net/messenger/inproc  -

gateway/s3/internal/index                   io    client                                    errgroup
gateway/s3/internal/clock                   io    client,status,text/units                  -
gateway/s3/internal/bucket                  io    gateway/s3/internal/index,gateway/s3/internal/clock,backup/s3pools  errgroup,semaphore
gateway/s3/internal/authz                   io    -                                         -
gateway/s3/internal/api                     io    gateway/s3/internal/bucket,gateway/s3/internal/authz,net/share  versitygw,fiber,fasthttp,aws,crc64nvme,sio
gateway/s3/s3test                           io    gateway/s3/internal/api,zephtest          -
gateway/s3/clienttest                       io    -                                         -
gateway/s3/internal/s3daemon                io    gateway/s3/internal/api,run/daemon,core/restoremark,disk/private  cobra,pflag
gateway/s3/cmd/zeph-s3                      io    gateway/s3/internal/s3daemon              -
gateway/s3/cmd/image                        io    gateway/s3/internal/s3daemon,cli,helm     -

cmd/client                                  io    cli                                       -
cmd/mon                                     io    run/mondaemon                             -
cmd/osd                                     io    run/osddaemon                             -
cmd/zeph                                    io    cli                                       -
cmd/zeph-mon                                io    run/mondaemon                             -
cmd/zeph-osd                                io    run/osddaemon                             -
cmd/play                                    io    web/play                                  -
scripts/*                                   io    placement,wire                            -
scripts/demo                                io    lab,text/units,lab/loadgen,sim/summary    -
scripts/image-tar                           io    -                                         x509roots
scripts/release                             io    cli,run/mondaemon,run/osddaemon           cobra,pflag
test/*                                      io    placement,wire                            -
test/crush-diff                             io    placement,test/cephmap                    -
test/soak-heartbeat                         io    lab,lab/loadgen                           -
test/soak-watch                             io    lab,lab/stats                             -
test/soak-lab                               io    lab/chaos                                 -
test/lessons                                io    sim,learn/lessons                         yaml
test/search                                 io    sim                                       -
test/hunt                                   io    sim                                       -
test/testsum                                io    -                                         yaml
`

// libraries maps each library's name in the table to its import path.
var libraries = map[string]string{
	"aws":          "github.com/aws/aws-sdk-go-v2/service/s3", // the structures of requests, which versitygw uses
	"bbolt":        "go.etcd.io/bbolt",
	"bpf":          "golang.org/x/net/bpf",
	"landlock":     "github.com/landlock-lsm/go-landlock",
	"seccomp":      "github.com/elastic/go-seccomp-bpf",
	"btree":        "github.com/tidwall/btree",
	"cbor":         "github.com/fxamacker/cbor/v2",
	"cobra":        "github.com/spf13/cobra",
	"crc64nvme":    "github.com/minio/crc64nvme",
	"singleflight": "golang.org/x/sync/singleflight",
	"errgroup":     "golang.org/x/sync/errgroup",
	"fasthttp":     "github.com/valyala/fasthttp", // fiber's requests
	"fiber":        "github.com/gofiber/fiber/v3", // versitygw's HTTP server
	"fonts":        "codeberg.org/go-fonts/liberation",
	"opentype":     "golang.org/x/image/font/opentype",
	"gonum":        "gonum.org/v1/gonum",
	"plot":         "gonum.org/v1/plot",
	"hclog":        "github.com/hashicorp/go-hclog", // raft's own log
	"noise":        "github.com/flynn/noise",
	"oauth2":       "golang.org/x/oauth2",
	"oidc":         "github.com/coreos/go-oidc/v3",
	"pflag":        "github.com/spf13/pflag", // cobra's flags
	"semaphore":    "golang.org/x/sync/semaphore",
	"sio":          "github.com/minio/sio",
	"prometheus":   "github.com/prometheus/client_golang",
	"yaml":         "github.com/goccy/go-yaml",
	"porcupine":    "github.com/anishathalye/porcupine",
	"raft":         "github.com/hashicorp/raft",
	"term":         "golang.org/x/term",
	"text":         "golang.org/x/text",
	"unix":         "golang.org/x/sys/unix",
	"versitygw":    "github.com/versity/versitygw",
	"x509roots":    "golang.org/x/crypto/x509roots/fallback",
	"reedsolomon":  "github.com/klauspost/reedsolomon",
	"xxhash":       "github.com/cespare/xxhash/v2",
	"zmq4":         "github.com/go-zeromq/zmq4",
}

// impure lists the standard packages, including their subpackages, that a pure package must not import. They would let
// its results depend on something other than its input: files, the network, the clock, other goroutines or random
// numbers.
var impure = []string{
	"hash/maphash", "log", "math/rand", "net", "os", "runtime", "sync", "syscall", "time", "unsafe",
}

// farOff are packages that a pure package must not depend on, not even through a library.
var farOff = []string{"net", libraries["bbolt"], libraries["raft"], libraries["zmq4"]}

// floats lists the files of pure packages that may use floating point, with the reason. Elsewhere it could make results
// differ between machines: a compiler may fuse a multiplication and an addition, which then round once instead of
// twice.
var floats = map[string]string{
	"pkg/crush/dump_in_args.go":   "Ceph's JSON has weight sets as floating point",
	"pkg/crush/dump_out.go":       "Ceph's JSON has weight sets as floating point",
	"pkg/crush/float32.go":        "crushtool converts weights to float32 when it reads them, so Zeph does the same",
	"pkg/crush/straw_length.go":   "Ceph computes straw lengths in floating point; here each operation rounds separately, so no machine can fuse two",
	"pkg/crush/weight.go":         "for display only",
	"pkg/osdmap/dump_reader.go":   "Ceph's JSON has weights and ratios as floating point",
	"pkg/placement/hashing.go":    "places by other algorithms, for comparison only",
	"internal/text/units/text.go": "for display only",
	"pkg/placement/score.go":      "statistics about mappings; no mapping depends on them",
}
