package poster

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"consilium/internal/base/figure"
	"consilium/internal/base/words"
)

// This file presents the trainings of explosions.go as `reproduce figure2` and `figure3`.

// Lengths of the figures' trainings.
const (
	figureIterations      = 20_000
	quickFigureIterations = 320 // Taylor's degree 5 explodes before
)

var figureTitles = map[string]string{
	"figure2": "Figure 2.0: the approximation varied",
	"figure3": "Figure 3.0: the degree and the depth varied",
}

var figureLessons = []string{
	"The poster's explosion after some 10,000 iterations is not caused by the number of iterations. It comes some time after the first weighted sum " +
		"has left the interval, where the polynomial grows without bound.",
	"The slope a·(1−a), correct for a sigmoid, is not the derivative of the polynomial. Beyond the interval it points outwards and drives the " +
		"explosion.",
	"Another approximation, a higher degree or a wider interval puts it off. It ends where nothing can leave the interval: every " +
		"weighted sum is clipped by a secure comparison.",
	"A clip makes a narrow interval good enough, since the sigmoid is almost level beyond it, and there a modest degree is close.",
}

// figureExhibit is one of the poster's figures.
type figureExhibit struct {
	Experiment string `json:"experiment"`
	Title      string `json:"title"`
	Seed       uint64 `json:"seed"`
	Parties    int    `json:"parties"`  // of the trainings on shares
	Security   string `json:"security"` // of those
	*ExplosionsReport
	Learnt []string `json:"learnt"`
	drawn
	Seconds float64 `json:"seconds"`
}

// figureRunner returns a function that runs the figure of that name.
func figureRunner(name string) func(context.Context, Options) (Exhibit, error) {
	return func(ctx context.Context, opt Options) (Exhibit, error) {
		iterations := figureIterations
		if opt.Quick {
			iterations = quickFigureIterations
		}
		began := time.Now()
		result, err := Explosions(ctx, ExplosionsOptions{
			Data: opt.Data, Figure: name, Iterations: cmp.Or(opt.Iterations, iterations), Seed: opt.Seed, Logger: opt.Logger,
			Tell: func(what string) { opt.Tell("%s", what) },
		}, opt.onShares)
		if result == nil {
			return nil, err
		}
		return &figureExhibit{
			Experiment: name, Title: figureTitles[name], Seed: opt.Seed, ExplosionsReport: result,
			Parties: parties, Security: "passive: the hospitals follow the protocol",
			Learnt: figureLessons, drawn: drawn{[]string{}}, Seconds: time.Since(began).Seconds(),
		}, err
	}
}

// Figure draws the largest weighted sums by iteration. Each polynomial has a colour. The style of a line says where the training
// ran, or how deep its network is.
func (r *figureExhibit) Figure() *figure.Figure {
	f := &figure.Figure{
		Title: r.Title, X: "iteration", Y: "largest |weighted sum|", LogX: true, LogY: true, YMin: 1, YMax: 2e5, XMin: 10,
		Levels: []figure.Level{{Name: "exploded: beyond 2¹⁵", Y: 1 << 15}},
	}
	colours := map[string]int{}
	for _, run := range r.Runs {
		c := figure.Curve{
			Name:  run.Name,
			Ended: run.ExplodedAt != nil,
			Style: map[int]figure.Style{3: figure.Dotted, 4: figure.DashDotted}[run.Layers],
		}
		if run.On == "shares" {
			c.Name = run.Name + ", on shares"
			c.Style = map[string]figure.Style{checkGuard: figure.Dotted}[run.Guard]
			if c.Style == figure.Solid {
				c.Style = figure.Dashed
			}
		}
		polynomial, _, _ := strings.Cut(run.Name, ",")
		if colours[polynomial] == 0 {
			colours[polynomial] = len(colours) + 1
		}
		c.Colour = colours[polynomial]
		for _, p := range run.Trajectory {
			c.X = append(c.X, float64(p.Iteration))
			c.Y = append(c.Y, min(p.MaxZ, 1e5))
		}
		f.Curves = append(f.Curves, c)
	}
	return f
}

