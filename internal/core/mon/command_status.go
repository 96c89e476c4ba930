package mon

import "zeph/internal/core/mon/query"

var statusCommands = map[string]command{
	"status":           {query: statusQuery, isPolled: true},
	"health":           {args: "detail", query: func(v *view, _ args) (any, error) { return v.health(), nil }, isPolled: true},
	"health mute":      {args: "code duration sticky", change: healthMute, inDoubt: true},
	"health unmute":    {args: "code", change: healthUnmute, inDoubt: true},
	"df":               {query: answerWith(query.DF), isPolled: true},
	"heartbeat matrix": {query: answerWith(query.Heartbeats), isPolled: true},
	"pool io":          {query: func(v *view, _ args) (any, error) { return v.PoolsIO(), nil }, isPolled: true},
	"top":              {args: "name limit", query: topQuery, isPolled: true},
	"osd ls":           {query: answerWith(query.OSDList), isPolled: true},
	"osd tree":         {query: answerWith(query.OSDTree), isPolled: true},
	"osd df":           {query: answerWith(query.OSDDF), isPolled: true},
}

func statusQuery(v *view, _ args) (any, error) {
	s := query.Status(v.View, v.health(), v.st.demands())
	s.Changed = v.st.leads().dateOf(s.Changed)
	s.BackupAge = v.backupAge()
	return s, nil
}
