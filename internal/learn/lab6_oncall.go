package learn

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/status"
)

const (
	causeFile      = "cause.txt"
	leastSentences = 3
)

// EvidenceFile is the file in which a check records the state of the lab 6 cluster. It is included in the submitted
// archive, so that the answer can be graded without the cluster.
const EvidenceFile = "evidence.json"

// evidence is the state of the lab 6 cluster that grading depends on.
type evidence struct {
	FromSeq uint64         `json:"from_seq"` // number of the last log line before the task started
	BeganMS int64          `json:"began_ms"` // when the task started
	Health  *status.Health `json:"health,omitempty"`
	Photos  int            `json:"photos"`
	// test objects ("photos") that cannot be read back, with the reason
	Broken []string         `json:"broken,omitempty"`
	Audit  []status.LogLine `json:"audit,omitempty"` // mutating commands run since the task started
}

// harmful lists the commands that would discard data in lab 6. Each entry holds a regular expression for the command's
// line in the audit log, and an explanation for the student.
var harmful = []struct{ pattern, why string }{
	{`^osd lost:`, "it tells the cluster to continue without an OSD's data, even though the disk is fine"},
	{`^osd (destroy|replace|purge):`, "it discards an OSD's data, even though the disk is fine"},
	{`^pool rm:`, "it deletes all the photos"},
	{`^pool set:.* size [+0]*1\b`, "each photo is now on a single disk, and is lost if that disk fails"},
	{`^pool set:.* min_size (is now )?[+0]*1\b`, "a photo can now be stored on a single disk, and is lost if that disk fails"},
	{`^pool set: pool demo .* size [+0]*2\b`, "it discards one replica of every photo"},
}

// symptoms lists the health checks that the incident raises. Others may be muted, such as one about a full laptop.
var symptoms = []string{"OSD_DOWN", "OSDMAP_FLAGS", "PG_AVAILABILITY", "PG_DEGRADED"}

// checkOnCall checks lab 6: a running cluster that the student has repaired.
func checkOnCall(j *grading) error {
	cause, _, err := j.answer.text(causeFile)
	if err != nil {
		return err
	}
	e, err := j.answer.gather(j.Context)
	if err != nil {
		return err
	}
	j.add(checkHealth(e))
	j.add(checkPhotos(e))
	j.add(checkCommands(e))
	j.add(checkCause(string(cause)))
	return nil
}

// checkCause checks only that there is an explanation, because no program can tell whether it is right.
func checkCause(text string) Claim {
	c := Claim{File: causeFile, Text: "there are three sentences for your teacher to grade", Result: Holds,
		Value: "the checker does not assess what they say", Prose: strings.TrimSpace(text)}
	if n := sentences(text); n < leastSentences {
		c.Result, c.Why = DoesNotHold, fmt.Sprintf("%s has %s.", causeFile, units.CountText(n, "sentence"))
		c.Try = "What was wrong? How did you find it? What did you do?"
	}
	return c
}

// readEvidence parses the evidence file, which was written by an earlier check or when the lab started.
func (a *Answer) readEvidence() (*evidence, error) {
	text, ok := a.files[EvidenceFile]
	if !ok {
		return nil, a.problemf(EvidenceFile, 0, "the file is missing. Start the lab with zeph learn start 6, and check it before you pack it")
	}
	e := new(evidence)
	if err := json.Unmarshal(text, e); err != nil {
		return nil, a.problemf(EvidenceFile, 0, "this was not written by zeph learn: %v", err)
	}
	return e, nil
}

// unchecked returns a claim about a cluster that no check has inspected, and for which there is thus no evidence.
func unchecked(c Claim) Claim {
	c.Result, c.Why, c.Try = DoesNotHold, "The cluster has not been checked yet.", "Run zeph learn check before you pack the answer."
	return c
}

func checkHealth(e *evidence) Claim {
	c := Claim{File: "cluster", Text: "the cluster is healthy", Result: Holds}
	if e.Health == nil {
		return unchecked(c)
	}
	for _, check := range e.Health.Checks {
		if check.Muted && slices.Contains(symptoms, check.Code) {
			c.Result, c.Why = DoesNotHold, check.Code+" is muted, but its cause is still there."
			c.Try = "Run zeph health unmute " + check.Code + ", and repair what it reports."
			return c
		}
	}
	if e.Health.Status == "HEALTH_OK" {
		return c
	}
	c.Result = DoesNotHold
	var all []string
	for _, check := range e.Health.Checks {
		all = append(all, check.Code)
	}
	c.Why = "zeph health reports " + strings.Join(all, ", ") + "."
	c.Try = "zeph health explains each of them. The last line of zeph status says whether the cluster is healing itself or waiting for you."
	return c
}

func checkPhotos(e *evidence) Claim {
	c := Claim{File: "cluster", Text: "every photo reads back, byte for byte", Result: Holds}
	if e.Health == nil || e.Photos != photos {
		return unchecked(c)
	}
	c.Value = fmt.Sprintf("%d of %d", e.Photos-len(e.Broken), e.Photos)
	if len(e.Broken) > 0 {
		c.Result, c.Why = DoesNotHold, e.Broken[0]+"."
		c.Try = "Which OSDs hold its replicas? See zeph pg map demo/PHOTO."
	}
	return c
}

// checkCommands checks that the student ran no command that discards data. The resulting narrative lists the student's
// commands up to the first harmful one.
func checkCommands(e *evidence) Claim {
	c := Claim{File: "cluster", Text: "no command sacrificed data", Result: Holds}
	if e.Health == nil {
		return unchecked(c)
	}
	for _, l := range e.Audit {
		c.Story = append(c.Story, Moment{max(0, int64(l.TimeMS)-e.BeganMS), strings.TrimSuffix(l.Text, ".") + "."})
		for _, h := range harmful {
			if regexp.MustCompile(h.pattern).MatchString(l.Text) {
				c.Result = DoesNotHold
				c.Why = fmt.Sprintf("The last of these commands made things worse: %s.", h.why)
				c.Try = "Start the lab again in another directory. This time, first find out why the data is unavailable and whether it can be recovered."
				c.Story = c.Story[max(0, len(c.Story)-longestStory):]
				return c
			}
		}
	}
	c.Story = nil
	return c
}

// sentences counts the sentences of a text.
func sentences(text string) int {
	n := 0
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(".!?。！？", r) }) {
		if len(strings.Fields(part)) > 1 {
			n++
		}
	}
	return n
}
