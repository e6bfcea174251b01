package catalogue

import (
	"errors"
	"syscall"
	"testing"

	"consilium/model/loop"
	"consilium/node/trainer"
)

func TestALineWithOtherBatchesIsAnotherStudy(t *testing.T) {
	if trainAlike(&trainer.Bundle{Loop: &loop.Loop{Batch: 32}}, &trainer.Bundle{Loop: &loop.Loop{Batch: 64}}) {
		t.Error("batches of 32 and of 64 train alike")
	}
}

func TestOnlyAFullDiskExcusesTheNoteOfAShowing(t *testing.T) {
	for failure, want := range map[error]error{syscall.ENOSPC: nil, syscall.EIO: syscall.EIO} {
		p := Provenance{OnShown: func() error { return failure }}
		if err := p.NoteShown(); !errors.Is(err, want) {
			t.Errorf("%v gives %v, want %v", failure, err, want)
		}
	}
}
