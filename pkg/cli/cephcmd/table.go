package cephcmd

// cephCommand pairs a Ceph command line with its Zeph equivalent.
//
// In the ceph pattern, a|b are alternatives, [x] is optional, x... may repeat, and uppercase words are arguments. In
// the zeph template, those words are replaced by their values. A missing argument is omitted together with the flag
// before it, unless it has a default, as in SIZE=4M. Flags are not part of the pattern: cephFlags lists them by the
// argument that they set.
type cephCommand struct {
	ceph   string
	zeph   string
	answer *cephAnswer // Ceph-format output for scripts; nil if only Zeph's exists
	not    string      // why Zeph has no such command, and what to do instead
}

// cephCommands lists the ceph command lines that have a different name in Zeph or whose output scripts parse. The first
// match wins. Commands that are not listed, such as osd out 3, are the same in both.
var cephCommands = []cephCommand{
	// The cluster.
	{"-s|status", "status", cephStatus, ""},
	{"health", "health", cephHealth, ""},
	{"health detail", "health detail", cephHealthDetail, ""},
	{"df [detail]", "df", cephDF, ""},
	{"-w", "log --follow --level LEVEL --channel CHANNEL", nil, ""},
	{"log last [LINES] [LEVEL] [CHANNEL]", "log --last LINES --level LEVEL --channel CHANNEL", nil, ""},
	{"log TEXT...", "", nil, "only the cluster can write to its log; to read it: zeph log"},
	{"fsid", "mon file", cephFSID, ""},
	{"-v|--version|version", "version", cephVersion, ""},
	{"versions", "versions", cephVersions, ""},
	{"features", "features", cephFeatures, ""},
	{"iostat", "status --watch", nil, ""},
	{"progress", "status", nil, ""},
	{"node ls mon", "mon ls", nil, ""},
	{"node ls [all|osd]", "osd tree", nil, ""},

	// Monitors.
	{"quorum_status|mon_status", "mon ls", cephQuorum, ""},
	{"mon stat", "mon ls", cephMonStat, ""},
	{"mon dump [0]", "mon dump", cephMonDump, ""},
	{"mon dump EPOCH", "", nil, "only the current monmap is kept: zeph mon dump"},
	{"mon getmap", "mon file", nil, ""},
	{"mon metadata|count-metadata [MON]", "mon dump", nil, ""},
	{"mon|osd versions", "versions", nil, ""},
	{"mon feature ls", "features", nil, ""},
	{"mon remove MON", "mon rm MON", nil, ""},
	{"time-sync-status", "mon ls", nil, ""},

	// OSDs.
	{"osd stat", "status", cephOSDStat, ""},
	{"osd tree [STATE...]", "osd tree --state STATE", cephOSDTree, ""},
	{"osd tree-from BUCKET [STATE...]", "osd tree --from BUCKET --state STATE", nil, ""},
	{"osd ls-tree BUCKET", "osd tree --from BUCKET", cephOSDsBelow, ""},
	{"osd df [tree|plain] [class|name] [FILTER]", "osd df --only FILTER", cephOSDDF, ""},
	{"osd utilization", "osd df", nil, ""},
	{"osd ls", "osd ls", cephOSDList, ""},
	{"osd find OSD", "osd ls", cephOSDFind, ""},
	{"osd info [OSD]", "", nil, "to see the state of the OSDs: zeph osd dump"},
	{"osd metadata [OSD]", "osd ls", cephOSDMetadata, ""},
	{"osd count-metadata|numa-status [KEY]", "osd ls", nil, ""},
	{"osd perf", "osd ls", cephOSDPerf, ""},
	{"osd blocked-by", "pg dump", nil, ""},
	{"osd dump [EPOCH]", "osd dump EPOCH", cephOSDDump, ""},
	{"osd getmap [EPOCH]", "osd dump EPOCH", nil, ""},
	{"osd getmaxosd", "osd dump", nil, ""},
	{"osd set FLAG", "flag set FLAG", nil, ""},
	{"osd unset FLAG", "flag unset FLAG", nil, ""},
	{"osd pause", "flag set pause", nil, ""},
	{"osd unpause", "flag unset pause", nil, ""},
	{"osd new|create UUID [OSD]", "osd new OSD --store UUID", nil, ""},
	{"osd create", "osd new", nil, ""},
	{"osd purge-new OSD", "", nil, "no command removes an OSD only if it has never booted; to remove it anyway: zeph osd purge OSD --yes"},
	{"osd stop OSD...", "", nil, "stop an OSD on its host: systemctl stop zeph-osd@ID; in a lab: zeph lab osd stop ID"},
	{"osd rm|remove OSD...", "", nil, "a single command removes an OSD from all maps: zeph osd purge OSD --yes"},
	{"osd scrub|deep-scrub|repair OSD", "", nil, "PGs are scrubbed individually: zeph pg ls --osd OSD lists them, and zeph pg scrub PG scrubs one"},
	{"osd map POOL OBJECT [NAMESPACE]", "pg map POOL/OBJECT --namespace NAMESPACE", cephOSDMap, ""},

	// Upmaps and the balancer.
	{"osd pg-upmap-items PG OSDS...", "osd upmap PG OSDS", nil, ""},
	{"osd rm-pg-upmap-items PG", "osd upmap PG --rm", nil, ""},
	{"osd pg-upmap-primary PG OSD", "osd upmap PG OSD --primary", nil, ""},
	{"osd rm-pg-upmap-primary PG", "osd upmap PG --primary --rm", nil, ""},
	{"osd pg-upmap|rm-pg-upmap TEXT...", "", nil, "a whole mapping cannot be fixed; to replace single OSDs in it: zeph osd upmap PG FROM TO"},
	{"balancer status [detail]", "balancer status", cephBalancer, ""},
	{"balancer eval|eval-verbose [POOL]", "balancer eval --pool POOL", nil, ""},
	{"balancer optimize|show PLAN", "balancer optimize", nil, ""},
	{"balancer optimize PLAN POOL...", "", nil, "plans are not stored, so execute would move other pools, too; use: zeph balancer optimize --pool POOL --execute"},
	{"balancer execute PLAN", "balancer optimize --execute", nil, ""},
	{"balancer ls|rm|reset|dump [PLAN]", "", nil, "plans are not stored; to print one: zeph balancer optimize"},
	{"balancer pool TEXT...", "", nil, "the automatic balancer works on all pools; to balance only some: zeph balancer optimize --pool POOL --execute"},

	// Pools.
	{"osd lspools", "pool ls", cephLsPools, ""},
	{"osd pool ls|list", "pool ls", cephPoolNames, ""},
	{"osd pool ls|list detail", "pool ls", cephPoolDetails, ""},
	{"osd pool stats [POOL]", "df", cephPoolStats, ""},
	{"osd pool create POOL [PG_NUM] [PGP_NUM] erasure [PROFILE...]", "", nil, "all pools are replicated; omit the word erasure to create one"},
	{"osd pool create POOL [PG_NUM] [PGP_NUM] [replicated] [RULE]", "pool create POOL --pg-num PG_NUM --rule RULE --size SIZE", nil, ""},
	{"osd pool get POOL [KEY]", "pool get POOL", cephPoolGet, ""},
	{"osd pool set POOL size 1", "pool set POOL size 1", nil, ""},
	{"osd pool set POOL KEY VALUE", "pool set POOL KEY VALUE", nil, ""},
	{"osd pool get-quota POOL", "pool get POOL", nil, ""},
	{"osd pool set-quota POOL max_bytes BYTES", "pool quota POOL --bytes BYTES", nil, ""},
	{"osd pool set-quota POOL max_objects COUNT", "pool quota POOL --objects COUNT", nil, ""},
	{"osd pool rm|delete|remove POOL [AGAIN]", "pool rm POOL AGAIN", nil, ""},
	{"osd pool application enable POOL APP", "pool set POOL application APP", nil, ""},
	{"osd pool application get POOL [APP]", "pool get POOL", nil, ""},
	{"osd pool application get", "pool ls", nil, ""},
	{"osd pool autoscale-status", "pool autoscale-status", nil, ""},
	{"osd pool mksnap|rmsnap NAME...", "", nil, "there are no snapshots; to keep a copy of an object: zeph cp POOL/NAME POOL/COPY"},

	// CRUSH.
	{"osd crush tree", "crush tree --show-shadow SHADOW", nil, ""},
	{"osd crush dump|show-tunables", "crush dump", nil, ""},
	{"osd getcrushmap [EPOCH]", "crush dump EPOCH --to text", nil, ""},
	{"osd setcrushmap", "crush set IN=-", nil, ""},
	{"osd setcrushmap EPOCH", "", nil, "the CRUSH map has no version to compare; a file from osd getcrushmap is rejected automatically if the map has changed since"},
	{"osd crush reweight ITEM WEIGHT", "crush weight ITEM WEIGHT", nil, ""},
	{"osd crush add|set ITEM WEIGHT PLACE...", "crush add ITEM WEIGHT PLACE", nil, ""},
	{"osd crush create-or-move ITEM WEIGHT PLACE...", "crush create-or-move ITEM WEIGHT PLACE", nil, ""},
	{"osd crush move ITEM PLACE...", "crush move ITEM PLACE", nil, ""},
	{"osd crush unlink SUBTREE", "", nil, "a bucket cannot be left without a parent; to move it: zeph crush move ITEM root=NAME"},
	{"osd crush rm|remove|unlink ITEM", "crush rm ITEM", nil, ""},
	{"osd crush add-bucket NAME TYPE [PLACE...]", "", nil, "a bucket is created when the first item moves into it: zeph crush move ITEM TYPE=NAME"},
	{"osd crush class ls|list", "crush tree", cephClasses, ""},
	{"osd crush class ls-osd|list-osd CLASS", "crush tree", cephClassOSDs, ""},
	{"osd crush get-device-class TEXT...", "", nil, "to see the device classes: zeph crush tree"},
	{"osd crush weight-set ls|dump", "", nil, "to see the weight sets: zeph crush dump"},
	{"osd crush rename-bucket|swap-bucket|reweight-all|reweight-subtree|weight-set|tunables|set-tunable|class [TEXT...]", "", nil,
		"edit the map as text instead: zeph crush dump --to text --out FILE, and then zeph crush set FILE"},
	{"osd crush rule ls|list", "crush rule ls", cephRuleNames, ""},
	{"osd crush rule dump [RULE]", "crush rule ls", cephRules, ""},
	{"osd crush rule create-replicated RULE ROOT TYPE [CLASS]", "crush rule create-replicated RULE --root ROOT --type TYPE --class CLASS", nil, ""},
	{"osd crush rule create-simple RULE ROOT TYPE [firstn]", "crush rule create-replicated RULE --root ROOT --type TYPE", nil, ""},
	{"osd crush rule rm RULE", "crush rule rm RULE", nil, ""},

	// Placement groups.
	{"pg stat", "status", cephPGStat, ""},
	{"pg dump pgs_brief", "pg ls", cephPGsBrief, ""},
	{"pg dump pools", "df", nil, ""},
	{"pg dump osds", "osd df", nil, ""},
	{"pg dump|dump_json [all|pgs|sum|summary]", "pg dump", cephPGDump, ""},
	{"pg dump_stuck", "pg ls --state unclean", nil, ""},
	{"pg dump_stuck STATE...", "pg ls --state STATE", nil, ""},
	{"pg ls", "pg ls", cephPGs, ""},
	{"pg ls COUNT [STATE...]", "", nil, "pools are selected by name: zeph pg ls --pool POOL"},
	{"pg ls STATE...", "pg ls --state STATE", nil, ""},
	{"pg ls-by-pool POOL [STATE...]", "pg ls --pool POOL --state STATE", nil, ""},
	{"pg ls-by-osd OSD [STATE...]", "pg ls --osd OSD --state STATE", nil, ""},
	{"pg ls-by-primary OSD [STATE...]", "pg ls --primary OSD --state STATE", nil, ""},
	{"pg map PG", "pg query PG", nil, ""},
	{"pg query PG", "pg query PG", cephPGQuery, ""},
	{"pg PG query", "pg query PG", cephPGQuery, ""},
	{"pg PG list_unfound|list_missing", "pg unfound list PG", nil, ""},
	{"pg PG mark_unfound_lost revert", "pg unfound revert PG", nil, ""},
	{"pg PG mark_unfound_lost delete", "pg unfound delete PG", nil, ""},
	{"pg PG scrub", "pg scrub PG", nil, ""},
	{"pg PG deep-scrub|deep_scrub", "pg deep-scrub PG", nil, ""},
	{"pg PG repair", "pg repair PG", nil, ""},
	{"pg force-recovery|force-backfill|cancel-force-recovery|cancel-force-backfill PG...", "", nil, "the order of recovery cannot be changed; to speed it up: zeph config set osd osd_max_backfills 4"},

	// Settings, and commands to single daemons.
	{"config dump", "config ls", cephConfig, ""},
	{"config help SETTING", "config ls", nil, ""},
	{"config log [COUNT]", "audit ls --last COUNT", nil, ""},
	{"config show|show-with-defaults|get DAEMON [SETTING]", "config get DAEMON SETTING", cephConfigGet, ""},
	{"config set DAEMON mon_allow_pool_delete|mon_allow_pool_size_one VALUE", "", nil, "no setting is needed: the command is allowed with --yes"},
	{"config set DAEMON SETTING VALUE", "config set DAEMON SETTING VALUE", nil, ""},
	{"config rm DAEMON SETTING", "config rm DAEMON SETTING", nil, ""},
	{"tell|daemon DAEMON config show|diff", "config get DAEMON", nil, ""},
	{"tell|daemon DAEMON config get SETTING", "config get DAEMON SETTING", nil, ""},
	{"tell|daemon DAEMON config set mon-allow-pool-delete|mon_allow_pool_delete VALUE", "", nil, "no setting is needed: the command is allowed with --yes"},
	{"tell|daemon DAEMON config set SETTING VALUE", "config set DAEMON SETTING VALUE", nil, ""},
	{"tell|daemon DAEMON version", "versions", cephDaemonVersion, ""},
	{"tell|daemon OSD ops|dump_ops_in_flight|dump_blocked_ops", "osd ops OSD", nil, ""},
	{"tell|daemon OSD status|perf|dump_historic_ops|dump_historic_slow_ops [dump]", "osd stats OSD", nil, ""},
	{"tell|daemon OSD bench [COUNT...]", "", nil, "only pools can be benchmarked, not individual OSDs: zeph bench write POOL"},
	{"tell|daemon MON mon_status|quorum_status|status|sessions|ops", "mon ls", nil, ""},
	{"tell|daemon DAEMON TEXT...", "", nil, "daemons do not accept this command; zeph osd stats OSD shows an OSD's activity, and zeph config get OSD its settings"},
	{"config-key get|ls|list|dump|exists [TEXT...]", "", nil, "the monitors have no key-value store; to see their settings: zeph config ls"},
	{"config-key TEXT...", "", nil, "the monitors have no key-value store; use an object instead: zeph put POOL/NAME FILE"},

	// Clients and their keys.
	{"auth ls|list", "auth ls", cephAuthList, ""},
	{"auth get|export ENTITY", "auth get ENTITY --out OUT", cephAuthGet, ""},
	{"auth export", "", nil, "keys are exported individually: zeph auth ls lists the names, and zeph auth get NAME prints a keyring"},
	{"auth print_key ENTITY", "auth get-key ENTITY", nil, ""},
	{"auth get-or-create ENTITY [CAPS...]", "auth get-or-create ENTITY CAPS --out OUT", nil, ""},
	{"auth get-or-create-key ENTITY [CAPS...]", "auth get-or-create ENTITY CAPS --key-only", nil, ""},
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
	{"orch|cephadm|rook [TEXT...]", "", nil, "there is no orchestrator; to move all data off an OSD: zeph osd drain OSD; to run a cluster on this machine: zeph lab up"},
	{"crash|telemetry|insights|device|service|report|compact|scrub|sync|quorum|heap|injectargs [TEXT...]", "", nil, "there is no such command; to see what is wrong: zeph health detail"},
	{"osd tier [TEXT...]", "", nil, "there are no cache tiers; to keep a pool on one device class: zeph crush rule create-replicated RULE --class CLASS"},
	{"osd erasure-code-profile [TEXT...]", "", nil, "pools are replicated, so there are no profiles; to see them: zeph pool ls"},
	{"osd crush rule create-erasure TEXT...", "", nil, "pools are replicated: zeph crush rule create-replicated RULE"},
	{"osd reweight-by-utilization|reweight-by-pg [TEXT...]", "", nil, "the balancer uses upmaps, not reweights; to see its plan: zeph balancer optimize; to give one less data: zeph osd reweight OSD WEIGHT"},
	{"osd blocklist|blacklist [TEXT...]", "", nil, "there is no blocklist; to lock out a client: zeph auth rm NAME --yes"},
	{"osd set-full-ratio|set-nearfull-ratio|set-backfillfull-ratio TEXT...", "", nil, "the ratios are fixed; to see them: zeph osd dump"},
	{"osd set-group|unset-group|add-noout|rm-noout|add-noup|rm-noup|add-nodown|rm-nodown|add-noin|rm-noin TEXT...", "", nil, "flags apply to the whole cluster: zeph flag set noout"},
	{"osd pg-temp|primary-temp TEXT...", "", nil, "only OSDs set temporary mappings; to move a PG or choose its primary: zeph osd upmap"},
	{"osd set-require-min-compat-client|get-require-min-compat-client [TEXT...]", "", nil, "features are required one by one, when a command first needs them; to see them: zeph features"},
	{"osd require-osd-release|setmaxosd TEXT...", "", nil, "the cluster manages this automatically; to see the map: zeph osd dump"},

	// All other pool and CRUSH commands, so that they get Zeph's error messages.
	{"osd pool TEXT...", "pool TEXT", nil, ""},
	{"osd crush TEXT...", "crush TEXT", nil, ""},
}

