package deployment

import (
	"bytes"
	"strings"
	"testing"

	"zeph/internal/fault"
	"zeph/internal/lab/deployment/engine"
)

func TestBridgeRules(t *testing.T) {
	at := func(daemon, public, cluster string) Container {
		c := Container{Daemon: daemon}
		c.NetworkSettings.Networks = map[string]engine.Endpoint{"p_public": {IPAddress: public}, "p_cluster": {IPAddress: cluster}}
		return c
	}
	all := []Container{at("mon.a", "1.1", ""), at("osd.0", "1.2", "2.2"), at("osd.1", "1.3", "2.3"), at("osd.2", "", ""), at("", "1.9", "")}
	for _, tt := range []struct {
		f    fault.Fault
		want string
	}{
		{fault.Fault{Side: []string{"osd.0"}}, "1.2>0.0.0.0/0 0.0.0.0/0>1.2 2.2>0.0.0.0/0 0.0.0.0/0>2.2"},
		{fault.Fault{Side: []string{"osd.0"}, From: []string{"osd.1", "mon.a", "osd.2"}, Way: "out"}, "1.2>1.3 1.2>1.1 2.2>2.3"},
		{fault.Fault{Side: []string{"mon.a"}, From: []string{"osd.0", "clients"}, Way: "in"}, "1.2>1.1 1.9>1.1"},
		{fault.Fault{Side: []string{"osd.2"}}, ""},
	} {
		var got []string
		for _, r := range bridgeRules(tt.f, all) {
			r = strings.TrimPrefix(r, "-p tcp -s ")
			got = append(got, strings.Replace(r, " -d ", ">", 1))
		}
		if s := strings.Join(got, " "); s != tt.want {
			t.Errorf("%v: %s, want %s", tt.f, s, tt.want)
		}
	}
}

func FuzzParseIdentity(f *testing.F) {
	f.Add([]byte("zeph-store\nformat 2\nosd 3\nuuid 6f1d\n"))
	f.Add([]byte("zeph-mon\nname a\nstore\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		id := parseIdentity(text)
		if (id.Name == "") != (id.Store == "") || !bytes.Contains(text, []byte(id.Store)) {
			t.Errorf("%+v", id)
		}
	})
}
