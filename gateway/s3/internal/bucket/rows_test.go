package bucket

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"zeph/gateway/s3/internal/index"
)

// TestPlaces checks that the sort keys returned by the place function order the newest version first, whether that
// version has an ID or is the null version.
func TestPlaces(t *testing.T) {
	at := time.Date(2026, 12, 21, 1, 2, 3, 4, time.UTC)
	places := []string{
		(&Object{Version: newVersion(at.Add(3))}).place(),
		(&Object{Modified: at.Add(2)}).place(),
		(&Object{Version: newVersion(at.Add(1))}).place(),
		(&Object{Modified: at}).place(),
	}
	if !slices.IsSorted(places) {
		t.Errorf("the places are not in order: %q", places)
	}
	if ids := []string{newUploadID(at), newUploadID(at.Add(1))}; !slices.IsSorted(ids) {
		t.Errorf("the IDs of uploads are not in order: %q", ids)
	}
}

// TestPlaceStays checks that a null version keeps its sort key (its place) when its index entry is read back.
func TestPlaceStays(t *testing.T) {
	o := Object{Modified: time.Now()}
	value, err := json.Marshal(o)
	if err != nil {
		t.Fatal(err)
	}
	again, err := parseObject(index.Row{Kind: kindCurrent, Key: "a", Value: value})
	if err != nil || again.place() != o.place() || !again.Latest || again.Key != "a" {
		t.Errorf("place %q became %q, %v", o.place(), again.place(), err)
	}
}
