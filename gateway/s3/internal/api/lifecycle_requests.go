package api

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"net/http"

	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
)

// minimumSizeHeader selects the storage classes that small objects may transition to; see lifecycle.allowsSize.
const minimumSizeHeader = "x-amz-transition-default-minimum-object-size"

// minimumSizes are the valid values of minimumSizeHeader. The first is the default.
var minimumSizes = []string{"all_storage_classes_128K", "varies_by_storage_class"}

func (r *request) putLifecycle() (*response, error) {
	parsed, err := parseLifecycle(r.BodyRaw())
	if err != nil {
		return nil, err
	}
	doc, err := xml.Marshal(parsed)
	if err != nil {
		return nil, fmt.Errorf("bucket %s: encode its lifecycle: %w", r.bucket, err)
	}
	minimum := []byte(r.Get(minimumSizeHeader, minimumSizes[0]))
	return &response{Headers: map[string]*string{minimumSizeHeader: new(string(minimum))}},
		r.backend.setLifecycle(r.bucket, doc, minimum)
}

func (r *request) getLifecycle() (*response, error) {
	e, err := r.backend.bucket(r.bucket)
	if err != nil {
		return nil, err
	}
	found, err := lifecycleOf(e)
	if err == nil && found == nil {
		return nil, s3err.APIError{
			Code:           "NoSuchLifecycleConfiguration",
			Description:    "The lifecycle configuration does not exist",
			HTTPStatusCode: http.StatusNotFound,
		}
	}
	minimum := cmp.Or(string(e.Settings[settingMinimumSize]), minimumSizes[0])
	return &response{Data: found, Headers: map[string]*string{minimumSizeHeader: &minimum}}, err
}

func (r *request) deleteLifecycle() (*response, error) {
	return noContent(), r.backend.setLifecycle(r.bucket, nil, nil)
}

// setLifecycle replaces the lifecycle of a bucket, or removes it if doc is nil. The next pass becomes due immediately.
func (b *s3Backend) setLifecycle(name string, doc, minimumSize []byte) error {
	return b.change(name, func(e *bucket.Bucket) error {
		setSetting(e, settingLifecycle, doc)
		setSetting(e, settingMinimumSize, minimumSize)
		setSetting(e, settingNextPass, nil)
		return nil
	})
}

// lifecycleOf returns a bucket's lifecycle configuration, or nil if it has none.
func lifecycleOf(e *bucket.Bucket) (*lifecycle, error) {
	stored, ok := e.Settings[settingLifecycle]
	if !ok {
		return nil, nil
	}
	doc, err := unpack(stored)
	if err != nil {
		return nil, fmt.Errorf("bucket %s: read its lifecycle: %w", e.Name, err)
	}
	l := lifecycle{minimumSize: string(e.Settings[settingMinimumSize])}
	if err := xml.Unmarshal(doc, &l); err != nil {
		return nil, fmt.Errorf("bucket %s: read its lifecycle: %w", e.Name, err)
	}
	return &l, nil
}
