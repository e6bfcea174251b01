package programcmd

import (
	"context"
	"fmt"
	"os"

	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/trainer"
	"consilium/node/trainer/packcheck"
	"consilium/node/trainer/reads"
)

// searchPack looks for the patients of some tables in a pack whose binary files are in dir. files names the tables as a user does,
// and parsed has them as a program receives them. The warnings include those of the findings.
func (f *CheckFlags) searchPack(ctx context.Context, b *trainer.Bundle, dir string, files []string, parsed []*table.Table) (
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

		m, err := table.MappingIn(file, f.Encoding)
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

// checkScalerNames doubts the names of a scaler's rare columns, which get_dummies makes from patients' values. The warning gives only
// their places, since it may reach a log.
func (r *CheckReport) checkScalerNames(b *trainer.Bundle, cfg trainer.Config, d *table.Dictionary, files []reads.File) {
	const maxListed = 5
	rare := b.RareColumns(cfg)
	if len(rare) == 0 {
		return
	}

	known := packcheck.NewVocabulary(b, d, files)
	var places []string
	for _, column := range rare {
		if !known.Has(column.Name) {
			places = append(places, column.Place)
		}
	}
	if len(places) > maxListed {
		places = append(places[:maxListed], fmt.Sprint(len(places)-maxListed, " more"))
	}
	if places != nil {
		r.doubt(fmt.Sprintf("Every hospital would get the names of a scaler's columns (scalers in the packed program). That of %s may be a "+
			"value of only a few patients. Give get_dummies a fixed list of levels, and merge the rare ones.", words.And(places)))
	}
}