// radosCommands lists the rados command lines. The pool comes from the -p flag.
var radosCommands = []cephCommand{
	{"lspools", "pool ls", cephPoolNames, ""},
	{"df", "df", cephDF, ""},
	{"-v|--version", "version", cephVersion, ""},
	{"ls [-]", "ls POOL --namespace NAMESPACE", nil, ""},
	{"put OBJECT FILE", "put POOL/OBJECT FILE --offset OFFSET --namespace NAMESPACE", nil, ""},
	{"get OBJECT FILE", "get POOL/OBJECT FILE --namespace NAMESPACE", nil, ""},
	{"append OBJECT FILE", "append POOL/OBJECT FILE --namespace NAMESPACE", nil, ""},
	{"truncate OBJECT BYTES", "truncate POOL/OBJECT BYTES --namespace NAMESPACE", nil, ""},
	{"create OBJECT", "put POOL/OBJECT /dev/null --if-absent --namespace NAMESPACE", nil, ""},
	{"rm OBJECT...", "rm POOL/OBJECT --namespace NAMESPACE", nil, ""},
	{"stat|stat2 OBJECT", "stat POOL/OBJECT --namespace NAMESPACE", nil, ""},
	{"cp OBJECT TARGET", "cp POOL/OBJECT TARGET_POOL/TARGET --namespace NAMESPACE --to-namespace TARGET_NS", nil, ""},
	{"listxattr OBJECT", "xattr ls POOL/OBJECT --namespace NAMESPACE", nil, ""},
	{"getxattr OBJECT ATTR", "xattr get POOL/OBJECT ATTR --namespace NAMESPACE", nil, ""},
	{"setxattr OBJECT ATTR [VALUE]", "xattr set POOL/OBJECT ATTR VALUE=- --namespace NAMESPACE", nil, ""},
	{"rmxattr OBJECT ATTR", "xattr rm POOL/OBJECT ATTR --namespace NAMESPACE", nil, ""},
	{"listomapkeys|listomapvals OBJECT", "omap ls POOL/OBJECT --namespace NAMESPACE", nil, ""},
	{"getomapval OBJECT ATTR", "omap get POOL/OBJECT ATTR --namespace NAMESPACE", nil, ""},
	{"setomapval OBJECT ATTR [VALUE]", "omap set POOL/OBJECT ATTR VALUE=- --namespace NAMESPACE", nil, ""},
	{"rmomapkey OBJECT ATTR", "omap rm POOL/OBJECT ATTR --namespace NAMESPACE", nil, ""},
	{"clearomap OBJECT", "omap clear POOL/OBJECT --namespace NAMESPACE", nil, ""},
	{"bench SECONDS write", "bench write POOL --seconds SECONDS --threads THREADS --size BLOCK=4M --objects COUNT --keep KEEP --namespace NAMESPACE", nil, ""},
	{"bench SECONDS seq|rand", "bench read POOL --seconds SECONDS --threads THREADS --size BLOCK=4M --objects COUNT --namespace NAMESPACE", nil, ""},
	{"cleanup", "", nil, "zeph bench removes its objects at the end; to remove those that --keep left: zeph rm -r POOL/PREFIX"},
	{"list-inconsistent-pg POOL", "pg ls --pool POOL --state inconsistent", nil, ""},
	{"list-inconsistent-obj PG", "pg list-inconsistent PG", nil, ""},
	{"mkpool POOL", "pool create POOL", nil, ""},
	{"rmpool POOL [AGAIN]", "pool rm POOL AGAIN", nil, ""},
	{"cppool [TEXT...]", "", nil, "to copy all objects of a pool, with their namespaces, attributes and omaps: zeph cp -r POOL TARGET_POOL"},
	{"export|import [TEXT...]", "", nil, "there is no archive format; to copy all objects into another pool, with their namespaces, attributes and omaps: zeph cp -r POOL TARGET_POOL"},
	{"lssnap|listsnaps|list-inconsistent-snapset [TEXT...]", "", nil, "there are no snapshots"},
	{"listwatchers [TEXT...]", "", nil, "there is no watch or notify"},
	{"lock list|info [TEXT...]", "", nil, "this command does not show locks; to see an object: zeph stat POOL/NAME"},
	{"getomapheader [TEXT...]", "", nil, "an omap has no header; to see an object's attributes: zeph xattr ls POOL/NAME"},
	{"mksnap|rmsnap|rollback [TEXT...]", "", nil, "there are no snapshots; to keep a copy of an object: zeph cp POOL/NAME POOL/COPY"},
	{"watch|notify|lock [TEXT...]", "", nil, "there is no watch, notify or lock; to change an object only if no one else has changed it: zeph cas POOL/NAME FILE --version V"},
	{"setomapheader [TEXT...]", "", nil, "an omap has no header; use an attribute instead: zeph xattr set POOL/NAME ATTR VALUE"},
	{"load-gen [TEXT...]", "", nil, "to put load on a pool: zeph bench mixed POOL"},
}

