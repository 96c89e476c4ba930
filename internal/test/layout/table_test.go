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
package              kind  ours, without pkg/                                libraries

pkg/units            core  -                                                 -
internal/hardware    core  units                                             -
internal/measure     core  -                                                 -
internal/logcap      io    -                                                 -
internal/connlimit   io    -                                                 unix
internal/textfile    pure  -                                                 -
internal/shell       pure  -                                                 -
internal/advice      pure  -                                                 -
internal/lastlines   io    -                                                 -
internal/private     io    -                                                 -
internal/filestat    io    -                                                 -
internal/closedpipe  io    -                                                 -
pkg/mapfile          pure  internal/textfile                                 -
internal/yamlfile    core  internal/textfile                                 yaml
pkg/crush            pure  mapfile                                           xxhash,cbor
pkg/osdmap           pure  crush,internal/shell                              cbor
pkg/placement        pure  osdmap                                            -
internal/restoremark pure  osdmap                                            -
internal/balance     core  placement,units                                   -
pkg/wire             core  osdmap                                            cbor
internal/oldmon      core  wire                                              -
internal/bitrev      pure  -                                                 -
pkg/store            core  osdmap,internal/bitrev                            -
internal/headroom    core  store                                             -
pkg/store/mem        core  store                                             -
pkg/store/storetest  core  store                                             -
pkg/caps             pure  -                                                 -
pkg/core             core  wire,store,caps                                   -
internal/sched       core  core                                              -
internal/raftrecord  pure  -                                                 -
pkg/mapsync          core  wire,placement                                    -
pkg/consensus/logtest core core                                              -
pkg/status           core  osdmap                                            -
internal/guard       core  status,wire,caps,placement                        -
internal/cephreply   core  internal/guard                                    -
internal/shortpool   core  units,placement,status,internal/shell         -
pkg/view             core  placement,status,internal/shortpool -
internal/erasure     core  store,wire                                        reedsolomon
pkg/pg/internal/fallback core wire                                           -
pkg/pg/internal/footprint core  store,internal/erasure                       -
pkg/pg               core  pg/internal/fallback,core,placement,status,units,internal/headroom,pg/internal/footprint,internal/sched  xxhash
internal/top         core  wire,store,caps,placement,status                  xxhash
internal/compat      core  core                                              -
internal/paged       core  core                                              -
pkg/mon/soft         core  core,status,internal/balance,internal/headroom,internal/shortpool -
pkg/mon/soft/softtest core mon/soft                                          -
pkg/mon/health       core  mon/soft,internal/restoremark,internal/shortpool  -
pkg/mon/query        core  mon/health,internal/guard                         -
pkg/mon              core  mapsync,mon/query,internal/raftrecord,internal/compat,internal/cephreply,internal/top,internal/paged  cbor
pkg/objecter         core  core,mapsync,placement,units,internal/paged       -
pkg/osd              core  core,mapsync,pg,units,internal/compat,internal/top,internal/paged  -
internal/browse      core  -                                                 -
pkg/history          core  -                                                 porcupine
internal/realmap     core  mon/soft,internal/measure                         -
pkg/scenario         core  internal/realmap,mon,internal/hardware,internal/yamlfile           yaml
internal/summary     core  scenario,units                                    -
internal/workload    core  scenario,core                                     -
pkg/sim/internal/operations core core                                          -
pkg/sim/internal/resource core  core,store,internal/hardware,internal/measure     -
internal/preview     core  scenario,view,internal/balance                    -
internal/policy      core  wire                                              -
internal/sequence    pure  -                                                 -
internal/pgview      core  wire                                              -
pkg/sim              core  internal/policy,internal/pgview,internal/sequence,core,mon,osd,objecter,store/mem,history,internal/preview,internal/browse,sim/internal/resource,sim/internal/operations,internal/workload  -

