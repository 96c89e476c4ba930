package api

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"

	"github.com/versity/versitygw/s3err"

	"zeph/pkg/client"
)

// errNewCluster is the reply to every request once a new cluster has replaced the gateway's. The gateway does not
// reconnect, because monitors that have lost their data look the same, and empty buckets would make a synchronizing
// client delete its files.
var errNewCluster = s3err.APIError{
	Code: "ServiceUnavailable",
	Description: "A new cluster has replaced the one that this gateway started with. If that was intended, " +
		"restart the gateway. If the monitors have lost their data, recover them first.",
	HTTPStatusCode: http.StatusServiceUnavailable,
}

// replacement detects that a new cluster has replaced the gateway's.
type replacement struct {
	client *client.Client
	log    *slog.Logger
	logged sync.Once
}

// check returns errNewCluster if the client has found a new cluster. It sends no request.
func (r *replacement) check() error {
	_, err := r.client.Map(context.Background(), client.MapOptions{})
	if !errors.Is(err, client.ErrNewCluster) {
		return nil
	}
	r.logged.Do(func() { r.log.Error(errNewCluster.Description, "err", err) })
	return errNewCluster
}

// guard calls serve unless the cluster was replaced. If serve is the first to find that out, its error is replaced too.
func (r *replacement) guard(serve func() (*response, error)) (*response, error) {
	if err := r.check(); err != nil {
		return nil, err
	}
	res, err := serve()
	if err != nil && r.check() != nil {
		return nil, errNewCluster
	}
	return res, err
}
