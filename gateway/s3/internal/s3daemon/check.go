package s3daemon

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/run/daemon"
)

// checkCommand returns the command that runs a health check. It exists because the container image does not include
// curl.
func checkCommand() *cobra.Command {
	var endpoint string
	var wait time.Duration
	cmd := &cobra.Command{
		Use:     "check",
		Short:   "Exit with status 0 if a gateway can serve requests",
		Long:    "Exit with status 0 if a gateway can serve requests. The check sends no credentials, and accepts any certificate.",
		Example: "  zeph s3 & zeph-s3 check --wait 30s",
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			u, err := url.Parse(endpoint)
			if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
				return daemon.Usage(fmt.Errorf("--endpoint %q: expected a URL, such as http://127.0.0.1:9000", endpoint))
			}
			for deadline := time.Now().Add(wait); ; {
				err := probe(cmd.Context(), u)
				if err == nil || time.Now().After(deadline) {
					return err
				}
				select {
				case <-cmd.Context().Done():
					return err
				case <-time.After(100 * time.Millisecond):
				}
			}
		},
	}
	cmd.Flags().StringVar(&endpoint, "endpoint", "http://127.0.0.1:9000", "`URL` of the gateway")
	cmd.Flags().DurationVar(&wait, "wait", 0, "keep trying for this long")
	return cmd
}

// probe sends one health check to the gateway at u to find out whether its cluster accepts writes.
func probe(ctx context.Context, u *url.URL) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.JoinPath("minio/health/cluster").String(), nil)
	if err != nil {
		return err
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	reply, err := (&http.Client{Transport: transport, Timeout: 5 * time.Second}).Do(r)
	if err != nil {
		return fmt.Errorf("the gateway does not respond: %w", err)
	}
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK {
		why, _ := io.ReadAll(io.LimitReader(reply.Body, 1<<10)) // the status suffices if this fails
		return fmt.Errorf("%s responds with %s: %q; zeph health shows the state of the cluster",
			u, reply.Status, bytes.TrimSpace(why))
	}
	return nil
}
