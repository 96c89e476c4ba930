package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// problem is an error in one part of a scenario.
type problem struct {
	path string // path of the key, such as steps[2].do
	text string
}

// Validate checks a scenario after Fill. The error lists every problem.
func (s *Scenario) Validate() error {
	var errs []error
	for _, p := range s.problems(&checker{}) {
		errs = append(errs, errors.New(p.text))
	}
	return errors.Join(errs...)
}

// Validate checks a single step without reference to a cluster, so it does not check that the daemons or PGs it names
// exist.
func (s *Step) Validate() error {
	verb := VerbNamed(s.Do)
	if verb == nil {
		return unknownWord("verb", s.Do, VerbNames())
	}
	c := &checker{anyCluster: true}
	of := &Scenario{}
	of.checkKeys(c, "", s, verb)
	of.checkValues(c, "", s)
	var errs []error
	for _, p := range c.problems {
		errs = append(errs, errors.New(p.text))
	}
	return errors.Join(errs...)
}

// checker collects problems.
type checker struct {
	problems   []problem
	anyCluster bool // the cluster is unknown, so assume that everything exists
	anyDaemons bool // like anyCluster, but only for daemons, hosts and racks
	isStored   bool // see ParseStored
}

// exists records a problem if ok, the result of an existence check, is false. It records nothing if the cluster is
// unknown.
func (c *checker) exists(ok bool, path, format string, args ...any) {
	c.want(ok || c.anyCluster, path, format, args...)
}

// hasDaemons is like exists, for a daemon, host or rack.
func (c *checker) hasDaemons(ok bool, path, format string, args ...any) {
	c.exists(ok || c.anyDaemons, path, format, args...)
}

// want records a problem unless ok is true.
func (c *checker) want(ok bool, path, format string, args ...any) {
	if !ok {
		c.problems = append(c.problems, problem{path, fmt.Sprintf(format, args...)})
	}
}

// problems returns everything that is wrong with the scenario.
func (s *Scenario) problems(c *checker) []problem {
	c.want(s.Name == "" || strings.Trim(s.Name, "abcdefghijklmnopqrstuvwxyz0123456789-") == "" || strings.HasPrefix(s.Name, "seed "), "name", "name %q: expected lowercase letters, digits and dashes", s.Name)
	c.want(s.Mons >= 1 && s.Mons%2 == 1 && s.Mons <= 9, "cluster.mons", "%d monitors: expected an odd number up to 9", s.Mons)
	c.want(s.OSDs >= 1, "cluster.osds", "%d osds: expected at least one", s.OSDs)
	c.want(s.Hosts >= 1 && s.Hosts <= s.OSDs, "cluster.hosts", "%d hosts: expected 1 to %d, the number of osds", s.Hosts, s.OSDs)
	c.want(s.Racks >= 0 && s.Racks <= s.Hosts, "cluster.racks", "%d racks: expected 0 to %d, the number of hosts", s.Racks, s.Hosts)
	s.checkTopology(c)
	s.checkZones(c)
	s.checkSettings(c)
	s.checkMap(c)
	c.anyCluster = c.anyCluster || s.hasUnreadMap()
	if s.Map == nil { // otherwise the map's rules have been checked against its OSDs
		s.checkPools(c)
	}
	c.want(validLease(s.Lease), "cluster.read_lease_interval", "%s", leaseProblem(s.Lease))
	if s.ElectionTimeout != 0 {
		err := mon.CheckElectionTimeout(s.ElectionTimeout)
		c.want(err == nil, "cluster.election_timeout", "%v", err)
	}
	c.want(s.Seconds >= 0, "seconds", "%d seconds: expected zero or more", s.Seconds)
	c.want(s.Heal >= 0, "heal", "%d seconds: expected zero or more", s.Heal)
	validPace := s.Pace == 0 || (s.Pace > 0 && s.Swarm)
	c.want(validPace, "pace", "pace %v: expected a duration above zero, and swarm: true", s.Pace)
	c.want(s.BalancerInterval == 0 || s.BalancerInterval >= 100*time.Millisecond, "settings.balancer_interval",
		"balancer_interval %v: expected at least 100ms", s.BalancerInterval)
	c.want(s.MinHealthy == 0 || s.MinHealthy >= 1_00, "settings.osd_heartbeat_min_healthy_ratio",
		"osd_heartbeat_min_healthy_ratio %v: expected at least 1 %%, such as 90 %%", s.MinHealthy)
	s.checkWorkloads(c)
	validEnd := slices.Contains(Ends, s.End) || (s.End == "" && s.IsExperiment())
	c.want(validEnd, "end", "end %q: expected one of %v", s.End, Ends)
	for i, f := range s.Faults {
		path := fmt.Sprintf("faults[%d]", i)
		s.checkKind(c, path+".kind", f.Kind)
		c.want(f.Every > 0, path+".every", "fault %s: every %v: expected a duration above zero", f.Kind, f.Every)
	}
	s.checkExperiment(c)
	s.checkSteps(c)
	for i := range s.Expect {
		if e := &s.Expect[i]; e.Kind == HealthSays {
			s.checkCondition(c, fmt.Sprintf("expect[%d]", i), &e.While)
		}
	}
	return c.problems
}

