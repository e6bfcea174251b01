package programcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/datacmd"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/policy"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
)

// studyCheckReport is the result of program check --study. It describes this hospital's patients, and is not sent anywhere.
type studyCheckReport struct {
	Study    string   `json:"study"`
	Warnings []string `json:"warnings_here"`
}

// checkStudyProgram tries the program of a study on this hospital's table, through the hospital's own setting program.
func checkStudyProgram(ctx context.Context, a *cli.App, f *CheckFlags) (*studyCheckReport, error) {
	dir, name := f.home, f.study
	j, plan, err := openProgramStudy(ctx, a, dir, name)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	cfg, err := trialConfig(j, plan)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	cfg.Log = a.Stderr

	studyDir := node.StudyDir(dir, j.Study.Hash())
	if plan.Reads.IsFolder() {
		data, err := f.trialFolder(studyDir)
		if err != nil {
			return nil, cli.BadInput(err)
		}
		cfg.Admit = func() (reads.Data, error) { return data, nil }
	}
	var end func()
	if cfg.Folder, end, err = home.BeginTrials(ctx, dir, name, studyDir); err != nil {
		return nil, err
	}
	defer end()

	a.Progressf("Running the program of %s on this hospital's table, and on altered copies of it.", j.Study.Name)
	b := *plan.Bundle
	start := trainer.Start{Study: plan.Study, Parties: plan.Parties - plan.Helpers, Rounds: plan.Rounds, Seed: plan.Seed, Settings: plan.Settings.Settings}
	if err := cmp.Or(trainer.Audit(ctx, &b, start, cfg), ctx.Err()); err != nil {
		return nil, err
	}

	r := &studyCheckReport{Study: j.Study.Name, Warnings: []string{}}
	var remarks []string
	for _, found := range b.Findings {
		if found.Kind == trainer.Note {
			continue
		}
		text := found.String()
		isPacked := slices.ContainsFunc(plan.Findings, func(packed trainer.Finding) bool { return packed.String() == text })
		isKnown := isPacked || found.IsInconclusive() && plan.Privacy == nil
		if plan.Privacy != nil && found.MixesPatients {
			text += " " + trainer.VoidsEpsilon
		}
		r.Warnings = append(r.Warnings, text)
		if !isKnown {
			remarks = append(remarks, text)
		}
	}

	audited := *plan
	audited.Bundle = &b
	r.Warnings = slices.AppendSeq(r.Warnings, maps.Values(audited.TestSetWarnings())) // the study itself will record that remark

	r.print(a, b.Fit())
	return r, curve.NoteRemark(studyDir, curve.TopicRows, strings.Join(remarks, " "))
}

// trialFolder returns the folder of --folder, or else that of the study's approval.
func (f *CheckFlags) trialFolder(studyDir string) (reads.Data, error) {
	folder, err := reads.Granted(studyDir)
	if f.folder != "" {
		folder, err = filepath.Abs(f.folder)
	}
	if err != nil {
		return reads.Data{}, err
	}
	if folder == "" {
		return reads.Data{}, fmt.Errorf("the program of %s reads a folder: name this hospital's with --folder DIR", f.study)
	}

	settings, err := node.ReadSettings(f.home)
	if err != nil {
		return reads.Data{}, err
	}
	site := reads.NewSite(f.home, settings.Program, settings.Archives)
	if err := site.Check(folder); err != nil {
		return reads.Data{}, err
	}
	return site.Provide(folder)
}

func (r *studyCheckReport) print(a *cli.App, isFit bool) {
	for _, warning := range r.Warnings {
		a.Printf("Warning: %s\n", warning)
	}
	switch {
	case len(r.Warnings) > 0:
	case isFit:
		a.Printf("The program runs here, and the trials found no fault.\n")
	default:
		a.Printf("The program starts here. It does not use consilium.fit, so its treatment of the rows was not tested.\n")
	}
	a.Printf("Nothing was sent to the other hospitals.\n")
}

// openProgramStudy reads a study that trains a program, and this hospital's patients for it.
func openProgramStudy(ctx context.Context, a *cli.App, dir, name string) (*job.Job, *trainer.Plan, error) {
	s, members, err := datacmd.FindStudyIn(a, dir, name)
	if err != nil {
		return nil, nil, err
	}
	if s.Kind() != study.Program {
		return nil, nil, fmt.Errorf("study %s has no training program: to check its questions, use `hospital-node data check`", s.Name)
	}
	place, err := job.PlaceOf(dir, members)
	if err != nil {
		return nil, nil, err
	}

	j, err := job.ForTrial(ctx, place, s)
	if err != nil {
		return nil, nil, err
	}
	if j.Helps() {
		return nil, nil, fmt.Errorf("this member has no patients in study %s, and never runs its program", s.Name)
	}
	plan, err := s.ExternalPlan(members.Thresholds())
	return j, plan, err
}

// trialConfig returns the command, the binary files and the rows with which the study itself would run the program.
func trialConfig(j *job.Job, plan *trainer.Plan) (trainer.Config, error) {
	cfg := trainer.Config{Hospital: j.Roster.Name(j.Self)}
	for _, member := range j.Roster.Members[:j.Self] {
		if !j.Study.Helps(member.Name) {
			cfg.Number++
		}
	}

	settings, err := node.ReadSettings(j.Home)
	if err != nil {
		return cfg, err
	}
	if cfg.Command = words.SplitCommand(settings.Program); len(cfg.Command) == 0 {
		return cfg, job.ErrNoPrograms
	}

	cfg.Blobs = j.Home
	for _, ref := range plan.Blobs {
		if ref.IsIn(j.Home) {
			continue
		}
		cfg.Blobs = cmp.Or(j.Study.Folder(), ".")
		if _, err := os.Stat(filepath.Join(cfg.Blobs, ref.Name)); err != nil {
			return cfg, fmt.Errorf("the program needs %s, which the node fetches only after approval: ask the proposer for its binary "+
				"files, and run this command in the folder that has them", ref.Name)
		}
	}

	if j.Patients != nil {
		secrets, err := policy.Secrets(j.Home)
		if err != nil {
			return cfg, err
		}
		fraction := cmp.Or(j.Study.TestFraction, new(study.DefaultTestFraction))
		cfg.SetTable(j.Patients, j.Study.ExternalVariables(), j.Patients.TestRows(*fraction, secrets))
	}
	return cfg, nil
}
