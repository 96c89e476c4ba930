package api

import (
	"encoding/xml"
	"strings"
	"testing"
)

var filterSchema = schema{"Filter": {"Prefix": nil, "Tag*": tagSchema}}

var filterDocuments = map[string]bool{ // filterDocuments maps each XML document to whether it is valid.
	"<Filter/>": true,
	"\ufeff<?xml version='1.0'?>\r\n<!-- a --><Filter xmlns='urn:s3'>\n <Prefix><![CDATA[<]]></Prefix><Tag/><Tag/></Filter>\n": true,

	"":                                    false,
	"<filter/>":                           false,
	"<Filter/><Filter/>":                  false,
	"<Filter/>rest":                       false,
	"<Filter>":                            false,
	"<Filter><Prefix/>":                   false,
	"<Filter>logs/</Filter>":              false,
	"<Filter Prefix='logs/'/>":            false,
	"<Filter><prefix/></Filter>":          false,
	"<Filter><Prefix/><Prefix/></Filter>": false,
	"<Filter><Prefix><Value>logs/</Value></Prefix></Filter>": false,
	"<Filter><Tag><Key/><Key/></Tag></Filter>":               false,
	strings.Repeat("<Filter>", 10000):                        false,
}

func TestSchema(t *testing.T) {
	for doc, valid := range filterDocuments {
		if err := filterSchema.check([]byte(doc)); (err == nil) != valid {
			t.Errorf("%.100q: got %v", doc, err)
		}
	}
}

// FuzzSchema checks that a document that passes validation contains nothing that encoding/xml would ignore.
func FuzzSchema(f *testing.F) {
	for doc := range filterDocuments {
		f.Add([]byte(doc))
	}
	f.Fuzz(func(t *testing.T, doc []byte) {
		if filterSchema.check(doc) != nil {
			return
		}
		var parsed struct {
			Prefix  []string
			Tag     []ruleTag
			Skipped []struct{} `xml:",any"`
		}
		if err := xml.Unmarshal(doc, &parsed); err != nil || len(parsed.Prefix) > 1 || len(parsed.Skipped) > 0 {
			t.Errorf("%q passes, and is parsed as %+v, %v", doc, parsed, err)
		}
	})
}
