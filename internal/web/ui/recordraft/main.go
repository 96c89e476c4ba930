// Recordraft records the course's lesson on Raft, which the simulator only models. It starts three real monitors, kills
// their leader between two changes, restarts it, and writes what the Raft view showed on the way as a JavaScript module.
// "make raft-lesson" runs it.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"time"
)

const (
	attempts = 30              // the order of the monitors' steps is a matter of chance
	patience = 2 * time.Minute // for one attempt
)

const module = `// What three real monitors recorded for the lesson on Raft. Written by: make raft-lesson

/** @type {Record<'before' | 'committed' | 'elected' | 'missed' | 'returned', RaftView>} */
export const recorded = %s
`

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: recordraft FILE")
	}
	if err := write(os.Args[1]); err != nil {
		log.Fatalf("record the lesson on Raft: %v", err)
	}
}

func write(file string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	for range attempts {
		r, err := record(ctx)
		if errors.Is(err, errUnusual) {
			log.Printf("%v; starting again", err)
			continue
		}
		if err != nil {
			return err
		}
		data, err := json.MarshalIndent(r, "", "  ")
		if err != nil {
			return err
		}
		return os.WriteFile(file, fmt.Appendf(nil, module, data), 0o644)
	}
	return fmt.Errorf("none of %d runs was usable: try again when the machine is less busy", attempts)
}
