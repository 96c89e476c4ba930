package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// tuning is a list of Ceph's settings, as NAME=VALUE.
type tuning []string

var (
	// shortTimers are about as short as Zeph's defaults.
	shortTimers = tuning{
		"osd_heartbeat_grace=2", "osd_heartbeat_interval=1", "osd_mon_report_interval=1",
		"paxos_propose_interval=0.05", "paxos_min_wait=0.001",
	}
	highRecovery = tuning{"osd_mclock_profile=high_recovery_ops"}
	// fullSpeed is never measured. It finishes a move that has taken too long.
	fullSpeed = tuning{
		"osd_mclock_profile=high_recovery_ops", "osd_mclock_override_recovery_settings=true",
		"osd_max_backfills=32", "osd_recovery_max_active=128",
	}
)

// changesConf gives the pool and the hosts the same ids as in Zeph, so that the same PGs move. It also keeps Ceph from
// treating the OSD that fails in every turn as unreliable.
const changesConf = `[global]
mgr_pool = false
osd_crush_chooseleaf_type = 1
osd_crush_update_on_start = false
osd_class_update_on_start = false
mon_osd_adjust_heartbeat_grace = false
osd_max_markdown_count = 10000
`

// placeOSDs puts each OSD on its own host.
func (c *ceph) placeOSDs(ctx context.Context) error {
	for id := range c.size {
		err := c.run(ctx, nil, "ceph", "osd", "crush", "add", fmt.Sprint("osd.", id), "1", hostOf(id), "root=default")
		if err != nil {
			return err
		}
	}
	return c.run(ctx, nil, "ceph", "config", "set", "mgr", "mgr/balancer/active", "false", "--force")
}

func hostOf(osd int) string { return fmt.Sprint("host=h", osd) }

//go:embed admin.py
var adminScript string

// cephOperator operates Ceph through admin.py.
type cephOperator struct {
	*ceph
	admin    *exec.Cmd
	requests io.Writer
	replies  *json.Decoder
	tuned    tuning
}

func (c *ceph) operate(ctx context.Context) (operator, error) {
	admin := c.root.command(ctx, c.directory, debianPython, "-c", adminScript, c.path("ceph.conf"))
	admin.Stderr = os.Stderr
	requests, inErr := admin.StdinPipe()
	replies, outErr := admin.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	return &cephOperator{ceph: c, admin: admin, requests: requests, replies: json.NewDecoder(replies)}, admin.Start()
}

func (o *cephOperator) close() error {
	o.admin.Process.Kill()
	o.admin.Wait()
	return nil
}

type cephCommand map[string]any

// ask sends a command. If into is not nil, the reply is decoded into it.
func (o *cephOperator) ask(command cephCommand, into any) error {
	var reply struct {
		Code         int
		Output, Text string
	}
	if err := errors.Join(json.NewEncoder(o.requests).Encode(command), o.replies.Decode(&reply)); err != nil {
		return fmt.Errorf("%v: %w", command, err)
	}
	if reply.Code != 0 {
		return fmt.Errorf("%v: error %d: %s", command, reply.Code, reply.Text)
	}
	if into == nil {
		return nil
	}
	return json.Unmarshal([]byte(reply.Output), into)
}

// float returns n with a decimal point, without which Ceph rejects it as a weight.
func float(n int) json.Number { return json.Number(fmt.Sprint(n, ".0")) }

func (o *cephOperator) setWeight(_ context.Context, weight int) error {
	name := fmt.Sprint("osd.", lastOSD)
	return o.ask(cephCommand{"to": "mon", "prefix": "osd crush reweight", "name": name, "weight": float(weight)}, nil)
}

func (o *cephOperator) setAffinity(_ context.Context, affinity int) error {
	return o.ask(cephCommand{"to": "mon", "prefix": "osd primary-affinity", "id": lastOSD, "weight": float(affinity)}, nil)
}

func (o *cephOperator) tune(ctx context.Context, t tuning) (err error) {
	for _, setting := range slices.Backward(o.tuned) {
		name, _, _ := strings.Cut(setting, "=")
		err = errors.Join(err, o.ask(cephCommand{"to": "mon", "prefix": "config rm", "who": "global", "name": name}, nil))
	}
	o.tuned = t
	for _, setting := range t {
		name, value, _ := strings.Cut(setting, "=")
		set := cephCommand{"to": "mon", "prefix": "config set", "who": "global", "name": name, "value": value}
		err = errors.Join(err, o.ask(set, nil))
	}
	if err != nil || slices.Equal(t, fullSpeed) {
		return err
	}
	return poll(ctx, "Ceph has its default limit on backfills", time.Second, func() (bool, error) {
		var config map[string]string
		err := o.ask(cephCommand{"to": 0, "prefix": "config get", "var": "osd_max_backfills"}, &config)
		return config["osd_max_backfills"] == "1", err
	})
}

func (o *cephOperator) revive(ctx context.Context) error {
	o.reapLast()
	return o.startLast(ctx)
}

func (o *cephOperator) osdsUp(context.Context) (int, error) {
	var s cephStatus
	err := o.ask(cephCommand{"to": "mon", "prefix": "osd stat"}, &s.OSDs)
	return s.OSDs.Up, err
}

func (o *cephOperator) pgsOn(_ context.Context, osd int) (int, error) {
	var status struct {
		PGs int `json:"num_pgs"`
	}
	err := o.ask(cephCommand{"to": osd, "prefix": "status"}, &status)
	return status.PGs, err
}

func (o *cephOperator) list() (list cephPGs, err error) {
	err = o.ask(cephCommand{"to": "mgr", "prefix": "pg ls"}, &list)
	return list, err
}

func (o *cephOperator) placement(context.Context) (placement, error) {
	list, err := o.list()
	p := placement{}
	for _, pg := range list.PGs {
		p[pg.ID] = pg.placedPG
	}
	return p, err
}

func (o *cephOperator) intervalsOf(osd int) ([]time.Time, error) {
	return logTimes(filepath.Join(o.directory, fmt.Sprintf("osd.%d.log", osd)), cephTime, "start_peering_interval")
}

func (o *cephOperator) settledAt(context.Context) (time.Time, error) {
	list, err := o.list()
	if err != nil {
		return time.Time{}, err
	}
	return list.lastChange()
}
