package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"consilium/cmd/hospital-node/internal/studycmd"
	"consilium/internal/base/words"
	"consilium/internal/model/nnetcall"
	"consilium/internal/model/outcome"
	"consilium/internal/node/catalogue"
	"consilium/internal/node/newstudy"
	"consilium/internal/node/reads"
	"consilium/internal/node/snapshot"
	"consilium/internal/testnet/studytext"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/node/trainer"
)

// Flags without --dictionary take that of the latest study, which is among the files that the node compares. Once a later study has
// added a variable, the node alone would no longer recognise a repeated line.

// findRepeated returns the files of the latest study that the typed design has given, if that was before variables were added to the
// dictionary, or if it was a private --outcome. Otherwise it returns nil.
func (p *flagProposal) findRepeated(ctx context.Context, typed design) map[string][]byte {
	if p.Again || p.dictionary.isGiven || p.folder.dictionary == nil {
		return nil
	}
	studies, err := catalogue.Read(p.Home)
	if err != nil { // the proposal gives the reason
		return nil
	}

	rewritten := map[string]*studyFolder{string(p.dictionary.text): p.folder} // by dictionary
	for _, e := range slices.Backward(studies.Entries) {
		spec := e.Study.Spec
		if !e.Answers(catalogue.Request{Ask: true}) {
			continue
		}

		// A private --outcome must not spend the budget again, whichever dictionary a later study has brought.
		isExtended := extends(p.folder.dictionary, spec.Variables())
		isPrivateOutcome := spec.Privacy != nil && typed.kind == outcomeKind
		if !isExtended && !isPrivateOutcome {
			continue
		}

		dictionary := e.Study.Proposal.Files[spec.Dictionary]
		folder, tried := rewritten[string(dictionary)]
		if !tried {
			folder = p.rewrite(ctx, typed, dictionary)
			rewritten[string(dictionary)] = folder
			defer folder.remove()
		}

		switch {
		case folder == nil || !folder.wasProposedAs(e):
		case folder == p.folder:
			return nil
		case isExtended:
			p.app.Progressf("The dictionary has gained variables since this command was first given.")
			return e.Study.Proposal.Files
		default:
			p.app.Progressf("This command was first given with another dictionary.")
			return e.Study.Proposal.Files
		}
	}
	return nil
}

// findSameProgram returns the files of the latest study with the folder's program, study file and dictionary, or nil. The node would not
// recognise that study if the pack has gained keys or findings since, and a new doubt must not hide it.
func (p *flagProposal) findSameProgram() map[string][]byte {
	if p.folder.program == nil {
		return nil
	}
	studies, err := catalogue.Read(p.Home)
	if err != nil { // the proposal gives the reason
		return nil
	}

	for _, e := range slices.Backward(studies.Entries) {
		files := e.Study.Proposal.Files
		hasDictionary := bytes.Equal(files[e.Study.Spec.Dictionary], p.dictionary.text)
		if !hasDictionary || !e.Answers(catalogue.Request{Ask: true, Again: p.Again}) || !p.folder.wasProposedAs(e) {
			continue
		}
		if stored, err := e.Study.Spec.ExternalPlan(e.Roster.Thresholds()); err == nil && trainAlike(stored.Bundle, p.folder.program) {
			return files
		}
	}
	return nil
}

// trainAlike reports whether two packs of the same sources have the same model and loop. These can also depend on a file outside the
// pack, such as pretrained weights, or on the environment.
func trainAlike(a, b *trainer.Bundle) bool {
	if a.Untrained != b.Untrained || a.Fixed != b.Fixed {
		return false
	}
	if a.Loop == nil || b.Loop == nil {
		return a.Loop == b.Loop
	}
	return a.Loop.HasStepsOf(b.Loop) && a.Loop.HasBatchesOf(b.Loop)
}

// storedQuestions returns the questions of a home's studies, each once.
func storedQuestions(home string) (all []string) {
	studies, err := catalogue.Read(home)
	if err != nil { // the proposal gives the reason
		return nil
	}

	for _, e := range studies.Entries {
		all = words.Add(all, studytext.InOrder(e.Study.Spec.Analysis)...)
	}
	return all
}

