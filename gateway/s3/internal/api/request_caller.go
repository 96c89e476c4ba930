package api

import (
	"errors"
	"strings"
	"time"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3err"
)

// credential is what an access key stands for at one moment.
type credential struct {
	accessKey string
	account   auth.Account
	caps      string // the OSD caps of a cluster entity
}

// credential returns what an access key stands for now. It returns auth.ErrNoSuchUser if the key does not exist.
func (a *access) credential(accessKey string) (*credential, error) {
	account, err := a.GetUserAccount(accessKey)
	c := &credential{accessKey: strings.Clone(accessKey), account: account}
	if err == nil && isEntity(account.Access) {
		var e entity
		e, _, err = a.entity(account.Access, time.Time{})
		c.caps, err = e.text, apiError(err, subject{})
	}
	return c, err
}

// callerAccounts is the account service of one request. It records the credential that the signature was checked against.
type callerAccounts struct {
	*access
	r *request
}

func (r *request) accounts() auth.IAMService { return callerAccounts{r.backend.access, r} }

func (a callerAccounts) GetUserAccount(accessKey string) (auth.Account, error) {
	c, err := a.credential(accessKey)
	if err == nil {
		a.r.premises.caller = c
	}
	return c.account, err
}

// recheckCaller returns an error if the request's access key has been removed or replaced, and reports whether its caps
// have changed. It sees a change as soon as a new request would.
func (r *request) recheckCaller() (newCaps bool, err error) {
	was := r.premises.caller
	if was == nil {
		return false, nil
	}
	now, err := r.backend.access.credential(was.accessKey)
	switch {
	case err != nil && !errors.Is(err, auth.ErrNoSuchUser):
		return false, err
	case err != nil || now.account.Access != was.account.Access || now.account.Secret != was.account.Secret:
		return false, s3err.GetInvalidAccessKeyIdErr(was.accessKey)
	case now.account.Role != was.account.Role: // an administrator's request has made no decisions that could be repeated
		return false, errReconfigured
	}
	return now.caps != was.caps, nil
}
