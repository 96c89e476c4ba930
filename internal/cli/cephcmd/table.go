package cephcmd

import "zeph/pkg/wire"

// cephCommand pairs a Ceph command line with its Zeph equivalent.
//
// In the ceph pattern, a|b are alternatives, [x] is optional, x... may repeat, and uppercase words are arguments. In
// the zeph template, each uppercase word is replaced by that argument's value. A missing argument is omitted together
// with the flag before it, unless it has a default, as in SIZE=4M. Flags do not appear in the ceph pattern; cephFlags
// maps each argument to the flags that set it.
type cephCommand struct {
	ceph   string
	zeph   string      // empty if no zeph command is run and answer produces all output
	answer *cephAnswer // output in Ceph's format; if nil, the output is Zeph's and -f json is rejected
	not    string      // why Zeph has no such command, and what to do instead
}

// Pseudo-arguments that are defined for every command line, regardless of the pattern that it matches.
const (
	asTyped  = "WORDS"    // all words as typed; used as the zeph template when the command is the same in Zeph
	literals = "LITERALS" // the words that matched the lowercase parts of the pattern
)

// cephCommands lists Ceph's commands. The first match wins, and a command line that matches no entry runs as a zeph
// command. Every entry needs a test case in ../testdata/ceph/cases.txt, except for those that reject the command as
// unsupported.
var cephCommands = []cephCommand{
	// The cluster.
	{"-s|status", "status", reply("status"), ""},
	{"health", "health", reply("health"), ""},
	{"health detail", "health detail", reply("health detail=detail"), ""},
	{"health mute|unmute TEXT...", asTyped, unformatted, ""},
	{"df [detail]", "df", reply("df detail=detail"), ""},
	{"-w", "log --follow --level LEVEL --channel CHANNEL", nil, ""},
	{"log last [LINES] [LEVEL] [CHANNEL]", "log --last LINES --level LEVEL --channel CHANNEL", reply("log last num=LINES level=LEVEL channel=CHANNEL"), ""},
	{"log TEXT...", "", nil, "only the cluster can write to its log; to read it: zeph log"},
	{"fsid", "mon file", reply("fsid"), ""},
	{"-v|--version|version", "version", cephVersion, ""},
	{"versions", "versions", reply("versions"), ""},
	{"features", "features", reply("features"), ""},
	{"iostat", "status --watch", nil, ""},
	{"progress", "status", nil, ""},
	{"node ls mon", "mon ls", reply("node ls type=mon"), ""},
	{"node ls [all|osd]", "osd tree", reply("node ls type=all|osd"), ""},

	// Monitors.
	{"quorum_status", "mon ls", reply("quorum_status"), ""},
	{"mon_status", "mon ls", reply("mon_status"), ""},
	{"mon stat", "mon ls", reply("mon stat"), ""},
	{"mon dump [0]", "mon dump", reply("mon dump"), ""},
	{"mon dump EPOCH", "", nil, "only the current monmap is kept: zeph mon dump"},
	{"mon getmap", "mon file", nil, ""},
	{"mon metadata [MON]", "mon dump", reply("mon metadata id=MON"), ""},
	{"mon count-metadata KEY", "mon dump", reply("mon count-metadata property=KEY"), ""},
	{"mon ok-to-stop MON...", asTyped, reply("mon ok-to-stop ids=MON"), ""},
	{"mon add TEXT...", asTyped, unformatted, ""},
	{"mon versions", "versions", reply("mon versions"), ""},
	{"osd versions", "versions", reply("osd versions"), ""},
	{"mon feature ls", "features", nil, ""},
	{"mon remove|rm MON", "mon rm MON", unformatted, ""},
	{"time-sync-status", "mon ls", nil, ""},

	// OSDs.
	{"osd stat", "status", reply("osd stat"), ""},
	{"osd status [BUCKET]", "", reply("osd status bucket=BUCKET"), ""},
	{"osd tree [STATE...]", "osd tree --state STATE", reply("osd tree states=STATE"), ""},
	{"osd tree-from BUCKET [STATE...]", "osd tree --from BUCKET --state STATE", reply("osd tree-from bucket=BUCKET states=STATE"), ""},
	{"osd ls-tree BUCKET", "osd tree --from BUCKET", reply("osd ls-tree name=BUCKET"), ""},
	{"osd df [tree|plain] [class|name] [FILTER]", "osd df --only FILTER", reply("osd df output_method=tree|plain filter_by=class|name filter=FILTER"), ""},
	{"osd utilization", "osd df", nil, ""},
	{"osd ls", "osd ls", reply("osd ls"), ""},
	{"osd find OSD", "osd ls", reply("osd find id=OSD"), ""},
	{"osd info [OSD]", "", reply("osd info id=OSD"), ""},
	{"osd metadata [OSD]", "osd ls", reply("osd metadata id=OSD"), ""},
	{"osd count-metadata KEY", "osd ls", reply("osd count-metadata property=KEY"), ""},
	{"osd numa-status", "osd ls", nil, ""},
	{"osd perf", "osd ls", reply("osd perf"), ""},
	{"osd blocked-by", "pg dump", reply("osd blocked-by"), ""},
	{"osd dump [EPOCH]", "osd dump EPOCH", reply("osd dump epoch=EPOCH"), ""},
	{"osd getmap [EPOCH]", "osd dump EPOCH", nil, ""},
	{"osd getmaxosd", "osd dump", reply("osd getmaxosd"), ""},
	{"osd set FLAG", "flag set FLAG", unformatted, ""},
	{"osd unset FLAG", "flag unset FLAG", unformatted, ""},
	{"osd set-group FLAG WHO...", "flag set FLAG WHO", unformatted, ""},
	{"osd unset-group FLAG WHO...", "flag unset FLAG WHO", unformatted, ""},
	{"osd add-noout WHO...", "flag set noout WHO", unformatted, ""},
	{"osd rm-noout WHO...", "flag unset noout WHO", unformatted, ""},
	{"osd pause", "flag set pause", unformatted, ""},
	{"osd unpause", "flag unset pause", unformatted, ""},
	{"osd new|create UUID [OSD]", "osd new OSD --store UUID", cephNewOSD, ""},
	{"osd create", "osd new", cephNewOSD, ""},
	{"osd purge-new OSD", "", nil, "no command removes an OSD only if it has never booted; to remove it anyway: zeph osd purge OSD --yes"},
	{"osd stop OSD...", "", nil, "stop an OSD on its host: systemctl stop zeph-osd@ID; in a lab: zeph lab osd stop ID"},
	{"osd rm|remove OSD...", "", nil, "a single command removes an OSD from all maps: zeph osd purge OSD --yes"},
	{"osd ok-to-stop WHO...", asTyped, reply("osd ok-to-stop ids=WHO"), ""},
	{"osd safe-to-destroy WHO...", asTyped, reply("osd safe-to-destroy ids=WHO"), ""},
	// As in Ceph, destroying an OSD does not require its replicas to have been rebuilt elsewhere first.
	{"osd destroy WHO", "osd replace WHO", unformatted, ""},
	{"osd out|in|down|purge OSD", asTyped, unformatted, ""}, // see cephIdempotent
	{"osd out|in|down|destroy|purge|lost|reweight|primary-affinity|scrub|deep-scrub|repair TEXT...", asTyped, unformatted, ""},
	{"osd map POOL OBJECT [NAMESPACE]", "pg map POOL/OBJECT --namespace NAMESPACE", reply("osd map pool=POOL object=OBJECT nspace=NAMESPACE"), ""},

	// Upmaps and the balancer.
	{"osd pg-upmap-items PG OSDS...", "osd upmap PG OSDS", unformatted, ""},
	{"osd rm-pg-upmap-items PG", "osd upmap PG --rm", unformatted, ""},
	{"osd pg-upmap-primary PG OSD", "osd upmap PG OSD --primary", unformatted, ""},
	{"osd rm-pg-upmap-primary PG", "osd upmap PG --primary --rm", unformatted, ""},
	{"osd pg-upmap|rm-pg-upmap TEXT...", "", nil, "a whole mapping cannot be fixed; to replace single OSDs in it: zeph osd upmap PG FROM TO"},
	{"balancer status [detail]", "balancer status", reply("balancer status"), ""},
	{"balancer on|off|mode [TEXT...]", asTyped, unformatted, ""},
	{"balancer eval|eval-verbose [POOL]", "balancer eval --pool POOL", nil, ""},
	{"balancer optimize|show PLAN", "balancer optimize", nil, ""},
	{"balancer optimize PLAN POOL...", "", nil, "plans are not stored, so execute would move other pools, too; use: zeph balancer optimize --pool POOL --execute"},
	{"balancer execute PLAN", "balancer optimize --execute", nil, ""},
	{"balancer ls|rm|reset|dump [PLAN]", "", nil, "plans are not stored; to print one: zeph balancer optimize"},
	{"balancer pool TEXT...", "", nil, "the automatic balancer works on all pools; to balance only some: zeph balancer optimize --pool POOL --execute"},

	// Pools.
	{"osd lspools", "pool ls", reply("osd lspools"), ""},
	{"osd pool ls|list", "pool ls", reply("osd pool ls"), ""},
	{"osd pool ls|list detail", "pool ls", reply("osd pool ls detail=detail"), ""},
	{"osd pool stats [POOL]", "df", reply("osd pool stats pool_name=POOL"), ""},
	{"osd pool create POOL [PG_NUM] [PGP_NUM] erasure [PROFILE] [RULE]",
		"pool create POOL erasure PROFILE --pg-num PG_NUM --rule RULE --size SIZE --autoscale-mode AUTOSCALE", unformatted, ""},
	{"osd pool create POOL [PG_NUM] [PGP_NUM] [replicated] [RULE]", "pool create POOL --pg-num PG_NUM --rule RULE --size SIZE --autoscale-mode AUTOSCALE", unformatted, ""},
	{"osd pool get POOL [KEY]", "pool get POOL", reply("osd pool get pool=POOL var=KEY"), ""},
	{"osd pool set POOL KEY VALUE", "pool set POOL KEY VALUE", unformatted, ""},
	{"osd pool get-quota POOL", "pool get POOL", reply("osd pool get-quota pool=POOL"), ""},
	{"osd pool set-quota POOL max_bytes BYTES", "pool quota POOL --bytes BYTES", unformatted, ""},
	{"osd pool set-quota POOL max_objects COUNT", "pool quota POOL --objects COUNT", unformatted, ""},
	{"osd pool rm|delete|remove POOL [AGAIN]", "pool rm POOL AGAIN", unformatted, ""},
	{"osd pool application enable POOL APP", "pool set POOL application APP", unformatted, ""},
	{"osd pool application get POOL [APP]", "pool get POOL", reply("osd pool application get pool=POOL app=APP"), ""},
	{"osd pool application get", "pool ls", reply("osd pool application get"), ""},
	{"osd pool autoscale-status", "pool autoscale-status", nil, ""},
	{"osd pool rename POOL NEW", "pool rename POOL NEW", unformatted, ""},
	{"osd pool scrub POOL...", "pool scrub POOL", unformatted, ""},
	{"osd pool deep-scrub POOL...", "pool deep-scrub POOL", unformatted, ""},
	{"osd pool repair POOL...", "pool repair POOL", unformatted, ""},
	{"osd erasure-code-profile ls", asTyped, reply("osd erasure-code-profile ls"), ""},
	{"osd erasure-code-profile get PROFILE", asTyped, reply("osd erasure-code-profile get name=PROFILE"), ""},
	{"osd erasure-code-profile set PROFILE [TEXT...]", asTyped, unformatted, ""},
	{"osd erasure-code-profile rm PROFILE", asTyped, unformatted, ""},
	{"osd pool mksnap POOL SNAP", "snap create POOL SNAP", unformatted, ""},
	{"osd pool rmsnap POOL SNAP", "snap rm POOL SNAP", unformatted, ""},

	// CRUSH.
	{"osd crush tree", "crush tree --show-shadow SHADOW", reply("osd crush tree shadow=SHADOW"), ""},
	{"osd crush ls BUCKET", "", reply("osd crush ls node=BUCKET"), ""},
	{"osd crush dump", "crush dump", reply("osd crush dump"), ""},
	{"osd crush show-tunables", "crush dump", reply("osd crush show-tunables"), ""},
	{"osd getcrushmap [EPOCH]", "crush dump EPOCH --to text", unformatted, ""},
	{"osd setcrushmap", "crush set IN=-", unformatted, ""},
	{"osd setcrushmap EPOCH", "", nil, "the CRUSH map has no version to compare; a file from osd getcrushmap is rejected automatically if the map has changed since"},
	{"osd crush reweight ITEM WEIGHT", "crush weight ITEM WEIGHT", unformatted, ""},
	{"osd crush add|set ITEM WEIGHT PLACE...", "crush add ITEM WEIGHT PLACE", unformatted, ""},
	{"osd crush create-or-move ITEM WEIGHT PLACE...", "crush create-or-move ITEM WEIGHT PLACE", unformatted, ""},
	{"osd crush move ITEM PLACE...", "crush move ITEM PLACE", unformatted, ""},
	{"osd crush unlink SUBTREE", "", nil, "a bucket cannot be left without a parent; to move it: zeph crush move ITEM root=NAME"},
	{"osd crush rm|remove|unlink ITEM", "crush rm ITEM", unformatted, ""},
	{"osd crush add-bucket NAME TYPE [PLACE...]", "", nil, "a bucket is created when the first item moves into it: zeph crush move ITEM TYPE=NAME"},
	{"osd crush class ls|list", "crush tree", reply("osd crush class ls"), ""},
	{"osd crush class ls-osd|list-osd CLASS", "crush tree", reply("osd crush class ls-osd class=CLASS"), ""},
	{"osd crush get-device-class WHO...", "", reply("osd crush get-device-class ids=WHO"), ""},
	{"osd crush set-device-class CLASS OSDS...", "crush set-device-class CLASS OSDS", unformatted, ""},
	{"osd crush rm-device-class OSDS...", "crush rm-device-class OSDS", unformatted, ""},
	{"osd crush weight-set ls|dump", "", nil, "to see the weight sets: zeph crush dump"},
	{"osd crush rename-bucket|swap-bucket|reweight-all|reweight-subtree|weight-set|tunables|set-tunable|class [TEXT...]", "", nil,
		"edit the map as text instead: zeph crush dump --to text --out FILE, and then zeph crush set FILE"},
	{"osd crush rule ls|list", "crush rule ls", reply("osd crush rule ls"), ""},
	{"osd crush rule dump [RULE]", "crush rule ls", reply("osd crush rule dump name=RULE"), ""},
	{"osd crush rule create-replicated RULE ROOT TYPE [CLASS]", "crush rule create-replicated RULE --root ROOT --type TYPE --class CLASS", unformatted, ""},
	{"osd crush rule create-simple RULE ROOT TYPE [firstn]", "crush rule create-replicated RULE --root ROOT --type TYPE", unformatted, ""},
	{"osd crush rule create-erasure RULE [PROFILE]", "crush rule create-erasure RULE PROFILE", unformatted, ""},
	{"osd crush rule rm RULE", "crush rule rm RULE", unformatted, ""},

	// Placement groups.
	{"pg stat", "status", reply("pg stat"), ""},
	{"pg dump pgs_brief", "pg ls", reply("pg dump dumpcontents=pgs_brief"), ""},
	{"pg dump pools", "df", reply("pg dump dumpcontents=pools"), ""},
	{"pg dump osds", "osd df", reply("pg dump dumpcontents=osds"), ""},
	{"pg dump [all|pgs|sum|summary]", "pg dump", reply("pg dump dumpcontents=all|pgs|sum|summary"), ""},
	{"pg dump_json [all|pgs|sum|summary]", "pg dump", reply("pg dump_json dumpcontents=all|pgs|sum|summary"), ""},
	{"pg dump_stuck", "pg ls --state unclean", reply("pg dump_stuck"), ""},
	{"pg dump_stuck STATE...", "pg ls --state STATE", reply("pg dump_stuck stuckops=STATE"), ""},
	{"pg dump_stuck [STATE...] SECONDS", "", reply("pg dump_stuck stuckops=STATE threshold=SECONDS"), ""},
	{"pg ls", "pg ls", reply("pg ls"), ""},
	{"pg ls POOL_ID [STATE...]", "", reply("pg ls pool=POOL_ID states=STATE"), ""},
	{"pg ls STATE...", "pg ls --state STATE", reply("pg ls states=STATE"), ""},
	{"pg ls-by-pool POOL [STATE...]", "pg ls --pool POOL --state STATE", reply("pg ls-by-pool poolstr=POOL states=STATE"), ""},
	{"pg ls-by-osd WHO [STATE...]", "pg ls --osd WHO --state STATE", reply("pg ls-by-osd osd=WHO states=STATE"), ""},
	{"pg ls-by-primary WHO [STATE...]", "pg ls --primary WHO --state STATE", reply("pg ls-by-primary osd=WHO states=STATE"), ""},
	{"pg ls-by-osd WHO POOL_ID [STATE...]", "", reply("pg ls-by-osd osd=WHO pool=POOL_ID states=STATE"), ""},
	{"pg ls-by-primary WHO POOL_ID [STATE...]", "", reply("pg ls-by-primary osd=WHO pool=POOL_ID states=STATE"), ""},
	{"pg map PG", "pg query PG", reply("pg map pgid=PG"), ""},
	{"pg query PG", "pg query PG", reply("pg query pgid=PG"), ""},
	{"pg PG query", "pg query PG", reply("pg query pgid=PG"), ""},
	{"pg PG list_unfound|list_missing", "pg unfound list PG", reply("pg list_unfound pgid=PG"), ""},
	{"pg PG mark_unfound_lost revert", "pg unfound revert PG", unformatted, ""},
	{"pg PG mark_unfound_lost delete", "pg unfound delete PG", unformatted, ""},
	{"pg PG scrub", "pg scrub PG", nil, ""},
	{"pg PG deep-scrub|deep_scrub", "pg deep-scrub PG", nil, ""},
	{"pg PG repair", "pg repair PG", unformatted, ""},
	{"pg scrub|deep-scrub|repair PG", asTyped, unformatted, ""},
	{"pg force-recovery|force-backfill|cancel-force-recovery|cancel-force-backfill PG...", "", nil, "the order of recovery cannot be changed; to speed it up: zeph config set osd osd_max_backfills 4"},

	// Settings, and commands sent to individual daemons.
	{"config dump", "config ls", reply("config dump"), ""},
	{"config ls", asTyped, reply("config ls"), ""},
	{"config help SETTING", "config ls", reply("config help key=SETTING"), ""},
	{"config log [COUNT]", "audit ls --last COUNT", nil, ""},
	{"config get DAEMON [SETTING]", "config get DAEMON SETTING", reply("config get who=DAEMON key=SETTING"), ""},
	{"config show|show-with-defaults DAEMON [SETTING]", "config get DAEMON SETTING", reply("config show who=DAEMON key=SETTING"), ""},
	{"config set DAEMON mon_allow_pool_delete|mon_allow_pool_size_one VALUE", "", nil, "no setting is needed: the command is allowed with --yes"},
	{"config set DAEMON SETTING VALUE", "config set DAEMON SETTING VALUE", unformatted, ""},
	{"config rm DAEMON SETTING", "config rm DAEMON SETTING", unformatted, ""},
	{"tell|daemon DAEMON config show", "config get DAEMON", reply("tell config who=DAEMON"), ""},
	{"tell|daemon DAEMON config diff", "config get DAEMON", nil, ""},
	{"tell|daemon DAEMON config get SETTING", "config get DAEMON SETTING", reply("tell config who=DAEMON key=SETTING"), ""},
	{"tell|daemon DAEMON config set mon-allow-pool-delete|mon_allow_pool_delete VALUE", "", nil, "no setting is needed: the command is allowed with --yes"},
	{"tell|daemon DAEMON config set SETTING VALUE", "config set DAEMON SETTING VALUE", cephSuccess, ""},
	{"tell|daemon DAEMON version", "versions", reply("tell version who=DAEMON"), ""},
	{"tell|daemon OSD ops|dump_ops_in_flight|dump_blocked_ops", "osd ops OSD", reply("tell ops who=OSD blocked=dump_blocked_ops"), ""},
	{"tell|daemon OSD status", "osd stats OSD", reply("tell status who=OSD"), ""},
	{"tell|daemon OSD perf|dump_historic_ops|dump_historic_slow_ops [dump]", "osd stats OSD", nil, ""},
	{"tell|daemon OSD bench [COUNT...]", "", nil, "only pools can be benchmarked, not individual OSDs: zeph bench write POOL"},
	{"tell|daemon MON mon_status", "mon ls", reply("tell mon_status who=MON"), ""},
	{"tell|daemon MON quorum_status|status|sessions|ops", "mon ls", nil, ""},
	{"tell|daemon DAEMON injectargs [TEXT...]", "", nil, "give a single --NAME=VALUE, at the end of the line; or use: zeph config set DAEMON NAME VALUE"},
	{"tell|daemon DAEMON TEXT...", "", nil, "daemons do not accept this command; zeph osd stats OSD shows an OSD's activity, and zeph config get OSD its settings"},
	{"config-key get|ls|list|dump|exists [TEXT...]", "", nil, "the monitors have no key-value store; to see their settings: zeph config ls"},
	{"config-key TEXT...", "", nil, "the monitors have no key-value store; use an object instead: zeph put POOL/NAME FILE"},

	// Clients and their keys.
	{"auth ls|list", "auth ls", reply("auth ls"), ""},
	{"auth get|export ENTITY", "auth get ENTITY --out OUT", cephKeyring, ""},
	{"auth export", "", nil, "keys are exported individually: zeph auth ls lists the names, and zeph auth get NAME prints a keyring"},
	{"auth get-key|print-key|print_key ENTITY", "auth get-key ENTITY", cephKey, ""},
	{"auth rm|del ENTITY", "auth rm ENTITY", unformatted, ""},
	{"auth caps TEXT...", asTyped, unformatted, ""},
	{"auth get-or-create ENTITY [CAPS...]", "auth get-or-create ENTITY CAPS --out OUT", cephKeyring, ""},
	{"auth get-or-create-key ENTITY [CAPS...]", "auth get-or-create ENTITY CAPS --key-only", cephKey, ""},
	{"auth add|import [TEXT...]", "", nil, "keys are generated by the cluster: zeph auth get-or-create NAME mon 'allow r'"},

	// Features that Zeph does not have.
	{"fs|mds|nfs|smb|rbd ls|list|stat|status|dump|get|info [TEXT...]", "", nil, "there are no file systems and no block devices, only pools of objects: zeph pool ls"},
	{"orch ps|ls|status [TEXT...]", "", nil, "there is no orchestrator; to see the daemons: zeph status"},
	{"osd blocklist|blacklist ls", "", nil, "there is no blocklist; to see which clients have access: zeph auth ls"},
	{"osd test-reweight-by-utilization|test-reweight-by-pg [TEXT...]", "", nil, "the balancer uses upmaps, not reweights; to see its plan: zeph balancer optimize"},
	{"fs|mds|nfs|smb [TEXT...]", "", nil, "there is no file system; to store a directory as objects: zeph put POOL DIR"},
	{"rbd [TEXT...]", "", nil, "there are no block devices; to store a file: zeph put POOL/NAME FILE"},
	{"mgr [TEXT...]", "", nil, "there is no mgr, and the leading monitor gathers statistics; to see them: zeph status"},
	{"dashboard|prometheus|restful|influx|telegraf|zabbix [TEXT...]", "", nil, "there are no mgr modules; for the web UI and Prometheus metrics: zeph serve"},
	{"orch|cephadm|rook [TEXT...]", "", nil, "there is no orchestrator; to drain, remove or maintain a host: zeph host --help; to run a cluster on this machine: zeph lab up"},
	{"crash|telemetry|insights|device|service|report|compact|scrub|quorum|heap|injectargs [TEXT...]", "", nil, "there is no such command; to see what is wrong: zeph health detail"},
	{"sync force|status [TEXT...]", "", nil, "monitors catch up automatically; to see their state: zeph mon ls"},
	{"osd tier [TEXT...]", "", nil, "there are no cache tiers; to keep a pool on one device class: zeph crush rule create-replicated RULE --class CLASS"},
	{"osd reweight-by-utilization|reweight-by-pg [TEXT...]", "", nil, "the balancer uses upmaps, not reweights; to see its plan: zeph balancer optimize; to give one less data: zeph osd reweight OSD WEIGHT"},
	{"osd blocklist|blacklist [TEXT...]", "", nil, "there is no blocklist; to lock out a client: zeph auth rm NAME --yes"},
	{"osd set-full-ratio|set-nearfull-ratio|set-backfillfull-ratio TEXT...", "", nil, "the ratios are fixed; to see them: zeph osd dump"},
	{"osd add-noup|rm-noup|add-nodown|rm-nodown|add-noin|rm-noin TEXT...", "", nil, "only noout can be set for single OSDs; for the whole cluster: zeph flag set FLAG"},
	{"osd pg-temp|primary-temp TEXT...", "", nil, "only OSDs set temporary mappings; to move a PG or choose its primary: zeph osd upmap"},
	{"osd set-require-min-compat-client|get-require-min-compat-client [TEXT...]", "", nil, "features are required one by one, when a command first needs them; to see them: zeph features"},
	{"osd require-osd-release|setmaxosd TEXT...", "", nil, "the cluster manages this automatically; to see the map: zeph osd dump"},

	// Pass all other pool and CRUSH commands on to zeph, so that the user sees Zeph's error messages for them.
	{"osd pool TEXT...", "pool TEXT", nil, ""},
	{"osd crush TEXT...", "crush TEXT", nil, ""},
}

