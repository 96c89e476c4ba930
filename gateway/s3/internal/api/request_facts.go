package api

import (
	"cmp"
	"crypto/tls"
	"encoding/xml"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
)

// facts supplies the request attributes that a single authorization decision needs. It implements authz.Context.
type facts struct {
	r      *request
	of     subject
	prefix string // overrides s3:prefix
	etag   string // overrides s3:if-match
	err    error  // set if an attribute could not be read, which invalidates the decision
}

// decide applies the rules of the subject's bucket to an action.
func (f *facts) decide(action auth.Action, stage authz.Stage) (authz.Decision, error) {
	r, e := f.r, f.r.target
	var err error
	if f.of.bucket != e.Name {
		if e, err = r.backend.bucket(f.of.bucket); err != nil {
			return authz.NotAllowed, err
		}
	}
	rules, err := r.backend.rules.of(e)
	if err != nil {
		return authz.NotAllowed, err
	}
	caps, err := r.caps(f.of, action)
	if err != nil {
		return authz.NotAllowed, err
	}
	decision := rules.Decide(&authz.Request{
		Account: r.account().Access, Caps: caps, Action: string(action), Key: f.of.key, Stage: stage, Context: f,
	})
	return decision, f.err
}

// Object returns the ACL and tags of the subject.
func (f *facts) Object() authz.Object {
	if f.of.key == "" {
		return authz.Object{}
	}
	// All decisions of a write see the same state, on which its commit then depends.
	o := f.r.premises.objects[f.of]
	if o == nil {
		read, err := f.r.lookup(f.of)
		o = &read
		if isAbsent(err) {
			o = &bucket.Object{}
		} else if err != nil {
			f.err = err
			return authz.Object{}
		}
	}
	if !f.r.reads() {
		if f.r.premises.objects == nil {
			f.r.premises.objects = map[subject]*bucket.Object{}
		}
		f.r.premises.objects[f.of] = o
	}
	found := authz.Object{Tags: o.Tags}
	if o.Extra[extraACL] != nil {
		e, err := f.r.backend.bucket(f.of.bucket)
		if err == nil {
			found.ACL, err = objectACL(e, o)
		}
		f.err = cmp.Or(f.err, err)
	}
	return found
}

// Values returns the values of a condition key.
func (f *facts) Values(key authz.Key) []string {
	r := f.r
	switch key.Name {
	case authz.RequestTagKeys, authz.RequestTag:
		return tagValues(f.requestTags(), key)
	case "s3:prefix", "s3:delimiter", "s3:max-keys":
		if name := key.Name[len("s3:"):]; f.prefix != "" && name == "prefix" {
			return []string{f.prefix}
		} else if r.key == "" && r.Request().URI().QueryArgs().Has(name) { // a read of an object ignores these
			return []string{r.Query(name)}
		}
	default:
		if value := f.value(key.Name); value != "" {
			return []string{value}
		}
	}
	return nil
}

// tagValues returns the values of authz.RequestTagKeys or authz.RequestTag.
func tagValues(tags map[string]string, key authz.Key) []string {
	if key.Name == authz.RequestTagKeys {
		return slices.Collect(maps.Keys(tags))
	}
	if value, ok := tags[key.Tag]; ok {
		return []string{value}
	}
	return nil
}

// value returns the value of a single-valued condition key, or "" if the key is absent. It handles only keys for which
// an empty value is equivalent to a missing one.
func (f *facts) value(key string) string {
	r := f.r
	switch key {
	case "aws:currenttime":
		return f.now().Format(time.RFC3339)
	case "aws:epochtime":
		return strconv.FormatInt(f.now().Unix(), 10)
	case "aws:referer":
		return r.Get("referer")
	case "aws:useragent":
		return r.Get("user-agent")
	case "aws:requestedregion":
		return r.region
	case "aws:securetransport":
		return strconv.FormatBool(r.Secure())
	case "aws:sourceip":
		return r.IP()
	case "s3:authtype", "s3:signatureversion", "s3:signatureage", "s3:x-amz-content-sha256":
		return f.signature(key)
	case "s3:if-match":
		return cmp.Or(f.etag, r.option("if-match"))
	case authz.CreatesObject:
		if r.op.action == auth.PutObjectAction || r.op.selectedBy("uploadId") {
			return strconv.FormatBool(lists("PutObject CopyObject PostObject CompleteMultipartUpload", r.op.name))
		}
		return ""
	case "s3:versionid":
		return f.of.version
	case "s3:tlsversion":
		if state := r.RequestCtx().TLSConnectionState(); state != nil && r.forwarded.scheme == "" { // not a proxy's
			return strings.TrimPrefix(tls.VersionName(state.Version), "TLS ")
		}
		return ""
	// Canonicalize the source, so that a client cannot evade a Deny statement by escaping a character.
	case "s3:" + copySource:
		from, err := r.copySubject()
		if err != nil {
			return ""
		} else if from.version != "" {
			from.key += "?versionId=" + from.version
		}
		return from.bucket + "/" + from.key
	case "s3:object-lock-mode":
		return f.lockInput("x-amz-object-lock-mode", "Mode")
	case "s3:object-lock-legal-hold":
		return f.lockInput("x-amz-object-lock-legal-hold", "Status")
	case "s3:object-lock-retain-until-date":
		return f.lockInput("x-amz-object-lock-retain-until-date", "RetainUntilDate")
	case "s3:object-lock-remaining-retention-days":
		if until := parseDate(f.value("s3:object-lock-retain-until-date")); until != nil {
			return strconv.Itoa(int(math.Ceil(until.Sub(f.now()).Hours() / 24)))
		}
		return ""
	}
	return r.option(strings.TrimPrefix(key, "s3:")) // the remaining keys are named after their headers
}

