package testnet

import (
	"context"
	"fmt"
	"reflect"

	"consilium/internal/app/cohort"
	"consilium/internal/core/newstudy"
	"consilium/node/study"
)

// This file is `demo --study` for questions. The nodes get the whole study, so that they do what real ones would.

// readStudyQuestions completes the options from the study's file, and refuses what real hospitals with these tables would refuse.
func (r *manifestReader) readStudyQuestions(ctx context.Context, o AskOptions) (AskOptions, error) {
	s, err := study.Read(r.demo.StudyFile)
	if err == nil && !s.Asks() {
		err = fmt.Errorf("%s has no questions: write them below [analysis]", r.demo.StudyFile)
	}
	if err == nil { // the number of hospitals is not known yet, and the questions do not depend on it
		s, err = newstudy.Complete(s, newstudy.Federation{Without: newstudy.Keys{SafeQuorum: true}}, study.Beside(s.Folder()))
	}
	if err != nil {
		return o, &InputError{Cause: err}
	}

	o.Questions = s.Questions()
	r.demo.questions = o.Questions
	if o.Cohort, err = r.cohort(ctx); err != nil {
		return o, &InputError{Cause: err}
	}
	if files := r.tableFiles(); len(files) == len(o.Names) { // else one table is dealt out, and no hospital has a file
		if err := checkAsHospitals(ctx, s, o.with(s.Helpers).Names, files); err != nil {
			return o, err
		}
	}

	if !reflect.DeepEqual(r.Study.Complete, s.Complete) { // --complete restricts them further
		o.Questions, err = completeCases(o.Questions, r.Study.Complete, s.Variables())
	}
	return o, err
}

// prepareStudy is prepare for the options of readStudyQuestions.
func (ask AskOptions) prepareStudy(ctx context.Context) (*questions, error) {
	m := Manifest{Name: "ask", Study: ask.keys, Dropouts: ask.Dropouts, Faults: ask.Faults}
	m.Study.Scheme = ask.Scheme
	m.Study.Seed = ask.Seed
	m.Study.Helpers = ask.Helpers
	if m.Study.Privacy = privacyOf(ask.Epsilon); m.Study.Privacy != nil {
		m.Study.Privacy.Delta = ask.Delta
	}

	r := newDemoReader(m, ask.demo)
	r.demo.Tables = (*cohort.Cohort)(ask.with(ask.Helpers))
	r.demo.questions = ask.Questions
	s, err := r.demoScenario(ctx)
	if err != nil {
		return nil, err
	}
	return s.workload.(*questions), nil
}
