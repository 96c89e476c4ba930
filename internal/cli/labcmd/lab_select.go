//go:build !windows

package labcmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos"
	"zeph/internal/sim/scenario"
	"zeph/pkg/crush"
)

// daemonNames resolves an argument of a lab command to the names of the daemons that it selects.
type daemonNames func(cmd *cobra.Command, l *lab.Lab, word string) ([]string, error)

// selectDaemons returns the names of the daemons that the arguments select, without duplicates.
func selectDaemons(cmd *cobra.Command, l *lab.Lab, namesOf daemonNames, words []string) ([]string, error) {
	var all []string
	for _, word := range words {
		names, err := namesOf(cmd, l, word)
		if err != nil {
			return nil, err
		}
		all = append(all, slices.DeleteFunc(names, func(name string) bool { return slices.Contains(all, name) })...)
	}
	return all, nil
}

// osdNames returns the OSD that word names, or the lab's OSDs in a bucket. For a bucket, it omits the OSDs to which the
// command does not apply, so that "start h1" works while some OSDs of h1 are running.
func (f *labFlags) osdNames(cmd *cobra.Command, l *lab.Lab, word string) ([]string, error) {
	if id, err := cmdline.OSDNumber(word); err == nil {
		return []string{"osd." + id}, nil
	}
	s, err := scenario.ParseSelector(word)
	switch {
	case err != nil:
	case s.Kind == scenario.Host, s.Kind == scenario.Rack, s.Kind == scenario.Zone:
		word = strings.Replace(s.String(), " ", "=", 1)
	default:
		return f.selectOfKind(cmd, l, word, lab.OSD)
	}
	osds, err := f.osdsInBucket(cmd, l, word)
	var all, wanted []string
	for _, d := range osds {
		all = append(all, d.Name)
		if appliesTo(cmd.Name(), d.State) {
			wanted = append(wanted, d.Name)
		}
	}
	if len(wanted) == 0 {
		// The command applies to none of the OSDs. Return them all, so that the command fails with an explanation.
		return all, err
	}
	return wanted, nil
}

// monNames returns the monitor that word names, or the ones that a selector such as "leader" selects.
func (f *labFlags) monNames(cmd *cobra.Command, l *lab.Lab, word string) ([]string, error) {
	if s, err := scenario.ParseSelector(word); err == nil && (s.Kind == scenario.Leader || s.Kind == scenario.AllMons) {
		return f.selectOfKind(cmd, l, word, lab.Mon)
	}
	return []string{"mon." + cmdline.MonID(word)}, nil
}

// peerNames accepts what osdNames and monNames do, except that a monitor's name needs its prefix, and also "clients".
func (f *labFlags) peerNames(cmd *cobra.Command, l *lab.Lab, word string) ([]string, error) {
	switch s, _ := scenario.ParseSelector(word); s.Kind {
	case scenario.Clients:
		return []string{fault.Clients}, nil
	case scenario.OneMon, scenario.Leader, scenario.AllMons:
		return f.monNames(cmd, l, word)
	}
	return f.osdNames(cmd, l, word)
}

// selectOfKind resolves a word as the commands of zeph chaos do, and requires the daemons to be of one kind.
func (f *labFlags) selectOfKind(cmd *cobra.Command, l *lab.Lab, word string, kind lab.Kind) ([]string, error) {
	u, err := chaos.OpenUserCluster(cmd.Context(), f.appOf(l).Options())
	if err != nil {
		return nil, err
	}
	defer u.Close()
	names, err := u.Select(cmd.Context(), word)
	if err == nil && !strings.HasPrefix(names[0], string(kind)+".") {
		return nil, cmdline.Usagef(cmd, "%q is %s, but this command is for daemons of the type %s", word, names[0], kind)
	}
	return names, asUsage(err)
}

// appliesTo reports whether a lab command does anything for a daemon in the given state.
func appliesTo(verb string, s lab.State) bool {
	exited := s == lab.Stopped || s == lab.Dead
	switch verb {
	case "start":
		return exited
	case "resume":
		return s == lab.Paused
	case "kill", "stop", "pause", "hang", "slow", "unhang":
		return !exited
	}
	return true
}

// osdsInBucket returns the lab's OSDs in a CRUSH bucket. If the monitors do not reply or do not know the bucket, it
// uses the locations that the OSDs were created with.
func (f *labFlags) osdsInBucket(cmd *cobra.Command, l *lab.Lab, word string) ([]lab.Daemon, error) {
	daemons, err := l.List()
	if err != nil {
		return nil, err
	}
	m := f.crushMap(cmd.Context(), l, daemons)
	devices, unknown := m.SelectDevices(word)
	osds := slices.DeleteFunc(daemons, func(d lab.Daemon) bool {
		if d.Kind != lab.OSD {
			return true
		}
		if unknown == nil {
			id, _ := m.Select(d.Name)
			return !slices.Contains(devices, id)
		}
		return !slices.ContainsFunc(strings.Fields(d.Location+" root=default"), func(at string) bool {
			return at == word || strings.HasSuffix(at, "="+word)
		})
	})
	if len(osds) == 0 {
		err := cmdline.Usagef(cmd, "%q is neither an OSD, such as 3 or osd.3, nor a host or rack with OSDs of this lab", word)
		return nil, cmdline.WithAdvice(err, "to list them: zeph lab ls")
	}
	return osds, nil
}

// crushMapWait is the timeout for fetching the CRUSH map from the lab's monitors, which may be partitioned.
const crushMapWait = 5 * time.Second

// crushMap returns the lab's CRUSH map, or nil if the monitors have no quorum.
func (f *labFlags) crushMap(ctx context.Context, l *lab.Lab, daemons []lab.Daemon) *crush.Map {
	majority := 0
	for _, d := range daemons {
		if d.Kind == lab.Mon && d.State == lab.Running {
			majority++
		} else if d.Kind == lab.Mon {
			majority--
		}
	}
	if majority <= 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, crushMapWait)
	defer cancel()
	c, err := f.appOf(l).Dial(ctx)
	if err != nil {
		return nil
	}
	defer c.Close()
	m, err := c.Map(ctx)
	if err != nil {
		return nil
	}
	return m.Crush()
}

// appOf points the App at the lab's cluster file and returns the App.
func (f *labFlags) appOf(l *lab.Lab) *app.App {
	f.app.Cluster = l.ClusterFile()
	return f.app
}
