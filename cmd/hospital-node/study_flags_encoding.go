package main

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/model/heading"
	"consilium/model/table"
	"consilium/node/tables/snapshot"
)

// A name may be unknown only because its header was decoded in the wrong code page. The questions, which refuse the name, know no files.

var unknownName = regexp.MustCompile(`unknown variable|there is no such column`)

// blameEncoding adds to the error about an unknown name that the encoding of a rehearsal's table was guessed, if it was.
func (d *design) blameEncoding(ctx context.Context, err error) error {
	if err == nil || !unknownName.MatchString(err.Error()) {
		return err
	}

	for _, file := range d.tables {
		m, wrong := table.MappingOf(file)
		if wrong != nil {
			continue
		}
		if doubt := describeEncoding(ctx, m); doubt != "" {
			return fmt.Errorf("%w\n%s", err, doubt)
		}
	}
	return err
}

// blameOwnEncoding is [design.blameEncoding] for the table of a home.
func blameOwnEncoding(ctx context.Context, home string, err error) error {
	if err == nil || !unknownName.MatchString(err.Error()) {
		return err
	}

	if m, wrong := snapshot.Mapping(ctx, home); wrong == nil {
		if doubt := describeEncoding(ctx, m); doubt != "" {
			return fmt.Errorf("%w\n%s", err, doubt)
		}
	}
	return err
}

// describeEncoding returns a line on a file whose headers depend on a guessed encoding, and otherwise "". It reads no pipe and runs no
// command.
func describeEncoding(ctx context.Context, m *table.Mapping) string {
	if m.Encoding != "" || len(m.Command) > 0 || !cli.IsRegularFile(m.Path()) {
		return ""
	}
	_, report, err := table.Open(ctx, m, &table.Dictionary{})
	if err != nil {
		return ""
	}

	encoding := report.Reading[0]
	doubt := heading.EncodingDoubt(encoding, report.Unused)
	if doubt == "" || strings.HasPrefix(encoding, "UTF") || strings.HasPrefix(encoding, "Excel") {
		return ""
	}
	return m.Source() + ": " + doubt
}
