package programcmd

import (
	"context"
	"fmt"
	"os"

	"consilium/internal/node/packcheck"
	"consilium/model/table"
	"consilium/node/trainer"
)

// searchPack looks for the patients of some tables in a pack whose binary files are in dir. files names the tables as a user does,
// and parsed has them as a program receives them. The warnings include those of the findings.
func searchPack(ctx context.Context, b *trainer.Bundle, dir string, files []string, parsed []*table.Table) (
	found packcheck.Findings, warnings []string, err error,
) {
	var patients packcheck.Patients
	for _, t := range parsed {
		patients.AddTable(t)
	}
	for _, file := range files {
		if info, err := os.Stat(file); err == nil && info.Mode()&os.ModeNamedPipe != 0 { // it cannot be read twice
			continue
		}

		m, err := table.MappingOf(file)
		if err == nil {
			err = patients.AddExport(ctx, m)
		}
		if err != nil { // a workbook may need the dictionary to choose its sheet
			warnings = append(warnings, fmt.Sprintf("The packed files were searched only for the dictionary's variables: %v.", err))
		}
	}

	found, err = patients.Search(b, dir)
	return found, append(warnings, found.Warnings()...), err
}

// PackedNames returns the names of the files that travel with a program.
func PackedNames(b *trainer.Bundle) []string {
	names := []string{}
	for _, f := range b.Files {
		names = append(names, f.Name)
	}
	for _, ref := range b.Blobs {
		names = append(names, ref.Name)
	}
	return names
}
