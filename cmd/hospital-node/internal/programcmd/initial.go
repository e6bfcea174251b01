package programcmd

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"os"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node/trainer"
)

// The initial weights are packed with a program, and so reach every hospital. This file has the part of `program check` that tests whether
// they depend on the author's table, and saves them.

const initialFromTable = "the untrained model depends on the patients in the table, and every hospital of the study would get it. Make " +
	"the model before the program reads the table, and take constants such as a mean from the dictionary or the literature"

// checkInitial keeps the table's patients out of the untrained model. It starts the program again with other rows and, if the model
// then differs, once more with the same rows, since a program may draw from a generator without a seed. Of such a program it can tell
// nothing. A small model only gets a warning, because earlier releases have packed it. varies is false only if the
// model has stayed the same.
func (f *CheckFlags) checkInitial(ctx context.Context, a *cli.App, cfg trainer.Config, b *trainer.Bundle,
	start trainer.Start) (varies bool, err error) {
	cfg.Log = nil
	trials := 0
	inspect := func(rows []byte) *trainer.Bundle {
		// As in any trial, the program must neither find nor overwrite the files of another run.
		folder, err := os.MkdirTemp(cfg.Folder, ".trial-")
		if err != nil {
			return nil
		}
		trials++
		trial, renamed := cfg, start
		trial.Folder = folder
		trial.Command = append([]string{"/usr/bin/env", "TMPDIR=" + folder}, cfg.Command...)
		trial.Hospital = fmt.Sprint(cfg.Hospital, "-initial-", trials)
		renamed.Study = trial.Hospital
		trial.Rows = rows

		again := *b
		if trainer.Inspect(ctx, trial, &again, renamed) != nil || again.Size() != b.Size() {
			return nil
		}
		return &again
	}
	same := func(other *trainer.Bundle) bool {
		return other != nil && other.Untrained == b.Untrained && other.Fixed == b.Fixed
	}

	rows := cfg.Rows
	if rows == nil {
		return false, nil
	}

	// The table is to blame only if other rows give another model, and the same rows give the same model.
	other := inspect(halveRows(rows, false))
	if f.IsSentUnread && same(other) { // that half may have all the patients on whom the model depends, such as the oldest
		other = inspect(halveRows(rows, true))
	}
	if other == nil || same(other) || !same(inspect(rows)) {
		return !same(other), nil
	}

	// Values is set for a small model, which is packed inline. If the fixed tensors depend on the table, that is always an error.
	if b.Values != "" && other.Fixed == b.Fixed {
		a.Progressf("Warning: %s.", initialFromTable)
		return true, nil
	}
	return true, errors.New(initialFromTable)
}

// halveRows replaces every second row of a CSV table by the one before it or, with others set, the remaining rows by these.
func halveRows(table []byte, others bool) []byte {
	rows, err := csv.NewReader(bytes.NewReader(table)).ReadAll()
	if err != nil {
		return table
	}
	// Row 0 is the header. The number of rows stays, so that only their values can change the model.
	first := 2
	if others && len(rows) > 2 {
		rows[1] = rows[2]
		first = 3
	}
	for i := first; i < len(rows); i += 2 {
		rows[i] = rows[i-1]
	}

	var out bytes.Buffer
	_ = csv.NewWriter(&out).WriteAll(rows) // into memory
	return out.Bytes()
}

// saveInitial writes a large untrained model beside the packed program, unless that goes to a pipe or a device.
func saveInitial(b *trainer.Bundle, out string) error {
	if info, err := os.Stat(out); err == nil && !info.Mode().IsRegular() {
		return nil
	}
	return b.SaveInitial(out)
}
