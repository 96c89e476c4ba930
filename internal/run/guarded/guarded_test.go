package guarded

import (
	"context"
	"strings"
	"testing"

	"zeph/internal/net/auth"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// rehearsal turns every guarded command into a dry run.
type rehearsal struct{ *client.Client }

func (r rehearsal) MonCommand(ctx context.Context, name string, args client.Args) (*client.Answer, error) {
	if Covers(name) {
		args = with(args, "dry_run")
	}
	return r.Client.MonCommand(ctx, name, args)
}

// parse splits a line such as "osd out: ids=1,2". A tilde stands for a space.
func parse(line string) (string, client.Args) {
	name, rest, _ := strings.Cut(line, ": ")
	args := client.Args{}
	for word := range strings.FieldsSeq(rest) {
		key, value, _ := strings.Cut(word, "=")
		args[key] = strings.ReplaceAll(value, "~", " ")
	}
	return name, args
}

// TestVerdicts checks which commands the leader rejects under the guard, and how the operator overrides that.
func TestVerdicts(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "starts a cluster")
	c := zephtest.Start(t, 2, 4, zephtest.Auth())
	c.Pool("demo")
	const oneCopy, noRoom, lockout = "only one copy", "room for only", "is the last administrator"
	for _, step := range []struct {
		line string
		want string // part of the error; empty if the command is accepted, and "do" to execute it
	}{
		{"pool set: name=demo key=size value=2", ""},
		{"pool set: name=demo key=size value=01", oneCopy},
		{"pool set: name=demo size=1", oneCopy},
		{"pool set: name=demo size=1 yes=true", ""},
		{"pool set: name=demo key=min_size value=1", ""},
		{"pool set: name=demo key=nodelete value=true", ""},
		{"pool set: name=absent size=1", "does not exist"},
		{"pool create: name=scratch size=1", ""},
		{"crush rule create-replicated: name=one root=h0 type=osd", "do"},
		{"pool set: name=demo key=crush_rule value=one", noRoom},
		{"osd out: ids=0,1", ""},
		{"osd out: ids=0,1,2", noRoom},
		{"osd out: ids=0,1,2 yes=true", ""},
		{"osd drain: ids=0,1,2", noRoom},
		{"osd reweight: id=0,1,2 weight=0", noRoom},
		{"osd reweight: id=0,1,2 weight=0.5", ""},
		{"crush weight: name=default weight=0", noRoom},
		{"crush weight: name=default weight=0 yes=true", ""},

		{"crush set-device-class: class=fast ids=0,1", "do"},
		{"crush rule create-replicated: name=fast root=default type=host class=fast", "do"},
		{"pool set: name=demo size=2 rule=fast", "do"},
		{"crush rm-device-class: ids=1", noRoom},
		{"crush move: name=osd.1 location=host=h0", noRoom},
		{"crush add: name=osd.1 weight=1 location=host=h0", noRoom},

		{"auth rm: name=client.admin yes=true", lockout},
		{"auth rm: name=client.admin yes=true force=true", ""},
		{"auth caps: name=client.admin mon=allow~rw", lockout},
		{"auth caps: name=client.admin mon=allow~rwx", ""},
		{"auth get-or-create: name=client.sso mon=allow~* no_key=true", "do"},
		{"auth rm: name=client.admin yes=true", lockout}, // no user can log in as client.sso yet
		{"auth get-or-create: name=client.bob mon=allow~* key=" + auth.NewKey().Text(), "do"},
		{"auth rm: name=client.admin yes=true", ""},
	} {
		name, args := parse(step.line)
		if step.want == "do" {
			c.Command(nil, name, args)
			continue
		}
		_, err := Operator(t.Context(), rehearsal{c.Client()}, name, args)
		if (err == nil) != (step.want == "") || err != nil && !strings.Contains(err.Error(), step.want) {
			t.Errorf("%s: got %v, want %q", step.line, err, step.want)
		}
	}
	answer, err := Operator(t.Context(), c.Client(), "mon ok-to-stop", client.Args{"name": "b"})
	if err != nil || !strings.Contains(string(answer.JSON), "no quorum") {
		t.Errorf("mon ok-to-stop: %v, %v", answer, err)
	}
}
