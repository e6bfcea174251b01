package main

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/draft"

	"consilium/internal/test/drawn"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/job"
	"consilium/node/study"
	"consilium/testnet/cohort"
)

// This file takes an episode's tables along each path on which they are read, without any training.

func (e *episode) checkReading() error {
	pooled := e.write("pooled.csv", e.Pooled())
	return cmp.Or(
		onPath("demo", e.checkDemo(e.files...)),
		onPath("demo of one table", e.checkDemo(pooled, "--split", drawn.SiteColumn)),
		onPath("proposal", e.checkProposal(pooled)),
	)
}

// dictionaryFlags returns the words that give a rehearsal the first hospital's draft, if the episode asks for that.
func (e *episode) dictionaryFlags() []string {
	if !e.HasDictionary {
		return nil
	}
	d, _ := e.design(proposeCommand).request().DraftDictionary(e.t.Context(), table.Mapping{File: e.files[0]}, "") // the rehearsal then fails
	return []string{"--dictionary", e.write("dictionary.toml", d.Text)}
}

// checkDemo drafts a rehearsal's study, and reads the tables as its nodes do.
func (e *episode) checkDemo(arguments ...string) error {
	d := e.design(demoCommand, slices.Concat(arguments, e.dictionaryFlags())...)
	folder, err := draft.Rehearse(e.t.Context(), d.request(), d.draftTables(d.tables))
	if err != nil {
		return e.judgeRefusal(err)
	}
	defer folder.Remove()
	s, err := study.Read(folder.File())
	if err != nil {
		return err
	}

	m := folder.Model
	failures := []error{e.checkVariables(m), e.checkSecrets(cohort.Describe(m.Dictionary)), onPath("predict", e.checkNewPatients(m))}
	if len(d.tables) == 1 {
		return cmp.Or(e.checkParts(s, d.tables[0]), cmp.Or(failures...))
	}
	for site, file := range d.tables {
		failures = append(failures, onPath(fmt.Sprint("hospital ", site), e.checkNode(s, site, fmt.Sprintf("file = %q\n", file))))
	}
	return cmp.Or(failures...)
}

func (e *episode) checkProposal(pooled string) error {
	d := e.design(proposeCommand)
	folder, s, err := proposalAt(e.t, d, e.files[0])
	if err != nil {
		return e.judgeRefusal(err)
	}
	if e.has("--privacy") && hasRanges(s.Variables()) {
		return errors.New("a private draft has a range")
	}

	failures := []error{e.checkVariables(folder.Model), e.checkSecrets(cohort.Describe(s.Variables())), e.checkRespelling(s)}
	for site, file := range e.files {
		failures = append(failures,
			onPath(fmt.Sprint("node ", site), e.checkNode(s, site, fmt.Sprintf("file = %q\n", file))),
			onPath(fmt.Sprint("drafted mapping ", site), e.checkDraftedMapping(d, s, site)))
	}
	return cmp.Or(cmp.Or(failures...), onPath("parts of one table", e.checkParts(s, pooled)), onPath("predict", e.checkNewPatients(folder.Model)))
}

// checkRespelling checks that a comparison asks the same with other blanks, brackets and decimals.
func (e *episode) checkRespelling(s *study.Study) error {
	if e.IsEvent == nil {
		return nil
	}

	term := "(" + wholeAtEnd.ReplaceAllString(e.Term(), " $1.0") + " )"
	_, again, err := proposalAt(e.t, e.design(proposeCommand, "--outcome", term), e.files[0])
	if err == nil && again.Repeats(s) == nil {
		err = fmt.Errorf("%s does not count as asked before", again.Questions()[0].Text)
	}
	return onPath(term, err)
}

var wholeAtEnd = regexp.MustCompile(` (\d+)$`)

// mappingLine matches a complete line of table.toml in a hint.
var mappingLine = regexp.MustCompile(`recode\.\S+ = \{[^…]*?\}|decimal = "."|column\.\S+ = "[^…"]+"`)

