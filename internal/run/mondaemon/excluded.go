package mondaemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"zeph/internal/disk/durable"
	"zeph/internal/run/consensus"
)

// excludedName is the name of a marker file in the data directory of a monitor that disaster recovery has excluded from
// the cluster. The file contains the reason. It keeps the monitor from starting again, even if no other monitor is
// running to reject it.
const excludedName = "excluded"

// checkExcluded returns an error if the directory contains the "excluded" file.
func (s *settings) checkExcluded() error {
	why, err := os.ReadFile(filepath.Join(s.Data, excludedName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return s.excluded(errors.New(strings.TrimSpace(string(why))))
}

// noteExcluded writes the "excluded" file if the monitor exited because a recovery excluded it. It returns err, with
// advice appended if the monitor was excluded.
func (s *settings) noteExcluded(err error) error {
	if !errors.Is(err, consensus.ErrExcluded) {
		return err
	}
	return errors.Join(s.excluded(err), durable.WriteFile(filepath.Join(s.Data, excludedName), []byte(err.Error()+"\n"), 0o640))
}

func (s *settings) excluded(why error) error {
	return fmt.Errorf("directory %s: mon.%s must no longer run from it: %w. Together with other monitors from before that recovery, it would form a second cluster. Remove the directory, and add the monitor with a new one: zeph-mon run --mkfs",
		s.Data, s.name, why)
}
