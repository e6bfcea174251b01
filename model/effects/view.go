package effects

import (
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/plain"
	"consilium/model/table"
)

// The frame of a plot, in pixels. view.html.tmpl has the same numbers.
const (
	left, right = 44, 208
	top, bottom = 8, 108
	height      = 128
	letterWidth = 6
)

const (
	maxUnfolded    = 12 // plots
	maxLevelLabels = 15 // in one plot
	maxLabelLength = 18 // in letters
	hues           = 5  // in the style sheet
)

//go:embed view.html.tmpl
var viewText string

var viewTemplate = template.Must(template.New("effects").Parse(viewText))

type view struct {
	Predicts      string
	Classes       []series
	Shown, Folded []plot
	LeftOut       string
	Related       string
}

type plot struct {
	Title, Unit string
	Description string // for people who cannot see it
	Height      int
	X, Y        []tick
	IsSlanted   bool // the labels of X would not fit side by side
	Series      []series
	Notes       []string
}

type tick struct {
	At   float64
	Text string
}

// series is the line of a number, or the dots of a category, for one class.
type series struct {
	Name, Style string
	Line        string
	Dots        []dot
}

type dot struct {
	X, Y     float64
	Title    string
	IsJoined bool
}

// HTML returns a small plot of each input, for a page with the style sheet of internal/base/htmlpage. d labels the variables that the model
// lacks.
func (e *Effects) HTML(d *table.Dictionary) (template.HTML, error) {
	v := view{Predicts: e.describePrediction(d), LeftOut: words.And(plain.Labels(e.LeftOut, d))}
	v.Related = words.And(plain.Labels(e.Related, d))
	for class, name := range e.model.Network.Levels {
		v.Classes = append(v.Classes, series{Name: name, Style: styleOf(class)})
	}

	y := e.commonAxis()
	for i, in := range e.Inputs {
		if i < maxUnfolded {
			v.Shown = append(v.Shown, e.draw(in, y))
		} else {
			v.Folded = append(v.Folded, e.draw(in, y))
		}
	}

	var b strings.Builder
	err := viewTemplate.Execute(&b, v)
	return template.HTML(b.String()), err // the template has escaped it
}

func (e *Effects) describePrediction(d *table.Dictionary) string {
	outcome := e.model.Outcome
	outcome.Variable = plain.Label(outcome.Variable, d)
	if outcome.Level == "TRUE" {
		outcome.Level = ""
	}

	switch {
	case e.model.Scale == fitted.Probability:
		return "probability of " + outcome.String() + ", on a scale of log odds"
	case e.model.Scale == fitted.Class:
		return "probability of each class of " + outcome.String()
	case e.model.Scale == fitted.Hazard:
		return "hazard ratio of " + outcome.String()
	case outcome.Unit != "":
		return fmt.Sprintf("expected %s (%s)", outcome, outcome.Unit)
	}
	return "expected " + outcome.String()
}

func styleOf(class int) string {
	if class/hues%2 == 1 {
		return fmt.Sprintf("hue%d dashed", class%hues)
	}
	return fmt.Sprintf("hue%d", class%hues)
}

func (e *Effects) isProbability() bool {
	return e.model.Scale == fitted.Probability || e.model.Scale == fitted.Class
}

// commonAxis covers all predictions. That of a risk spans at least a ninefold change in the odds, and that of classes begins at 0, so that
// a weak model looks weak.
func (e *Effects) commonAxis() axis {
	y := axis{low: math.Inf(1), high: math.Inf(-1), from: bottom, to: top, scale: e.model.Scale}
	for _, in := range e.Inputs {
		for output := range in.Points[0].Predictions {
			low, high := in.extremes(output)
			y.low, y.high = min(y.low, low), max(y.high, high)
		}
	}

	switch e.model.Scale {
	case fitted.Probability:
		centre := (link(y.scale, y.low) + link(y.scale, y.high)) / 2
		y.low = min(y.low, 1/(1+3*math.Exp(-centre)))
		y.high = max(y.high, 1/(1+math.Exp(-centre)/3))
	case fitted.Class:
		y.low = 0
	}
	return y
}

func (e *Effects) formatPrediction(y float64) string {
	switch {
	case math.IsNaN(y):
		return "no prediction"
	case e.isProbability() && y > 0.99:
		return words.Significant(100*y, 3) + " %"
	case e.isProbability():
		return words.Significant(100*y, 2) + " %"
	}
	return words.Significant(y, 4)
}

