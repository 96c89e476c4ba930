package mon

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/caps"
	"zeph/pkg/wire"
)

// cephCommandNames maps Ceph command names to the equivalent monitor commands. It omits commands whose closest
// equivalent is more powerful (for example, "flag set" can do more than Ceph's "osd pause"), so that translating a cap
// never grants extra rights.
var cephCommandNames = map[string]string{
	"auth del": "auth rm", "auth list": "auth ls", "auth export": "auth get", "auth get-key": "auth get",
	"auth print-key": "auth get", "auth print_key": "auth get", "auth get-or-create-key": "auth get-or-create",
	"config dump": "config ls", "config show": "config get", "log last": "log",
	"mon remove": "mon rm", "mon stat": "mon ls", "mon_status": "mon ls", "quorum_status": "mon ls",
	"osd create": "osd new", "osd map": "pg map", "osd set": "flag set", "osd unset": "flag unset",
	"osd pg-upmap-items": "osd upmap", "osd getcrushmap": "crush dump", "osd setcrushmap": "crush set",
	"osd crush reweight": "crush weight", "osd crush remove": "crush rm", "osd crush rule list": "crush rule ls",
	"osd crush set": "crush add", // Ceph's command places one OSD, whereas "crush set" replaces the whole map
	"osd lspools":   "pool ls", "osd pool delete": "pool rm", "osd pool set-quota": "pool quota",
	"osd pool mksnap": "snap create", "osd pool rmsnap": "snap rm",
}

// isCommand is set to IsCommand by init, to break an initialization cycle: IsCommand reads the command table, which
// includes the commands that validate caps.
var isCommand func(name string) bool

func init() { isCommand = IsCommand }

// commandNamed returns the monitor command that the name in an "allow command" cap refers to, or "" if there is none.
func commandNamed(name string) string {
	name = strings.Join(strings.Fields(name), " ")
	if isCommand(name) || slices.Contains([]string{wire.TypeGetMaps.String(), wire.TypeCutOff.String()}, name) {
		return name
	}
	if ours, ok := cephCommandNames[name]; ok {
		return ours
	}
	short := strings.TrimPrefix(name, "osd ") // Ceph prefixes its pool and crush commands with "osd"
	if isCommand(short) && (strings.HasPrefix(short, "pool ") || strings.HasPrefix(short, "crush ")) {
		return short
	}
	return ""
}

// UsableCaps validates caps that are about to be set. It translates Ceph command names, and rejects grants that can
// never permit anything. Caps that are already stored are not validated this way.
func UsableCaps(service caps.Service, text string) (string, error) {
	c, err := caps.Parse(service, text)
	if err != nil {
		return "", err
	}
	if service == caps.OSD {
		err = c.CheckOSD(checkPoolOfGrant)
	}
	for _, name := range c.Commands() {
		if commandNamed(name) == "" {
			err = cmp.Or(err, fmt.Errorf("allow command %q permits nothing, because the monitors have no such command "+
				"(when they deny a command, the error shows its name)", name))
		}
	}
	if err != nil {
		return "", fmt.Errorf("%s caps: %w", service, err)
	}
	if translated := c.WithCommands(commandNamed); !slices.Equal(translated.Commands(), c.Commands()) {
		text = translated.String()
		_, err = caps.Parse(service, text) // the translated caps may exceed the length limit
	}
	return text, err
}

func checkPoolOfGrant(name string) error {
	if name == "" || name == "*" {
		return fmt.Errorf("pool=%q matches no pool: to grant access to all pools, omit it", name)
	}
	return checkPoolName(name)
}

// usableCaps applies UsableCaps to the entity's caps. Caps that are unchanged from old, which may be nil, are accepted
// as they are, so that a script can rerun the command that originally set them.
func (e *authEntity) usableCaps(old *authEntity) error {
	var mon, osd error
	if old == nil || e.Mon != old.Mon {
		e.Mon, mon = UsableCaps(caps.Mon, e.Mon)
	}
	if old == nil || e.OSD != old.OSD {
		e.OSD, osd = UsableCaps(caps.OSD, e.OSD)
	}
	return errors.Join(mon, osd)
}
