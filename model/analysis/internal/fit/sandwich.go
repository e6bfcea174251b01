package fit

import (
	"fmt"
	"iter"
	"strings"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/formula"
	"consilium/model/table"
)

// Sandwich is the robust variance estimator A⁻¹BA⁻¹, where A is the information and the meat B is the sum of the outer products of
// the patients' scores (Huber 1967; White 1980, Econometrica 48, 817). With clusters, scores are first summed within each (Liang,
// Zeger 1986, Biometrika 73, 13). There is no small-sample correction: it is HC0 of R's package sandwich.
type Sandwich struct {
	Cluster *table.Variable // numbered by each hospital for itself; nil: each patient is one
}

// ReadSandwich reads robust = TRUE and cluster = physician, or returns nil. Weights imply robust standard errors, unless
// robust = FALSE says that they are frequencies or precisions.
func ReadSandwich(o *rcall.Options) *Sandwich {
	if v, _ := o.Value("cluster"); v.Kind == formula.Name && v.Text == "hospital" && o.Dictionary.Find("hospital") == nil {
		o.Fail(v, "there are too few hospitals for cluster-robust standard errors, and each hospital could compute the others' "+
			"contribution: + strata(hospital) adjusts for hospitals")
	}
	r := Sandwich{o.VariableOf("cluster")}
	if o.Flag("robust") || o.Has("weights") && !o.Has("robust") || r.Cluster != nil {
		return &r
	}
	return nil
}

// fewClusters is the number of clusters below which the standard errors are biased downwards.
const fewClusters = 20

// Describe records the kind of standard errors in an answer. r is nil for a stored study of a release that ignored robust = FALSE.
func (r *Sandwich) Describe(a *result.Answer, state engine.State) {
	a.Errors = (&result.Errors{Type: "robust"})
	if r == nil || r.Cluster == nil {
		return
	}
	*a.Errors = result.Errors{Type: "clustered", Clusters: int(MeatOf(state).Clusters)}
	if n := a.Errors.Clusters; n < fewClusters {
		a.Note = strings.TrimSpace(fmt.Sprintf("%s %d clusters are few: the standard errors are too small.", a.Note, n))
	}
}

// HasEstimates reports whether a search has ended with estimates that need robust standard errors. That includes separation: the
// scores of the separated patients vanish, and the sandwich of the finite coefficients is that of the other patients.
func HasEstimates(search engine.State) bool {
	return search.Scalar(KeyStatus) == Found || search.Scalar(KeyStatus) == Diverged
}

// Variables returns the cluster variable, if there is one: a patient who lacks it is left out.
func (r *Sandwich) Variables() []string {
	if r == nil || r.Cluster == nil {
		return nil
	}
	return []string{r.Cluster.Name}
}

// Groups returns the clusters as a group of the disclosure rules, so that each hospital's hide among others.
func (r *Sandwich) Groups() []engine.Group {
	if r == nil || r.Cluster == nil {
		return nil
	}
	return []engine.Group{{Number: r.Cluster, Clusters: true}}
}

// Step sums the meat from the score of each row.
func (r *Sandwich) Step(coefficients int, scores func(rows *table.Table) (*table.Table, iter.Seq2[int, []float64])) engine.Step {
	return engine.Step{
		Len: 1 + cholesky.TriangleLength(coefficients),
		Local: func(rows *table.Table) []float64 {
			rows, each := scores(rows)
			return r.Meat(coefficients, rows, each).values()
		},
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			return state.With(KeyMeat, sum...), engine.CheckCounts(sum[:1])
		},
	}
}

// Meat returns this hospital's part of the meat.
func (r *Sandwich) Meat(coefficients int, rows *table.Table, scores iter.Seq2[int, []float64]) Meat {
	sum := NewDerivatives(coefficients)
	if r.Cluster == nil {
		for _, score := range scores {
			sum.AddOuter(1, score)
		}
		return Meat{Clusters: float64(rows.Rows), Triangle: sum.Hessian}
	}

	clusters := map[float64][]float64{}
	var order []float64
	for row, score := range scores {
		name := rows.Columns[r.Cluster.Name][row]
		if clusters[name] == nil {
			clusters[name] = make([]float64, coefficients)
			order = append(order, name)
		}
		for j, x := range score {
			clusters[name][j] += x
		}
	}

	for _, name := range order {
		sum.AddOuter(1, clusters[name])
	}
	return Meat{Clusters: float64(len(order)), Triangle: sum.Hessian}
}