// now returns the time for conditions on dates. It is the cluster's, so that all gateways decide alike.
func (f *facts) now() time.Time { return f.r.backend.store.Times().Cluster() }

// signature returns the value of a condition key that describes the request's signature.
func (f *facts) signature(key string) string {
	r := f.r
	if r.anonymous() {
		return ""
	}
	kind, date := "REST-HEADER", ""
	if r.op.body == formBody {
		kind, date = "POST", r.option("x-amz-date")
	} else if utils.IsPresignedURLAuth(r) {
		kind, date = "REST-QUERY-STRING", r.Query("X-Amz-Date")
	}
	switch signed, err := time.Parse(v4DateFormat, date); {
	case key == "s3:authtype":
		return kind
	case key == "s3:signatureversion" && r.v2:
		return "AWS"
	case key == "s3:signatureversion":
		return v4Algorithm
	case key == "s3:x-amz-content-sha256" && r.op.body != formBody:
		return r.payloadHash()
	case key == "s3:signatureage" && !r.v2 && err == nil:
		return strconv.FormatInt(time.Since(signed).Milliseconds(), 10)
	}
	return ""
}

// lockInput returns an object lock setting from the request. It reads the named XML element for PutObjectRetention and
// PutObjectLegalHold, and the named header for other requests.
func (f *facts) lockInput(header, element string) string {
	if action := f.r.op.action; action != auth.PutObjectRetentionAction && action != auth.PutObjectLegalHoldAction {
		return f.r.option(header)
	}
	var doc struct{ Mode, Status, RetainUntilDate string }
	f.decode(f.r.BodyRaw(), &doc)
	return map[string]string{"Mode": doc.Mode, "Status": doc.Status, "RetainUntilDate": doc.RetainUntilDate}[element]
}

// requestTags returns the tags that the request asks to store with an object.
func (f *facts) requestTags() map[string]string {
	r := f.r
	var doc struct {
		Tags []struct{ Key, Value string } `xml:"TagSet>Tag"`
	}
	switch text := r.option("x-amz-tagging"); {
	case r.op.action == auth.PutObjectTaggingAction:
		f.decode(r.BodyRaw(), &doc)
	case text == "", r.op.takes(copySource) && r.Get("x-amz-tagging-directive") != "REPLACE":
	case r.op.body == formBody:
		f.decode([]byte(text), &doc)
	default:
		tags, err := backend.ParseObjectTags(text)
		f.err = cmp.Or(f.err, err)
		return tags
	}
	tags := map[string]string{}
	for _, tag := range doc.Tags {
		tags[tag.Key] = tag.Value
	}
	return tags
}

func (f *facts) decode(doc []byte, into any) {
	if err := xml.Unmarshal(doc, into); err != nil {
		f.err = invalid("MalformedXML", "The document is not valid XML: %v.", err)
	}
}

// option returns the value of a header, given its lowercase name. For a form upload, it returns the equivalent field
// and never the header, which the form's signature does not cover.
func (r *request) option(name string) string {
	if r.op.body != formBody {
		return r.Get(name)
	}
	fields := r.fields()
	if name == "x-amz-acl" || name == "x-amz-tagging" {
		return cmp.Or(fields[strings.TrimPrefix(name, "x-amz-")], fields[name])
	}
	return fields[name]
}
