package trainer

import (
	"errors"
	"fmt"
	"slices"
)

// A correction changes what the Python library computes for some programs. Each node brings its own library, so a correction applies
// only if the bundle records it: any other bundle trains and predicts as it was approved.
// corrections.py in the library explains each.

const (
	standardisedOutcome = "standardised_outcome"
	rawOutcome          = "raw_outcome"
)

var knownCorrections = []string{
	standardisedOutcome,
	"probabilities_in_training",
	"probabilities_in_evaluation",
	"batch_hooks",
	"exact_batch",
	"exact_arguments",
	"float_numbers",
	"frozen_entries",
	"scripted_parameters",
	rawOutcome,
	"training_step",
	"run_config",
}

// offeredCorrections returns the corrections that a program may apply: any while it is packed, and afterwards the recorded ones.
func (b *Bundle) offeredCorrections(s Start) []string {
	isFromFile := b.Untrained != "" && !b.isInspected
	if !s.Inspect || isFromFile {
		return b.options.Corrections
	}
	return knownCorrections
}

func (b *Bundle) checkCorrections() error {
	for _, name := range b.options.Corrections {
		if !slices.Contains(knownCorrections, name) {
			return fmt.Errorf("the program needs the correction %.40q, which this release does not know: upgrade the node", name)
		}
	}
	return nil
}

// compareCorrections refuses a program whose library ignores a correction, as one that a container brings may.
func (b *Bundle) compareCorrections(model *initialModel) error {
	if !slices.Equal(b.options.Corrections, model.Corrections) {
		return errors.New("its library is older than the one that packed it, and would compute something else: install the library " +
			"of this node where the program runs")
	}
	return nil
}

func (b *Bundle) standardisesOutcome() bool {
	return slices.Contains(b.options.Corrections, standardisedOutcome)
}

// hasRawOutcome reports whether the loss gets a numeric outcome in its own unit, as the Poisson loss does.
func (b *Bundle) hasRawOutcome() bool { return slices.Contains(b.options.Corrections, rawOutcome) }

// checkOutcomeOf refuses a trained model whose outputs are on another scale than the program's. metadata is that of the model's file.
func (b *Bundle) checkOutcomeOf(metadata map[string]string) error {
	_, hasScale := metadata[keyScale]
	_, isStandardised := metadata[keyStandardisedOutcome]
	_, isRaw := metadata[keyRawOutcome]
	switch {
	case !hasScale || len(b.Inputs) == 0 || metadata[keyOutcome] != b.Outcome:
	case isRaw != b.hasRawOutcome():
		return errors.New("the model and the program scale the outcome differently, since only a Poisson loss in a program packed by " +
			"0.9.0 or later gets it unscaled: use the program.toml with which the model was trained")
	case isStandardised != b.standardisesOutcome():
		return errors.New("the model and the program scale the outcome differently, since standardise=True covers it only in programs " +
			"packed by 0.8.0 or later: use the program.toml with which the model was trained")
	}
	return nil
}