// checkNode reads a hospital's table by the text of a table.toml. It follows the advice of a refusal, which must give the true values too.
func (e *episode) checkNode(s *study.Study, site int, mapping string) error {
	m, err := table.ParseMapping([]byte(mapping))
	if err != nil {
		return err
	}
	rows, report, err := job.Read(e.t.Context(), m, s)
	if err != nil {
		return err
	}
	if report.Err() == nil {
		return cmp.Or(checkColumnsAreDistinct(s, report), e.checkPatients(rows, site), e.compare(rows, e.Rows(site)))
	}

	advised := mapping
	for _, line := range mappingLine.FindAllString(report.Err().Error(), -1) {
		key, _, _ := strings.Cut(line, "=")
		if key == "decimal " { // the decision offers both
			line = e.Styles[site].DecimalLine()
		}
		if !strings.Contains(advised, key) {
			advised += line + "\n"
		}
	}
	if err := e.judgeRefusal(report.Err()); err != nil || advised == mapping {
		return err
	}
	return onPath("with "+strings.TrimSpace(advised[len(mapping):]), e.checkNode(s, site, advised))
}

// checkPatients checks that a hospital has fewer patients than rows exactly if some have returned.
func (e *episode) checkPatients(rows *table.Table, site int) error {
	haveReturned := site > 0 && site == e.RepeatsAt && !e.HasPatientID
	if patients := rows.CountPatients(nil); (patients != rows.Rows) != haveReturned {
		return fmt.Errorf("%d rows count as %d patients", rows.Rows, patients)
	}
	return nil
}

func checkColumnsAreDistinct(s *study.Study, report *table.Report) error {
	readers := map[string]string{}
	for _, v := range s.Variables().Variables {
		for _, column := range report.ColumnsOf(v.Name) {
			if readers[column] != "" {
				return fmt.Errorf("%s and %s both read the column %q", readers[column], v.Name, column)
			}
			readers[column] = v.Name
		}
	}
	return nil
}

func (e *episode) checkDraftedMapping(d *design, s *study.Study, site int) error {
	m := &table.Mapping{File: e.files[site], Options: table.Options{Training: outcome.TrainingOf(d.request().Calls(), nil)}}
	draft, err := table.Describe(e.t.Context(), m, s.Variables())
	switch {
	case err != nil:
		return err
	case strings.Contains(draft.Table, "…"):
		e.excuse("a drafted table.toml has a blank to fill in")
		return nil
	}
	return e.checkNode(s, site, draft.Table)
}

// checkParts reads the files into which a testnet would divide one table.
func (e *episode) checkParts(s *study.Study, pooled string) error {
	parts, err := cohort.SplitFile(e.t.Context(), e.t.TempDir(), "", pooled, 0, cohort.Asked{Split: drawn.SiteColumn})
	if err != nil {
		return e.judgeRefusal(err)
	}

	for site, file := range parts.Mappings {
		m, err := table.MappingOf(file)
		if err != nil {
			return err
		}
		rows, report, err := job.Read(e.t.Context(), m, s)
		if err != nil {
			return err
		}
		if report.Err() != nil {
			return e.judgeRefusal(report.Err())
		}
		if err := cmp.Or(e.checkPatients(rows, site), e.compare(rows, e.Rows(site))); err != nil {
			return err
		}
	}
	return nil
}

// checkNewPatients reads them for a model with all inputs, or with a single one. A file's other rows must not matter.
func (e *episode) checkNewPatients(m *outcome.Model) error {
	read := func(inputs []string, patients []int) error {
		mapping := &table.Mapping{File: "new.csv", Lenient: true, Options: table.Options{Tolerance: &table.Tolerance{Predicts: true}}}
		data := e.Export(drawn.New, patients)
		rows, report, _, err := table.ReadNew(e.t.Context(), data, mapping, m.Dictionary.Only(inputs))
		if line := e.Styles[drawn.New].DecimalLine(); err == nil && strings.Contains(fmt.Sprint(report.Err()), line) {
			e.excuse("predict asks for the decimal mark")
			mapping, _ = mapping.Answered(line)
			rows, report, _, err = table.ReadNew(e.t.Context(), data, mapping, m.Dictionary.Only(inputs))
		}
		switch {
		case err != nil:
			return err
		case report.Err() != nil:
			return e.judgeRefusal(report.Err())
		}
		return onPath(fmt.Sprintf("%d rows of %q", len(patients), inputs), e.compare(rows, patients))
	}

	all := e.Rows(drawn.New)
	failures := []error{read(m.Inputs(), all), read(m.Inputs(), all[:1]), read(m.Inputs(), all[1:5])}
	for _, input := range m.Inputs() {
		failures = append(failures, read([]string{input}, all[:30]))
	}
	return cmp.Or(failures...)
}
