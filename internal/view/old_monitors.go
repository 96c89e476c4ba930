package view

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/core/shortpool"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Monitors of release 0.8 and older send their health checks only as sentences, as those up to 0.11 do for slow
// pings. This file recovers the facts from those releases' wording, and is the only one in this package that decides
// anything by reading a sentence.

var (
	oldStart   = regexp.MustCompile(`^((resume or |re)?start |if osd\.\d+ is paused|if its process is running)`)
	oldDaemon  = regexp.MustCompile(`\b(osd\.\d+|mon\.\w+)`)
	oldHost    = regexp.MustCompile(`\bhost \S+`) // a user's name, which may look like a daemon's
	oldSlowOSD = regexp.MustCompile(`, to and from osd\.(\d+)`)
	oldCommand = regexp.MustCompile(`(:| with) [^:;]*, or in a lab:`)
)

// withFacts returns a check with the facts that an old monitor leaves out.
func withFacts(c status.Check) status.Check {
	if c.Code == slowPingsCode && c.SlowPings == nil {
		c.SlowPings = oldSlowPings(c.Summary)
	}
	if len(c.Remedies) > 0 {
		return c
	}
	if short, ok := shortpool.ParseOld(c.Summary); ok && c.Code == "POOL_TOO_FEW_PLACES" {
		c.Shortage = (*status.Shortage)(&short)
	}
	for i, text := range c.Next {
		r := status.Remedy{Step: i, InLab: oldCommand.ReplaceAllString(text, ":")}
		switch {
		case i == 0 && strings.HasPrefix(text, "zeph "):
			r.Kind = status.Inspect
		case strings.HasPrefix(text, "wait") && !strings.Contains(text, "; "):
			r.Kind = status.Await
			r.Wait, r.Reason, _ = strings.Cut(text, ": ")
		case oldStart.MatchString(text) && !strings.HasSuffix(text, "empty data directory"):
			r.Kind, r.MayBePaused = status.Revive, strings.HasPrefix(text, "resume or start")
			r.Daemons = slices.Compact(oldDaemon.FindAllString(oldHost.ReplaceAllString(text, ""), -1))
			if c.Code == "MON_DOWN" {
				r.Daemons = r.Daemons[:min(1, len(r.Daemons))] // the other one is the leader
			}
		}
		c.Remedies = append(c.Remedies, r)
	}
	return c
}

func oldSlowPings(summary string) *status.SlowPings {
	pings := &status.SlowPings{BlocksReads: strings.HasSuffix(summary, ", which blocks reads")}
	if m := oldSlowOSD.FindStringSubmatch(summary); m != nil {
		if id, err := strconv.ParseInt(m[1], 10, 32); err == nil {
			pings.OSDs = []osdmap.OSDID{osdmap.OSDID(id)}
		}
	}
	return pings
}
