package cephreply

// Command is a Ceph command whose reply this package builds.
type Command struct {
	Args    string // argument names, separated by spaces; a required one ends in "!"
	OwnText bool   // the reply has no text form, so the CLI prints Zeph's native output instead
	Direct  bool   // needs more than monitor queries, so it is available only in the CLI
	build   func(*request) Reply
}

// Commands holds the commands by prefix.
var Commands = map[string]Command{
	"status":   {build: clusterStatus, OwnText: true},
	"health":   {build: health, Args: "detail"},
	"df":       {build: df, Args: "detail"},
	"log last": {build: logLast, Args: "num level channel"},
	"fsid":     {build: fsid},
	"version":  {build: leaderVersion},
	"versions": {build: versions},
	"features": {build: features},
	"node ls":  {build: nodes, Args: "type"},

	"quorum_status":      {build: quorumStatus},
	"mon_status":         {build: leaderStatus},
	"mon stat":           {build: monStat},
	"mon dump":           {build: monDump, OwnText: true},
	"mon metadata":       {build: monMetadata, Args: "id"},
	"mon count-metadata": {build: countMetadata(monsMetadata), Args: "property!"},
	"mon versions":       {build: versionsOf(monsMetadata)},
	"mon ok-to-stop":     {build: monOkToStop, Args: "ids!"},

	"osd stat":            {build: osdStat},
	"osd status":          {build: osdStatus, Args: "bucket"},
	"osd tree":            {build: osdTree, Args: "states"},
	"osd tree-from":       {build: osdTree, Args: "bucket! states"},
	"osd ls-tree":         {build: osdsBelow, Args: "name!"},
	"osd df":              {build: osdDF, Args: "output_method filter_by filter"},
	"osd ls":              {build: osdList, Args: "epoch"},
	"osd find":            {build: osdFind, Args: "id!"},
	"osd info":            {build: osdInfo, Args: "id"},
	"osd metadata":        {build: osdMetadata, Args: "id"},
	"osd count-metadata":  {build: countMetadata(osdsMetadata), Args: "property!"},
	"osd versions":        {build: versionsOf(osdsMetadata)},
	"osd perf":            {build: osdPerf},
	"osd blocked-by":      {build: osdBlockedBy},
	"osd dump":            {build: osdDump, Args: "epoch"},
	"osd getmaxosd":       {build: maxOSD},
	"osd map":             {build: objectMap, Args: "pool! object! nspace"},
	"osd ok-to-stop":      {build: osdOkToStop, Args: "ids!"},
	"osd safe-to-destroy": {build: safeToDestroy, Args: "ids!"},
	"balancer status":     {build: balancerStatus},

	"osd lspools":              {build: lsPools},
	"osd pool ls":              {build: poolList, Args: "detail"},
	"osd pool stats":           {build: poolStats, Args: "pool_name"},
	"osd pool get":             {build: poolGet, Args: "pool! var"},
	"osd pool get-quota":       {build: poolQuota, Args: "pool!"},
	"osd pool application get": {build: poolApplications, Args: "pool app"},

	"osd erasure-code-profile ls":  {build: profileNames},
	"osd erasure-code-profile get": {build: profileGet, Args: "name!"},

	"osd crush tree":             {build: crushTree, Args: "shadow"},
	"osd crush dump":             {build: crushDump},
	"osd crush show-tunables":    {build: crushTunables},
	"osd crush ls":               {build: crushChildren, Args: "node!"},
	"osd crush class ls":         {build: classes},
	"osd crush class ls-osd":     {build: classOSDs, Args: "class!"},
	"osd crush get-device-class": {build: deviceClasses, Args: "ids!"},
	"osd crush rule ls":          {build: ruleNames},
	"osd crush rule dump":        {build: rules, Args: "name"},

	"pg stat":          {build: pgStat},
	"pg dump":          {build: pgDump, Args: "dumpcontents"},
	"pg dump_json":     {build: pgDumpJSON, Args: "dumpcontents"},
	"pg dump_stuck":    {build: pgsStuck, Args: "stuckops threshold"},
	"pg ls":            {build: pgList(holds), Args: "pool states osd state"}, // osd and state are Zeph's
	"pg ls-by-pool":    {build: pgList(holds), Args: "poolstr! states"},
	"pg ls-by-osd":     {build: pgList(holds), Args: "osd! pool states"},
	"pg ls-by-primary": {build: pgList(leads), Args: "osd! pool states"},
	"pg map":           {build: pgMap, Args: "pgid!"},

	"config dump":               {build: configDump, OwnText: true},
	"config ls":                 {build: configNames},
	"config help":               {build: configHelp, Args: "key!"},
	"config get":                {build: configGet, Args: "who! key"},
	"config show":               {build: configShow, Args: "who! key"},
	"config show-with-defaults": {build: configShow, Args: "who! key"},
	"auth ls":                   {build: authList, OwnText: true},

	// Commands that Ceph sends directly to a daemon, and commands of the rados tool.
	"tell version":                {build: daemonVersion, Args: "who!", Direct: true},
	"tell config":                 {build: daemonConfig, Args: "who! key", Direct: true},
	"tell mon_status":             {build: monStatus, Args: "who!", Direct: true},
	"tell status":                 {build: daemonStatus, Args: "who!", Direct: true},
	"tell ops":                    {build: daemonOps, Args: "who! blocked", Direct: true},
	"pg query":                    {build: pgQuery, Args: "pgid!", Direct: true},
	"pg list_unfound":             {build: pgUnfound, Args: "pgid!", Direct: true},
	"rados lspools":               {build: radosPools, Direct: true},
	"rados df":                    {build: radosDF, Args: "pool", Direct: true},
	"rados list-inconsistent-pg":  {build: inconsistentPGs, Args: "poolstr!", Direct: true},
	"rados list-inconsistent-obj": {build: inconsistentObjects, Args: "pgid!", Direct: true},
}
