package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
)

// When childArg is the first argument, the binary runs as the client or the server of a measurement. These child
// processes print the following lines:
//
//	server  listening ADDR; after each line of its input: usage JSON
//	client  begin, at the start of the measurement; sample JSON, at its end
//
// A child exits when, and only when, its stdin is closed, so it cannot outlive the parent process.
const childArg = "end-of-a-measurement"

// child runs the client or server that args describe: "server VARIANT LOAD...", "client VARIANT ADDR LOAD..." or
// "restarted zeph ENDPOINT".
func child(args []string, in io.Reader, out io.Writer) error {
	if len(args) < 2 {
		return errors.New("expected an end and a variant")
	}
	v := variantNamed(args[1])
	if v == nil {
		return fmt.Errorf("unknown variant %q", args[1])
	}
	switch {
	case args[0] == restarted && len(args) == 3:
		return serveRestarted(args[2], in, out)
	case args[0] == "server":
		return server(v, args[2:], in, out)
	case args[0] == "client" && len(args) > 2:
		return clientEnd(v, args[2], args[3:], in, out)
	}
	return fmt.Errorf("unknown end %q", args)
}

func server(v *variant, args []string, in io.Reader, out io.Writer) error {
	l, err := parseLoad(args)
	if err != nil {
		return err
	}
	stop, err := profile("server", v, l)
	if err != nil {
		return err
	}
	return v.serve(l, func(addr string) {
		writeLine(out, "listening", addr)
		go func() {
			for lines := bufio.NewScanner(in); lines.Scan(); {
				writeLine(out, "usage", toJSON(usageNow()))
			}
			stop()
			os.Exit(0)
		}()
	})
}

func clientEnd(v *variant, addr string, args []string, in io.Reader, out io.Writer) error {
	l, err := parseLoad(args)
	if err != nil {
		return err
	}
	go func() {
		io.Copy(io.Discard, in)
		os.Exit(1)
	}()
	stop, err := profile("client", v, l)
	if err != nil {
		return err
	}
	s, err := drive(v.dial, addr, l, func() { writeLine(out, "begin", "") })
	stop()
	if err != nil {
		return err
	}
	writeLine(out, "sample", toJSON(s))
	// Stay connected, because the server may exit when its client does, and the parent has not yet collected the
	// server's resource usage.
	select {}
}

// writeLine prints a line with a single write, so that lines do not interleave.
func writeLine(out io.Writer, word, rest string) { fmt.Fprintf(out, "%s %s\n", word, rest) }

func toJSON(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // the benchmark's own types always marshal successfully
	}
	return string(b)
}
