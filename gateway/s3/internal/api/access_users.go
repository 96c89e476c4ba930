package api

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3err"
)

// Gateway users are created with "zeph-s3 key add --user" or versitygw's admin API. They are not cluster entities, so only
// ownership, ACLs and policies determine what they may do.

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
