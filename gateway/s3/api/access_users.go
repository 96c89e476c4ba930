package api

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
)

// Gateway users are created through versitygw's admin API. They are not cluster entities, so only bucket ACLs and
// policies determine what they may do.

// account returns the account of a gateway user.
func (k *Key) account() auth.Account {
	return auth.Account{
		Access: k.AccessKey, Secret: k.SecretKey, Role: auth.Role(k.Role), UserID: k.UserID, GroupID: k.GroupID, ProjectID: k.ProjectID,
	}
}

var errReserved = s3err.APIError{
	Code: "InvalidArgument", Description: "Names that start with client. are reserved for cluster entities.", HTTPStatusCode: fiber.StatusBadRequest,
}

// CreateAccount creates a gateway user.
func (a *access) CreateAccount(u auth.Account) error {
	if isEntity(u.Access) {
		return errReserved
	}
	if u.Access == a.root.AccessKey {
		return auth.ErrUserExists
	}
	err := a.keys.Add(context.Background(), Key{
		AccessKey: strings.Clone(u.Access), SecretKey: u.Secret, Created: time.Now().UTC(),
		Role: string(u.Role), UserID: u.UserID, GroupID: u.GroupID, ProjectID: u.ProjectID,
	})
	if errors.Is(err, ErrKeyExists) {
		return auth.ErrUserExists
	}
	return err
}

// UpdateUserAccount changes a gateway user.
func (a *access) UpdateUserAccount(accessKey string, props auth.MutableProps) error {
	accessKey = strings.Clone(accessKey)
	defer a.forget(accessKey)
	err := a.keys.update(context.Background(), accessKey, func(now *Key) error {
		if now.Entity != "" {
			return ErrNoKey
		}
		set(&now.SecretKey, props.Secret)
		set(&now.UserID, props.UserID)
		set(&now.GroupID, props.GroupID)
		set(&now.ProjectID, props.ProjectID)
		if props.Role != "" {
			now.Role = string(props.Role)
		}
		return Credentials{now.AccessKey, now.SecretKey}.Check()
	})
	if errors.Is(err, ErrNoKey) {
		return auth.ErrNoSuchUser
	}
	return err
}

func set[T any](to, value *T) {
	if value != nil {
		*to = *value
	}
}

// DeleteUserAccount removes a gateway user.
func (a *access) DeleteUserAccount(accessKey string) error {
	accessKey = strings.Clone(accessKey)
	defer a.forget(accessKey)
	return a.keys.change(context.Background(), accessKey, func(old *keyEntry) (*keyEntry, error) {
		if old != nil && old.Entity != "" {
			return nil, s3err.GetAPIError(s3err.ErrAdminUserNotFound)
		}
		return nil, nil
	})
}

// ListUserAccounts returns the users of the gateway.
func (a *access) ListUserAccounts() ([]auth.Account, error) {
	keys, err := a.keys.All(context.Background())
	users := []auth.Account{}
	for i := range keys {
		if keys[i].Entity == "" {
			users = append(users, keys[i].account())
		}
	}
	return users, err
}

// noPolicy matches the message with which versitygw denies a request that no identity-based policy allows.
var noPolicy = regexp.MustCompile(`User: [^<]* because no identity-based policy allows the (s3:\w+) action`)

// simplify is a middleware that rewrites access-denied responses for gateway users. The noPolicy message would mislead
// them, because they have no identity-based policies, so it is replaced with the message that versitygw sends when such
// policies are not in use.
func (a *access) simplify(ctx fiber.Ctx) error {
	err := ctx.Next()
	r := ctx.Response()
	if err != nil || r.IsBodyStream() || r.StatusCode() != fiber.StatusForbidden && ctx.Method() != fiber.MethodPost {
		return err
	}
	account, _ := utils.ContextKeyAccount.Get(ctx).(auth.Account)
	if isEntity(account.Access) {
		return nil
	}
	r.SetBody(noPolicy.ReplaceAllFunc(r.Body(), func(message []byte) []byte {
		code := s3err.ErrAccessDenied
		if strings.Contains(string(message), string(auth.BypassGovernanceRetentionAction)) {
			code = s3err.ErrObjectLocked
		}
		return []byte(s3err.GetAPIError(code).Description)
	}))
	return nil
}
