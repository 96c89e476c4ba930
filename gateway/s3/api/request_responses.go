package api

import (
	"bytes"
	"encoding/xml"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3response"
)

// listTime formats a timestamp for a listing, with milliseconds. versitygw drops the milliseconds, which can make a
// freshly uploaded object look older than its source file, so that aws s3 sync uploads the file again.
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
		plainVersion
		LastModified string
	}
	listedMarker struct {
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
				Contents []listedObject
			}{list, listedObjects(list.Contents)}
		case s3response.ListObjectsV2Result:
			res.Data = struct {
				s3response.ListObjectsV2Result
				Contents []listedObject
			}{list, listedObjects(list.Contents)}
		case s3response.ListVersionsResult:
			res.Data = listedVersions(list)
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

func listedVersions(list s3response.ListVersionsResult) any {
	out := struct {
		s3response.ListVersionsResult
		DeleteMarker []listedMarker
		Version      []listedVersion
	}{ListVersionsResult: list}
	for _, m := range list.DeleteMarkers {
		out.DeleteMarker = append(out.DeleteMarker, listedMarker{m, listTime(m.LastModified)})
	}
	for _, v := range list.Versions {
		out.Version = append(out.Version, listedVersion{plainVersion(v), listTime(v.LastModified)})
	}
	return out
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
	if attributes, ok := res.Data.(s3response.GetObjectAttributesResponse); ok {
		res.Data = struct {
			XMLName xml.Name `xml:"GetObjectAttributesResponse"`
			s3response.GetObjectAttributesResponse
			ObjectParts *objectParts
		}{GetObjectAttributesResponse: attributes, ObjectParts: r.parts}
	}
	return res, err
}
