package outcome

import (
	"slices"
	"strconv"
	"strings"

	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// This file chooses the method of --outcome, and writes its call of nnet.

// Method is the way in which a call trains its model.
type Method int

const (
	Adam         Method = iota
	CarriedLBFGS        // optimiser = "carried-lbfgs"
	Adaptive            // adaptive = TRUE
)

// Rows says which patients a call may use at most. The dictionary can rule out the more generous choices.
type Rows int

const (
	AllRows      Rows = iota // gaps are filled, and invalid values replaced
	ValidRows                // gaps are filled
	CompleteRows             // neither
)

// Request has all that decides a call.
type Request struct {
	Rows Rows

	Term    string   // the left side of the formula
	Inputs  []string // nil while no dictionary has said what the dot stands for
	Without []string // the variables of the dot that the person has left out
	LeftOut []string // those that the command has left out by itself

	Lists nnetcall.Lists // of the inputs' levels

	HasHiddenLayer bool
	IsPrivate      bool
	IsOnShares     bool // by --reveal
	IsClosed       bool // on shares, only the answer is revealed

	Options []nnetcall.Option // what flags such as --rounds set in the call
}

// Call is a call for which --outcome stands.
type Call struct {
	Text string
	// Remark ends the study's file. It names Request.LeftOut, so that a line with these columns in --without is not taken for the same line.
	Remark string

	Method Method
	Rows   Rows
}

// IsTolerant reports whether the call has tolerant = TRUE.
func (c Call) IsTolerant() bool { return c.Rows == AllRows && c.Method != Adaptive }

// Write returns the call for a request. The private method has no settings and needs sums, so the caller must refuse such a request if it
// has options, or is on shares.
func Write(r Request) Call {
	switch {
	case r.IsPrivate:
		return r.adaptiveCall()
	case !r.IsOnShares:
		return r.exactCall()
	}

	r.Rows = CompleteRows // the other options need sums
	return Call{Text: r.text(r.firstOptions(1)), Rows: r.Rows}
}

func (r Request) adaptiveCall() Call {
	r.Rows = AllRows
	options := []nnetcall.Option{enabled("adaptive"), nnetcall.Revision}
	return Call{Text: r.text(append(options, r.hiddenLayer()...)), Remark: r.remark(), Method: Adaptive}
}

// inputsPerDecay is the number of inputs for each unit of weight decay. No number of patients may enter a call, which partners read.
const inputsPerDecay = 4

// exactCall returns the call for exact sums. Weight decay and the incomplete patients make it about as good as scikit-learn's linear
// models on tables as they come (docs/outcome.md).
func (r Request) exactCall() Call {
	options := r.firstOptions(max(1, float64(len(r.Inputs))/inputsPerDecay))
	if r.Rows != CompleteRows {
		options = append(options, enabled("simplify"))
	}
	if r.Rows == AllRows {
		options = append(options, enabled("tolerant"))
	}
	options = append(options, nnetcall.SplitRows)

	// Under Adam, the call asks for what carried L-BFGS implies: weights that retrace no study of an earlier call, and the best model that
	// all hospitals have tested.
	method := Adam
	if r.suitsLBFGS() {
		method = CarriedLBFGS
		options = append(options, quoted("optimiser", "carried-lbfgs"))
	} else {
		options = append(options, enabled("redraw"), enabled("fullest"))
	}

	if r.Rows != CompleteRows {
		options = append(options, r.Lists.Options()...)
	}
	return Call{Text: r.text(options), Remark: r.remark(), Method: method, Rows: r.Rows}
}

// suitsLBFGS reports whether an exact call gets that optimiser. It needs a decay that bounds the weights. With a hidden layer it
// predicts survival worse than Adam does.
func (r Request) suitsLBFGS() bool {
	return !r.sets("rate", "rounds", "decay") && !(r.HasHiddenLayer && r.isSurvival())
}

func (r Request) isSurvival() bool { return strings.HasPrefix(r.Term, "Surv(") }

// sets reports whether a flag sets any of some options.
func (r Request) sets(names ...string) bool {
	return slices.ContainsFunc(r.Options, func(o nnetcall.Option) bool { return slices.Contains(names, o.Name) })
}

// firstOptions returns the options with which every call begins, unless it is adaptive.
func (r Request) firstOptions(decay float64) []nnetcall.Option {
	options := []nnetcall.Option{{Name: "decay", Value: strconv.FormatFloat(decay, 'f', -1, 64)}}
	if r.Rows != CompleteRows {
		options = append(options, quoted("missing", table.ImputeTypical))
	}
	return append(options, r.hiddenLayer()...)
}

func (r Request) hiddenLayer() []nnetcall.Option {
	if !r.HasHiddenLayer {
		return nil
	}
	return []nnetcall.Option{{Name: "hidden", Value: "8"}}
}

// text returns the call with some defaults, which the flags override.
func (r Request) text(defaults []nnetcall.Option) string {
	excluded := slices.Concat(r.Without, r.LeftOut)
	inputs := strings.Join(append([]string{"."}, inFormula(excluded)...), " - ")
	if r.Rows == CompleteRows && len(excluded) > 0 && r.Inputs != nil { // as in R, y ~ . - x would drop the patients who lack x
		inputs = strings.Join(inFormula(r.Inputs), " + ")
	}

	text := nnetcall.Write(r.Term+" ~ "+inputs, defaults, r.Options)
	if r.sets("rate") && !r.IsClosed { // where there is only one optimiser
		text = nnetcall.KeepAdam(text)
	}
	return text
}

func (r Request) remark() string {
	if len(r.LeftOut) == 0 {
		return ""
	}
	return "\n# --outcome has left out " + strings.Join(r.LeftOut, ", ") + ".\n"
}

func enabled(name string) nnetcall.Option { return nnetcall.Option{Name: name, Value: "TRUE"} }

func quoted(name, value string) nnetcall.Option {
	return nnetcall.Option{Name: name, Value: `"` + value + `"`}
}

// inFormula returns the names of some variables, in backticks if need be.
func inFormula(variables []string) (names []string) {
	for _, v := range variables {
		names = append(names, formula.Expr{Kind: formula.Name, Text: v}.String())
	}
	return names
}