// send proposes the study's files. If that returns a study with the call of an earlier release, which may be stuck or refused for a reason
// that the current call removes, it says how to get the current one.
func (p *flagProposal) send(ctx context.Context, files map[string][]byte, equivalent ...[]byte) (*studycmd.Report, error) {
	r, err := studycmd.ProposeOnce(ctx, p.app, p.Flags, files, equivalent...)
	if err != nil || *r.Proposed || p.design.resolved == nil {
		return r, err
	}
	studies, err := catalogue.Read(p.Home)
	if err != nil { // the study has been returned all the same
		return r, nil
	}

	for _, e := range studies.Entries {
		call, _ := nnetcall.Only(studytext.InOrder(e.Study.Spec.Analysis))
		lack := p.design.describeLack(call)
		if e.Hash != r.Hash || lack == "" {
			continue
		}
		step := "add --again"
		if !e.State.Closed() {
			step = "end it with `hospital-node study stop`, and repeat this line with --again"
		}
		p.app.Progressf("That study has the call of an earlier release, %s. For the current call, %s.", lack, step)
	}
	return r, nil
}

// describeLack returns a relative clause on what a stored call lacks beside the one that --outcome stands for now, or "".
func (d *design) describeLack(stored nnetcall.Call) string {
	const cost = ", and a new study would spend the budget again"
	switch {
	case d.isAdaptive() && !stored.IsTrue("adaptive"):
		return "which trains by DP-SGD" + cost
	case d.isRevised() && !stored.Has("revision") && d.model != "mlp": // a hidden layer is trained alike in revisions 1 and 2
		return d.unrevisedFlaw() + cost
	case d.lacksHeapBound(stored):
		return heapFlaw + cost
	case d.outcomeCall().IsTolerant() && !stored.IsTrue("tolerant"):
		return "in which a value outside the dictionary costs its row"
	}

	if flaw := outcome.DescribeLevelFlaws(stored, d.outcomeCall().Text); flaw != "" {
		return "in which " + flaw + ". Training again can reveal the patients who are then read differently"
	}
	return ""
}

// extends reports whether a dictionary defines all that an earlier one does, and in the same way.
func extends(d, earlier *table.Dictionary) bool {
	differs := func(v table.Variable) bool { return !reflect.DeepEqual(d.Find(v.Name), &v) }
	return earlier != nil && !slices.ContainsFunc(earlier.Variables, differs) && slices.Equal(d.Missing, earlier.Missing) &&
		reflect.DeepEqual(d.Populations, earlier.Populations)
}

// rewrite returns a copy of the study's folder under another dictionary, or nil if the design needs variables that this one lacks.
func (p *flagProposal) rewrite(ctx context.Context, typed design, dictionary []byte) *studyFolder {
	folder, err := newStudyFolder(dictionary)
	if err != nil {
		return nil
	}

	var own *table.Mapping
	if folder.program = p.folder.program; folder.program != nil {
		err = os.WriteFile(filepath.Join(folder.path, packedProgramFile), folder.program.Encode(), 0o600)
	} else if typed.kind == outcomeKind {
		own, _ = snapshot.Mapping(ctx, p.Home) // as in assemble
	}
	if err != nil || folder.writeStudy(&typed, proposedDictionary{text: dictionary}.read(ctx, folder, own)) != nil {
		folder.remove()
		return nil
	}
	return folder
}

// wasProposedAs reports whether a stored study has the folder's program and its study file, apart from the defaults that a node adds.
func (f *studyFolder) wasProposedAs(e *catalogue.Entry) bool {
	written, err := os.ReadFile(f.studyFile())
	if err != nil || f.program != nil && !f.hasSourcesOf(e) {
		return false
	}

	wasWritten := func(text []byte) bool { return e.WasWrittenAs(text, newstudy.Keys{}) }
	return wasWritten(written) || slices.ContainsFunc(f.equivalent, wasWritten)
}

// hasSourcesOf reports whether a stored study runs the folder's program. Their packs may differ, since the program was tried with other
// variables.
func (f *studyFolder) hasSourcesOf(e *catalogue.Entry) bool {
	if e.Study.Spec.Kind() != study.Program {
		return false
	}
	stored, err := e.Study.Spec.ExternalPlan(e.Roster.Thresholds())
	return err == nil && describeSources(stored.Bundle) == describeSources(f.program)
}

// describeSources returns what a command's line and its files decide about a pack.
func describeSources(b *trainer.Bundle) string {
	return fmt.Sprint(b.Run, b.Files, b.Blobs, b.HashedValues > 0, cmp.Or(b.Reads, &reads.Spec{}).Path)
}
