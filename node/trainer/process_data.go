package trainer

import (
	"cmp"
	"fmt"

	"consilium/internal/model/curve"
	"consilium/internal/node/reads"
	"consilium/model/table"
)

// This file starts a program that has the table [reads], and so opens its hospital's data at a path.

// launchWithData starts a program with the data of this launch, whose rows a trial may have altered.
func (cfg Config) launchWithData(b *Bundle) (_ *process, err error) {
	switch {
	case b.Reads.IsTable():
		cfg.data.Table, err = b.Reads.Render(cfg.Rows, cfg.layout.Patients, cmp.Or(cfg.table, &table.Table{}).Dictionary)
	case b.Reads.IsFolder() && cfg.DataFolder == "":
		err = fmt.Errorf("it reads a folder at %s, and this hospital has named none", b.Reads.Path)
	case b.Reads.IsFolder():
		cfg.data.Folder = cfg.DataFolder
		cfg.onEnd = cfg.warnOfChangedData
		err = reads.CheckHidden(cfg.Command, cfg.DataFolder)
	}
	if err != nil {
		return nil, err
	}
	return cfg.launch(b)
}

// sendData sends a sandbox the data that it awaits. That can take long, so it is no part of the launch, which cannot be cancelled.
func (p *process) sendData() error {
	if p.unsent == nil {
		return nil
	}
	return p.unsent.Send(p.in)
}

// closeStage removes the data of a program that has ended. stage may be nil.
func (p Place) closeStage(stage *reads.Stage) {
	if p.onEnd != nil {
		p.onEnd(stage)
	}
	if err := stage.Close(); err != nil && p.Log != nil {
		fmt.Fprintf(p.Log, "The program's working folder could not be cleared: %v.\n", err)
	}
}

// warnOfChangedData records that a program may have written through a link into its hospital's folder.
func (cfg Config) warnOfChangedData(stage *reads.Stage) {
	changed := stage.ChangedOriginal()
	if changed == "" {
		return
	}

	if cfg.Log != nil { // the name may be a patient's
		fmt.Fprintf(cfg.Log, "%s has changed while the program ran.\n", changed)
	}
	if cfg.Keep != "" {
		_ = curve.NoteRemark(cfg.Keep, "data-folder", "A file in the hospital's folder changed while the program ran, and program.log "+
			"names it. The folder is too large to copy, so let the program write only to new files.") // the log has it, too
	}
}
