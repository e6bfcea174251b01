package poster

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"path/filepath"
	"strings"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/figure"
	"consilium/internal/base/htmlpage"
	"consilium/testnet/input"
)

// This file is `hospital-node reproduce all`, which runs the poster's experiments and collects them on one page.

//go:embed all.html.tmpl
var allText string

var allPage = htmlpage.Standalone(allText)

// allReport has all experiments of the poster.
type allReport struct {
	Experiment  string    `json:"experiment"`
	Quick       bool      `json:"quick"`
	Experiments []Exhibit `json:"experiments"`
	Report      string    `json:"report"` // the page
	Files       []string  `json:"files"`
	Seconds     float64   `json:"seconds"`

	dir   string
	shown []shown
}

// shown is an exhibit on the page.
type shown struct {
	Section
	Name, Command string
	SVG           template.HTML
	Legend        []figure.Sample
}

// Table returns the exhibit's rows.
func (s shown) Table() htmlpage.Table {
	return htmlpage.Table{Name: s.Title, Head: s.Head, Rows: s.Rows}
}

// runAll runs one experiment after the other. An interrupted run leaves a page of the finished ones.
func runAll(ctx context.Context, opt Options) (any, string, error) {
	if opt.Out == "" {
		return nil, "", &input.Error{Cause: errors.New("name a folder for the report with --out DIR")}
	}
	if opt.Iterations != 0 || opt.Eta != 0 {
		return nil, "", &input.Error{Cause: errors.New("--eta and --iterations only apply to a single experiment; all runs each with its defaults")}
	}
	began := time.Now()
	r := &allReport{
		Experiment: everything,
		Quick:      opt.Quick,
		Files:      []string{},
		dir:        opt.Out,
		Report:     filepath.Join(opt.Out, "report.html"),
	}
	for _, one := range experiments {
		if one.aside {
			continue
		}
		own := opt
		own.AsPublished = Takes(one.name, "as-published")
		e, err := one.run(ctx, own)
		if err == nil {
			err = r.add(one.name, e, own)
		}
		if err != nil {
			if len(r.shown) > 0 {
				opt.Tell("%s The finished experiments are in %s.", r.verdict(), r.Report)
			}
			return r, "", fmt.Errorf("%s: %w", one.name, err)
		}
		if f, ok := e.(*figureExhibit); ok { // the next figure has the same trainings on shares
			opt.onShares = f.Shared
		}
	}
	r.Seconds = time.Since(began).Seconds()
	return r, r.text(), r.write()
}

// add adds an exhibit, and writes the page again.
func (r *allReport) add(name string, e Exhibit, opt Options) error {
	if err := keep(e, r.dir, name, name+".json", name+".txt"); err != nil {
		return err
	}
	s := shown{Section: e.Section(), Name: name, Command: again(name, opt)}
	if drawing := e.Figure(); drawing != nil {
		r.Files = append(r.Files, filepath.Join(r.dir, name+".svg"), filepath.Join(r.dir, name+".png"))
		drawing.Title = ""
		drawing.OnPage = true
		svg, err := drawing.SVG()
		if err != nil {
			return err
		}
		s.SVG = template.HTML(svg)
		if legend := drawing.Legend(); len(legend) > 1 {
			s.Legend = legend
		}
	}
	r.Experiments = append(r.Experiments, e)
	r.shown = append(r.shown, s)
	return r.write()
}

// missing lists the unfinished experiments.
func (r *allReport) missing() (names []string) {
	for _, one := range experiments {
		if !one.aside {
			names = append(names, one.name)
		}
	}
	return names[len(r.shown):]
}

// verdict returns the answer of the whole page.
func (r *allReport) verdict() string {
	if left := len(r.missing()); left > 0 {
		return fmt.Sprintf("Done so far: %d of %d experiments.", len(r.shown), len(r.shown)+left)
	}
	for _, s := range r.shown {
		if s.Fails {
			return "Not all of the poster’s results are reproduced."
		}
	}
	return "The poster’s results are reproduced, and the explosion that it left open has a cure."
}

// write writes the page and the report.
func (r *allReport) write() error {
	var text bytes.Buffer
	err := allPage.Execute(
		&text,
		map[string]any{"Verdict": r.verdict(), "Shown": r.shown, "Quick": r.Quick, "Missing": strings.Join(r.missing(), ", ")},
	)
	if err != nil {
		return fmt.Errorf("write the page: %w", err)
	}
	return errors.Join(durable.WriteFile(r.Report, text.Bytes(), 0o644), durable.WriteJSON(filepath.Join(r.dir, "report.json"), r))
}

func (r *allReport) text() string {
	var titles []string
	for _, s := range r.shown {
		titles = append(titles, "- "+s.Title+": "+s.Answer)
	}
	return fmt.Sprintf("%s\n\n%s\n\nWritten in %.0f s: %s\n", r.verdict(), strings.Join(titles, "\n"), r.Seconds, r.Report)
}