// describe lists the predictions at one value.
func (e *Effects) describe(value string, predictions []float64) string {
	var texts []string
	for _, y := range predictions {
		texts = append(texts, e.formatPrediction(y))
	}
	return value + ": " + strings.Join(texts, ", ") + "."
}

func (e *Effects) draw(in Input, y axis) plot {
	v := in.Variable
	p := plot{Title: cmp.Or(v.Label, v.Name), Unit: v.Unit, Height: height, Description: e.describeShape(in), Notes: e.listNotes(in)}
	for _, value := range y.ticks(0) {
		p.Y = append(p.Y, tick{y.place(value), e.formatPrediction(value)})
	}

	x := axis{low: in.Points[0].Value, high: in.Points[len(in.Points)-1].Value, from: left, to: right}
	if v.Levels != nil {
		x.low, x.high = x.low-0.5, x.high+0.5
		p.labelLevels(v.Levels, x)
	} else {
		for _, value := range x.ticks(v.Step) {
			p.X = append(p.X, tick{x.place(value), in.formatValue(value)})
		}
	}
	p.fitLabels()

	for output := range in.Points[0].Predictions {
		p.Series = append(p.Series, e.trace(in, output, x, y))
	}
	return p
}

// trace draws one output. Levels need not be in any order, so no line connects them.
func (e *Effects) trace(in Input, output int, x, y axis) series {
	s := series{Style: styleOf(output)}
	for _, p := range in.Points {
		switch prediction := p.Predictions[output]; {
		case math.IsNaN(prediction):
		case in.Variable.Levels == nil && len(in.Points) > 1:
			s.Line += fmt.Sprintf("%v,%v ", x.place(p.Value), y.place(prediction))
		default:
			title := e.describe(in.formatValue(p.Value), []float64{prediction})
			s.Dots = append(s.Dots, dot{x.place(p.Value), y.place(prediction), title, p.IsJoined})
		}
	}
	return s
}

// describeShape gives the predictions at each level, or at the ends and the middle of a number.
func (e *Effects) describeShape(in Input) string {
	var texts []string
	for i, p := range in.Points {
		if in.Variable.Levels != nil || slices.Contains([]int{0, len(in.Points) / 2, len(in.Points) - 1}, i) {
			texts = append(texts, e.describe(in.formatValue(p.Value), p.Predictions))
		}
	}
	return strings.Join(texts, " ")
}

func (e *Effects) listNotes(in Input) (notes []string) {
	if e.model.Scale == fitted.Hazard {
		notes = append(notes, e.describeReference(in))
	}

	var joined []string
	for _, p := range in.Points {
		if p.IsJoined {
			joined = append(joined, in.formatValue(p.Value))
		}
	}

	if joined != nil {
		notes = append(notes, "○ Joined with another level: "+words.And(joined)+".")
	}
	for _, p := range in.Apart {
		notes = append(notes, e.describe("If it is "+cmp.Or(in.formatValue(p.Value), "missing"), p.Predictions))
	}
	return notes
}

// describeReference names the patient whose hazard ratio is 1.
func (e *Effects) describeReference(in Input) string {
	v := in.Variable
	if c := findColumn(e.model.Network, fitted.Factor{Variable: v.Name}); c != nil && v.Levels == nil {
		centre := words.Significant(c.Mean, 3)
		if v.Date {
			centre = in.formatValue(c.Mean)
		}
		return "Against the average patient, who has " + centre + "."
	}
	return "Against the average patient."
}

// labelLevels labels as many levels as fit. A long text loses its middle, since levels often begin alike.
func (p *plot) labelLevels(levels []string, x axis) {
	stride := (len(levels) + maxLevelLabels - 1) / maxLevelLabels
	for i := 0; i < len(levels); i += stride {
		text := []rune(levels[i])
		if len(text) > maxLabelLength {
			text = slices.Replace(text, maxLabelLength/2, len(text)-maxLabelLength/2+1, '…')
		}
		p.X = append(p.X, tick{x.place(float64(i)), string(text)})
	}
}

// fitLabels slants the labels if they would overlap, and makes room for them.
func (p *plot) fitLabels() {
	widest := 0
	for _, t := range p.X {
		widest = max(widest, letterWidth*utf8.RuneCountInString(t.Text))
	}

	if p.IsSlanted = len(p.X) > 1 && float64(widest+letterWidth) > p.X[1].At-p.X[0].At; p.IsSlanted {
		p.Height += widest
	}
}