// checkPools validates the pools. Each pool needs at least as many failure domains, such as hosts, as it has replicas.
func (s *Scenario) checkPools(c *checker) {
	for i, p := range s.AllPools() {
		at := func(key string) string {
			if len(s.Pools) == 0 {
				return "cluster." + key
			}
			return fmt.Sprintf("cluster.pools[%d].%s", i, key)
		}
		room, places := s.Hosts, "hosts"
		switch p.Domain {
		case "host":
			if p.PerHost > 1 {
				room, places = s.Hosts*p.PerHost, "hosts times per_host"
			}
		case "osd":
			room, places = s.OSDs, "osds"
		case "rack":
			room, places = s.Racks, "racks"
		case "zone":
			room, places = s.Zones*max(1, p.PerZone), "zones times per_zone"
		default:
			c.want(false, at("failure_domain"), "failure_domain %q: expected host, rack, zone or osd", p.Domain)
		}
		if room == 0 && (p.Domain == "rack" || p.Domain == "zone") {
			c.want(false, at("failure_domain"), "failure_domain %s: the cluster has no %[1]ss", p.Domain)
			room = p.Size
		}
		if p.PerZone != 0 {
			s.checkPerZone(c, at("per_zone"), &p)
		}
		if p.PerHost != 0 {
			s.checkPerHost(c, at("per_host"), &p)
		}
		c.want(p.Name != "" && !strings.ContainsAny(p.Name, "/ "), at("name"), "name %q: expected a name without spaces and slashes", p.Name)
		c.want(p.PGs >= 1, at("pg_num"), "%d pgs: expected at least one", p.PGs)
		c.want(p.Size >= 1 && p.Size <= room, at("size"), "size %d: expected 1 to %d, the number of %s", p.Size, room, places)
		c.want(p.MinSize >= 1 && p.MinSize <= p.Size, at("min_size"), "min_size %d: expected 1 to %d, the size", p.MinSize, p.Size)
		if p.K != 0 {
			p.checkCode(c, at(""))
		}
	}
}

// checkPerHost validates a pool that keeps several replicas or shards on each host.
func (s *Scenario) checkPerHost(c *checker, path string, p *Pool) {
	osds := make(map[int]int) // by host
	for id := range s.OSDs {
		osds[s.HostOf(id)]++
	}
	fewest := s.OSDs
	for _, n := range osds {
		fewest = min(fewest, n)
	}
	c.want(p.Domain == "host", path, "per_host: requires failure_domain: host")
	c.want(p.PerHost >= 1 && p.PerHost <= fewest, path,
		"per_host %d: expected 1 to %d, the number of OSDs in the smallest host", p.PerHost, fewest)
}

// checkCode validates the code of an erasure pool whose keys start with prefix.
func (p *Pool) checkCode(c *checker, prefix string) {
	c.want(Code{p.K, p.Size - p.K}.valid(), prefix+"k",
		"k %d, size %d: expected k of at least %d, and a size above k and at most %d",
		p.K, p.Size, osdmap.MinDataShards, osdmap.MaxShards)
	c.want(p.MinSize >= p.K, prefix+"min_size", "min_size %d: expected at least k, which is %d", p.MinSize, p.K)
}

