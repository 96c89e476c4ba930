package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	flags := flag.NewFlagSet("mutants", flag.ContinueOnError)
	only := flags.String("run", "", "try only mutants whose name, hazard or script matches this `regexp`")
	jobs := flags.Int("jobs", 2, "number of mutants to try at the same time")
	loud := flags.Bool("v", false, "print the output of the scripts")
	sim := flags.Bool("sim", false, "only simulate, without scripts")
	scripts := flags.Bool("scripts", false, "only run the scripts, without the simulator")
	known := flags.Bool("known", false, "simulate only the seeds that are known to show the mutants, instead of all from 1 on")
	write := flags.Bool("write", false, "write the results of the simulator into the files of the mutants and test/mutants/planted-bugs.md")
	overlay := flags.String("overlay", "", "try nothing, but write an overlay file for the mutant of this `name`, and print its path")
	lessons := flags.Bool("lessons", false, "try nothing, but record the lessons of zeph learn why")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *scripts && (*sim || *known || *write) {
		return errors.New("-scripts skips the simulator, so it cannot be combined with -sim, -known or -write")
	}
	match, err := regexp.Compile(*only)
	if err != nil {
		return err
	}
	all, err := readMutants(".")
	if err != nil {
		return err
	}
	if *lessons {
		return writeLessons(ctx, all)
	}
	if *overlay != "" {
		return writeMutant(out, all, *overlay)
	}
	all = slices.DeleteFunc(all, func(m mutant) bool {
		return !match.MatchString(m.name) && !match.MatchString(strings.Join(m.hazards, " ")) && !match.MatchString(m.script)
	})
	t := trial{root: ".", jobs: *jobs, known: *known, noScript: *sim, noSim: *scripts, verbose: *loud, out: out}
	err = t.run(ctx, all)
	if *write {
		err = errors.Join(err, writeFound(".", all))
	}
	return err
}

// writeMutant writes the edited files of a mutant, and prints the name of the overlay file. The files are left on disk,
// so that the user can build simulations and daemons with the mutant.
func writeMutant(out io.Writer, all []mutant, name string) error {
	for _, m := range all {
		if m.name != name {
			continue
		}
		files, err := m.editedFiles(os.DirFS("."))
		if err != nil {
			return err
		}
		dir, err := os.MkdirTemp("", "mutant-"+name+"-")
		if err != nil {
			return err
		}
		file, err := writeOverlay(dir, ".", files)
		fmt.Fprintln(out, file)
		return err
	}
	return fmt.Errorf("mutant %s: there is none with that name", name)
}