// radosCommands lists the rados command lines. The pool comes from the -p flag.
var radosCommands = []cephCommand{
	{"lspools", "pool ls", reply("rados lspools"), ""},
	{"df", "df", reply("rados df pool=POOL"), ""},
	{"-v|--version", "version", cephVersion, ""},
	{"ls [-]", "ls POOL --snap SNAP --namespace NAMESPACE", radosList, ""},
	{"put OBJECT FILE", "put POOL/OBJECT FILE --offset OFFSET --namespace NAMESPACE", unformatted, ""},
	{"get OBJECT FILE", "get POOL/OBJECT FILE --snap SNAP --namespace NAMESPACE", unformatted, ""},
	{"append OBJECT FILE", "append POOL/OBJECT FILE --namespace NAMESPACE", unformatted, ""},
	{"truncate OBJECT BYTES", "truncate POOL/OBJECT BYTES --namespace NAMESPACE", unformatted, ""},
	{"create OBJECT", "put POOL/OBJECT /dev/null --if-absent --namespace NAMESPACE", unformatted, ""},
	{"rm OBJECT...", "rm POOL/OBJECT --namespace NAMESPACE", unformatted, ""},
	{"stat|stat2 OBJECT", "stat POOL/OBJECT --snap SNAP --namespace NAMESPACE", radosStat, ""},
	{"cp OBJECT TARGET", "cp POOL/OBJECT TARGET_POOL/TARGET --snap SNAP --namespace NAMESPACE --to-namespace TARGET_NS", unformatted, ""},
	{"listxattr OBJECT", "xattr ls POOL/OBJECT --snap SNAP --namespace NAMESPACE", radosXattrs, ""},
	{"getxattr OBJECT ATTR", "xattr get POOL/OBJECT ATTR --snap SNAP --namespace NAMESPACE", unformatted, ""},
	{"setxattr OBJECT ATTR [VALUE]", "xattr set POOL/OBJECT ATTR VALUE=- --namespace NAMESPACE", unformatted, ""},
	{"rmxattr OBJECT ATTR", "xattr rm POOL/OBJECT ATTR --namespace NAMESPACE", unformatted, ""},
	{"listomapkeys|listomapvals OBJECT", "omap ls POOL/OBJECT --snap SNAP --namespace NAMESPACE", radosOmap, ""},
	{"getomapval OBJECT ATTR [FILE]", "omap get POOL/OBJECT ATTR --snap SNAP --namespace NAMESPACE", radosOmapValue, ""},
	{"setomapval OBJECT ATTR [VALUE]", "omap set POOL/OBJECT ATTR VALUE=- --namespace NAMESPACE", unformatted, ""},
	{"rmomapkey OBJECT ATTR", "omap rm POOL/OBJECT ATTR --namespace NAMESPACE", unformatted, ""},
	{"clearomap OBJECT", "omap clear POOL/OBJECT --namespace NAMESPACE", unformatted, ""},
	{"watch OBJECT", "watch POOL/OBJECT --namespace NAMESPACE", radosWatch, ""},
	{"notify OBJECT MESSAGE", "notify POOL/OBJECT MESSAGE --namespace NAMESPACE", radosNotify, ""},
	{"listwatchers OBJECT", "watchers POOL/OBJECT --namespace NAMESPACE", radosWatchers, ""},
	{"bench SECONDS write", "bench write POOL --seconds SECONDS --threads THREADS --size BLOCK=4M --objects COUNT --keep KEEP --namespace NAMESPACE", nil, ""},
	{"bench SECONDS seq|rand", "bench read POOL --seconds SECONDS --threads THREADS --size BLOCK=4M --objects COUNT --namespace NAMESPACE", nil, ""},
	{"cleanup", "", nil, "zeph bench removes its objects at the end; to remove those that --keep left: zeph rm -r --prefix POOL/bench-"},
	{"list-inconsistent-pg POOL", "pg ls --pool POOL --state inconsistent", reply("rados list-inconsistent-pg poolstr=POOL"), ""},
	{"list-inconsistent-obj PG", "pg list-inconsistent PG", reply("rados list-inconsistent-obj pgid=PG"), ""},
	{"mkpool POOL", "pool create POOL", unformatted, ""},
	{"rmpool POOL [AGAIN]", "pool rm POOL AGAIN", unformatted, ""},
	{"purge POOL", "rm POOL --recursive --all-namespaces", unformatted, ""},
	{"cppool POOL TARGET_POOL", "pool copy POOL TARGET_POOL --snap SNAP --namespace NAMESPACE", unformatted, ""},
	{"export FILE", "pool export POOL FILE --snap SNAP --namespace NAMESPACE", unformatted, ""},
	{"import FILE", "pool import FILE POOL --skip-existing NO_OVERWRITE", unformatted, ""},
	{"mksnap SNAP", "snap create POOL SNAP", unformatted, ""},
	{"rmsnap SNAP", "snap rm POOL SNAP", unformatted, ""},
	{"lssnap", "snap ls POOL", radosSnaps, ""},
	{"listsnaps OBJECT", "snap ls POOL/OBJECT --namespace NAMESPACE", radosClones, ""},
	{"rollback OBJECT SNAP", "snap rollback POOL/OBJECT SNAP --namespace NAMESPACE", unformatted, ""},
	{"list-inconsistent-snapset [TEXT...]", "", nil, "clones are scrubbed like other objects: zeph pg list-inconsistent PG"},
	{"lock list|info [TEXT...]", "", nil, "this command does not show locks; to see an object: zeph stat POOL/NAME"},
	{"getomapheader [TEXT...]", "", nil, "an omap has no header; to see an object's attributes: zeph xattr ls POOL/NAME"},
	{"lock [TEXT...]", "", nil, "this command does not take locks; to change an object only if no one else has changed it: zeph cas POOL/NAME FILE --version V"},
	{"setomapheader [TEXT...]", "", nil, "an omap has no header; use an attribute instead: zeph xattr set POOL/NAME ATTR VALUE"},
	{"load-gen [TEXT...]", "", nil, "to put load on a pool: zeph bench mixed POOL"},
}

