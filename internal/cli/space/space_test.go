package space

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/pgsizes"
	_ "zeph/internal/test/testenv"
)

// The files in testdata are excerpts from Ceph 16 with four hosts, each with one OSD of 1 GiB. Its pools held 200 MiB
// with three replicas and 100 MiB with 2+1 shards. After osd.3 was marked out, Ceph showed 52.78 % for the others.
func TestCheck(t *testing.T) {
	t.Parallel()
	report, err := os.ReadFile("testdata/report.json")
	if err != nil {
		t.Fatal(err)
	}
	const out, more = "osd out 3", "--bytes rep=750M"
	for name, c := range map[string]struct {
		plans, flags string
		edits        []string // pairs of old and new text in the report
		want         string
	}{
		"report":       {out, "", nil, "would use about 52.8 %"},
		"PG dump":      {out, "--pg-dump testdata/pgs.json", nil, "would use 52.8 %"},
		"FileStore":    {out, "", []string{"bluestore_bdev_size", "x", "store_stats", "y"}, "about 52.8 %"},
		"nearfull":     {out, "--bytes rep=550M", nil, "above the nearfull ratio of 85 %"},
		"backfill":     {out, "--bytes rep=600M", nil, "3 OSDs would be above the backfillfull ratio of 90 %\n"},
		"full":         {out, more, nil, "3 OSDs would be above the full ratio of 95 %"},
		"split":        {out + "; pool set rep pg_num 24", more, nil, "106.5 % full"},
		"replicas":     {"pool set rep size 4", more, nil, "4 OSDs would be above the full"},
		"only down":    {"osd down 3", "--bytes rep=600M", nil, "not enough space once the OSDs that are down are marked out"},
		"in between":   {out + "|osd in 3", more, nil, `not enough space after "osd out 3"`},
		"smaller disk": {"osd remove 2 3; osd add 3 0.0002 host=h3", "", nil, "osd.3    would be"},
		"own ratios":   {out, "", []string{`"backfillfull_ratio":`, `"backfillfull_ratio":0.5,"x":`}, "ratio of 50 %"},
		"compressed":   {out, more, []string{`"allocated":629157888`, `"allocated":314578944`}, "should fit"},
		"DB devices": {out, "", []string{
			`"bluefs_single_shared_device":"1"`, `"bluefs_db_size":"536870912"`,
			`"kb":4194304`, `"kb":6291456`, `"kb_used":1957236`, `"kb_used":2866004`,
		}, "about 49.6 %"},
		"no data":           {out, "", []string{"pool_stats", "x"}, "not checked, because the input has no sizes"},
		"no disks":          {out, "", []string{"osd_sum", "x", "osd_metadata", "y"}, "not have the sizes of the OSDs"},
		"no profile":        {out, "", []string{`"k":`, `"x":`}, "not checked, because the size of these pools is unknown: ec"},
		"OSD forgotten":     {out, "", []string{`"osd_sum":{`, `"osd_sum":{"num_osds":3,`, `"num_osds":4`, `"x":4`}, "only 3 of the 4 OSDs"},
		"OSD still counted": {out, "", []string{`"allocated":629157888`, `"allocated":829157888`}, "do not add up"},
		"stale":             {out, "", []string{`"num_pg_unknown":0`, `"num_pg_unknown":9`}, "not checked, because Ceph had no"},
	} {
		var cmd cobra.Command
		var files mapinput.Flags
		var data pgsizes.Flags
		files.Add(&cmd)
		data.Add(&cmd)
		if err := cmd.Flags().Parse(strings.Fields("--osdmap - " + c.flags)); err != nil {
			t.Fatal(err)
		}
		input := strings.NewReader(strings.NewReplacer(c.edits...).Replace(string(report)))
		m, sizes, err := data.ReadFiles(&app.App{Stdin: input, Stderr: io.Discard}, &cmd, &files)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		s := Check(m, &sizes, strings.Split(c.plans, "|")...)
		if got := Warning(s) + Verdict(s); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s\nwant %s", name, got, c.want)
		}
	}
}