// answer sums the figure up in a sentence.
func (r *figureExhibit) answer() string {
	var exploded []string
	first := 0
	trained := 0
	for _, run := range r.Runs {
		if run.On == "shares" || run.Degree == nil {
			continue
		}
		trained++
		if run.ExplodedAt != nil {
			exploded = append(exploded, run.Name)
			if first == 0 || *run.ExplodedAt < first {
				first = *run.ExplodedAt
			}
		}
	}
	text := fmt.Sprintf("Of %d approximations, none explodes within %d iterations.", trained, r.Runs[0].Iterations)
	if exploded != nil {
		text = fmt.Sprintf(
			"The explosion is real: of %d approximations %d %s within %d iterations (%s), the first at %d.",
			trained,
			len(exploded),
			words.Plural(len(exploded), "explodes", "explode"),
			r.Runs[0].Iterations,
			strings.Join(exploded, "; "),
			first,
		)
	}
	if !r.cured() {
		return text
	}
	cure := r.Runs[len(r.Runs)-1]
	exact := r.Runs[0]
	return text + fmt.Sprintf(
		" Clipped, on secret shares, the training cannot explode. %.1f %% of its predictions are right, %.1f %% with the exact function.",
		100*cure.Accuracy,
		100*exact.Accuracy,
	)
}

// cured reports whether the clipped training, which is the last run, did not explode, and is within two points of the exact sigmoid's
// accuracy.
func (r *figureExhibit) cured() bool {
	return r.Runs[len(r.Runs)-1].ExplodedAt == nil && math.Abs(r.Difference) <= 0.02
}

func (r *figureExhibit) Section() Section {
	cure := r.Runs[len(r.Runs)-1]
	exact := r.Runs[0]
	s := Section{
		Title: r.Title, Answer: r.answer(), Fails: !r.cured(),
		Poster: "“After 10000 Iteration, the resulted weights and predictions explodes. This phenomenon is due to our approximation " +
			"which did not allow the model to get more confidant. Increasing the degree of the polynomial was not enough. A better " +
			"alternative was to use instead of the standard approximation, the interpolation over an interval.” Its figures are " +
			"curves without numbers, and it leaves the explosion open.",
		Facts: []string{
			fmt.Sprintf(
				"All train alike on Pima diabetes: %d rows to train on and %d to test on (seed %d), full batch, rate 2, weight decay "+
					"%g, four units in each hidden layer.",
				r.Rows,
				r.TestRows,
				r.Seed,
				exact.Decay,
			),
			fmt.Sprintf(
				"On shares: %d hospitals over real connections, %s. Weights are opened on the way only to draw their course.",
				r.Parties,
				r.Security,
			),
			fmt.Sprintf(
				"Clipped, on shares, after %d iterations: accuracy %.4f. The exact sigmoid in floating point, all else alike: %.4f. "+
					"They are %.2f points apart.",
				cure.Iterations,
				cure.Accuracy,
				exact.Accuracy,
				100*math.Abs(r.Difference),
			),
			"The number after a method is the polynomial's degree, ± gives its interval, and z is its input.",
		},
		Head: []string{
			"activation",
			"on",
			"iterations",
			"left the interval",
			"exploded",
			"exploded in floats",
			"largest |z|",
			"accuracy",
			"what happened",
		},
		Long: 1,
		Slips: []string{
			"When an explosion occurs depends on the rate, the split and the initial weights as much as on the polynomial. “10,000 iterations” is " +
				"one draw.",
		},
		Learnt: r.Learnt,
	}
	if r.Experiment == "figure2" {
		s.Slips = append(s.Slips, "Two figures of the poster are numbered 2.0. This is the one at its end.")
	}
	for _, run := range r.Runs {
		s.Rows = append(s.Rows, run.columns())
	}
	return s
}

// columns returns a run's line in the table.
func (r ExplosionRun) columns() []string {
	floats := "–"
	if r.Degree != nil && r.On != "shares" {
		floats = orNever(r.FloatAt)
	}
	largest := fmt.Sprintf("%.3g", r.MaxAbsZ)
	if r.MaxAbsSum > r.MaxAbsZ {
		largest += fmt.Sprintf(" (%.3g before the clip)", r.MaxAbsSum)
	}
	left := orNever(r.LeftAt)
	if r.LeftAt == nil && r.Halvings > 0 {
		left = words.Count(r.Halvings, "time") + ", undone"
	}
	return []string{r.Name, strings.TrimSuffix(r.On, ", in the clear"), fmt.Sprint(r.Iterations), left,
		orNever(r.ExplodedAt), floats, largest, fmt.Sprintf("%.4f", r.Accuracy), r.Cause}
}

func orNever(at *int) string {
	if at == nil {
		return "never"
	}
	return fmt.Sprint(*at)
}
