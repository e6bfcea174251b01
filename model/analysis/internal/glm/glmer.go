package glm

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/formula"
	"consilium/model/newton"
	"consilium/model/table"
)

// randomIntercept is a generalised linear model with random intercepts. The patients of a physician, or of a hospital, share one that is
// drawn from a normal distribution (Breslow, Clayton 1993, Journal of the American Statistical Association 88, 9). Each
// hospital integrates over the intercepts of its own groups, and the logarithms of these integrals are added up. The weights
// are the intercepts' standard deviation, the common intercept and those of the columns.
type randomIntercept struct {
	Regression // without groups: the search begins there
	clusters
}

// clusters are the groups that share a random intercept: the patients with one value of a variable in one hospital.
type clusters struct {
	by *table.Variable // nil: all of a hospital
}

const (
	glmerExample = "glmer(died ~ age + sex + (1 | hospital), binomial)"
	// minRandomHospitals is the least number of hospitals for (1 | hospital). Of three, each could nearly compute the others'
	// intercepts.
	minRandomHospitals = 4
)

var GlmerKind = rcall.Kind{
	Name:     "glmer",
	Examples: []string{glmerExample},
	Answers:  "logistic or Poisson regression with a random intercept",
	InR:      "`lme4::glmer` with a large `nAGQ`",
	Exact:    "all",
	Refused:  "`(1 | hospital)` has fewer than four hospitals",
	Read:     glmer,
	Modes:    rcall.Modes{rcall.ModeSums: rcall.Plus(rcall.AllTerms, rcall.OptionOffset, rcall.OptionPoisson, rcall.OptionWeights)},
}

// glmer reads glmer(y ~ … + (1 | group), binomial).
func glmer(c rcall.Call) (*engine.Spec, error) {
	return readMixed(c, "glm", glm, glmerExample, func(r Regression, by clusters) engine.Method {
		r.Sandwich = nil // weights are frequencies or numbers of trials, as in R
		return randomIntercept{r, by}
	})
}

// readMixed reads a mixed model. It replaces (1 | group) by 1, reads the rest as a call of the function named instead, and passes that
// regression and the groups to of, which returns the method.
func readMixed(c rcall.Call, instead string, read rcall.Reader, example string,
	of func(Regression, clusters) engine.Method) (*engine.Spec, error) {
	asked := c.Expr
	by := clusters{}
	found := 0
	var err error
	asked.Text = instead
	asked = asked.Replace(func(e formula.Expr) formula.Expr {
		if e.Kind != formula.Operator || e.Text != "|" {
			return e
		}
		found++
		switch {
		case err != nil, e.Args[1].Text == "hospital":
			// For (1 | hospital) by.by stays nil.
		case e.Args[1].Kind == formula.Name:
			by.by, err = c.Variable(e.Args[1])
		case e.Args[1].Kind == formula.Operator && e.Args[1].Text == ":":
			by.by, err = c.Combinations(e.Args[1])
		default:
			err = e.Errorf("nested and crossed groups are not offered: name one variable, as in %s", example)
		}
		return e.Args[0]
	})

	// A bar that was not parsed as (1 | group), as in (age | group), has become a logical or.
	if slope := c.Find(func(e formula.Expr) bool { return e.Kind == formula.Operator && e.Text == "or" }); found == 0 && slope != nil {
		err = slope.Errorf("random slopes are not offered: the closest model has a random "+
			"intercept, (1 | %s)", rcall.Deparse(slope.Args[1]))
	}
	if err == nil && found != 1 {
		err = c.Errorf("the formula needs exactly one random intercept, as in %s", example)
	}
	if err != nil {
		return nil, err
	}

	inner := c.Inside(asked)
	inner.LikelihoodOnly = true
	spec, err := read(inner)
	if err != nil {
		return nil, err
	}

	spec.Method = of(spec.Method.(Regression), by)
	if by.by != nil {
		spec.Needs = engine.Union(spec.Needs, []string{by.by.Name})
		// The groups have to pass the same disclosure rule as the clusters of a sandwich.
		spec.Groups = append(spec.Groups, (&fit.Sandwich{Cluster: by.by}).Groups()...)
	}
	// The intercepts' standard deviation is a parameter, too.
	spec.Parameters++
	return spec, nil
}

// rows returns the row indices of each group, in the order of the table.
func (c clusters) rows(rows *table.Table) (groups [][]int) {
	at := map[float64]int{}
	for i := range rows.Rows {
		value := 0.0
		if c.by != nil {
			value = rows.Columns[c.by.Name][i]
		}
		g, ok := at[value]
		if !ok {
			g = len(groups)
			at[value] = len(groups)
			groups = append(groups, nil)
		}
		groups[g] = append(groups[g], i)
	}

	return groups
}

