package mon

import (
	"bytes"
	"testing"
)

// TestSnapshotKeepsKeysAndChain checks that a state with an auth database survives a snapshot, and that the next audit
// record continues the hash chain, even after old log lines were trimmed.
func TestSnapshotKeepsKeysAndChain(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	do := func(words ...string) {
		t.Helper()
		if err := w.do(words); err != nil {
			t.Fatal(err)
		}
	}
	do("mons", "a", "keys=yes")
	do("lead", "a")
	do("cmd", "auth", "get-or-create", "name=client.app", "key=@client.app", "mon=allow~r", "osd=allow~rw")
	for n := range keptLines + 10 {
		do("cmd", "flag", []string{"set", "unset"}[n%2], "flag=noscrub")
	}
	a := w.mons["a"]
	before, err := Machine().Encode(a.state)
	if err != nil {
		t.Fatal(err)
	}
	st, err := Machine().Decode(before)
	if err != nil {
		t.Fatal(err)
	}
	if after, err := Machine().Encode(st); err != nil || !bytes.Equal(after, before) {
		t.Errorf("the second snapshot differs from the first one: %v", err)
	}
	if e := st.(*State).auth.entity("client.app"); e == nil || e.osd.String() != "allow rw" {
		t.Errorf("the entity: %+v", e)
	}
	for from := st.(*State).records.start + 1; from < st.(*State).records.end(); from++ {
		last, _ := st.(*State).lines.at(from - 1)
		line, _ := st.(*State).lines.at(from)
		record, _ := st.(*State).records.at(from)
		if r := (Record{Head: line.Head, JSON: record}); !r.Follows(last.Head) {
			t.Fatalf("line %d does not follow line %d", from, from-1)
		}
	}
	a.state = st
	do("cmd", "flag", "set", "flag=noout")
	newest, _ := a.state.(*State).lines.at(a.state.(*State).lines.end() - 1)
	original := w.archived[len(w.archived)-1]
	if !bytes.Equal(newest.Head, original.Head) || !original.Follows(w.archived[len(w.archived)-2].Head) {
		t.Error("the line after the snapshot does not continue the chain")
	}
}