// checkCreate checks the values of a create step.
func (s *Scenario) checkCreate(c *checker, path string, step *Step) {
	p := step.NewPool()
	taken := slices.ContainsFunc(s.poolsBefore(step), func(other Pool) bool { return other.Name == p.Name })
	c.exists(!taken, path+".pool", "pool %s already exists", p.Name)
	c.want(!strings.ContainsAny(p.Name, "/ "), path+".pool", "pool %q: expected a name without spaces and slashes", p.Name)
	c.want(p.PGs >= 0 && p.Size >= 0, path, "pg_num %d, size %d: expected at least 1 for both", p.PGs, p.Size)
	c.want(p.Size != 0, path+".do", "create: size is missing")
	c.want(p.Size <= 0 || (p.MinSize >= 0 && p.MinSize <= p.Size), path+".min_size",
		"min_size %d: expected 1 to %d, the size", p.MinSize, p.Size)
	if p.K == 0 {
		c.want(step.Domain == "", path+".failure_domain", "failure_domain: requires the key k")
		return
	}
	p.checkCode(c, path+".")
	hosts := make(map[int]bool) // those that steps add
	for i, id := 0, s.OSDs; i < len(s.Steps); i++ {
		for end := id + s.Steps[i].Count; id < end && len(hosts) < osdmap.MaxShards; id++ {
			if host := s.Steps[i].HostOf(id); host >= s.Hosts {
				hosts[host] = true
			}
		}
	}
	room, ok := map[string]int{
		"osd": s.OSDs + s.addedOSDs(), "host": s.Hosts + len(hosts), "rack": s.Racks, "zone": s.Zones,
	}[p.Domain]
	c.want(ok, path+".failure_domain", "failure_domain %q: expected host, rack, zone or osd", p.Domain)
	c.exists(!ok || p.Size <= room, path+".k", "pool %s needs %s, has %d", p.Name, units.CountText(p.Size, p.Domain), room)
}

// checkSteps checks the times, keys and values of all steps.
func (s *Scenario) checkSteps(c *checker) {
	at := time.Duration(0)
	for i := range s.Steps {
		step := &s.Steps[i]
		path := fmt.Sprintf("steps[%d]", i)
		if step.At > 0 {
			c.want(step.At >= at, path+".at", "at %v: a previous step is at %v, and steps are taken in their order", step.At, at)
			c.want(s.Seconds == 0 || step.At < time.Duration(s.Seconds)*time.Second, path+".at", "at %v: the faults end after %d s", step.At, s.Seconds)
			at = step.At
		}
		ways := 0
		for _, given := range []bool{step.At > 0, step.After > 0, step.When != nil} {
			if given {
				ways++
			}
		}
		c.want(ways <= 1, path, "at, after and when: expected only one of them")
		c.want(step.Within == 0 || step.When != nil, path+".within", "within: requires the key when")
		verb := VerbNamed(step.Do)
		if verb == nil {
			c.want(false, path+".do", "%v", unknownWord("verb", step.Do, VerbNames()))
			continue
		}
		s.checkKeys(c, path, step, verb)
		s.checkValues(c, path, step)
		for _, cond := range []struct {
			key string
			c   *Condition
		}{{"when", step.When}, {"until", step.Until}, {"that", step.That}} {
			if cond.c != nil {
				s.checkCondition(c, path+"."+cond.key, cond.c)
			}
		}
	}
}

// checkKeys checks that a step has all keys required by its verb, and no keys that the verb does not accept.
func (s *Scenario) checkKeys(c *checker, path string, step *Step, verb *Verb) {
	for _, k := range []struct {
		name  string
		given bool
	}{
		{"on", len(step.Selectors())+len(step.Host)+len(step.Rack) > 0},
		{"from", step.From != nil}, {"way", step.Way != ""}, {"by", step.By != 0}, {"to", step.To != ""},
		{"count", step.Count != 0}, {"power", step.Power}, {"pool", step.Pool != ""}, {"size", step.Size != 0}, {"min_size", step.Min != 0}, {"read_lease_interval", step.Lease != 0},
		{"object", step.Object != ""}, {"bytes", step.Bytes != 0}, {"k", step.K != 0}, {"failure_domain", step.Domain != ""},
		{"value", step.Value != ""}, {"loss", step.Loss != nil}, {"args", step.Args != nil},
		{"pg_num", step.PGs != 0}, {"flag", step.Flag != ""}, {"deep", step.Deep}, {"random", step.Random != ""}, {"that", step.That != nil},
	} {
		needs := slices.Contains(verb.Needs, k.name)
		c.want(k.given || !needs, path+".do", "%s: %s is missing", verb.Name, k.name)
		takes := needs || slices.Contains(verb.Takes, k.name) || (k.name == "on" && verb.On != nil)
		c.want(!k.given || takes, path+"."+k.name, "%s: this verb has no key %s", verb.Name, k.name)
	}
	addsToHost := verb.Name == "add" && len(step.Selectors()) > 0
	c.want(!step.NewHost || addsToHost, path+".do", "%s: new_host is only for an add step that names a host", verb.Name)
	c.want(step.For == 0 || verb.Undo != "", path+".for", "%s: it cannot be undone, so it has no key for", verb.Name)
	c.want(step.Until == nil || verb.Undo != "", path+".until", "%s: it cannot be undone, so it has no key until", verb.Name)
	c.want(step.Until == nil || step.For == 0, path+".until", "for and until: expected only one of them")
	checkOutcome(c, path, step, verb)
	if verb.On != nil {
		s.checkSelectors(c, path+".on", verb, step.Selectors(), verb.On)
	}
	s.checkSelectors(c, path+".from", verb, step.From, append(slices.Clone(onProcesses), Others))
}