// cephIdempotent lists the mutating commands that succeed in Ceph when there is nothing to change, each with the error
// that Zeph returns in that case.
var cephIdempotent = map[string]error{
	"mon remove|rm MON":         wire.NotFound,
	"osd destroy WHO":           wire.NotFound,
	"osd out|in|down|purge OSD": wire.NotFound, // only for a single OSD, because the error skips all others
	"osd pool create POOL [PG_NUM] [PGP_NUM] [replicated] [RULE]":      wire.Exists,
	"osd pool create POOL [PG_NUM] [PGP_NUM] erasure [PROFILE] [RULE]": wire.Exists,
	"osd erasure-code-profile rm PROFILE":                              wire.NotFound,
	"osd crush rule create-erasure RULE [PROFILE]":                     wire.Exists,
	"osd pool rm|delete|remove POOL [AGAIN]":                           wire.NoPool,
	"osd crush rm|remove|unlink ITEM":                                  wire.NotFound,
	"osd crush rule create-replicated RULE ROOT TYPE [CLASS]":          wire.Exists,
	"osd crush rule create-simple RULE ROOT TYPE [firstn]":             wire.Exists,
	"osd pool mksnap POOL SNAP":                                        wire.Exists,
	"osd pool rmsnap POOL SNAP":                                        wire.NoSnapshot,
	"osd crush rule rm RULE":                                           wire.NotFound,
	"auth rm|del ENTITY":                                               wire.NotFound,
}

