package cephcmd

import (
	"context"

	"zeph/pkg/cli/app"
	"zeph/pkg/status"
)

// cephAuthList lists the entities without their keys, which the monitors do not send in bulk.
var cephAuthList = &cephAnswer{json: answerFrom("auth ls", func(l *status.AuthList) any {
	all := []object{}
	for _, e := range l.Entities {
		all = append(all, object{"entity": e.Entity, "caps": e.Caps})
	}
	return object{"auth_dump": all}
})}

// cephAuthGet returns one entity with its key.
var cephAuthGet = &cephAnswer{json: func(ctx context.Context, q cephQuestion) (any, error) {
	e, err := app.Ask[status.AuthEntity](ctx, q, "auth get", app.Arguments{"name": q.given["ENTITY"][0]})
	if err != nil {
		return nil, err
	}
	return []object{{"entity": e.Entity, "key": e.Key, "caps": e.Caps}}, nil
}}
