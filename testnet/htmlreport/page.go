package htmlreport

import (
	"bytes"
	_ "embed"
	"fmt"
	"slices"

	"consilium/internal/base/htmlpage"
	"consilium/internal/base/words"
)

//go:embed page.html.tmpl
var pageText string

var pageTemplate = htmlpage.Standalone(pageText)

// sheet is the input of the template: a verdict, followed by the reasons for it.
type sheet struct {
	Name     string // of the testnet
	Verdict  string // one sentence
	OK       bool
	Lead     string
	Facts    []fact
	Story    []fact // when, and what happened
	Grid     *grid
	Checks   []finding
	Tables   []figures
	Terms    []fact
	Replay   string
	Made, By string // when, and by which version
}

type fact struct{ Name, Text string }

// finding is a check in plain words.
type finding struct {
	OK                  bool
	Title, Text, Detail string
}

// figures is a table of numbers, with their meaning.
type figures struct {
	Title, Text string
	Head        []string
	Rows        [][]string
	Note        string
}

// Table returns the numbers alone.
func (f figures) Table() htmlpage.Table {
	return htmlpage.Table{Name: f.Title, Head: f.Head, Rows: f.Rows}
}

func (s *sheet) render() ([]byte, error) {
	var text bytes.Buffer
	if err := pageTemplate.Execute(&text, s); err != nil {
		return nil, fmt.Errorf("write the report's page: %w", err)
	}
	return text.Bytes(), nil
}

// Page renders the page. failed is the error that ended the run, or nil.
func (r *Run) Page(failed error) ([]byte, error) {
	s := &sheet{
		Name: r.Name, Replay: r.Replay, By: r.Version, Made: r.Started.Format("2 January 2006, 15:04 UTC"),
		Facts: r.facts(), Grid: r.grid(), Story: r.story(), Tables: append(r.quality(), r.costs()...),
	}

	s.Verdict, s.OK = r.Verdict(failed)
	// Plural serves as a conditional: it gives the clause about faults if the story has any entry.
	s.Lead = fmt.Sprintf(
		"%d hospitals, %s, computed together%s. ",
		len(r.Hospitals),
		words.And(r.Hospitals),
		words.Plural(min(len(s.Story), 1), ", and were made to fail on purpose", ""),
	) + modes[r.Mode]
	for _, c := range r.Checks {
		s.Checks = append(s.Checks, explainCheck(c))
	}

	s.Terms = append(s.Terms, terms...)
	s.Terms = append(s.Terms, faultTerms(func(kind string) bool {
		return slices.ContainsFunc(r.incidents(), func(i incident) bool { return i.Kind == kind })
	})...)
	return s.render()
}

// facts returns the headline figures.
func (r *Run) facts() []fact {
	may := fmt.Sprintf("%d of %d hospitals. If more are, the others wait for them, and no total is opened.", r.Dropouts, len(r.Hospitals))
	switch {
	case r.OnShares:
		may = "None for long: this kind of training waits for all, and goes on without those who are gone for good."
	case r.Liars > 0 && r.Dropouts > 0:
		may = fmt.Sprintf("%d of %d hospitals; %d more may be away or even lie.", r.Dropouts, len(r.Hospitals), r.Liars)
	case r.Liars > 0:
		may = fmt.Sprintf("%d of %d hospitals, which may even lie.", r.Liars, len(r.Hospitals))
	case len(r.Hospitals) == 3:
		may = "1 of 3 hospitals, once its numbers are with the others. Before that they wait for it: a total of two would tell each " +
			"of them the other’s numbers."
	}

	list := []fact{{"May be away at once", may}}
	if all, forGood := outages(r.incidents()); all > 0 {
		text := fmt.Sprintf("%d in this test", all)
		longest := 0.0
		if forGood > 0 {
			text += fmt.Sprintf(", %d of them for good", forGood)
		}
		for _, back := range r.Recoveries {
			longest = max(longest, back.Seconds)
		}
		if longest > 0 {
			text += ". Whoever came back had caught up with the others in " + words.Duration(longest) + " or less"
		}
		list = append(list, fact{"Outages", text + "."})
	}

	if c := r.Accuracy; c != nil && c.Joint != nil {
		text := percent(c.Joint) + " of the predictions are right."
		if c.Whole != nil {
			text = fmt.Sprintf("%s of the predictions are right with these failures, %s without.", percent(c.Joint), percent(c.Whole))
		}
		list = append(list, fact{"Accuracy", text})
	}
	return list
}

