package deployment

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

	"zeph/internal/fault"
	"zeph/internal/lab/deployment/engine"
)

// Remote is the List of a Compose project. It keeps its helper running, because starting one for each change would
// postpone faults by a noticeable part of the time that the cluster takes to detect them.
type Remote struct {
	project string

	mu      sync.Mutex
	helper  *engine.Session // nil until the first call, and after a failure
	replies *json.Decoder
	service string // where the helper runs
}

// callTimeout limits a request, including the start of the helper.
const callTimeout = 30 * time.Second

// exitUsage is the exit code of a zeph that does not have the helper's command.
const exitUsage = 2

// List implements List.
func (r *Remote) List() ([]fault.Fault, error) {
	result, err := r.call(request{Do: "list"})
	return result.Faults, err
}

// Start implements List.
func (r *Remote) Start(faults []fault.Fault, duration time.Duration) error {
	_, err := r.call(request{Do: "start", Faults: faults, Duration: duration})
	return err
}

// Renew implements List.
func (r *Remote) Renew(faults []fault.Fault, lease time.Duration) error {
	_, err := r.call(request{Do: "renew", Faults: faults, Duration: lease})
	return err
}

// End implements List.
func (r *Remote) End(faults []fault.Fault) error {
	_, err := r.call(request{Do: "end", Faults: faults})
	return err
}

// Clear implements List.
func (r *Remote) Clear() error {
	_, err := r.call(request{Do: "clear"})
	return err
}

// Ungated implements List.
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
	case result.Version < leastVersion(req):
		err = fmt.Errorf("the image of Compose project %s is older than this zeph; %s", r.project, updateCompose)
	case result.IsCorrupt:
		err = fmt.Errorf("the volume faults: %w", fault.ErrCorrupt)
	case result.Error != "":
		err = fmt.Errorf("service %s: %s", r.service, result.Error)
	}
	fault.Rebase(result.Faults, result.Now)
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
			"which needs release 0.14 or later; %s", r.project, updateCompose)
	}
	return result, fmt.Errorf("zeph chaos gate in service %s: %w", r.service, cmp.Or(ctx.Err(), err))
}

// startHelper starts the helper in a container that can write the rules.
func (r *Remote) startHelper(ctx context.Context) error {
	all, err := engine.List(ctx, "status=running", "label="+engine.ProjectLabel+"="+r.project)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all, func(c engine.Container) bool { return c.Env(fault.DirEnv) != "" }) {
		return fmt.Errorf("the containers of Compose project %s have no gate for partitions and delays, "+
			"which needs the docker-compose.yml of release 0.14 or later; %s", r.project, updateCompose)
	}
	writers := slices.DeleteFunc(all, func(c engine.Container) bool {
		return path.Base(c.Path) != "zeph" || !c.CanWrite(c.Env(fault.DirEnv))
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
