package health

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// advice is a step of a check's advice that clients may adapt, with the facts that they need for that. Other steps are
// appended to Check.Next directly.
type advice struct {
	text string
	status.Remedy
}

func (a advice) addTo(c *status.Check) {
	a.Step = len(c.Next)
	c.Next = append(c.Next, a.text)
	if a.Kind != "" || a.InLab != "" {
		c.Remedies = append(c.Remedies, a.Remedy)
	}
}

// within returns the advice with more text around it.
func (a advice) within(before, after string) advice {
	a.text = before + a.text + after
	if a.InLab != "" {
		a.InLab = before + a.InLab + after
	}
	return a
}

// withCommands ends the advice with what to do for an installed daemon, and with the command for a lab.
func (a advice) withCommands(installed, inLab string) advice {
	a.InLab = a.text + ": " + inLab
	a.text += installed + ", or in a lab: " + inLab
	return a
}

// waitAdvice returns advice such as "wait: recovery is in progress".
func waitAdvice(wait, reason string) advice {
	return advice{wait + ": " + reason, status.Remedy{Kind: status.Await, Wait: wait, Reason: reason}}
}

// reviveAdvice returns advice to bring back OSDs.
func reviveAdvice(text string, ids ...osdmap.OSDID) advice {
	a := advice{text, status.Remedy{Kind: status.Revive}}
	for _, id := range ids[:min(len(ids), maxDetails)] {
		a.Daemons = append(a.Daemons, id.String())
	}
	return a
}