// checkSelectors checks that each selector names something that exists and is a valid target for the verb.
func (s *Scenario) checkSelectors(c *checker, path string, verb *Verb, ts Selectors, may []SelectorKind) {
	for _, t := range ts {
		c.want(slices.Contains(may, t.Kind), path, "%s: this verb cannot act on %s", verb.Name, t)
		switch t.Kind {
		case OneOSD:
			c.hasDaemons(t.N < s.OSDs+s.addedOSDs(), path, "%s: the cluster has %s, numbered from osd.0", t,
				units.CountText(s.OSDs+s.addedOSDs(), "osd"))
		case OneMon:
			c.hasDaemons(len(t.Name) == 1 && int(t.Name[0]-'a') < s.Mons, path, "%s: the cluster has %s, named from mon.a", t,
				units.CountText(s.Mons, "monitor"))
		case Host:
			c.hasDaemons(verb.Name == "add" || s.hasHost(t.N), path, "%s: the cluster has %s, numbered from h0", t,
				units.CountText(s.Hosts, "host"))
		case Rack:
			c.hasDaemons(t.N < s.Racks, path, "%s: the cluster has %s", t, units.CountText(s.Racks, "rack"))
		case Zone:
			c.exists(t.N < s.Zones, path, "%s: the cluster has %s, numbered from z0", t, units.CountText(s.Zones, "zone"))
		case Primary, Replicas, Members, PG:
			s.checkPG(c, path, t.Name)
		}
	}
}

// addedOSDs returns the number of OSDs that steps add.
func (s *Scenario) addedOSDs() int {
	n := 0
	for i := range s.Steps {
		n += s.Steps[i].Count
	}
	return n
}

// hasHost reports whether host n exists from the start or is added by a step.
func (s *Scenario) hasHost(n int) bool {
	id := s.OSDs
	for i := range s.Steps {
		for range s.Steps[i].Count {
			if s.Steps[i].HostOf(id) == n {
				return true
			}
			id++
		}
	}
	return n < s.Hosts
}

// poolsBefore returns the pools that exist just before the given step, or after all steps if the step is nil.
func (s *Scenario) poolsBefore(step *Step) []Pool {
	pools := s.AllPools()
	for i := 0; i < len(s.Steps) && &s.Steps[i] != step; i++ {
		if made := &s.Steps[i]; made.Do == "create" {
			pools = append(pools, Pool{Name: made.Pool, PGs: made.PGs})
		}
	}
	return pools
}

// checkPG checks that a placement group exists.
func (s *Scenario) checkPG(c *checker, path, id string) {
	if s.Map != nil {
		s.checkPGOfMap(c, path, id)
		return
	}
	pool, seed, _ := strings.Cut(id, ".")
	n, _ := strconv.Atoi(pool)
	pg, _ := strconv.ParseUint(seed, 16, 32)
	pools := s.poolsBefore(nil)
	ok := n >= 1 && n <= len(pools) && pg < uint64(s.mostPGs(n-1, nil))
	c.exists(ok, path, "pg %s: the cluster has %s, numbered from 1; pool 1 has the placement groups 1.0 to 1.%x",
		id, units.CountText(len(pools), "pool"), s.mostPGs(0, nil)-1)
}

// FinalPGs returns the number of PGs in all pools after all steps.
func (s *Scenario) FinalPGs() int {
	n := 0
	for i := range s.AllPools() {
		n += s.mostPGs(i, nil)
	}
	return n
}

// UsesBalancer reports whether a step turns the balancer on or off.
func (s *Scenario) UsesBalancer() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Do == "balancer" })
}

// mostPGs returns the nth pool's pg_num just before the given step, or after all steps if the step is nil.
func (s *Scenario) mostPGs(n int, before *Step) int {
	pools := s.poolsBefore(before)
	most := pools[n].PGs
	for i := 0; i < len(s.Steps) && &s.Steps[i] != before; i++ {
		if cmp.Or(s.Steps[i].Pool, pools[0].Name) == pools[n].Name {
			most = max(most, s.Steps[i].PGs)
		}
	}
	return most
}

