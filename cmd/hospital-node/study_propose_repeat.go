package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"consilium/cmd/hospital-node/internal/studycmd"
	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/tables"
)

// The node recognises a repeated request by its files. Flags can give other files than the first time, because they take the dictionary of
// the latest study, and pack their program again.

// findRepeated returns the latest study that the typed design has given, or nil.
func (p *flagProposal) findRepeated(ctx context.Context, typed design) *catalogue.Entry {
	rewritten := map[string]*studyFolder{string(p.dictionary.text): p.folder} // by dictionary
	for _, e := range slices.Backward(p.studies.Entries) {
		isSameDictionary := bytes.Equal(e.Dictionary(), p.dictionary.text)
		if !e.Answers(catalogue.Request{Ask: true, Again: p.Again}) || !isSameDictionary && !p.outlivesDictionary(e) {
			continue
		}

		folder, tried := rewritten[string(e.Dictionary())]
		if !tried {
			folder, _ = p.rewrite(ctx, typed, e.Dictionary())
			rewritten[string(e.Dictionary())] = folder
			defer folder.remove()
		}

		// With another dictionary the program was tried on other variables, so only its sources can be compared. They have to do for a
		// private model without a seed, too, or its line would pay again.
		needed := catalogue.SameTraining
		if !isSameDictionary || p.isRandom && e.Study.Spec.Privacy != nil {
			needed = catalogue.SameSources
		}
		if folder != nil && folder.wasProposedAs(e, needed) {
			return e
		}
	}
	return nil
}

// outlivesDictionary reports whether a study still answers its line, although the default dictionary is another by now. A changed
// definition alone is taken for a correction, and gives a new study.
func (p *flagProposal) outlivesDictionary(e *catalogue.Entry) bool {
	current, earlier := p.folder.dictionary, e.Study.Spec.Variables()
	if p.Again || p.dictionary.isGiven || current == nil || earlier == nil {
		return false
	}

	isOutcome, isPrivate := p.design.kind == outcomeKind, e.Study.Spec.Privacy != nil
	isSmaller := p.dictionary.added != nil || slices.ContainsFunc(earlier.Variables, func(v table.Variable) bool { return lacks(current, v) })
	return extends(current, earlier) || isSmaller && (isOutcome || isPrivate) || isOutcome && isPrivate
}

// resend returns a stored study by proposing its own files.
func (p *flagProposal) resend(ctx context.Context, e *catalogue.Entry) (*studycmd.Report, error) {
	if !bytes.Equal(e.Dictionary(), p.dictionary.text) {
		p.app.Progressf("This command was first given with another dictionary.")
	} else if p.design.resolved != nil {
		p.explain()
	}

	if p.folder.program != nil {
		return p.sendWithBlobs(ctx, e.Study.Proposal.Files)
	}
	return studycmd.ProposeOnce(ctx, p.app, p.Flags, e.Study.Proposal.Files)
}

// readStudies returns no studies for a home that cannot be read. The proposal gives the reason.
func readStudies(home string) *catalogue.Catalogue {
	studies, err := catalogue.Read(home)
	if err != nil {
		return catalogue.New(home)
	}
	return studies
}

// storedQuestions returns the questions of a home's studies, each once.
func storedQuestions(studies *catalogue.Catalogue) (all []string) {
	for _, e := range studies.Entries {
		all = words.Add(all, study.QuestionsInOrder(e.Study.Spec.Analysis)...)
	}
	return all
}

// extends reports whether a dictionary defines all that an earlier one does, and in the same way.
func extends(d, earlier *table.Dictionary) bool {
	differs := func(v table.Variable) bool { return !reflect.DeepEqual(d.Find(v.Name), &v) }
	return earlier != nil && !slices.ContainsFunc(earlier.Variables, differs) && slices.Equal(d.Missing, earlier.Missing) &&
		reflect.DeepEqual(d.Populations, earlier.Populations)
}

// rewrite returns a copy of the study's folder under another dictionary, with the model of --outcome. It returns nil if the
// design needs variables that this dictionary lacks.
func (p *flagProposal) rewrite(ctx context.Context, typed design, dictionary []byte) (*studyFolder, *outcome.Model) {
	folder, err := newStudyFolder(dictionary)
	if err != nil {
		return nil, nil
	}

	var own *table.Mapping
	if typed.kind == programKind {
		folder.program = p.folder.program
		err = os.WriteFile(filepath.Join(folder.path, packedProgramFile), folder.program.Encode(), 0o600)
	} else if typed.kind == outcomeKind {
		own, _ = tables.CurrentMapping(ctx, p.Home) // as in assemble
	}
	if err != nil || folder.writeStudy(&typed, proposedDictionary{text: dictionary}.read(ctx, folder, own)) != nil {
		folder.remove()
		return nil, nil
	}
	return folder, typed.resolved
}

// wasProposedAs reports whether a stored study has the folder's program and its study file, apart from the defaults that a node adds.
func (f *studyFolder) wasProposedAs(e *catalogue.Entry, needed catalogue.Likeness) bool {
	written, err := strict.ReadFile(f.studyFile())
	if err != nil || f.program != nil && catalogue.CompareProgram(e.Study, f.program) < needed {
		return false
	}

	return slices.ContainsFunc(append([][]byte{written}, f.equivalent...), func(text []byte) bool {
		if e.Study.Spec.IsFromEarlierRelease() && draftFolder.MatchString(e.Name) { // which may have generated another name
			text = bytes.Replace(text, []byte(f.generatedName), []byte(e.Name), 1)
		}
		return e.HasStudyFile(text)
	})
}
