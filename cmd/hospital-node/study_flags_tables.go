package main

import (
	"context"
	"slices"
	"strings"

	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/testnet/cohort"
)

// This file reads the tables that a command has at hand, and fits the questions' names to them.

// readTables reads the hospitals' tables for a rehearsal. Mistakes count only in the named variables, or in all if names is nil.
func (d *design) readTables(ctx context.Context, names []string) (c *cohort.Cohort, data outcome.Data, err error) {
	switch len(d.tables) {
	case 0:
		c, err = cohort.FromTask(ctx, d.keys.Task, d.data, d.hospitals, d.seed)
	case 1:
		c, data.LeftOut, err = cohort.Read(ctx, d.keys.Dictionary, d.tables, d.hospitals, d.asked(names))
	default: // the tables decide the number of hospitals
		c, data.LeftOut, err = cohort.Read(ctx, d.keys.Dictionary, d.tables, 0, d.asked(names))
	}
	if err == nil {
		err = d.checkPrivateAmong(len(c.Names))
	}
	if err != nil {
		return nil, data, err
	}

	data.Dictionary = c.Dictionary
	data.IsGiven = c.Drafted == ""
	data.Tables = c.Tables
	return c, data, nil
}

func (d *design) asked(names []string) cohort.Asked {
	return cohort.Asked{
		Variables: names,
		Questions: d.calls(),
		Inputs:    d.inputs,
		Without:   d.without,
		Levels:    d.demo.Levels,
		Complete:  study.CompleteKey(d.complete),
		Rho:       (&study.Privacy{Epsilon: d.epsilon}).Rho(),
		Split:     d.split,
		Encoding:  d.encoding,
		Answers:   d.answers,
		Seed:      d.seed,
		Loaded:    d.loaded,

		// Stored calls of an inequality have the draft's own names.
		KeepsNames: d.kind == outcomeKind && outcome.IsInequality(d.outcomeExpr()),
	}
}

// readOutcomeFromTables reads --outcome by the headers of a rehearsal's tables. Reading their cells reports what is wrong with the files.
func (d *design) readOutcomeFromTables(ctx context.Context) {
	if !d.needsHeaders() || len(d.tables) == 0 {
		return
	}

	var headers []string
	if given, err := table.ReadDictionary(d.keys.Dictionary); err == nil {
		headers = headersOf(given)
	}
	d.loaded = map[string][]byte{}
	for _, file := range d.tables {
		if m, err := (cohort.Asked{Encoding: d.encoding, Answers: d.answers}).MappingOf(file); err == nil {
			headers = append(headers, cohort.Headers(ctx, m)...)
			d.loaded[file] = m.Options.Loaded
		}
	}
	d.readOutcome(headers)
}

// unknownNames returns the names in the questions that may stand for columns, but are no variables of a dictionary.
func (d *design) unknownNames(dictionary *table.Dictionary) (names []string) {
	for _, call := range d.calls() {
		for _, name := range study.Operands(call) {
			if name.Text != "." && dictionary.Called(name.Text) == nil {
				names = append(names, name.Text)
			}
		}
	}

	// The call of --outcome has a dot in their place.
	for _, name := range d.namedInputs() {
		if (outcome.Data{Dictionary: dictionary}).Used([]string{name}) == nil {
			names = append(names, strings.Trim(name, "` "))
		}
	}
	return names
}

// respellColumns replaces each column's name that no dictionary file can have, such as `ASA class`, by that of its variable.
func (d *design) respellColumns(ctx context.Context) error {
	isColumn := func(name string) bool { return name != "." && !study.IsVariableName(name) }
	names := append(cohort.NamesIn(d.calls()), d.completeNames()...)
	keepsDraft := d.command == demoCommand && d.keys.Dictionary == "" // in memory, where it takes any name
	if len(d.tables) == 0 || d.kind == fileKind || keepsDraft || !slices.ContainsFunc(names, isColumn) {
		return nil
	}

	c, data, err := d.readTables(ctx, slices.DeleteFunc(slices.Clone(names), isColumn))
	if err == nil {
		err = cohort.CheckTwins(c.Dictionary, data.LeftOut, names)
	}
	if err != nil {
		return err
	}
	for i, question := range d.questions {
		d.questions[i] = study.Respell(question, c.Dictionary, isColumn)
	}
	d.respellComplete(c.Dictionary)
	if d.kind == outcomeKind {
		d.term = study.Respell(d.outcomeTerm(), c.Dictionary, isColumn)
	}
	return nil
}

// completeNames returns the variables that --complete lists.
func (d *design) completeNames() []string {
	if slices.Equal(d.complete, []string{study.AllComplete}) {
		return nil
	}
	return d.complete
}

// respellComplete replaces the columns' names in --complete by those of the dictionary's variables.
func (d *design) respellComplete(dictionary *table.Dictionary) {
	for i, name := range d.completeNames() {
		if v := dictionary.Called(strings.Trim(name, "`")); v != nil {
			d.complete[i] = v.Name
		}
	}
}
