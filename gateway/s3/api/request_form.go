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

// Form fields are checked against an allow-list in the same way as headers. Other fields, such as a page's submit
// button, mean nothing in S3.
const (
	gatedFields = gatedHeaders + " " + gatedOnWrite + " redirect content-md5"
	formFields  = "x-amz-algorithm x-amz-credential x-amz-date x-amz-signature x-amz-security-token x-amz-meta-* " +
		"x-amz-checksum-* x-amz-website-redirect-location"
)

// authenticateForm reads an upload form, verifies its signature if it has one, and checks its fields. It also sets the
// request's key from the form.
func (r *request) authenticateForm() error {
	if err := r.checkQuery(); err != nil { // other operations also POST to a bucket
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
		r.Request().Header.Set("x-amz-acl", acl) // where policy conditions and the backend look for it
	}
	return nil
}

// fields returns the form's fields by lowercase name, or nil if the request is not a form upload.
func (r *request) fields() map[string]string {
	form, _ := utils.ContextKeyObjectPostResult.Get(r).(middlewares.PostObjectResult)
	return form.Fields
}

// rewriteForm replaces the body with a form that has the same fields, followed by the file. versitygw treats everything
// after the start of the file as the file's content, and does not expand ${filename}.
func (r *request) rewriteForm() error {
	req := r.Request()
	if kind, _, err := mime.ParseMediaType(r.Get(fiber.HeaderContentType)); err != nil || kind != fiber.MIMEMultipartForm {
		return s3err.GetPreconditionFailedErr(s3err.ConditionPostBucket)
	}
	if req.BodyStream() != nil { // the server has not parsed the form, and the parser may leave its end unread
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
	req.SetBodyStream(file, size) // the server closes it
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
	name string // without directories; empty if the client sent none
	size int64
}

// openFormFile opens the only file of a form. Scripts may send it as a field without a file name.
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

// postObject stores the file in an upload form. versitygw would authorize the upload against the bucket instead of the
// key.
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