// quality compares the joint model with the undisturbed run, the pooled data and each hospital's own model.
func (r *Run) quality() []figures {
	t := figures{Title: "How good the result is", Head: []string{"Who learned"}}
	type column struct {
		of   *Comparison
		text func(*float64) string
	}
	var columns []column
	for _, c := range []struct {
		name string
		column
	}{
		{"Right predictions", column{r.Accuracy, percent}},
		{"AUC", column{r.AUC, percent}},
		{"Mean squared error", column{r.MSE, formatNumber}},
	} {
		if c.of != nil && c.of.Joint != nil {
			t.Head = append(t.Head, c.name)
			columns = append(columns, c.column)
		}
	}
	if columns == nil {
		return nil
	}
	row := func(name string, of func(*Comparison) *float64) {
		cells := []string{name}
		for _, c := range columns {
			cells = append(cells, c.text(of(c.of)))
		}
		t.Rows = append(t.Rows, cells)
	}
	row("All together, with these failures", func(c *Comparison) *float64 { return c.Joint })
	if columns[0].of.Whole != nil {
		row("All together, had nobody been missing", func(c *Comparison) *float64 { return c.Whole })
	}
	row("One table with everybody's patients", func(c *Comparison) *float64 { return c.Pooled })
	for _, name := range r.Hospitals {
		row(name+" alone", func(c *Comparison) *float64 { return c.Local[name] })
	}

	t.Text = fmt.Sprintf("Measured on %d patients from all hospitals, who were not used for training.", r.TestRows)
	if r.AUC != nil {
		t.Note = "AUC: of two patients, one with the outcome and one without, how often the first is given the higher risk. 50 % is " +
			"guessing, 100 % is always."
	}
	if r.MSE != nil {
		t.Note = "Mean squared error: how far predictions are off, squared, on average. Less is better."
	}
	if r.Private {
		t.Note += " The hospitals add noise that hides each single patient; that costs some accuracy."
	}
	return []figures{t}
}

// costs returns the time and traffic of each phase.
func (r *Run) costs() []figures {
	if len(r.Phases) == 0 {
		if !r.OnShares {
			return nil
		}
		return []figures{
			{
				Title: "Time and data",
				Text:  fmt.Sprintf("The run took %s. A hospital sent %s.", words.Duration(r.Seconds), words.Bytes(r.SharesBytes)),
			},
		}
	}

	t := figures{
		Title: "Time and data, step by step", Head: []string{"What the hospitals do", "Time", "Sent"},
		Text: fmt.Sprintf(
			"Of one hospital, on average, in %s.",
			words.Plural(len(r.Rounds), "one round", fmt.Sprintf("all %d rounds together", len(r.Rounds))),
		),
	}

	total := PhaseCost{}
	sent := func(n int64) string {
		if r.Mode == modeSim {
			return "–"
		}
		return words.Bytes(n)
	}
	for _, p := range r.Phases {
		name := p.Phase
		took := words.Duration(p.Seconds)
		if name == "done" {
			name = "between rounds"
			took = "–"
		}
		t.Rows = append(t.Rows, []string{name + ": " + phaseWords[p.Phase], took, sent(p.Bytes)})
		total.Seconds += p.Seconds
		total.Bytes += p.Bytes
	}

	t.Rows = append(t.Rows, []string{"all steps", words.Duration(total.Seconds), sent(total.Bytes)})
	if r.Mode == modeSim {
		t.Note = "This kind of test has no network, so there is nothing sent to count. Its times are simulated."
	}
	return []figures{t}
}
