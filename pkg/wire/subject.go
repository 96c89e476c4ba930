package wire

// Subject summarizes what a message is about, for display when message traffic is monitored. It never includes object
// data or keys.
type Subject struct {
	PG        PG
	HasPG     bool
	Namespace string // the object's namespace
	Object    string // object name; for a chunk, the name of the large object that it belongs to
	Command   string // name of an operator command
	Code      Code   // error code of a failed reply; 0: success
}

// maxSubjectBody limits the memory, in bytes, for decoding a body whose sender has not been authorized yet.
const maxSubjectBody = 8 << 20

// SubjectOf returns what a message is about. The result is empty if the body is huge or cannot be parsed.
func SubjectOf(t Type, f Flags, data []byte) (s Subject) {
	body := t.NewBody(f)
	if body == nil || !tellsSubject(body) || t.DecodedSize(f, data) > maxSubjectBody || ParseBody(data, body, false) != nil {
		return s
	}
	switch b := body.(type) {
	case *Error:
		s.Code = b.Code
	case *Write:
		s.setTarget(&b.Target)
	case *WriteReply:
		s.Code = firstFailure(b.Results)
	case *Read:
		s.setTarget(&b.Target)
	case *ReadReply:
		s.Code = firstFailure(b.Results)
	case *SubWrite:
		s.setTarget(&b.Target)
	case *Watch, *Notify, *Watchers:
		s.setTarget(WatchTarget(b))
	case *List:
		s.PG, s.HasPG, s.Namespace = b.PG, true, b.Namespace
	case *Command:
		s.Command = b.Name
	case *Forward:
		if b.Type == TypeCommand {
			s = SubjectOf(b.Type, 0, b.Body)
		}
	case *SubRead:
		s.setObject(&b.Object)
	case *PGPull:
		s.setObject(&b.Object)
	case *PGPush:
		s.setObject(&b.Object)
	case *PGPushed:
		s.setObject(&b.Object)
	case *PGRepair:
		s.setObject(&b.Object)
	case *PGRepaired:
		s.setObject(&b.Object)
	}
	if b, ok := body.(interface{ Head() *PGHead }); ok {
		s.PG, s.HasPG = b.Head().PG, true
	}
	return s
}

// tellsSubject reports whether SubjectOf can extract a subject from this type of body.
func tellsSubject(body any) bool {
	switch body.(type) {
	case *Error, *Write, *WriteReply, *Read, *ReadReply, *SubWrite, *List, *Command, *Forward, interface{ Head() *PGHead }:
		return true
	}
	return WatchTarget(body) != nil
}

func (s *Subject) setTarget(t *Target) {
	s.PG, s.HasPG = t.PG, true
	s.setName(t.Namespace, t.Object)
}

func (s *Subject) setObject(o *PGObject) { s.setName(o.Namespace, o.Name) }

func (s *Subject) setName(namespace, object string) {
	s.Namespace, s.Object = namespace, object
	if p, ok := PieceOf(namespace, object); ok {
		s.Namespace, s.Object = p.Namespace, p.Object
	}
}

func firstFailure(results []Result) Code {
	for _, r := range results {
		if r.Code != 0 {
			return r.Code
		}
	}
	return 0
}
