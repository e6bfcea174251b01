package trainer

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"consilium/model/table"
	"consilium/node/trainer/reads"
)

// This file starts a program that has the table [reads], and so opens its hospital's data at a path.

// launchWithData starts a program with the data of this launch, whose rows a trial may have altered.
func (cfg Config) launchWithData(b *Bundle) (_ *process, err error) {
	switch {
	case cfg.Admit != nil:
		cfg.data, err = cfg.Admit()
	case b.Reads.IsFolder() && cfg.DataFolder == "":
		err = fmt.Errorf("it reads a folder at %s, and this hospital has named none", b.Reads.Path)
	case b.Reads.IsFolder():
		cfg.data.Folder = cfg.DataFolder
		err = reads.CheckHidden(cfg.Command, cfg.DataFolder)
	}
	if err == nil && cfg.data.InPlace { // a sandbox that fails this check would start the program without its data
		err = errors.Join(CheckReadiness(strings.Join(cfg.Command, " "), nil)...)
	}
	if err == nil && b.Reads.IsTable() {
		cfg.data.Table, err = b.Reads.Render(cfg.Rows, cfg.layout.Patients, cmp.Or(cfg.table, &table.Table{}).Dictionary)
	}
	if err != nil {
		return nil, err
	}

	cfg.data.Changes = cfg.changeLog()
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
	if err := stage.Close(); err != nil && p.Log != nil {
		fmt.Fprintf(p.Log, "The program's working folder could not be cleared: %v.\n", err)
	}
}

func (cfg Config) changeLog() reads.ChangeLog {
	if cfg.Keep == "" && cfg.Log == nil {
		return cfg.changes
	}
	return reads.ChangeLog{Dir: cfg.Keep, Names: cfg.Log}
}
