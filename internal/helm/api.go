package helm

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"time"
)

// api is a client for the few Kubernetes API requests that the chart needs.
type api struct {
	http      *http.Client
	server    string // base URL
	namespace string
	tokenFile string // read for each request, because the kubelet rotates the token during a long drain
}

// accountDir is where Kubernetes mounts a pod's service account credentials.
const accountDir = "/var/run/secrets/kubernetes.io/serviceaccount/"

// inCluster returns a client that authenticates as the pod's service account.
func inCluster() (*api, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, errors.New("KUBERNETES_SERVICE_HOST or its port is not set: this command runs only in a pod")
	}
	ca, err := os.ReadFile(accountDir + "ca.crt")
	namespace, err2 := os.ReadFile(accountDir + "namespace")
	if err := cmp.Or(err, err2); err != nil {
		return nil, fmt.Errorf("read the pod's service account: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("%sca.crt contains no certificate", accountDir)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	return &api{
		http:   &http.Client{Transport: transport, Timeout: 30 * time.Second},
		server: "https://" + net.JoinHostPort(host, port), namespace: string(namespace), tokenFile: accountDir + "token",
	}, nil
}

var errNotFound = errors.New("not found")

// do sends a request, and decodes the response into out. Both in and out may be nil. A PATCH is a JSON merge patch.
func (a *api) do(ctx context.Context, method, path string, in, out any) error {
	token, err := os.ReadFile(a.tokenFile)
	if err != nil {
		return err
	}
	var body []byte
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, a.server+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+string(token))
	request.Header.Set("User-Agent", "zeph-kube")
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := a.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	switch {
	case err != nil:
	case response.StatusCode == http.StatusNotFound:
		err = errNotFound
	case response.StatusCode/100 != 2:
		var status struct{ Message string }
		_ = json.Unmarshal(body, &status) // a proxy's error page is not JSON, so fall back to the HTTP status
		err = errors.New(cmp.Or(status.Message, response.Status))
	case out != nil:
		err = json.Unmarshal(body, out)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return nil
}

// metadata holds the fields that all Kubernetes objects have.
type metadata struct {
	Name        string            `json:"name"`
	UID         string            `json:"uid,omitempty"`
	Version     string            `json:"resourceVersion,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
	Created     time.Time         `json:"creationTimestamp,omitzero"`
	Deleted     time.Time         `json:"deletionTimestamp,omitzero"`
}

type secret struct {
	Metadata metadata          `json:"metadata"`
	Data     map[string][]byte `json:"data"`
}

type volumeClaim struct {
	metadata `json:"metadata"`
	Spec     struct {
		VolumeName    string
		DataSourceRef any
	}
	Status struct{ Phase string }
}

// neverBound reports whether a claim has never had a volume, and names no volume or snapshot to get data from.
func (c volumeClaim) neverBound() bool {
	return c.Status.Phase == "Pending" && c.Spec.VolumeName == "" && c.Spec.DataSourceRef == nil
}

type statefulSet struct {
	Metadata metadata
	Spec     struct{ Replicas int }
	Status   struct{ ReadyReplicas int }
}

// path returns the URL path of a resource of the core API group in the pod's namespace.
func (a *api) path(resource string) string {
	return "/api/v1/namespaces/" + a.namespace + "/" + resource
}

func (a *api) setPath(name string) string {
	return "/apis/apps/v1/namespaces/" + a.namespace + "/statefulsets/" + name
}

// find returns the object at path, or nil if there is none.
func find[T any](ctx context.Context, a *api, path string) (*T, error) {
	object := new(T)
	err := a.do(ctx, http.MethodGet, path, nil, object)
	if errors.Is(err, errNotFound) {
		return nil, nil
	}
	return object, err
}

// claims returns the volume claims that match a label selector.
func (a *api) claims(ctx context.Context, selector string) ([]volumeClaim, error) {
	var list struct{ Items []volumeClaim }
	path := a.path("persistentvolumeclaims?labelSelector=" + url.QueryEscape(selector))
	err := a.do(ctx, http.MethodGet, path, nil, &list)
	return list.Items, err
}

// zoneOf returns a node's zone, or "" if it has none.
func (a *api) zoneOf(ctx context.Context, name string) (string, error) {
	var node struct{ Metadata metadata }
	err := a.do(ctx, http.MethodGet, "/api/v1/nodes/"+name, nil, &node)
	return node.Metadata.Labels["topology.kubernetes.io/zone"], err
}