// tooFew returns the reason to refuse (1 | hospital), or "".
func (c clusters) tooFew(state engine.State) string {
	if n := state.Scalar(engine.KeyStrata); c.by == nil && n < minRandomHospitals {
		return fmt.Sprintf("%v hospitals have patients, and (1 | hospital) takes %d: of three, each could nearly work out the others' "+
			"intercepts. Use strata(hospital)", n, minRandomHospitals)
	}
	return ""
}

// fewGroups is the number of groups below which it is hardly known how much they differ.
const fewGroups = 10

// describe adds the number of groups and the standard deviation of their intercepts to an answer.
func (c clusters) describe(a *result.Answer, groups, sd float64) {
	a.Glance["groups"] = result.Number(groups)
	a.Glance["sd"] = result.Number(sd)
	if groups < fewGroups {
		engine.AddNote(a, fmt.Sprintf("%v groups are few, so the variance between them is estimated imprecisely.", groups))
	}
}

// startingSDs are standard deviations at which the likelihood is compared before the search.
var startingSDs = []float64{0.1, 0.25, 0.5, 1, 2, 4}

func (m randomIntercept) names() []string { return append([]string{"sd"}, m.Regression.Names()...) }

// search returns the objective of Newton's method: the marginal loss, over the standard deviation and the coefficients.
func (m randomIntercept) search(state engine.State) fit.Objective {
	s := m.Scaled(state)
	return fit.Objective{
		Columns:  m.names(),
		Evaluate: func(weights []float64, rows *table.Table) fit.Derivatives { return m.integrated(s, weights, rows) },
	}
}

// Step fits the model without random intercepts, tries some standard deviations, and then takes Newton steps from the likeliest.
func (m randomIntercept) Step(state engine.State) engine.Step {
	if s := m.Regression.Step(state); s.Len > 0 || m.tooFew(state) != "" {
		return s
	}
	if state[keyClusters] != nil {
		return m.search(state).Step(state.Part(keyMixed)).Under(keyMixed)
	}

	at := func(sd float64) []float64 { return append([]float64{sd}, state.Part(fit.KeyModel)[fit.KeyWeights]...) }
	return engine.Step{
		Len: 1 + len(startingSDs),
		Local: func(rows *table.Table) []float64 {
			part := []float64{float64(len(m.rows(rows)))}
			for _, sd := range startingSDs {
				part = append(part, min(newton.WorstLoss, m.integrated(m.Scaled(state), at(sd), rows).Loss))
			}
			return part
		},
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			best := 0
			for i, loss := range sum[1:] {
				if loss < sum[1+best] {
					best = i
				}
			}
			return state.With(keyClusters, sum[0]).Join(keyMixed, engine.State{fit.KeyWeights: at(startingSDs[best])}),
				engine.CheckCounts(sum[:1])
		},
	}
}

// Integrals use the trapezoidal rule, which converges exponentially for integrands that decay like these (Trefethen, Weideman 2014,
// SIAM Review 56, 385).
const (
	quadratureStep  = 0.25 // in standard deviations of the function
	quadratureReach = 8
)

// integrated returns the marginal loss −log ∫ P(outcomes | z) φ(z) dz, summed over the groups, whose intercepts are sd·z. Its
// gradient is the posterior mean of the conditional gradient, and its Hessian the posterior mean of the conditional Hessian minus
// the posterior covariance of the gradient.
func (m randomIntercept) integrated(s fit.ScaledModel, weights []float64, rows *table.Table) fit.Derivatives {
	d := fit.NewDerivatives(len(weights))
	sd := weights[0]
	columns, outcomes, offsets := s.Matrix(rows, len(s.Columns))
	counts := engine.WeightsOf(rows)
	for i := range columns {
		offsets[i] += weights[1] + cholesky.Dot(weights[2:], columns[i])
	}

	row := func(i int, intercept float64) (loss, first, second float64) {
		// The fixed part of the linear predictor has been added to the offset above.
		return m.WeightedRow(intercept, outcomes[i], offsets[i], counts[i])
	}

	for _, group := range m.rows(rows) {
		// The negative logarithm of the integrand, up to a constant, with its derivatives by z.
		at := func(z float64) (loss, first, second float64) {
			loss = z * z / 2
			first = z
			second = 1
			for _, i := range group {
				l, f, w := row(i, sd*z)
				loss += l
				first += sd * f
				second += sd * sd * w
			}
			return loss, first, second
		}
		mode, width := findMode(at)
		addIntegral(&d, weights, columns, row, group, mode, width)
	}

	return d
}

// findMode returns the mode of exp(−loss) for a convex loss, found by Newton's method, and the standard deviation of the Laplace
// approximation there.
func findMode(at func(float64) (loss, first, second float64)) (mode, width float64) {
	for range 100 {
		_, first, second := at(mode)
		move := max(-1, min(1, first/second))
		mode -= move
		width = 1 / math.Sqrt(second)
		if math.Abs(move) < 1e-10 {
			break
		}
	}
	return mode, width
}

