package live

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"zeph/internal/lab/chaos/engine"
	"zeph/internal/run/realtime"
	"zeph/internal/text/advice"
)

// identityOf reads the identity file of a container's daemon.
func identityOf(ctx context.Context, c *engine.Container) (identity, error) {
	text, err := engine.ReadFile(ctx, c.ID, path.Join(c.DataDir(), identityFile(c.Runs("zeph-osd"))))
	return parseIdentity(text), err
}

// relayConfig asks the relay of a Compose project for a cluster file. If project is "", there must be only one relay.
func relayConfig(ctx context.Context, project string) (*realtime.Cluster, error) {
	all, err := engine.List(ctx, "status=running", "label="+engine.ServiceLabel+"=relay")
	if err != nil {
		return nil, fmt.Errorf("the containers could not be listed: %w", err)
	}
	relays := slices.DeleteFunc(all, func(c engine.Container) bool {
		isWanted := project == "" || c.Project() == project
		return !isWanted || path.Base(c.Path) != "zeph"
	})
	switch len(relays) {
	case 0:
		return nil, errors.New("no relay is running; to start one: docker compose --profile relay up -d")
	case 1:
	default:
		return nil, errors.New("several Compose projects are running; to select one, run this in its directory: " +
			advice.ComposeClusterFile)
	}
	text, err := engine.Docker(ctx, "exec", relays[0].ID, "zeph", "relay", "config", "--with-key")
	if err != nil {
		return nil, fmt.Errorf("the relay of Compose project %s gave no cluster file: %w", relays[0].Project(), err)
	}
	return realtime.ParseCluster(text)
}
