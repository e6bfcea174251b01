package model

import (
	"math"
	"slices"
	"testing"

	"gonum.org/v1/gonum/mat"

	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
)

// descents are the trainers that take the same kind of step in every round.
var descents = []string{"fedavg", "fedsgd"}

func embedded(t testing.TB, name string) *Task {
	t.Helper()
	task, ok := Embedded(name)
	if !ok {
		t.Fatalf("no embedded task %q", name)
	}
	return task
}

func must[T any](t testing.TB) func(T, error) T {
	return func(value T, err error) T {
		t.Helper()
		require.NoError(t, err)
		return value
	}
}

func newProgram(t testing.TB, plan Plan) *Program {
	t.Helper()
	p, err := NewProgram(plan)
	require.NoError(t, err)
	return p
}

func replay(t testing.TB, p *Program, hospitals []Split) State {
	t.Helper()
	s, err := Replay(p, hospitals, nil)
	require.NoError(t, err)
	return s
}

// studySplits loads a task, and splits each hospital's rows with the seed. It skips the test if the task's files do not exist.
func studySplits(t testing.TB, task *Task, testFraction float64, seed uint64) []Split {
	t.Helper()
	dir := ""
	if task.Generator == nil {
		dir = realdata.Of(t, task.Name)
	}
	hospitals, err := task.Load(dir, 0, seed)
	require.NoError(t, err)
	splits := make([]Split, len(hospitals))
	for i, h := range hospitals {
		splits[i].Train, splits[i].Test, err = h.Data.Split(testFraction, seed)
		require.NoError(t, err)
	}
	return splits
}

// pooled joins all hospitals' rows.
func pooled(t testing.TB, splits []Split) Split {
	t.Helper()
	var train, test []*Dataset
	for _, s := range splits {
		train = append(train, s.Train)
		test = append(test, s.Test)
	}
	return Split{Train: must[*Dataset](t)(Pool(train...)), Test: must[*Dataset](t)(Pool(test...))}
}

// pooledTrain joins all hospitals' training rows.
func pooledTrain(t testing.TB, splits []Split) *Dataset {
	t.Helper()
	var train []*Dataset
	for _, s := range splits {
		train = append(train, s.Train)
	}
	return must[*Dataset](t)(Pool(train...))
}

// runFixedPoint runs a program as a study does, with encoded vectors and integer sums. It returns the state after each round.
func runFixedPoint(t testing.TB, p *Program, hospitals []Split, included func(round int) []int) []State {
	t.Helper()
	s := p.Start()
	var path []State
	for {
		step, more := p.Next(s)
		if !more {
			return path
		}
		sum := make([]int64, step.Length)
		encoded := make([]int64, step.Length)
		for h := range hospitals {
			if included != nil && !slices.Contains(included(step.Round), h) {
				continue
			}
			vector, err := p.Update(s, hospitals[h].Train, hospitals[h].Test)
			require.NoError(t, err)
			if err := step.Codec.Encode(encoded, vector); err != nil {
				t.Fatalf("round %d: %v", step.Round, err)
			}
			for i, v := range encoded {
				sum[i] += v
			}
		}
		opened := make([]float64, step.Length)
		require.NoError(t, step.Codec.Decode(opened, sum))
		var err error
		s, err = p.Apply(s, opened)
		require.NoError(t, err)
		path = append(path, s)
	}
}

// meanHessian returns the second derivative of the mean loss, by the textbook's formula.
func meanHessian(p *Program, s State, d *Dataset) *mat.SymDense {
	rows := s.Standardiser.Design(d)
	scores := make([]float64, rows.Rows())
	p.model.Score(scores, s.Weights, rows)
	k := rows.X.Cols
	h := mat.NewSymDense(k, nil)
	for i, score := range scores {
		weight := 1.0
		if d.Binary {
			q := Sigmoid(score)
			weight = q * (1 - q)
		}
		h.SymRankOne(h, weight/float64(rows.Rows()), mat.NewVecDense(k, rows.X.Data[i*k:(i+1)*k]))
	}
	return h
}

// newtonFit trains to the optimum by Newton's method, from the weights of s.
func newtonFit(t testing.TB, p *Program, s State, d *Dataset) State {
	t.Helper()
	for range 30 {
		gradient := make([]float64, len(s.Weights))
		p.model.Gradient(gradient, s.Weights, s.Standardiser.Design(d))
		var cholesky mat.Cholesky
		if !cholesky.Factorize(meanHessian(p, s, d)) {
			t.Fatal("the Hessian is singular")
		}
		var step mat.VecDense
		require.NoError(t, cholesky.SolveVecTo(&step, mat.NewVecDense(len(gradient), gradient)))
		weights := make([]float64, len(s.Weights))
		for i, w := range s.Weights {
			weights[i] = w - step.AtVec(i)/float64(d.Rows())
		}
		s.Weights = weights
	}
	return s
}

func maxDiff(a, b []float64) float64 {
	if len(a) != len(b) {
		return math.Inf(1)
	}
	var largest float64
	for i := range a {
		largest = max(largest, math.Abs(a[i]-b[i]))
	}
	return largest
}

func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want %q", want)
	}
	if err.Error() != want {
		t.Errorf("error\n  %s\nwant\n  %s", err, want)
	}
}
