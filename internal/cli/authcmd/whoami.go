package authcmd

import (
	"bufio"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func whoamiCommand(a *app.App) *cobra.Command {
	return cmdline.Verb("whoami", "Show this client's identity, authentication method and caps", cmdline.ExactArgs(), app.RunQuery(a, "auth whoami", nil, showIdentity))
}

// proofText maps each authentication method (a value of status.Identity.Proof) to a human-readable description.
var proofText = map[string]string{
	"key":         "its key",
	"login":       "a login",
	"cluster key": "a monitor's keyring",
	"none":        "none; other clients without a key may use the same name",
}

func showIdentity(w *bufio.Writer, id *status.Identity) {
	line := func(what, text string) { fmt.Fprintf(w, "%-6s %s\n", what, render.OneLine(text)) }
	line("name", id.Entity)
	proof, ok := proofText[id.Proof]
	if !ok {
		proof = id.Proof
	}
	line("proof", proof)
	if id.Login != "" {
		line("login", id.Login)
	}
	for _, service := range slices.Sorted(maps.Keys(id.Caps)) {
		line(render.Plain(service), capsText(id.Caps[service]))
	}
	if id.Until > 0 {
		line("until", render.Moment(osdmap.UnixMilli(id.Until)))
	}
	demanded := map[string]string{
		"none":    "not required",
		"daemons": "required for daemons, but not for clients",
		"all":     "required for daemons and clients",
	}[id.Auth]
	if demanded != "" {
		line("keys", demanded)
	}
}

func capsText(caps string) string {
	if caps == "" {
		return "nothing"
	}
	return caps
}
