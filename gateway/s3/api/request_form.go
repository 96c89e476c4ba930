package api

import (
	"bytes"
	"cmp"
	"io"
	"mime"
	"mime/multipart"
	"strconv"
	"strings"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
)

// Form fields that have a meaning in S3 are checked against an allow-list, as headers are. All other fields, such as a
// web page's submit button, are ignored.
const (
	gatedFields = gatedHeaders + " " + gatedOnWrite + " redirect content-md5"
	formFields  = "x-amz-algorithm x-amz-credential x-amz-date x-amz-signature x-amz-security-token x-amz-meta-* " +
		"x-amz-checksum-* x-amz-website-redirect-location" + sseInputs
)

// authenticateForm reads an upload form, verifies its signature if it has one, and checks its fields. It also sets the
// request's key from the form.
func (r *request) authenticateForm() error {
	if err := r.checkQuery(); err != nil { // reject other operations that also POST to a bucket
		return err
	}
	if err := r.rewriteForm(); err != nil {
		return err
	}
	if err := middlewares.AuthorizePostObject(r.root, r.backend.access, r.region)(r); err != nil {
		return err
	}
	fields := r.fields()
	r.key = fields["key"]
	for name, value := range fields {
		var err error
		switch {
		case name == "acl":
			err = r.checkInput("form field", "x-amz-acl", value, false)
		case name == "bucket" && value != r.bucket:
			err = invalid("InvalidArgument", "The form names the bucket %s, but was sent to %s.", value, r.bucket)
		case name == "tagging":
			err = taggingSchema.check([]byte(value))
		case lists(gatedFields, name):
			err = r.checkInput("form field", name, value, lists(formFields, name))
		}
		if err != nil {
			return err
		}
	}
	if acl := cmp.Or(fields["acl"], fields["x-amz-acl"]); acl != "" {
		r.Request().Header.Set("x-amz-acl", acl) // policy conditions and the backend read the ACL from this header
	}
	return nil
}

// fields returns the form's fields by lowercase name, or nil if the request is not a form upload.
func (r *request) fields() map[string]string {
	form, _ := utils.ContextKeyObjectPostResult.Get(r).(middlewares.PostObjectResult)
	return form.Fields
}

// rewriteForm rebuilds the request body so that all form fields come before the file. This is needed because versitygw
// treats everything after the start of the file as file content. It also expands ${filename}, which versitygw does not.
func (r *request) rewriteForm() error {
	req := r.Request()
	if kind, _, err := mime.ParseMediaType(r.Get(fiber.HeaderContentType)); err != nil || kind != fiber.MIMEMultipartForm {
		return s3err.GetPreconditionFailedErr(s3err.ConditionPostBucket)
	}
	// If the body is still unparsed, close the connection afterwards, because the form parser may leave trailing bytes
	// unread.
	if req.BodyStream() != nil {
		r.Response().SetConnectionClose()
	}
	form, err := req.MultipartForm()
	if err != nil {
		return s3err.GetAPIError(s3err.ErrMalformedPOSTRequest)
	}
	file, err := openFormFile(form)
	if err != nil {
		return err
	}
	var head bytes.Buffer
	w := multipart.NewWriter(&head)
	if err := writeFields(w, form, file.name); err != nil {
		file.Close()
		return err
	}
	tail := "\r\n--" + w.Boundary() + "--\r\n"
	size := head.Len() + int(file.size) + len(tail)
	file.Reader = io.MultiReader(&head, file.Reader, strings.NewReader(tail))
	req.SetBodyStream(file, size) // the HTTP server closes the file
	req.Header.SetContentType(w.FormDataContentType())
	return nil
}

// writeFields writes the fields of a form and the header of its file.
func writeFields(w *multipart.Writer, form *multipart.Form, filename string) error {
	seen := inputSet{}
	for name, values := range form.Value {
		name = strings.ToLower(name)
		if name == "file" {
			continue
		}
		for _, value := range values {
			if lists(gatedFields+" key acl tagging content-* cache-control expires success_action_*", name) {
				if err := seen.add(name, value); err != nil {
					return err
				}
				value = strings.ReplaceAll(value, "${filename}", filename)
			}
			if err := w.WriteField(name, value); err != nil {
				return err
			}
		}
	}
	_, err := w.CreateFormFile("file", "file")
	return err
}

// formFile is the file of an upload form.
type formFile struct {
	io.Reader
	io.Closer
	name string // base name of the file; empty if the client sent none
	size int64
}

// openFormFile opens the single file in an upload form. The file may also be an ordinary field without a file name,
// which is how some scripts send it.
func openFormFile(form *multipart.Form) (*formFile, error) {
	var files []*multipart.FileHeader
	var inline []string
	for _, headers := range form.File {
		files = append(files, headers...)
	}
	for name, values := range form.Value {
		if strings.EqualFold(name, "file") {
			inline = append(inline, values...)
		}
	}
	if len(files)+len(inline) != 1 {
		return nil, s3err.GetInvalidArgumentErr(s3err.InvalidArgPOSTFileRequired, strconv.Itoa(len(files)+len(inline)))
	}
	if len(inline) == 1 {
		return &formFile{strings.NewReader(inline[0]), io.NopCloser(nil), "", int64(len(inline[0]))}, nil
	}
	f, err := files[0].Open()
	if err != nil {
		return nil, err
	}
	path := files[0].Filename
	return &formFile{f, f, path[strings.LastIndexByte(path, '\\')+1:], files[0].Size}, nil
}

// postObject stores the file from an upload form. It does its own authorization, because versitygw would check access
// to the bucket rather than to the object key.
func (r *request) postObject() (*response, error) {
	actions := r.actions()
	if r.fields()["tagging"] != "" {
		actions = append(actions, auth.PutObjectTaggingAction)
	}
	if err := r.authorize(r.backend, r.subject(), actions...); err != nil {
		return nil, err
	}
	return r.authorized(ctl.POSTObject)
}
