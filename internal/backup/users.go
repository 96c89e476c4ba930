package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"

	"zeph/pkg/client"
	"zeph/pkg/status"
)

// readUsers returns the cluster's clients with their keys. Daemons are left out, because a new cluster has its own.
func (c *Cluster) readUsers(ctx context.Context) ([]status.AuthEntity, error) {
	var list status.AuthList
	err := ask(ctx, c.Client, "auth ls", nil, &list)
	if err != nil && !strings.Contains(err.Error(), "has no keys yet") {
		return nil, err
	}
	users := []status.AuthEntity{}
	for _, e := range list.Entities {
		if !strings.HasPrefix(e.Entity, "client.") {
			continue
		}
		if err := ask(ctx, c.Client, "auth get", client.Args{"name": e.Entity}, &e); err != nil {
			return nil, err
		}
		users = append(users, e)
	}
	return users, nil
}

func encodeUsers(users []status.AuthEntity) []byte {
	text, _ := json.MarshalIndent(status.AuthList{Entities: users}, "", "  ") // cannot fail: it has only text and integers
	return append(text, '\n')
}

func (g *Generation) users(ctx context.Context) ([]status.AuthEntity, error) {
	var text bytes.Buffer
	var list status.AuthList
	err := g.matches(g.measure(ctx, usersFile, &text))
	if err == nil {
		err = json.Unmarshal(text.Bytes(), &list)
	}
	return list.Entities, err
}