// rowLoss returns a row's loss at a random intercept, with its first and second derivative.
type rowLoss func(row int, intercept float64) (loss, first, second float64)

// addIntegral adds one group's marginal loss and derivatives to d, by adaptive quadrature on a grid that is centred at mode and scaled
// by width. The weights are (sd, intercept, slopes), so a patient's linear predictor has the gradient (z, 1, x).
func addIntegral(d *fit.Derivatives, weights []float64, columns [][]float64, row rowLoss, group []int, mode, width float64) {
	k := len(weights)
	sd := weights[0]
	points := int(2*quadratureReach/quadratureStep) + 1
	losses := make([]float64, points)
	scores := make([][]float64, points)
	curvature := make([][]float64, points) // of each patient
	for q := range points {
		z := mode + width*(float64(q)*quadratureStep-quadratureReach)
		losses[q] = z * z / 2
		scores[q] = make([]float64, k)
		curvature[q] = make([]float64, len(group))
		for g, i := range group {
			loss, first, second := row(i, sd*z)
			losses[q] += loss
			scores[q][0] += first * z
			scores[q][1] += first
			for j, v := range columns[i] {
				scores[q][2+j] += first * v
			}
			curvature[q][g] = second
		}
	}

	// Subtracting the least loss keeps the exponentials from underflowing.
	least := slices.Min(losses)
	sum := 0.0
	for _, loss := range losses {
		sum += math.Exp(least - loss)
	}

	d.Loss += least - math.Log(sum*quadratureStep*width/math.Sqrt(2*math.Pi))

	// p is the posterior weight of a point. The covariance of the gradient g enters the Hessian as −Σ p·ggᵀ + mean·meanᵀ.
	mean := make([]float64, k)
	moments := make([][3]float64, len(group)) // of each patient's curvature times 1, z and z²
	for q := range points {
		p := math.Exp(least-losses[q]) / sum
		z := mode + width*(float64(q)*quadratureStep-quadratureReach)
		for j, x := range scores[q] {
			mean[j] += p * x
		}
		d.AddOuter(-p, scores[q])
		for g, w := range curvature[q] {
			moments[g][0] += p * w
			moments[g][1] += p * w * z
			moments[g][2] += p * w * z * z
		}
	}

	d.AddOuter(1, mean)
	x := make([]float64, k)
	x[1] = 1
	for j := range mean {
		d.Gradient[j] += mean[j]
	}

	// Add the posterior mean of curvature·(z, 1, x)(z, 1, x)ᵀ. x[0] stays 0, and the first row, which has z in it, is added apart.
	for g, i := range group {
		copy(x[2:], columns[i])
		d.AddOuter(moments[g][0], x)
		d.Hessian[0] += moments[g][2]
		for j := 1; j < k; j++ {
			d.Hessian[j] += moments[g][1] * x[j]
		}
	}
}

func (m randomIntercept) Reveals() string {
	return fit.RevealsCoefficients + ", how much the groups differ, how many there are, and the totals in each step that lead there."
}

// Result returns the coefficients, and the groups' standard deviation.
func (m randomIntercept) Result(state engine.State) result.Answer {
	if why := m.tooFew(state); why != "" {
		return result.Answer{Refused: why}
	}
	if a := m.Regression.Result(state); a.Refused != "" {
		return a
	}

	own := state.Part(keyMixed)
	s := m.Scaled(state)
	e := fit.NewEstimates(own, m.names(), m.Design)
	if e.Refusal != "" {
		return result.Answer{Refused: e.Refusal}
	}

	e.Ratio = m.Ratio
	logLik := -own.Scalar(fit.KeyLoss) - fit.ConstantsOf(state).Omitted
	parameters := float64(len(e.Names) - len(e.Cholesky.Dependent))
	a := result.Answer{Note: e.Note(m.Design), Glance: fit.GlanceOf(logLik, state.Scalar(engine.KeyRows), parameters)}
	e.AddTerms(&a, 1, fit.Combinations(len(e.Names), 1, s.Columns, 1))

	// The variance of sd is the first diagonal entry of the inverse Hessian. The likelihood is even in sd, so its sign is dropped.
	sd := make([]float64, len(e.Names))
	sd[0] = 1
	u := e.Cholesky.Forward(sd)
	a.Glance["sd.std.error"] = result.Number(math.Sqrt(cholesky.Dot(u, u)))
	m.describe(&a, state.Scalar(keyClusters), math.Abs(own[fit.KeyWeights][0]))
	a.Terms[0] = e.Shifted(a.Terms[0], -m.Design.MiddleOffset())
	engine.AddNote(&a, "The likelihood is integrated by quadrature, as with nAGQ = 25. R's default, nAGQ = 1, approximates it. "+
		"The log-likelihood and AIC keep their constants, which lme4 drops for counts unless nAGQ = 1.")
	return a
}
