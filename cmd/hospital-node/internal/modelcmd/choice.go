package modelcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/node/results"
	"consilium/node/study/catalogue"
)

// `predict` and `model export` find their model through modelChoice.

// modelChoice names a model: by a file, or by a study of a home and the question's title.
type modelChoice struct {
	file  string
	home  string
	study string
	title string

	notFound error // why study has no folder
}

func (c *modelChoice) define(cmd *cobra.Command) {
	flags := cmd.Flags()
	cli.OptionalHomeFlag(cmd, &c.home)
	flags.StringVar(&c.study, "study", "", "name or hash prefix of a study in this home")
	flags.StringVar(&c.title, "title", "", "title of the question, if the study has several models")
	flags.StringVar(&c.file, "model", "",
		"a model's JSON file from model export or demo --out, instead of --study")
}

func (c *modelChoice) read() (*fitted.Model, error) {
	switch {
	case c.file != "" && c.study+c.title != "":
		return nil, errors.New("--model cannot be combined with --study or --title: choose either a file or a model in the home")
	case c.file != "":
		return readModel(c.file)
	case c.home == "" || c.study == "":
		return nil, errors.New("no model is named: name one with --home DIR --study NAME, or with --model FILE")
	case c.notFound != nil:
		return nil, c.notFound
	}
	return c.ofStudy(results.Folder(c.home, c.study))
}

// resolve replaces c.study by the name of its folder of results, and must come before the model is read. It warns of namesakes, and
// of a training that still runs or was stopped. It first gives a node that has just started the time to fetch a newer model.
func (c *modelChoice) resolve(ctx context.Context, a *cli.App) {
	if c.home == "" || c.study == "" {
		return
	}
	m, err := catalogue.FindFolder(c.home, c.study)
	if c.notFound = err; err != nil {
		return
	}
	c.study = m.Results.Base()
	a.WarnOfNamesakes(m.Namesakes)

	AwaitCatchUp(ctx, a, c.home, m.Results)
	reports, _ := curve.Read(m.Results.Path) // whoever reads the model reports a damaged folder
	for _, r := range reports {
		if r.End == curve.Running || r.End == curve.Stopped {
			a.Progressf("The training of %s has not finished: this is its model of round %d, of %d that were planned.", c.study, r.Chosen,
				r.Rounds)
			return
		}
	}
}

// ofStudy returns the model with c.title from a folder of results, or the only one if no title is given.
func (c *modelChoice) ofStudy(dir string) (*fitted.Model, error) {
	files, err := fs.Glob(os.DirFS(dir), "model-*.json")
	if err != nil {
		return nil, err
	}
	var titles []string
	var models []*fitted.Model
	for _, file := range files {
		m, err := readModel(filepath.Join(dir, file))
		if err != nil {
			return nil, err
		}
		titles = append(titles, m.Title)
		models = append(models, m)
	}

	at := slices.Index(titles, c.title)
	switch {
	case len(models) == 0:
		return nil, fmt.Errorf("study %s has no model: a model comes from coxph, or from glm or lm without strata(hospital)", c.study)
	case c.title == "" && len(models) == 1:
		return models[0], nil
	case c.title == "":
		return nil, fmt.Errorf("study %s has %d models: choose one with --title: %s", c.study, len(models),
			strings.Join(cli.QuoteAll(titles), ", "))
	case at < 0:
		return nil, fmt.Errorf("no model %q; there are %s%s", c.title, strings.Join(cli.QuoteAll(titles), ", "), strict.DidYouMean(c.title, titles))
	}
	return models[at], nil
}

func readModel(file string) (*fitted.Model, error) {
	if filepath.Ext(file) == ".safetensors" {
		return nil, fmt.Errorf("%s has only the weights of a program's model: name its study with --study, or the folder of its demo "+
			"with --model, or load it in Python with consilium.load (docs/training.md)", file)
	}

	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return readOnlyModel(file)
	}

	data, err := account.Access(file, func(file string) ([]byte, error) { return strict.ReadAtMost(file, fitted.MaxFile) })
	if err != nil {
		return nil, err
	}
	m, err := fitted.Read(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return m, nil
}

// readOnlyModel returns the model in a folder of results, which must have exactly one.
func readOnlyModel(dir string) (*fitted.Model, error) {
	files, err := fs.Glob(os.DirFS(dir), "model-*.json")
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("the folder %s has no model that this command can use: name a model's JSON file or, for predict, the "+
			"folder that `demo --program … --out` has written", dir)
	}

	var choices strings.Builder
	for _, file := range files {
		file = filepath.Join(dir, file)
		m, err := readModel(file)
		if err != nil || len(files) == 1 {
			return m, err
		}
		fmt.Fprintf(&choices, "\n  --model %s   %s", words.Shell(file), m.Question)
	}
	return nil, fmt.Errorf("the folder %s has %d models, so name one of them:%s", dir, len(files), choices.String())
}
