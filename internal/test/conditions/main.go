package main

import (
	"errors"
	"flag"
	"io"
	"log"
	"os"
	"slices"
)

func main() {
	log.SetFlags(0)
	forced := flag.String("force", "", "check that a test fails if the condition at `FILE:LINE:COLUMN=BOOL` always has that value")
	flag.Parse()

	if err := run(*forced, flag.Args(), os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(forced string, arguments []string, output io.Writer) error {
	dashes := slices.Index(arguments, "--")
	if dashes < 1 {
		return errors.New("name Go files, then --, and then the arguments of go test")
	}
	dir, err := os.MkdirTemp("", "conditions")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	// A file that is named twice would have conditions without a probe.
	t, err := newTrial(dir, slices.Compact(slices.Sorted(slices.Values(arguments[:dashes]))))
	if err != nil {
		return err
	}
	if forced != "" {
		return t.force(forced, arguments[dashes+1:], output)
	}
	return t.list(arguments[dashes+1:], output)
}
