package study

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/strict"
	"consilium/model"
	"consilium/protocol"
)

// Read reads a study, and its task or dictionary.
func Read(file string) (*Study, error) {
	data, err := strict.ReadAtMost(file, MaxFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s is missing: all hospitals of the federation need the same study file", file)
	}
	if err != nil {
		return nil, err
	}
	s, err := Parse(data, Beside(filepath.Dir(file)))
	if err == nil {
		err = s.checkTitles()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	s.file.folder = filepath.Dir(file)
	return s, nil
}

// WithText returns the study of another text, beside the files of a study from [Read].
func (s *Study) WithText(text []byte) (*Study, error) {
	other, err := Parse(text, Beside(s.file.folder))
	if err != nil {
		return nil, err
	}
	other.file.folder = s.file.folder
	return other, nil
}

// Folder returns the folder in which Read found the study, or "" if the study did not come from a file.
func (s *Study) Folder() string { return s.file.folder }

// Parse decodes a study. readFile reads the task file or dictionary that the study names.
func Parse(data []byte, readFile func(name string) ([]byte, error)) (*Study, error) {
	return parse(data, readFile, false)
}

// ParseStored is Parse for a study that this hospital has accepted before. An earlier release may have taken a question that this
// one refuses. Such a study still opens, so that its decisions and results stay visible, but it has no questions and cannot
// run: see [Study.Refusal].
func ParseStored(data []byte, readFile func(name string) ([]byte, error)) (*Study, error) {
	return parse(data, readFile, true)
}

func parse(data []byte, readFile func(name string) ([]byte, error), stored bool) (*Study, error) {
	if len(data) > MaxFile {
		return nil, fmt.Errorf("the file has %d bytes, but the limit for a study file is %d", len(data), MaxFile)
	}
	data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
	s := &Study{}
	if err := strict.TOML(data, s); err != nil {
		return nil, pointToAnalysis(err)
	}
	s.file.text = data
	s.file.stored = stored

	// The kind reads the files that the study names, such as its dictionary. Their hash becomes part of the study's.
	beside, err := kinds[s.Kind()].find(s, data, readFile)
	if err != nil {
		return nil, err
	}

	s.setDefaults()
	digest := sha256.New()
	fmt.Fprintf(digest, "consilium/study/1\n%x\n%d\n", beside, len(data))
	digest.Write(data)
	s.hash = protocol.Hash(digest.Sum(nil))
	return s, s.validate()
}

// pointToAnalysis replaces the advice for an unknown key that was probably meant to hold a question. It returns any other error as it is.
func pointToAnalysis(err error) error {
	for _, key := range []string{"ask", "question", "questions"} {
		unknown := fmt.Sprintf("unknown key %q", key)
		if line, _, found := strings.Cut(err.Error(), unknown); found {
			return fmt.Errorf(`%s%s: write each question below [analysis], as in "Risk" = "glm(died ~ age, binomial)"`, line, unknown)
		}
	}
	return err
}

// New makes a study from a value in memory. It encodes s as TOML and parses that, so the study has a text and a hash like any other.
func New(s Study) (*Study, error) {
	var b bytes.Buffer
	if err := toml.NewEncoder(&b).Encode(s); err != nil {
		return nil, err
	}
	return Parse(b.Bytes(), func(name string) ([]byte, error) {
		return nil, fmt.Errorf("task %q is not embedded", name)
	})
}

func (s *Study) findTask(read func(string) ([]byte, error)) error {
	if s.Task == "" {
		return fmt.Errorf("the study has no task: name one of %s, or a task file beside the study", strings.Join(model.EmbeddedNames(),
			", "))
	}
	task, ok := model.Embedded(s.Task)
	if ok {
		s.task = task
		return nil
	}
	if !strings.HasSuffix(s.Task, ".toml") || s.Task != filepath.Base(s.Task) {
		return fmt.Errorf("unknown task %q: the embedded ones are %s; a task file beside the study ends in .toml%s", s.Task,
			strings.Join(model.EmbeddedNames(), ", "), strict.DidYouMean(s.Task, model.EmbeddedNames()))
	}
	data, err := read(s.Task)
	if err != nil {
		return err
	}
	s.task, err = model.ParseTask(s.Task, data)
	return err
}

func (s *Study) setDefaults() {
	if s.Name == "" { // only a task may lack a name
		s.Name = s.task.Name
	}
	if s.Reveal != "" {
		s.Scheme = SchemeShares
	}
	if s.Scheme == "" || s.Scheme == "auto" {
		s.Scheme = DefaultScheme
		s.file.chooses = s.Packing == 0 // a file that sets packing has chosen
	}
	if s.TestFraction == nil {
		fraction := DefaultTestFraction
		s.TestFraction = &fraction
	}
	s.Tick = cmp.Or(s.Tick, DefaultTick.String())
	for _, d := range []struct{ set, fallback *uint32 }{
		{&s.Deadlines.Commit, &defaultDeadlines.Commit}, {&s.Deadlines.Training, &defaultDeadlines.Training},
		{&s.Deadlines.Deal, &defaultDeadlines.Deal},
		{&s.Deadlines.Attest, &defaultDeadlines.Attest}, {&s.Deadlines.View, &defaultDeadlines.View},
	} {
		if *d.set == 0 {
			*d.set = *d.fallback
		}
	}
}

func (s *Study) validate() error {
	if !slices.Contains(Schemes, s.Scheme) {
		return fmt.Errorf("scheme %q is unknown: this version knows %s", s.Scheme, strings.Join(Schemes, ", "))
	}

	if s.Reveal != "" && !s.Asks() {
		return fmt.Errorf("reveal = %q applies to the regressions in [analysis]; for a model that is trained on shares, set "+
			"reveal in [spdz]", s.Reveal)
	}
	if s.Packing > 0 && s.Scheme != protocol.SchemeShamir {
		return fmt.Errorf("packing is for scheme shamir; the scheme is %s", s.Scheme)
	}
	if s.Shares != nil && s.Scheme != SchemeShares {
		return fmt.Errorf("[spdz] applies only to scheme %s, but the scheme is %s", SchemeShares, s.Scheme)
	}
	if s.Sliced != nil && *s.Sliced && s.Scheme != protocol.SchemeMasked && !s.file.chooses {
		return fmt.Errorf("sliced applies only to scheme %s, but the scheme is %s", protocol.SchemeMasked, s.Scheme)
	}
	if s.Hybrid && s.Scheme != protocol.SchemePaillier {
		return errors.New(`hybrid applies only to scheme paillier: write scheme = "paillier", or leave hybrid out`)
	}
	if f := *s.TestFraction; !(f >= 0 && f < 1) {
		return fmt.Errorf("test_fraction %v: it must be at least 0 and below 1", f)
	}
	err := errors.Join(s.checkPrivacy(), s.checkProposal(), s.checkMetadata(), s.checkHelpers(), s.checkTraining(), s.checkQuorum(),
		s.checkCurveKey("selection", s.Selection, SelectionFullest, SelectionVotes),
		s.checkCurveKey("stopping", s.Stopping, stoppingAll, stoppingPresent), s.checkCarry())
	if err != nil {
		return err
	}
	tick, err := time.ParseDuration(s.Tick)
	if err != nil || tick < minTick || tick > time.Hour {
		return fmt.Errorf("tick %q: it must be a duration from %v to 1h, such as \"100ms\"", s.Tick, minTick)
	}
	return nil
}

// Hash identifies the study together with its task or dictionary.
func (s *Study) Hash() protocol.Hash { return s.hash }
