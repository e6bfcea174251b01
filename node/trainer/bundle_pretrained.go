package trainer

import (
	"cmp"
	"errors"
	"fmt"
	"os"
)

// ReadStart reads the model from which a training starts, from a safetensors file. The file has to have every shared tensor in its
// shape. Frozen tensors are the program's, so a file that has other values for them is refused: the result would mix two models.
//
// A validation also refuses a model that was trained with another coding of the variables, or that lacks the program's statistics.
// A training may start from such a model, since it adapts to the new coding.
func (p Plan) ReadStart(path string) ([]byte, error) {
	values, metadata, err := p.readStart(path, p.Validate)
	if err == nil && p.Validate {
		recorded := decodePreprocessing([]byte(metadata[keyPreprocessing]))
		recorded.Pooled = p.recordedPooled(recorded.Pooled)
		err = p.checkPooledAtStart(recorded)
	}
	return values, err
}

func (b *Bundle) readStart(path string, sameCoding bool) (values []byte, metadata map[string]string, err error) {
	file, err := os.ReadFile(path)
	if err == nil {
		values, err = b.ReadModel(file)
		err = cmp.Or(err, b.checkFixed(file))
	}
	if err == nil {
		parsed, _ := parseTensorFile(file) // ReadModel has parsed it
		metadata = parsed.metadata
		if err = b.checkOptionsOf(metadata); err == nil && sameCoding {
			err = b.checkCoding(metadata)
		}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("start: %w", err)
	}
	return values, metadata, nil
}

// checkValidation refuses what a study that only evaluates a model cannot do.
func (p *Plan) checkValidation() error {
	switch {
	case !p.Validate:
	case p.Rounds != 0 || p.Rule.Metric != "" || p.Rule.Patience != 0:
		return errors.New("validate evaluates one model without training it: leave out rounds, best and patience")
	case len(p.Metrics) == 0:
		return errors.New("validate needs a program that reports metrics")
	case len(filter(p.Local, Tensor.isOwn)) > 0:
		return errors.New("validate needs a whole model, and this one has tensors that each hospital trains for itself")
	}
	return nil
}
