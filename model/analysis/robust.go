package analysis

import (
	"fmt"
	"iter"
	"strings"

	"consilium/model/cholesky"
	"consilium/model/formula"
	"consilium/model/table"
)

// sandwich errors do not trust the model: V = A⁻¹·B·A⁻¹, where A is the information and B the sum of the outer products of
// patients' scores (Huber 1967; White 1980, Econometrica 48, 817). Where patients of a cluster are similar, their scores are
// added first (Liang, Zeger 1986, Biometrika 73, 13). There are no factors for small samples: HC0 of R's package sandwich.
type sandwich struct {
	cluster *table.Variable // numbered by each hospital for itself; nil: each patient is one
}

// sandwichArguments are those that regressions have in common.
var sandwichArguments = []string{"robust", "cluster", "weights"}

// readSandwich reads robust = TRUE and cluster = physician, or returns nil. Weights always take robust errors.
func readSandwich(o *options) *sandwich {
	if v, _ := o.value("cluster"); v.Kind == formula.Name && v.Text == "hospital" && o.Dictionary.Find("hospital") == nil {
		o.fail(v, "so few clusters say nothing about errors, and each hospital could compute the others' part: + strata(hospital) takes "+
			"account of hospitals")
	}
	r := sandwich{o.variableOf("cluster")}
	if weighted := o.has("weights"); o.flag("robust") || weighted || r.cluster != nil {
		return &r
	}
	return nil
}

// Errors names the kind of standard errors that are not the model's own.
type Errors struct {
	Type string `json:"type"` // robust or clustered
	// Clusters is how many there are. Below 20 the errors are too small.
	Clusters int `json:"clusters,omitempty"`
}

// fewClusters is the number below which errors come out too small.
const fewClusters = 20

// describe says how errors were computed.
func (r *sandwich) describe(a *Answer, state State) {
	if a.Errors = (&Errors{Type: "robust"}); r.cluster == nil {
		return
	}
	*a.Errors = Errors{"clustered", int(state.scalar("varied"))}
	if n := a.Errors.Clusters; n < fewClusters {
		a.Note = strings.TrimSpace(fmt.Sprintf("%s %d clusters are few: the errors are too small.", a.Note, n))
	}
}

// hasEstimates reports whether a search has ended with estimates that need robust standard errors. That includes separation: the
// scores of the separated patients vanish, and the sandwich of the finite coefficients is that of the other patients.
func hasEstimates(search State) bool {
	return search.scalar("outcome") == found || search.scalar("outcome") == diverged
}

// variables returns what a patient needs for it.
func (r *sandwich) variables() []string {
	if r == nil || r.cluster == nil {
		return nil
	}
	return []string{r.cluster.Name}
}

// groups returns those that have to be large enough, so that each hospital's clusters hide among others.
func (r *sandwich) groups() []group {
	if r == nil || r.cluster == nil {
		return nil
	}
	return []group{{number: r.cluster, clusters: true}}
}

// Step sums the meat from the score of each row.
func (r *sandwich) Step(coefficients int, scores func(rows *table.Table) (*table.Table, iter.Seq2[int, []float64])) Step {
	return Step{
		Len: 1 + cholesky.TriangleLength(coefficients),
		Local: func(rows *table.Table) []float64 {
			rows, each := scores(rows)
			return r.meat(coefficients, rows, each)
		},
		Apply: func(state State, sum []float64) (State, error) {
			return state.with("varied", sum...), checkCounts(sum[:1])
		},
	}
}

// meat returns this hospital's number of clusters, and the upper triangle of its part of B.
func (r *sandwich) meat(coefficients int, rows *table.Table, scores iter.Seq2[int, []float64]) []float64 {
	sum := newDerivatives(coefficients)
	if r.cluster == nil {
		for _, score := range scores {
			sum.addOuter(1, score)
		}
		return append([]float64{float64(rows.Rows)}, sum.hessian...)
	}
	clusters, order := map[float64][]float64{}, []float64(nil)
	for row, score := range scores {
		name := rows.Columns[r.cluster.Name][row]
		if clusters[name] == nil {
			clusters[name], order = make([]float64, coefficients), append(order, name)
		}
		for j, x := range score {
			clusters[name][j] += x
		}
	}
	for _, name := range order {
		sum.addOuter(1, clusters[name])
	}
	return append([]float64{float64(len(order))}, sum.hessian...)
}
