package api

import (
	"encoding/xml"
	"net/http"

	"github.com/versity/versitygw/s3err"
)

// Some bucket features, such as replication, cannot be turned on. Reading or deleting their configuration works as it
// does on AWS for a bucket without them, because tools such as Terraform read every configuration of a bucket.

const s3Namespace = "http://s3.amazonaws.com/doc/2006-03-01/"

var (
	errNoReplication = s3err.APIError{
		Code: "ReplicationConfigurationNotFoundError", Description: "The replication configuration was not found",
		HTTPStatusCode: http.StatusNotFound,
	}
	errNoWebsite = s3err.GetAPIError(s3err.ErrNoSuchWebsiteConfiguration)
)

// constant returns a handler that responds with an XML document, given its root element's name and content.
func constant(root, content string) func(*request) (*response, error) {
	doc := struct {
		XMLName xml.Name
		Content string `xml:",innerxml"`
	}{xml.Name{Space: s3Namespace, Local: root}, content}
	return func(*request) (*response, error) { return &response{Data: doc}, nil }
}

// absent returns a handler that reports a missing configuration with the given error.
func absent(missing error) func(*request) (*response, error) {
	return func(*request) (*response, error) { return nil, missing }
}

// deleteAbsent handles a request to delete a configuration that buckets never have. It always succeeds.
func (r *request) deleteAbsent() (*response, error) { return noContent(), nil }
