package main

import (
	"encoding/json"
	"runtime/debug"
	"strings"
	"time"
)

// These types follow CycloneDX 1.5, a format for software bills of materials.
type (
	bom struct {
		Format       string          `json:"bomFormat"`
		SpecVersion  string          `json:"specVersion"`
		Version      int             `json:"version"`
		Metadata     bomMetadata     `json:"metadata"`
		Components   []bomComponent  `json:"components"`
		Dependencies []bomDependency `json:"dependencies"`
	}
	bomMetadata struct {
		Timestamp string       `json:"timestamp"`
		Component bomComponent `json:"component"`
	}
	bomComponent struct {
		Type       string        `json:"type"`
		Ref        string        `json:"bom-ref"`
		Name       string        `json:"name"`
		Version    string        `json:"version"`
		Licenses   []bomLicense  `json:"licenses,omitempty"`
		PURL       string        `json:"purl"`
		Properties []bomProperty `json:"properties,omitempty"`
	}
	bomLicense struct {
		License struct {
			ID string `json:"id"`
		} `json:"license"`
	}
	bomProperty struct {
		Name  string `json:"name"`
		Value string `json:"value"`
	}
	bomDependency struct {
		Ref       string   `json:"ref"`
		DependsOn []string `json:"dependsOn"`
	}
)

// bill returns the software bill of materials in CycloneDX format, listing all modules in the release's binaries.
func (r *release) bill(modules []debug.Module) ([]byte, error) {
	self := component("application", debug.Module{Path: "zeph", Version: "v" + r.version})
	self.Licenses = make([]bomLicense, 1)
	self.Licenses[0].License.ID = "Apache-2.0"
	self.Properties = []bomProperty{{"git:revision", r.revision}}
	list := bom{Format: "CycloneDX", SpecVersion: "1.5", Version: 1, Metadata: bomMetadata{r.at.UTC().Format(time.RFC3339), self}}
	uses := bomDependency{Ref: self.Ref}
	for _, m := range modules {
		c := component("library", m)
		if m.Sum != "" {
			c.Properties = []bomProperty{{"go:sum", m.Sum}}
		}
		list.Components = append(list.Components, c)
		uses.DependsOn = append(uses.DependsOn, c.Ref)
	}
	list.Dependencies = []bomDependency{uses}
	text, err := json.MarshalIndent(list, "", "  ")
	return append(text, '\n'), err
}

func component(kind string, m debug.Module) bomComponent {
	url := "pkg:golang/" + m.Path + "@" + strings.ReplaceAll(m.Version, "+", "%2B")
	return bomComponent{Type: kind, Ref: url, Name: m.Path, Version: m.Version, PURL: url}
}