// cephDiffers lists commands that work but behave differently than in Ceph. The difference is printed as a warning.
var cephDiffers = map[string]string{
	"export FILE":                                       "the archive is a tar file in Zeph's format, which Ceph cannot import",
	"balancer optimize|show PLAN":                       "plans are not stored: this prints one for the cluster as it is now, and execute computes its own",
	"balancer execute PLAN":                             "plans are not stored: this computes one for the cluster as it is now, and applies it",
	"tell|daemon DAEMON config set SETTING VALUE":       "the setting is stored by the monitors, so unlike in Ceph it survives a restart; to undo it: zeph config rm",
	"tell|daemon MON quorum_status|status|sessions|ops": "this is the leader's view of all monitors",
}

// cephFlags lists the ceph and rados flags that take a value, keyed by the argument they set.
var cephFlags = map[string][]string{
	"FORMAT": {"-f", "--format"}, "OUT": {"-o", "--out-file", "--output"}, "NAME": {"-n", "--name"}, "ID": {"--id", "--user"},
	"KEYRING": {"-k", "--keyring"}, "CONF": {"-c", "--conf"}, "CLUSTER": {"--cluster"}, "TIMEOUT": {"--connect-timeout", "--timeout"},
	"POOL": {"-p", "--pool"}, "NAMESPACE": {"-N", "--namespace"}, "TARGET_POOL": {"--target-pool"}, "TARGET_NS": {"--target-nspace"},
	"THREADS": {"-t", "--concurrent-ios"}, "BLOCK": {"-b", "--block-size"}, "OBJECT_SIZE": {"-O", "--object-size"}, "COUNT": {"--max-objects"},
	"SIZE": {"--size"}, "OFFSET": {"--offset"}, "CHANNEL": {"-W", "--watch-channel"}, "AUTOSCALE": {"--autoscale-mode"}, "RUN": {"--run-name"},
	"MONITOR": {"-m", "--mon-host"}, "IN": {"-i", "--in-file"}, "SOCKET": {"--admin-daemon"}, "SNAP": {"--snap"}, "USER": {"--setuser", "--setgroup"},
	"KEYFILE": {"--keyfile"},
}

// cephSwitches lists the ceph and rados flags that take no value. See cephWords for those that act as commands, such as
// -s.
var cephSwitches = map[string][]string{
	"YES": {"--yes-i-really-mean-it", "--yes-i-really-really-mean-it", "--yes"}, "FORCE": {"--force"}, "WATCH": {"--watch"}, "DRY-RUN": {"--dry-run"}, "KEEP": {"--no-cleanup"},
	"ALL": {"--all"}, "DEFAULT": {"--default"}, "STRIPER": {"--striper"}, "SHADOW": {"--show-shadow"}, "FORCE_FULL": {"--force-full"},
	"STICKY": {"--sticky"}, "BULK": {"--bulk"}, "VERBOSE": {"--verbose"}, "SHOW_TIME": {"--show-time"}, "NO_VERIFY": {"--no-verify"},
	"NO_OVERWRITE": {"--no-overwrite"},
	"ALWAYS":       {"--concise", "--no-hints"}, // these request Zeph's default behavior
}

// cephWords lists the ceph flags that act as commands, keyed by their spelling in cephCommands.
var cephWords = map[string][]string{"-s": {"-s", "--status"}, "-w": {"-w"}, "--version": {"-v", "--version"}}
