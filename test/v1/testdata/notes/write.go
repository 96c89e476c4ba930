package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"zeph/pkg/client"
)

// write stores a note, modifies it in several ways, and reads it back after each change. Every ninth note is removed.
func write(ctx context.Context, pool client.Pool, round int) error {
	name := fmt.Sprint("note ", round%20)
	text := strings.Repeat(fmt.Sprintln("round", round), 1+round%200)
	if round%50 == 49 {
		text = strings.Repeat(text, 1+client.PieceSize/len(text)) // large enough to span more than one chunk
	}
	number := fmt.Append(nil, round)
	info, err := pool.Put(ctx, name, strings.NewReader(text), client.PutOptions{Xattrs: map[string][]byte{"round": number}})
	if err != nil {
		return fmt.Errorf("put: %w", err)
	}
	if err := read(ctx, pool, name, text); err != nil {
		return err
	}
	if _, err := pool.Put(ctx, name, strings.NewReader(""), client.PutOptions{IfAbsent: true}); !errors.Is(err, client.ErrExists) {
		return fmt.Errorf("put if absent: %v, expected %v", err, client.ErrExists)
	}
	if !info.Striped {
		line := []byte("the end\n")
		step := new(client.Write).IsVersion(info.Version).IsXattr("round", number).Append(line).SetOmap("line", line)
		if _, err := pool.Apply(ctx, name, step); err != nil {
			return fmt.Errorf("apply: %w", err)
		}
		if _, err := pool.Apply(ctx, name, step); !errors.Is(err, client.ErrMismatch) {
			return fmt.Errorf("apply to another version: %v, expected %v", err, client.ErrMismatch)
		}
		if got, err := pool.GetOmap(ctx, name, "line"); err != nil || !bytes.Equal(got, line) {
			return fmt.Errorf("omap: %q, %w", got, err)
		}
		if err := read(ctx, pool, name, text+string(line)); err != nil {
			return err
		}
	}
	if got, err := pool.GetXattr(ctx, name, "round"); err != nil || !bytes.Equal(got, number) {
		return fmt.Errorf("attribute: %q, %w", got, err)
	}
	if round%9 != 0 {
		return nil
	}
	if err := pool.Remove(ctx, name); err != nil {
		return fmt.Errorf("remove: %w", err)
	}
	for other, err := range pool.List(ctx, client.ListOptions{Prefix: "note "}) {
		if err != nil || other.Name == name {
			return fmt.Errorf("list: %q, %w", other.Name, err)
		}
	}
	return nil
}

// read reads an object and checks that its contents equal want.
func read(ctx context.Context, pool client.Pool, name, want string) error {
	got, info, err := pool.Get(ctx, name)
	if err != nil {
		return fmt.Errorf("get: %w", err)
	}
	if string(got) != want || info.Size != uint64(len(want)) {
		return fmt.Errorf("get: %d bytes that differ from the %d stored", len(got), len(want))
	}
	end := make([]byte, 100)
	n, err := pool.ReadAt(ctx, name, end, info.Size-3)
	if !errors.Is(err, io.EOF) || string(end[:n]) != want[len(want)-3:] {
		return fmt.Errorf("read at the end: %q, %w", end[:n], err)
	}
	return nil
}
