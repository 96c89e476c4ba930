package authcmd

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/status"
)

func auditCommand(a *app.App) *cobra.Command {
	return cmdline.Group("audit", "Show who changed what, and verify the audit trail",
		auditListCommand(a),
		cmdline.Verb("head", "Print the newest record's number and hash, for safekeeping elsewhere", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
			return a.PrintFromCluster(cmd, auditHead)
		}),
		auditVerifyCommand(a),
	)
}

// auditLines is the number of cluster log lines that "zeph audit ls" searches. Older records are available only in the
// audit files that the monitors write.
const auditLines = "2000"

func auditListCommand(a *app.App) *cobra.Command {
	var who string
	var last int
	cmd := cmdline.Verb("ls", "List changes, logins, denials, key reads and pool access", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		if last < 1 {
			return cmdline.Usagef(cmd, "--last %d: expected at least 1", last)
		}
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			raw, _, err := c.MonCommand(ctx, "log", map[string]string{"last": auditLines})
			if err != nil {
				return nil, err
			}
			var all status.LogLines
			if err := app.UnmarshalAnswer(raw, &all); err != nil {
				return nil, err
			}
			found := auditRecords{Lines: []status.LogLine{}}
			for _, l := range all.Lines {
				if l.Channel == "audit" && (who == "" || l.Who == who || strings.Contains(l.Login, who) || mentions(l.Text, who)) {
					found.Lines = append(found.Lines, l)
				}
			}
			found.Lines = found.Lines[max(0, len(found.Lines)-last):]
			return &found, nil
		})
	})
	cmd.Flags().StringVar(&who, "who", "", "show only records by or about `NAME`: a client such as client.app, or part of a user's login")
	cmd.Flags().IntVar(&last, "last", 50, "`number` of most recent records to show")
	return app.AddWatch(cmd)
}

// mentions reports whether text contains name as a whole word.
func mentions(text, name string) bool {
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,;:()\"", r) }) {
		if word == name {
			return true
		}
	}
	return false
}

// auditRecords is a list of audit trail records.
type auditRecords status.LogLines

func (r *auditRecords) WriteText(w *bufio.Writer) {
	for i := range r.Lines {
		l := &r.Lines[i]
		who := render.Plain(l.Who)
		if l.Login != "" {
			who = render.OneLine(l.Login) + " as " + who
		}
		if l.Proof == "none" {
			who += " without a key"
		}
		fmt.Fprintf(w, "%d  %s  %s  %s", l.Seq, time.UnixMilli(int64(l.TimeMS)).Format("2006-01-02 15:04:05"), who, render.OneLine(l.Text))
		if l.Epoch > 0 {
			fmt.Fprintf(w, "  (epoch %d)", l.Epoch)
		}
		w.WriteString("\n")
	}
}

// newestHead is the result of zeph audit head.
type newestHead struct {
	Seq  uint64 `json:"seq"`
	Head string `json:"head"`
}

func (h *newestHead) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "%d:%s\n", h.Seq, render.Plain(h.Head))
}

func auditHead(ctx context.Context, c app.Commander) (render.Result, error) {
	raw, _, err := c.MonCommand(ctx, "log", map[string]string{"last": "1"})
	if err != nil {
		return nil, err
	}
	var lines status.LogLines
	if err := app.UnmarshalAnswer(raw, &lines); err != nil {
		return nil, err
	}
	if n := len(lines.Lines); n > 0 && lines.Lines[n-1].Head != "" {
		return &newestHead{lines.Lines[n-1].Seq, lines.Lines[n-1].Head}, nil
	}
	return nil, cmdline.WithAdvice(errors.New("the records have no hashes, because the cluster has no keys"), "to generate keys: zeph-mon new-keys")
}

func auditVerifyCommand(a *app.App) *cobra.Command {
	var heads []string
	var offline bool
	cmd := cmdline.Verb("verify FILE...", "Check the monitors' audit files for changed, added or removed records", cmdline.AtLeastOneArg("FILE"), func(cmd *cobra.Command, args []string) error {
		var noted []notedHead
		for _, h := range heads {
			seq, hash, ok := strings.Cut(h, ":")
			n, err := strconv.ParseUint(seq, 10, 63)
			if _, notHex := hex.DecodeString(hash); !ok || err != nil || notHex != nil || len(hash) != 64 {
				return cmdline.Usagef(cmd, "--head %q: expected the output of zeph audit head, such as 812:3f…", h)
			}
			noted = append(noted, notedHead{n, strings.ToLower(hash), "the one given with --head"})
		}
		trail, err := readTrail(args, noted)
		if err != nil {
			return err
		}
		if !offline && len(trail.records) > 0 {
			err := a.WithCluster(cmd, func(ctx context.Context, c app.Commander) (err error) {
				trail, err = compareWithCluster(ctx, a, c, trail)
				return err
			})
			if err != nil {
				return cmdline.WithAdvice(err, "to check the files without the cluster: --offline")
			}
		}
		r := trail.verify()
		if err := a.Print(r); err != nil {
			return err
		}
		if len(r.Problems) > 0 {
			return cmdline.ExitError(cmdline.ExitFailed)
		}
		return nil
	})
	cmd.Long = `Check the monitors' audit files for changed, added or removed records.

Each FILE is an audit/YYYY-MM.jsonl file from a monitor's data directory. Pass the files of several
months and monitors together: records that one monitor missed while it was down are taken from the
others. Each record's hash covers all earlier records, and the newest hash is compared with the
cluster's.

The command fails if a file is empty, or if records are missing at the start of a month, in the
middle, or at the end. With --offline, only --head can reveal that whole records were removed from
the end.`
	cmd.Flags().StringArrayVar(&heads, "head", nil, "`SEQ:HASH` from an earlier zeph audit head; may be repeated")
	cmd.Flags().BoolVar(&offline, "offline", false, "do not fetch the newest record's hash from the cluster")
	return cmd
}
