package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"consilium/cmd/hospital-node/internal/draft"
	"consilium/cmd/hospital-node/internal/studycmd"
	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/node/study/catalogue"
)

// The node recognises a repeated request by its files. Flags can give other files than the first time, because they take the dictionary of
// the latest study, and pack their program again.

// findRepeated returns the latest study that the flags have given, or nil.
func (p *flagProposal) findRepeated(ctx context.Context) *catalogue.Entry {
	rewritten := map[string]*draft.Folder{string(p.dictionary.Text): p.folder} // by dictionary
	for _, e := range slices.Backward(p.studies.Entries) {
		isSameDictionary := bytes.Equal(e.Dictionary(), p.dictionary.Text)
		if !e.Answers(catalogue.Request{Ask: true, Again: p.Again}) || !isSameDictionary && !p.outlivesDictionary(e) {
			continue
		}

		folder, tried := rewritten[string(e.Dictionary())]
		if !tried {
			folder = p.rewrite(ctx, e.Dictionary())
			rewritten[string(e.Dictionary())] = folder
			defer folder.Remove()
		}

		// With another dictionary the program was tried on other variables, so only its sources can be compared. They have to do for a
		// private model without a seed, too, or its line would pay again.
		needed := catalogue.SameTraining
		if !isSameDictionary || p.isRandom && e.Study.Spec.Privacy != nil {
			needed = catalogue.SameSources
		}
		if folder != nil && wasProposedAs(folder, e, needed) {
			return e
		}
	}
	return nil
}

// outlivesDictionary reports whether a study still answers its line, although the default dictionary is another by now. A changed
// definition alone is taken for a correction, and gives a new study.
func (p *flagProposal) outlivesDictionary(e *catalogue.Entry) bool {
	current, earlier := p.folder.Data.Dictionary, e.Study.Spec.Variables()
	if p.Again || p.dictionary.IsGiven || current == nil || earlier == nil {
		return false
	}

	isOutcome, isPrivate := p.design.kind == outcomeKind, e.Study.Spec.Privacy != nil
	isSmaller := p.dictionary.added != nil || slices.ContainsFunc(earlier.Variables, func(v table.Variable) bool { return lacks(current, v) })
	return extends(current, earlier) || isSmaller && (isOutcome || isPrivate) || isOutcome && isPrivate
}

// resend returns a stored study by proposing its own files.
func (p *flagProposal) resend(ctx context.Context, e *catalogue.Entry) (*studycmd.Report, error) {
	if !bytes.Equal(e.Dictionary(), p.dictionary.Text) {
		p.app.Progressf("This command was first given with another dictionary.")
	} else if p.folder.Model != nil {
		p.explain()
	}

	if p.folder.Program != nil {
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

// rewrite returns a copy of the study's folder under another dictionary, or nil if the flags need variables that this dictionary lacks.
func (p *flagProposal) rewrite(ctx context.Context, dictionary []byte) *draft.Folder {
	folder, err := draft.New(draft.Dictionary{Text: dictionary})
	if err != nil {
		return nil
	}

	if p.design.kind == programKind {
		folder.Program = p.folder.Program
		err = os.WriteFile(filepath.Join(folder.Path, draft.ProgramFile), folder.Program.Encode(), 0o600)
	}
	if err != nil || p.write(ctx, folder) != nil {
		folder.Remove()
		return nil
	}
	return folder
}

// wasProposedAs reports whether a stored study has the folder's program and its study file, apart from the defaults that a node adds.
func wasProposedAs(f *draft.Folder, e *catalogue.Entry, needed catalogue.Likeness) bool {
	written, err := strict.ReadFile(f.File())
	if err != nil || f.Program != nil && catalogue.CompareProgram(e.Study, f.Program.Bundle) < needed {
		return false
	}

	return slices.ContainsFunc(append([][]byte{written}, f.Equivalent...), func(text []byte) bool {
		if e.Study.Spec.IsFromEarlierRelease() && draftFolder.MatchString(e.Name) { // which may have generated another name
			text = bytes.Replace(text, []byte(f.GeneratedName), []byte(e.Name), 1)
		}
		return e.HasStudyFile(text)
	})
}
