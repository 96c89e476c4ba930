package scenario

import (
	"reflect"
	"testing"
)

// TestFormat checks that Parse reads back what Format writes, both for a scenario that uses every key and for the
// bundled scenarios.
func TestFormat(t *testing.T) {
	t.Parallel()
	files := map[string]string{"whole": whole, "plain": "name: \"null\"\nabout: \"a: b, # c\"\n",
		"one pool": "cluster: {pools: [{name: \"true\", pg_num: 4}]}\n", "pools": "cluster: {pools: [{name: \"1e3\"}, {name: \"010\"}, {name: ~x}]}\n",
	}
	for _, name := range Shipped() {
		text, err := Text(name)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(text)
	}
	for name, text := range files {
		s, err := Parse(name, []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		again, err := Parse(name, s.Format())
		if err != nil {
			t.Errorf("%v", err)
			continue
		}
		for i := range s.Steps {
			s.Steps[i].Line, again.Steps[i].Line = 0, 0
		}
		if !reflect.DeepEqual(s, again) {
			t.Errorf("%s: Format wrote:\n%s\ngot  %+v\nwant %+v", name, s.Format(), again, s)
		}
	}
	s, err := Parse("x", []byte("name: x\ncluster: {osds: 6}\nseconds: 9\nsteps:\n  - {at: 4.001s, do: kill, osd: [1, 2]}\n"))
	if err != nil {
		t.Fatal(err)
	}
	want := "name: x\ncluster: {osds: 6}\nworkload: {writers: 2, readers: 2}\nseconds: 9\nsteps:\n  - {at: 4.001s, do: kill, osd: [1, 2]}\n"
	if got := string(s.Format()); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
