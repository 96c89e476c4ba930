package deployment

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"strings"

	"zeph/internal/lab"
	"zeph/internal/lab/deployment/engine"
)

// Identity is what a daemon's data directory says about its owner.
type Identity struct {
	Name  string // such as osd.3
	Store string // a random id, generated when the directory was created
}

// IdentityInLab reads the identity of a lab's daemon.
func IdentityInLab(d *lab.Daemon) (Identity, error) {
	text, err := os.ReadFile(filepath.Join(d.Folder, identityFile(IsOSD(d.Name))))
	return parseIdentity(text), err
}

// IdentityInContainer reads the identity of a container's daemon.
func IdentityInContainer(ctx context.Context, c *engine.Container) (Identity, error) {
	text, err := engine.ReadFile(ctx, c.ID, path.Join(c.DataDir(), identityFile(c.Runs("zeph-osd"))))
	return parseIdentity(text), err
}

// identityFile returns the name of the file that holds the identity of a monitor or OSD.
func identityFile(isOSD bool) string {
	if isOSD {
		return "super"
	}
	return "monitor"
}

// parseIdentity parses an identity file. The result is zero, and matches no member, if the text is anything else.
func parseIdentity(text []byte) Identity {
	kind, rest, _ := strings.Cut(string(text), "\n")
	values := map[string]string{}
	for line := range strings.Lines(rest) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		values[key] = value
	}
	switch {
	case kind == "zeph-mon" && values["store"] != "":
		return Identity{"mon." + values["name"], values["store"]}
	case kind == "zeph-store" && values["uuid"] != "":
		return Identity{"osd." + values["osd"], values["uuid"]}
	}
	return Identity{}
}
