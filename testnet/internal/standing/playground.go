package standing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node/invitation"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/testnet/internal/input"
	"consilium/testnet/internal/rig"
)

// Playground has the flags of `hospital-node testnet up`.
type Playground struct {
	Dir       string
	Study     string // a file to propose; empty: of invented hospitals, one that fits them
	Hospitals int    // with invented patients; 0: four
	Tables    []string
	Model     string // "mlp": the study of invented hospitals trains a neural network, slowly enough to watch

	Interpreter string // that runs the study's program; empty: the one with which it was checked
}

// Found makes the federation, or reopens the one in the folder. study is a file to propose, if any.
func (f Playground) Found(ctx context.Context, program string) (federation *Federation, study string, err error) {
	if _, err := Send(ctx, f.Dir, "", "", ""); err == nil {
		return nil, "", &input.Error{Cause: fmt.Errorf("a testnet runs in %s: `hospital-node testnet down` ends it, and --dir "+
			"names another folder", f.Dir)}
	}
	if federation, err = Reopen(f.Dir, program); federation != nil || err != nil {
		if err == nil && (len(f.Tables) > 0 || f.Hospitals > 0 || f.Model != "") {
			err = &input.Error{Cause: fmt.Errorf("%s has a testnet from before, which goes on as it was: leave out tables, "+
				"--hospitals and --model, or name another folder with --dir", f.Dir)}
		}
		if err == nil {
			err = f.allowPrograms(federation)
		}
		return federation, f.Study, err
	}

	if err := f.check(); err != nil {
		return nil, "", &input.Error{Cause: err}
	}
	defer func() {
		if err != nil { // the folder was empty, so the corrected command can use it again
			err = errors.Join(err, emptyDir(f.Dir))
		}
	}()

	tables, err := f.members()
	if err != nil {
		return nil, "", &input.Error{Cause: err}
	}
	if len(tables) == 0 {
		if tables, err = InventTables(f.Dir, f.Hospitals, 1); err != nil {
			return nil, "", err
		}
		if f.Study == "" {
			name, text := "pilot", pilot
			if f.Model != "" {
				name, text = rig.SlowMotion, network
			}
			f.Study = filepath.Join(f.Dir, name+".toml")
			err = durable.WriteFile(f.Study, []byte(text), 0o600)
		}
	}

	if err == nil {
		federation, err = Found(ctx, f.Dir, program, tables, 0, -1)
	}
	if err == nil {
		err = errors.Join(f.allowPrograms(federation), federation.Keep())
	}
	return federation, f.Study, err
}

// members returns the hospitals with tables, followed by the helpers that the study names.
func (f Playground) members() ([]Table, error) {
	all := Tables(f.Tables)
	if f.Study == "" || len(all) == 0 {
		return all, nil
	}

	s, err := study.Read(f.Study)
	if err != nil {
		return nil, err
	}

	for _, name := range s.Helpers {
		all = append(all, Table{Name: name})
	}
	return all, nil
}

// check reports what is wrong with the settings of a new testnet, before any file is written.
func (f Playground) check() error {
	if f.Model != "" && f.Model != "mlp" {
		return input.Choice("model", f.Model, []string{"mlp"})
	}
	if f.Model != "" && (f.Study != "" || len(f.Tables) > 0) {
		return errors.New("--model trains on invented patients: for your own tables, write nnet(…) into the file of --study")
	}

	if n := cmp.Or(f.Hospitals, len(f.Tables)); n > 0 {
		if err := invitation.Founders("testnet", "first", make([]string, n-1)); err != nil {
			return err
		}
	}
	if f.Study != "" {
		if _, err := service.ReadStudy(f.Study); err != nil {
			return err
		}
	}
	return FreshDir(f.Dir)
}

func emptyDir(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}

// pilot is the default study for synthetic hospitals.
const pilot = `name = "pilot"
purpose = "Who has heart disease?"
dictionary = "dictionary.toml"
tick = "20ms"

[analysis]
"Patients"   = "table1(age + sex + chol ~ disease)"
"Odds ratios" = "glm(disease ~ age + sex + cp, binomial)"
`

// network is the study for synthetic hospitals with --model mlp. Its low learning rate lets the curve fall for most of the rounds.
const network = `name = "` + rig.SlowMotion + `"
purpose = "Watch a neural network learn while hospitals come and go."
dictionary = "dictionary.toml"
tick = "20ms"

[analysis]
"Heart disease" = "nnet(disease ~ ., hidden = c(4), optimizer = 'adam', rate = 0.001, rounds = 400)"
`

// ProposeHalf proposes a study at the first hospital, and lets all but the last two approve it.
func (f *Federation) ProposeHalf(ctx context.Context, file string) (name string, err error) {
	files, err := service.ReadStudy(file)
	if err != nil {
		return "", &input.Error{Cause: err}
	}

	all := f.Members()
	if _, err := all[0].Client().SendDocuments(ctx, file); err != nil {
		return "", err
	}

	shown, err := all[0].Client().Propose(ctx, service.Wanted{Person: "testnet", Files: files})
	if err != nil {
		return "", err
	}

	for _, r := range all[1 : len(all)-2] {
		if err := r.Approve(ctx, shown.Hash); err != nil {
			return "", err
		}
	}
	return shown.Name, nil
}

// FreshDir makes a folder, and refuses one that is not empty.
func FreshDir(dir string) error {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return fmt.Errorf("%s is not empty: name another folder", dir)
	}
	return os.MkdirAll(dir, 0o700)
}
