package mondaemon

import (
	"context"
	"errors"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/net/login"
	"zeph/pkg/wire"
)

// loginTime is the timeout for verifying a login. The monitor that forwarded the request waits slightly longer.
const loginTime = 8 * time.Second

// checkLogin verifies a login with the token's issuer and returns the result as an event.
func checkLogin(ctx context.Context, c *login.Checker, e mon.CheckLogin) core.Event {
	ctx, cancel := context.WithTimeoutCause(ctx, loginTime, errors.New("the issuer took too long; try again"))
	defer cancel()
	var trusted []login.Trust
	for _, t := range e.Trusted {
		trusted = append(trusted, login.Trust(t))
	}
	claims, wait, err := c.Ask(ctx, e.Ask, trusted)
	ev := mon.LoginChecked{Token: e.Token, Claims: claims, Wait: wait}
	switch {
	case err == nil:
	case ctx.Err() != nil:
		ev.Err = wire.Denied.Errorf("login: %v", context.Cause(ctx))
	case errors.As(err, new(*login.IssuerError)):
		ev.Err = wire.Denied.Errorf("login: %v", err)
	default:
		ev.Err = wire.NoAccess.Errorf("login: %v", err)
	}
	return ev
}
