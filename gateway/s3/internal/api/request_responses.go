package api

import (
	"bytes"
	"encoding/xml"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3response"
)

// listTime formats a timestamp for a listing. Like AWS, and unlike versitygw, it includes the milliseconds, although
// they are always zero.
func listTime(t *time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// These types are versitygw's listing types without their MarshalXML methods. A struct can embed one of them and
// override a field's encoding by declaring its own field with the same name.
type (
	plainObject  s3response.Object
	plainVersion s3response.ObjectVersion

	listedObject struct {
		plainObject
		LastModified string
	}
	listedVersion struct {
		XMLName xml.Name `xml:"Version"`
		plainVersion
		LastModified string
	}
	listedMarker struct {
		XMLName xml.Name `xml:"DeleteMarker"`
		types.DeleteMarkerEntry
		LastModified string
	}
)

// listed wraps a versitygw listing controller so that its timestamps include milliseconds.
func listed(controller func(ctl, fiber.Ctx) (*response, error)) func(*request) (*response, error) {
	return func(r *request) (*response, error) {
		res, err := controller(r.controller, r)
		switch list := res.Data.(type) {
		case s3response.ListObjectsResult:
			res.Data = struct {
				s3response.ListObjectsResult
				Contents     []listedObject
				EncodingType types.EncodingType `xml:",omitempty"`
			}{list, listedObjects(list.Contents), list.EncodingType}
		case s3response.ListObjectsV2Result:
			res.Data = struct {
				s3response.ListObjectsV2Result
				Contents     []listedObject
				EncodingType types.EncodingType `xml:",omitempty"`
			}{list, listedObjects(list.Contents), list.EncodingType}
		case s3response.ListVersionsResult:
			res.Data = listedVersions(list, r.markers)
		}
		return res, err
	}
}

func listedObjects(objects []s3response.Object) []listedObject {
	all := make([]listedObject, len(objects))
	for i, o := range objects {
		all[i] = listedObject{plainObject(o), listTime(o.LastModified)}
	}
	return all
}

// listedVersions interleaves versions and delete markers in listing order, as S3 does. markers[i] is true if entry i of
// the listing is a delete marker.
func listedVersions(list s3response.ListVersionsResult, markers []bool) any {
	var entries []any
	for _, marker := range markers {
		if marker {
			m := list.DeleteMarkers[0]
			list.DeleteMarkers = list.DeleteMarkers[1:]
			entries = append(entries, listedMarker{DeleteMarkerEntry: m, LastModified: listTime(m.LastModified)})
		} else {
			v := list.Versions[0]
			list.Versions = list.Versions[1:]
			entries = append(entries, listedVersion{plainVersion: plainVersion(v), LastModified: listTime(v.LastModified)})
		}
	}
	return struct {
		s3response.ListVersionsResult
		EncodingType types.EncodingType `xml:",omitempty"`
		Entries      []any
	}{list, list.EncodingType, entries}
}

// withoutForbiddenKey wraps a controller that starts or completes a multipart upload. If XML forbids a character of the
// key, it leaves the key out of the reply. The client knows the key already, and most could not parse a character
// reference to it, so they could never upload such an object in parts.
func withoutForbiddenKey(controller func(ctl, fiber.Ctx) (*response, error)) func(*request) (*response, error) {
	return func(r *request) (*response, error) {
		res, err := controller(r.controller, r)
		if !strings.ContainsFunc(r.key, isForbiddenInXML) {
			return res, err
		}
		switch doc := res.Data.(type) {
		case s3response.InitiateMultipartUploadResult:
			res.Data = struct {
				s3response.InitiateMultipartUploadResult
				Key *string
			}{InitiateMultipartUploadResult: doc}
		case s3response.CompleteMultipartUploadResult:
			doc.Key = nil
			res.Data = doc
		}
		return res, err
	}
}

// sortedTags wraps a versitygw controller that returns tags in random order, and sorts them by key.
func sortedTags(controller func(ctl, fiber.Ctx) (*response, error)) func(*request) (*response, error) {
	return func(r *request) (*response, error) {
		res, err := controller(r.controller, r)
		if doc, ok := res.Data.(s3response.Tagging); ok {
			slices.SortFunc(doc.TagSet.Tags, func(a, b s3response.Tag) int { return strings.Compare(a.Key, b.Key) })
		}
		return res, err
	}
}

// getLockConfiguration removes the empty <Rule> that versitygw reports for a bucket without a default retention.
func (r *request) getLockConfiguration() (*response, error) {
	res, err := r.controller.GetObjectLockConfiguration(r)
	if config, _ := res.Data.(*types.ObjectLockConfiguration); config != nil && config.Rule.DefaultRetention == nil {
		config.Rule = nil
	}
	return res, err
}

// objectParts is the ObjectParts attribute. It replaces versitygw's type, which is missing the total part count.
type objectParts struct {
	s3response.ObjectParts
	PartsCount int
}

// wantsParts reports whether a GetObjectAttributes request asks for ObjectParts.
func (r *request) wantsParts() bool {
	attributes, _ := utils.ParseObjectAttributes(r) // the controller has already rejected an invalid list
	_, ok := attributes[s3response.ObjectAttributesObjectParts]
	return ok
}

func (r *request) getAttributes() (*response, error) {
	// The JavaScript SDK puts a space after each comma, which versitygw rejects.
	const name = "x-amz-object-attributes"
	list := strings.ReplaceAll(string(bytes.Join(r.Request().Header.PeekAll(name), []byte(","))), " ", "")
	r.Request().Header.Del(name)
	r.Request().Header.Set(name, list)
	res, err := r.controller.GetObjectAttributes(r)
	if modified := parseDate(text(res.Headers["Last-Modified"])); modified != nil { // versitygw uses an obsolete format
		res.Headers["Last-Modified"] = new(modified.Format(http.TimeFormat))
	}
	if attributes, ok := res.Data.(s3response.GetObjectAttributesResponse); ok {
		res.Data = struct {
			XMLName xml.Name `xml:"GetObjectAttributesResponse"`
			s3response.GetObjectAttributesResponse
			ObjectParts *objectParts
		}{GetObjectAttributesResponse: attributes, ObjectParts: r.parts}
	}
	return res, err
}
