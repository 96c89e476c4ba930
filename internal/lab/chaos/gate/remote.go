package gate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path"
	"slices"
	"sync"
	"time"

	"zeph/internal/lab/chaos/engine"
	"zeph/internal/net/cutgate"
)

// Remote is the Rules of a Compose project. It keeps its helper running, because starting one for each change would
// postpone faults by a noticeable part of the time that the cluster takes to detect them.
type Remote struct {
	project string

	mu      sync.Mutex
	helper  *engine.Session // nil until the first call, and after a failure
	replies *json.Decoder
	service string // where the helper runs
}

// NewRemote returns the Rules of a Compose project. The caller must call Close.
func NewRemote(project string) *Remote { return &Remote{project: project} }

// callTimeout limits a request, including the start of the helper.
const callTimeout = 30 * time.Second

// exitUsage is the exit code of a zeph that does not have the helper's command.
const exitUsage = 2

// List implements Rules.
func (r *Remote) List() ([]cutgate.Fault, error) {
	result, err := r.call(request{Do: "list"})
	return result.Faults, err
}

// Start implements Rules.
func (r *Remote) Start(faults []cutgate.Fault, duration time.Duration) error {
	_, err := r.call(request{Do: "start", Faults: faults, Duration: duration})
	return err
}

// Renew implements Rules.
func (r *Remote) Renew(faults []cutgate.Fault, lease time.Duration) error {
	_, err := r.call(request{Do: "renew", Faults: faults, Duration: lease})
	return err
}

// End implements Rules.
func (r *Remote) End(faults []cutgate.Fault) error {
	_, err := r.call(request{Do: "end", Faults: faults})
	return err
}

// Clear implements Rules.
func (r *Remote) Clear() error {
	_, err := r.call(request{Do: "clear"})
	return err
}

// CheckRelease returns an error if the helper is too old for anything but the partitions and delays of a run.
func (r *Remote) CheckRelease() error {
	result, err := r.call(request{Do: "ungated"})
	if err == nil && result.Version < version {
		return fmt.Errorf("the image of Compose project %s is older than this zeph; %s", r.project, UpdateCompose)
	}
	return err
}

// Ungated implements Rules.
func (r *Remote) Ungated(daemons []string) ([]string, error) {
	result, err := r.call(request{Do: "ungated", Daemons: daemons})
	return result.Daemons, err
}

// Close stops the helper.
func (r *Remote) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.helper != nil {
		_ = r.helper.Close() // every request has had its reply
		r.helper = nil
	}
}

func (r *Remote) call(req request) (reply, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	isReused := r.helper != nil
	result, err := r.exchange(req)
	if err != nil && isReused { // the helper's container may have been restarted, and every request can be repeated
		result, err = r.exchange(req)
	}
	switch {
	case err != nil:
	case result.IsCorrupt:
		err = fmt.Errorf("the volume faults: %w", cutgate.ErrCorrupt)
	case result.Error != "":
		err = fmt.Errorf("service %s: %s", r.service, result.Error)
	}
	cutgate.Rebase(result.Faults, result.Now)
	return result, err
}

func (r *Remote) exchange(req request) (result reply, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if r.helper == nil {
		if err := r.startHelper(ctx); err != nil {
			return result, err
		}
	}
	defer context.AfterFunc(ctx, r.helper.Kill)()
	if err = json.NewEncoder(r.helper.Stdin).Encode(req); err == nil {
		err = r.replies.Decode(&result)
	}
	if err == nil {
		return result, nil
	}
	err = cmp.Or(r.helper.Close(), err)
	r.helper = nil
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitUsage {
		return result, fmt.Errorf("the image of Compose project %s has no gate for partitions and delays, "+
			"which needs release 0.12 or later; %s", r.project, UpdateCompose)
	}
	return result, fmt.Errorf("zeph chaos gate in service %s: %w", r.service, cmp.Or(ctx.Err(), err))
}

// startHelper starts the helper in a container that can write the rules.
func (r *Remote) startHelper(ctx context.Context) error {
	all, err := engine.List(ctx, "status=running", "label="+engine.ProjectLabel+"="+r.project)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all, func(c engine.Container) bool { return c.Env(cutgate.DirEnv) != "" }) {
		return fmt.Errorf("the containers of Compose project %s have no gate for partitions and delays, "+
			"which needs the docker-compose.yml of release 0.12 or later; %s", r.project, UpdateCompose)
	}
	writers := slices.DeleteFunc(all, func(c engine.Container) bool {
		return path.Base(c.Path) != "zeph" || !c.CanWrite(c.Env(cutgate.DirEnv))
	})
	if len(writers) == 0 {
		return fmt.Errorf("no running container of Compose project %s can write the list of faults; "+
			"to start one: docker compose up -d client", r.project)
	}
	// "client" sorts first. It has no profile, so every upgrade includes it.
	c := slices.MinFunc(writers, func(a, b engine.Container) int { return cmp.Compare(a.Service(), b.Service()) })
	if r.helper, err = engine.Exec(c.ID, "zeph", "chaos", "gate"); err != nil {
		return err
	}
	r.replies, r.service = json.NewDecoder(r.helper.Stdout), c.Service()
	return nil
}