// checkValues checks the values of a step's keys.
func (s *Scenario) checkValues(c *checker, path string, step *Step) {
	if step.Random != "" {
		s.checkKind(c, path+".random", step.Random)
	}
	c.want(slices.Contains([]string{"", "both", "in", "out"}, step.Way), path+".way", "way %q: expected both, in or out", step.Way)
	for _, arg := range step.Args {
		c.want(strings.Index(arg, "=") > 0, path+".args", "args %q: expected NAME=VALUE", arg)
	}
	loss := step.LostShare()
	c.want(loss >= 0 && loss < 100_00, path+".loss", "loss %v: expected less than 100 %%; to lose every packet, use cut", loss)
	switch {
	case step.To == "":
	case step.Do == "fill":
		var p Percent
		if err := units.CheckShare(step.To); err != nil {
			c.want(false, path+".to", "to: %v", err)
		} else if err := p.UnmarshalText([]byte(step.To)); err != nil || p < 100 {
			c.want(false, path+".to", "to %q: expected a share of the disk from 1 %%, with at most two decimal places, such as 97 %%", step.To)
		}
	case step.Do == "balancer" || step.Do == "load":
		c.want(step.To == "on" || step.To == "off", path+".to", "to %q: expected on or off", step.To)
	case step.Do == "weight":
		_, err := crush.ParseWeight(step.To)
		c.want(err == nil, path+".to", "to: %v", err)
	case step.Do == "reweight":
		whole, part, _ := strings.Cut(step.To, ".")
		isOne := whole == "1" && strings.Trim(part, "0") == ""
		isFraction := whole == "0" && strings.Trim(part, "0123456789") == ""
		c.want(isOne || isFraction, path+".to", "to %q: expected a weight from 0 to 1", step.To)
	}
	if step.Flag != "" {
		_, err := osdmap.ParseFlag(step.Flag)
		c.want(err == nil, path+".flag", "%v", err)
	}
	if step.Do == "put" || step.Do == "get" {
		s.checkPut(c, path, step)
	}
	c.want(step.Count >= 0, path+".count", "count %d: expected at least 1", step.Count)
	if step.Do == "create" {
		s.checkCreate(c, path, step)
	}
	if step.Do == "pool" {
		c.want(step.Size == 0 || step.Min <= step.Size, path+".min_size", "min_size %d: expected 1 to %d, the size", step.Min, step.Size)
		names := []string{}
		for _, p := range s.poolsBefore(step) {
			names = append(names, p.Name)
		}
		if step.Pool != "" && !slices.Contains(names, step.Pool) && !c.anyCluster {
			c.want(false, path+".pool", "%v", unknownWord("pool", step.Pool, names))
		}
		c.want(step.Size+step.Min > 0 || step.PGs != 0 || step.Lease > 0, path+".do", "pool: expected size, min_size, pg_num or read_lease_interval")
		if i := slices.Index(names, cmp.Or(step.Pool, names[0])); i >= 0 && step.PGs != 0 {
			least := s.mostPGs(i, step)
			c.want(step.PGs >= least || (c.anyCluster && step.PGs > 0), path+".pg_num",
				"pg_num %d: expected at least %d, because PGs cannot be merged", step.PGs, least)
		}
		c.want(step.Lease == 0 || validLease(step.Lease), path+".read_lease_interval", "%s", leaseProblem(step.Lease))
	}
}

// checkCondition checks that a condition refers to things that exist.
func (s *Scenario) checkCondition(c *checker, path string, cond *Condition) {
	switch cond.Of {
	case "health":
		if cond.Is != "ok" && !slices.Contains(status.Codes, cond.Is) {
			c.want(false, path, "%v", unknownWord("health", cond.Is, status.Codes))
		}
	case "balancer":
		c.want(s.UsesBalancer(), path, "%s: no step turns the balancer on", cond)
	case "pg":
		s.checkPG(c, path, cond.PG)
	case "osd":
		c.hasDaemons(cond.OSD < s.OSDs+s.addedOSDs(), path, "osd.%d: the cluster has %s, numbered from osd.0", cond.OSD,
			units.CountText(s.OSDs+s.addedOSDs(), "osd"))
	}
}

func validLease(d time.Duration) bool { return d >= 100*time.Millisecond && d <= time.Minute }

func leaseProblem(d time.Duration) string {
	return fmt.Sprintf("read_lease_interval %v: expected 100ms to 1m", d)
}
