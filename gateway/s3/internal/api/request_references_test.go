package api

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"strings"
	"testing"
	"unicode/utf8"
)

func testReferences(w *wire) {
	const key, shown = "a%03/b%1F%EF%BF%BF%26", "a&#x3;/b&#x1f;&#xffff;&amp;"
	says := func(result, line string, parts ...string) {
		w.Helper()
		body := w.want(result, line, "").body
		w.has(body, parts...)
		if strings.Contains(body, "\uFFFD") {
			w.Errorf("%s: the reply has U+FFFD: %s", line, body)
		}
	}
	w.want("200", "PUT /"+key, "data")
	says("200", "GET /?max-keys=1&marker=%01", "<Key>"+shown+"<", "<NextMarker>"+shown+"<", "<Marker>&#x1;<")
	says("200", "GET /?list-type=2&prefix=a%03&start-after=%02", "<Key>"+shown+"<", "<Prefix>a&#x3;<", "<StartAfter>&#x2;<")
	says("200", "GET /?list-type=2&delimiter=%1F", "<Prefix>a&#x3;/b&#x1f;<", "<Delimiter>&#x1f;<")
	says("200", "GET /?versions&max-keys=1", "<Key>"+shown+"<", "<NextKeyMarker>"+shown+"<", "<LastModified>2")
	says("200", "GET /?list-type=2&encoding-type=url", "<Key>"+key+"<")
	says("NoSuchUpload", "GET /k?uploadId=missing%04", "<UploadId>missing&#x4;<", "<RequestId>")

	// A strict parser must be able to read the replies that start and complete an upload.
	strict := func(root, body string) string {
		w.Helper()
		var doc struct {
			XMLName xml.Name
			Key     *string
		}
		if err := xml.Unmarshal([]byte(body), &doc); err != nil || doc.XMLName.Local != root || doc.Key != nil {
			w.Errorf("got %v for %s", err, body)
		}
		return body
	}
	begun := strict("InitiateMultipartUploadResult", w.want("200", "POST /"+key+"?uploads", "").body)
	upload := "/" + key + "?uploadId=" + w.element(begun, "UploadId")
	w.want("200", "PUT "+upload+"&partNumber=1", "part")
	says("200", "GET /?uploads&key-marker=%01", "<Key>"+shown+"<", "<KeyMarker>&#x1;<")
	says("200", "GET "+upload, "<Key>"+shown+"<")
	etag := w.element(w.send("GET "+upload, "").body, "ETag")
	parts := "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag + "</ETag></Part></CompleteMultipartUpload>"
	strict("CompleteMultipartUploadResult", w.want("200", "POST "+upload, parts).body)

	// Neither a key nor an object's data may be taken for a placeholder.
	w.want("200", "PUT /z%EF%BF%BDx3%3B%03", "\uFFFDx3;")
	w.has(w.want("200", "GET /?prefix=z", "").body, "<Key>z\uFFFDx3;&#x3;<")
	w.has(w.want("200", "GET /z%EF%BF%BDx3%3B%03", "").body, "\uFFFDx3;")
}

func testReferencesInDeletes(w *wire) {
	remove := func(result, key string) string {
		w.Helper()
		doc := "<Delete><Object><Key>" + key + "</Key></Object></Delete>"
		sum := md5.Sum([]byte(doc))
		return w.want(result, "POST /?delete", doc, "Content-MD5: "+base64.StdEncoding.EncodeToString(sum[:])).body
	}
	w.want("200", "PUT /%EF%BF%BD", "bystander")
	for _, test := range []struct{ path, written, shown string }{
		{"%03", "&#x3;", "&#x3;"},
		{"%1B", "&#27;", "&#x1b;"},
		{"%03", "\x03", "&#x3;"},
		{"%03", "<![CDATA[\x03]]>", "&#x3;"},
		{"%26%23x3%3B", "<![CDATA[&#x3;]]>", "&amp;#x3;"},
		{"%03", "<!-- <![CDATA[ -->&#x03;", "&#x3;"},
		{"%EF%BF%BDx3%3B", "\uFFFDx3;", "\uFFFDx3;"},
		{"%EF%BF%BDx3%3B", "&#xFFFD;x3;", "\uFFFDx3;"},
	} {
		w.want("200", "PUT /"+test.path, "data")
		w.has(remove("200", test.written), "<Deleted><Key>"+test.shown+"<")
		w.want("NoSuchKey", "GET /"+test.path, "")
	}
	remove("MalformedXML", "\xff")
	w.want("200", "GET /%EF%BF%BD", "")
}

// FuzzReferences checks that a key which a client copies from a reply into a DeleteObjects request is still the same.
func FuzzReferences(f *testing.F) {
	for _, key := range []string{"a\x03", "\uFFFDx3;", "&#x3;\r\n", "<![CDATA[\x00\uFFFE"} {
		f.Add(key)
	}
	f.Fuzz(func(t *testing.T, key string) {
		if key == "" || !utf8.ValidString(key) {
			t.Skip()
		}
		var shown strings.Builder
		if err := xml.EscapeText(&shown, []byte(withPlaceholders(key))); err != nil {
			t.Fatal(err)
		}
		doc := "<Delete><Object><Key>" + toReferences.Replace(shown.String()) + "</Key></Object></Delete>"
		objects, _, err := parseDeletes([]byte(doc))
		if err != nil || *objects[0].Key != key {
			t.Fatalf("%q: got %v, %v", doc, objects, err)
		}
	})
}