// cephHarm lists the ceph commands that require --yes-i-really-mean-it, as they do in Ceph, with the reason. Their Zeph
// equivalents need no confirmation.
var cephHarm = map[string]string{
	"osd pool set POOL size 1": "each object would have only one copy and would be lost with its OSD",
}

// cephDiffers lists commands that work but behave differently than in Ceph. The difference is printed as a warning.
var cephDiffers = map[string]string{
	"balancer optimize|show PLAN":                                  "plans are not stored: this prints one for the cluster as it is now, and execute computes its own",
	"balancer execute PLAN":                                        "plans are not stored: this computes one for the cluster as it is now, and applies it",
	"tell|daemon DAEMON config set SETTING VALUE":                  "the setting is stored by the monitors, so unlike in Ceph it survives a restart; to undo it: zeph config rm",
	"tell|daemon MON mon_status|quorum_status|status|sessions|ops": "this is the leader's view of all monitors",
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
	"BULK": {"--bulk"}, "VERBOSE": {"--verbose"}, "SHOW_TIME": {"--show-time"}, "NO_VERIFY": {"--no-verify"},
	"ALWAYS": {"--concise", "--no-hints"}, // these request Zeph's default behavior
}

// cephWords lists the ceph flags that act as commands, keyed by their spelling in cephCommands.
var cephWords = map[string][]string{"-s": {"-s", "--status"}, "-w": {"-w"}, "--version": {"-v", "--version"}}