internal/lineproc    io    -                                                 -
internal/userscript  io    -                                                 -
internal/policyproc  io    internal/userscript,internal/policy,internal/lineproc,internal/guard,objecter  -
internal/why         io    placement                                         -
internal/placer      io    placement,internal/userscript                     -
pkg/cli/internal/durability io    internal/hardware                                 -
internal/terminal    io    -                                                 unix
internal/script      io    -                                                 -
internal/cephmap     io    osdmap                                            -
internal/stats       io    -                                                 -
internal/loadgen     io    internal/stats                                    -
pkg/cli/internal/report io    -                                                 gonum,plot,fonts,opentype
pkg/buffers          io    -                                                 -
pkg/auth             io    wire,caps                                         noise
pkg/login            io    wire                                              oidc,oauth2
pkg/messenger        io    wire,buffers,auth                                 -
internal/socks       io    messenger                                         -
internal/hostaddr    io    -                                                 -
pkg/messenger/zmq    io    internal/socks,internal/hostaddr                  zmq4,unix
pkg/messenger/inproc io    messenger                                         -
internal/sockbuf            io  messenger/zmq,units                          -
internal/clienttransport    io  internal/sockbuf                             -
pkg/messenger/backend       io  messenger/zmq,messenger/inproc               -
pkg/messenger/messengertest/script io wire,internal/script                   -
internal/numbertest  io    -                                                 -
internal/bubble      io    -                                                 -
pkg/messenger/messengertest io  messenger,messenger/messengertest/script,internal/bubble  -
internal/diskspace   io    -                                                 unix
internal/filesystem  io    -                                                 -
pkg/durable          io    internal/filesystem                               -
internal/cutgate     io    messenger,durable                                 -
pkg/blockio          io    internal/diskspace                                unix
pkg/blockio/powerloss io   blockio                                           -
pkg/boltmeta         io    blockio,internal/filesystem                       bbolt
pkg/store/journal    io    blockio,durable                                   xxhash
pkg/consensus        io    core,messenger,boltmeta,durable,units,internal/raftrecord,internal/lastlines  raft,hclog,bbolt
pkg/store/disk       io    store,store/journal,boltmeta,durable,buffers,internal/lastlines  bbolt,xxhash,btree
pkg/world            io    core,internal/socks,internal/connlimit,store,durable,internal/yamlfile,internal/compat,internal/lastlines yaml,unix
pkg/lab/running      io    durable,internal/textfile                         -
internal/moncache    io    world,status,lab/running                          -
pkg/client/internal/archive io    store,internal/filestat                           xxhash
internal/monpoll     io    internal/oldmon                                   -
pkg/client           io    objecter,internal/advice,internal/clienttransport,internal/moncache,internal/monpoll,internal/raftrecord,client/internal/archive  xxhash
internal/guard/guarded io  client,internal/guard                             -
internal/raftview    io    client,internal/raftrecord                        -
internal/s3backup    io    osdmap                                            -
pkg/trace            io    client,view                                       -
pkg/daemon/internal/logqueue io -                                            -
pkg/daemon           io    client,messenger/backend,units,internal/diskspace,internal/cutgate,internal/hostaddr,internal/logcap,daemon/internal/logqueue,internal/closedpipe,internal/lastlines  cobra,pflag,yaml
pkg/salvage          io    daemon,osd,store/disk                             -
internal/weblink     io    world                                             -
pkg/lab              io    client,internal/weblink,internal/diskspace,internal/cutgate,internal/logcap  unix
pkg/chaos/internal/engine io lab                                             -
pkg/chaos/internal/gate io chaos/internal/engine                             -
pkg/chaos/targets    io    chaos/internal/gate,scenario                      yaml
pkg/chaos/record     io    chaos/targets,history                             -
pkg/chaos/internal/cause io chaos/record                                     -
pkg/chaos/workload   io    chaos/internal/cause                              -
pkg/chaos/watch      io    chaos/workload                                    -
pkg/chaos/faults     io    chaos/watch,internal/preview,internal/erasure,internal/guard/guarded  -
pkg/chaos/internal/live io chaos/internal/cause,internal/preview,internal/guard/guarded,internal/headroom,internal/loadgen  -
pkg/chaos/verdict    io    chaos/workload,internal/summary                   -
internal/tracefile   io    -                                                 -
pkg/chaos            io    internal/policy,chaos/faults,chaos/verdict,chaos/internal/live,internal/tracefile,internal/workload,internal/measure,internal/loadgen  -
internal/lessons     io    internal/sequence                                 -
pkg/page             io    view                                              -
pkg/play             io    page,sim,trace,internal/why                       -
pkg/metrics          io    status                                            prometheus
pkg/serve            io    page,metrics,chaos,trace,internal/raftview,internal/loadgen,internal/why,internal/browse  -
pkg/learn/internal/osdlab io    core,history,internal/sequence,internal/lineproc                 -
pkg/learn            io    internal/policyproc,page,lab,sim,learn/internal/osdlab,internal/placer    yaml
internal/s3pools     io    client,internal/s3backup                          -
pkg/mondaemon        io    mon,daemon,consensus,salvage,login                cobra,pflag
pkg/osddaemon        io    osd,daemon,client,store/disk,salvage,internal/terminal,internal/guard  cobra,pflag
pkg/cli/render       io    client,units,internal/terminal                    -
pkg/cli/cmdline      io    client,scenario                                   cobra,pflag
pkg/cli/localfile    io    cli/cmdline,internal/private                      -
pkg/cli/app          io    cli/localfile,cli/render,daemon,view,internal/terminal,internal/guard/guarded  cobra
pkg/cli/mapinput     io    cli/app                                           cobra
pkg/cli/internal/pgsizes io    cli/mapinput,internal/balance                     cobra
pkg/cli/internal/balancecmd io    cli/internal/pgsizes                              cobra
pkg/cli/internal/space io    cli/internal/pgsizes,internal/realmap             -
pkg/cli/whatif       io    cli/internal/space,internal/headroom              cobra
pkg/cli/internal/kube io    cli/whatif,mon/soft                               cobra
pkg/cli/internal/relay io    client                                           unix
pkg/cli/clustercmd   io    cli/whatif,internal/raftview,cli/internal/balancecmd,internal/cephreply,cli/internal/relay,osd,view,mon/soft,internal/placer,internal/s3pools  cobra
pkg/cli/cephcmd      io    cli/clustercmd                                    cobra
pkg/cli/internal/backup io    client,internal/s3backup,internal/restoremark,internal/diskspace,internal/shell,units  xxhash,unix
pkg/cli/objectcmd    io    cli/app,cli/internal/backup,trace,buffers,internal/loadgen,internal/s3pools,internal/connlimit  cobra,pflag,xxhash,unix
pkg/cli/internal/backupcmd io    cli/app,cli/internal/backup                       cobra
pkg/cli/authcmd      io    cli/app,mon                                       cobra
pkg/cli/crushcmd     io    cli/whatif,internal/why,internal/placer           cobra
pkg/cli/internal/calibrate io    lab,daemon,blockio,internal/hardware,internal/loadgen  -
pkg/cli/internal/simmap io    cli/internal/space,sim                            cobra
pkg/cli/internal/experiment io    internal/policyproc,cli/internal/simmap,cli/localfile,cli/render,sim,chaos,cli/internal/report  yaml
pkg/cli/internal/benchmodel io    cli/internal/calibrate,cli/internal/experiment    -
pkg/page/internal/recordraft io    lab,internal/raftview                        -
pkg/cli/simcmd       io    cli/cephcmd,cli/app,play,cli/internal/calibrate,cli/internal/experiment,internal/summary  cobra,pflag
pkg/cli/internal/durabilitycmd io    cli/whatif,cli/internal/durability,internal/placer,cli/internal/experiment  cobra,pflag
pkg/cli/internal/course io    play                                              -
pkg/cli/labcmd       io    cli/internal/course,cli/clustercmd,cli/simcmd,serve,learn,internal/lessons,cli/internal/durabilitycmd  cobra,pflag
pkg/cli              io    cli/objectcmd,cli/internal/backupcmd,cli/authcmd,cli/crushcmd,cli/labcmd,cli/cephcmd,mondaemon,osddaemon,cli/internal/kube,cli/internal/durabilitycmd  cobra
internal/testenv     io    -                                                 -
internal/idp         io    internal/testenv                                  -
internal/chaostest   io    internal/testenv,chaos/verdict                    -
internal/manual      io    -                                                 -
internal/latereply   io    messenger                                         -
internal/smalldisk   io    internal/testenv                                  unix
internal/programs    io    -                                                 -
zephtest             io    world,consensus,mon,osd,client,store/mem,store/disk,messenger/inproc                    -

