package caps

import (
	"errors"
	"slices"
)

// WithCommands returns a copy of the caps in which each individually granted command is replaced by rename's result.
func (c *Caps) WithCommands(rename func(command string) string) *Caps {
	all := slices.Clone(c.grants)
	for i := range all {
		if all[i].command != "" {
			all[i].command = rename(all[i].command)
		}
	}
	return &Caps{all}
}

// CheckOSD returns an error if the OSD caps contain a grant that can never permit any request. The checkPool callback
// must return an error for an invalid pool name.
func (c *Caps) CheckOSD(checkPool func(name string) error) error {
	for _, g := range c.grants {
		if g.perm == Exec {
			return errors.New("allow x permits nothing, because OSDs have no object classes to execute: grant r, w or both")
		}
		if g.pool != nil {
			if err := checkPool(*g.pool); err != nil {
				return err
			}
		}
	}
	return nil
}
