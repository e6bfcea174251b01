package study

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/strict"
	"consilium/model/curve"
	"consilium/node/study/blob"
)

// The model from which a training starts is a binary file of the study. A small file among those of the proposal names it by its
// hash, so that hospitals approve one model, and not whatever a name means at each of them.
const (
	tensorsExtension = ".safetensors"
	refExtension     = ".toml"
	startOfStudy     = "start-model" + refExtension // names the model of a finished study
	otherSuffix      = "/other"                     // after a study's name: the kept model that is not its result
)

// Beside returns the function with which Parse reads the files in a study's folder. For NAME.safetensors.toml it reads no such file,
// but returns a description of NAME.safetensors with its size and hash.
func Beside(folder string) func(name string) ([]byte, error) {
	return func(name string) ([]byte, error) {
		if !strings.HasSuffix(name, tensorsExtension+refExtension) {
			return strict.ReadFile(filepath.Join(folder, name))
		}

		name = strings.TrimSuffix(name, refExtension)
		ref, err := blob.Describe(name, filepath.Join(folder, name))
		if err != nil {
			return nil, err
		}
		return encodeRef(ref), nil
	}
}

func encodeRef(ref blob.Ref) []byte {
	var text bytes.Buffer
	_ = toml.NewEncoder(&text).Encode(ref) // texts and a number, into memory
	return text.Bytes()
}

// findStart reads which file start names. It returns nil for a finished study whose model the proposer's node has yet to look up.
func (s *Study) findStart(read func(name string) ([]byte, error)) (*blob.Ref, error) {
	var text []byte
	var err error
	switch earlier, _ := s.StartStudy(); {
	case s.Start == "":
		return nil, nil
	case earlier != "":
		// The proposer's node adds this file by NameStart, so it is no error that it is missing before that.
		if text, err = read(startOfStudy); err != nil {
			return nil, nil
		}
	case filepath.Ext(s.Start) == tensorsExtension && filepath.Base(s.Start) == s.Start:
		text, err = read(s.Start + refExtension)
	default:
		err = errors.New("name a finished study, its other model as NAME" + otherSuffix +
			", or a file beside this study that ends in " + tensorsExtension)
	}

	ref := &blob.Ref{}
	if err == nil {
		err = strict.TOML(text, ref)
	}
	ref.Name = s.Start
	if err := cmp.Or(err, ref.Check()); err != nil {
		return nil, fmt.Errorf("start %q: %w", s.Start, err)
	}
	return ref, nil
}

// StartStudy returns the earlier study that start names, or "". other is true for "NAME/other", the second model that a training
// keeps after a dropout.
func (s *Study) StartStudy() (name string, other bool) {
	if name, other = strings.CutSuffix(s.Start, otherSuffix); !ProposedName.MatchString(name) {
		return "", false
	}
	return name, other
}

// StartModel returns the file from which the study's training starts. It returns nil without start, and if start names a study
// whose model has not been looked up.
func (s *Study) StartModel() *blob.Ref {
	if s.external == nil {
		return nil
	}
	return s.external.start
}

// NameStart adds to the files of a proposal the reference to the model that its key start names.
func NameStart(files map[string][]byte, ref blob.Ref) { files[startOfStudy] = encodeRef(ref) }

// selectionRule returns how the training of the study's program chooses its model.
func (s *Study) selectionRule() (curve.Rule, error) {
	best := s.Best
	patience := s.Patience
	metrics := s.external.bundle.Metrics
	loop := s.external.bundle.Loop
	if loop != nil && !s.External.Validate && (best != "last" || slices.Contains(metrics, best)) {
		best = cmp.Or(best, loop.Best)
		patience = cmp.Or(patience, loop.Patience)
	}

	switch {
	case best == "" && s.Privacy != nil && patience == 0: // a noisy loss would choose by chance
	case best == "" && loop != nil && loop.Epochs > 0 && patience == 0: // a script ends with its last model
	case best == "" && s.external.bundle.Fit() && !s.External.Validate && slices.Contains(metrics, "loss"):
		best = "loss"
	case best == "last" && !slices.Contains(metrics, best): // unless a metric has that name, it means no selection
		best = ""
	}

	rule, err := curve.ParseRule(best, patience, metrics)
	if err != nil {
		return rule, fmt.Errorf("line %d: %w", max(1, cmp.Or(s.lineOf("best"), s.lineOf("patience"))), err)
	}
	rule.InEpochs = patience != s.Patience
	rule.Fullest = rule.Metric != "" && s.Selection == SelectionFullest
	rule.ForAll = rule.Patience > 0 && s.Stopping == stoppingAll
	return rule, nil
}

func (s *Study) lineOf(key string) int { return strict.Line(string(s.file.text), key) }

// checkTraining refuses best and patience in a study that has no learning curve, and start in one without a program.
func (s *Study) checkTraining() error {
	line := max(1, cmp.Or(s.lineOf("best"), s.lineOf("patience")))
	switch {
	case s.Kind() == Program:
		return nil
	case s.LocalSteps != 0 && s.LocalEpochs != 0:
		return fmt.Errorf("line %d: local_steps and local_epochs are the same key: write one of them", max(1, s.lineOf("local_steps")))
	case s.Decay != 0 && s.L2 != 0:
		return fmt.Errorf("line %d: decay and l2 are the same key: write one of them", max(1, s.lineOf("decay")))
	case s.Start != "":
		return fmt.Errorf("line %d: start is for a [program]; any other model is fitted from scratch", max(1, s.lineOf("start")))
	case s.Patience < 0:
		return fmt.Errorf("line %d: patience %d: write a number of rounds, or leave it out", max(1, s.lineOf("patience")), s.Patience)
	case (s.Best != "" || s.Patience != 0) && !s.HasCurve():
		return fmt.Errorf("line %d: best and patience need a learning curve: a [program], or nnet without reveal", line)
	}
	return nil
}

// HasCurve reports whether the study has a learning curve: it has a program, or a network that is trained by sums.
func (s *Study) HasCurve() bool {
	return s.Kind() == Program || s.Kind() == Questions && s.Questions().Weights() > 0
}