gateway/s3/index     io    client                                            errgroup
gateway/s3/internal/clock  io  client,status,units                           -
gateway/s3/bucket    io    gateway/s3/index,gateway/s3/internal/clock,internal/s3pools  errgroup,semaphore
gateway/s3/internal/authz  io    -                                           -
gateway/s3/api       io    gateway/s3/bucket,gateway/s3/internal/authz       versitygw,fiber,fasthttp,aws,crc64nvme,sio
gateway/s3/s3test    io    gateway/s3/api,zephtest                           -
gateway/s3/clienttest      io  -                                             -
gateway/s3/internal/s3daemon  io  gateway/s3/api,daemon,internal/restoremark,internal/private  cobra,pflag
gateway/s3/cmd/zeph-s3     io  gateway/s3/internal/s3daemon                  -
gateway/s3/cmd/image       io  gateway/s3/internal/s3daemon,cli              -

cmd/client           io    cli                                               -
cmd/mon              io    mondaemon                                         -
cmd/osd              io    osddaemon                                         -
cmd/zeph             io    cli                                               -
cmd/zeph-mon         io    mondaemon                                         -
cmd/zeph-osd         io    osddaemon                                         -
cmd/play             io    play                                              -
scripts/*            io    placement,wire                                    -
scripts/demo         io    lab,units,internal/loadgen,internal/summary       -
scripts/image-tar    io    -                                                 x509roots
scripts/release      io    cli,mondaemon,osddaemon                           cobra,pflag
test/*               io    placement,wire                                    -
test/crush-diff      io    placement,internal/cephmap                        -
test/soak-heartbeat  io    lab,internal/loadgen                              -
test/soak-watch      io    lab,internal/stats                                -
test/soak-lab        io    chaos                                             -
test/lessons         io    sim,internal/lessons                              yaml
test/search          io    sim                                               -
test/hunt            io    sim                                               -
test/testsum         io    -                                                 yaml
`

// libraries maps each library's name in the table to its import path.
var libraries = map[string]string{
	"aws":         "github.com/aws/aws-sdk-go-v2/service/s3", // the structures of requests, which versitygw uses
	"bbolt":       "go.etcd.io/bbolt",
	"btree":       "github.com/tidwall/btree",
	"cbor":        "github.com/fxamacker/cbor/v2",
	"cobra":       "github.com/spf13/cobra",
	"crc64nvme":   "github.com/minio/crc64nvme",
	"errgroup":    "golang.org/x/sync/errgroup",
	"fasthttp":    "github.com/valyala/fasthttp", // fiber's requests
	"fiber":       "github.com/gofiber/fiber/v3", // versitygw's HTTP server
	"fonts":       "codeberg.org/go-fonts/liberation",
	"opentype":    "golang.org/x/image/font/opentype",
	"gonum":       "gonum.org/v1/gonum",
	"plot":        "gonum.org/v1/plot",
	"hclog":       "github.com/hashicorp/go-hclog", // raft's own log
	"noise":       "github.com/flynn/noise",
	"oauth2":      "golang.org/x/oauth2",
	"oidc":        "github.com/coreos/go-oidc/v3",
	"pflag":       "github.com/spf13/pflag", // cobra's flags
	"semaphore":   "golang.org/x/sync/semaphore",
	"sio":         "github.com/minio/sio",
	"prometheus":  "github.com/prometheus/client_golang",
	"yaml":        "github.com/goccy/go-yaml",
	"porcupine":   "github.com/anishathalye/porcupine",
	"raft":        "github.com/hashicorp/raft",
	"unix":        "golang.org/x/sys/unix",
	"versitygw":   "github.com/versity/versitygw",
	"x509roots":   "golang.org/x/crypto/x509roots/fallback",
	"reedsolomon": "github.com/klauspost/reedsolomon",
	"xxhash":      "github.com/cespare/xxhash/v2",
	"zmq4":        "github.com/go-zeromq/zmq4",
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
	"pkg/crush/dump_in_args.go": "Ceph's JSON has weight sets as floating point",
	"pkg/crush/dump_out.go":     "Ceph's JSON has weight sets as floating point",
	"pkg/crush/float32.go":      "crushtool converts weights to float32 when it reads them, so Zeph does the same",
	"pkg/crush/straw_length.go": "Ceph computes straw lengths in floating point; here each operation rounds separately, so no machine can fuse two",
	"pkg/crush/weight.go":       "for display only",
	"pkg/osdmap/dump_reader.go": "Ceph's JSON has weights and ratios as floating point",
	"pkg/placement/compare.go":  "places by other algorithms, for comparison only",
	"pkg/units/text.go":         "for display only",
	"pkg/placement/score.go":    "statistics about mappings; no mapping depends on them",
}
