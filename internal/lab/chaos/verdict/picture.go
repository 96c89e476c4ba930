package verdict

import (
	"bufio"
	"errors"
	"os"
	"time"

	"zeph/internal/sim/history"
)

// pictureTimeout limits the search for a linearization of an object's operations. If the search times out, the history
// visualization shows the operations without a linearization.
const pictureTimeout = 10 * time.Second

// drawPicture writes an HTML page with the operations of each object and the faults.
func (r *run) drawPicture(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	var spans []history.Span
	for _, s := range r.faultGroups() {
		for _, name := range s.daemons {
			spans = append(spans, history.Span{Row: name, Text: s.verb, From: s.start, To: max(s.end, s.start)})
		}
	}
	w := bufio.NewWriter(f)
	err = history.Picture(w, r.operations(), spans, pictureTimeout)
	return errors.Join(err, w.Flush(), f.Close())
}
