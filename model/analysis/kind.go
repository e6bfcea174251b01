package analysis

import (
	"slices"

	"consilium/model/formula"
)

// reader makes the Spec of a call, or says at which column the call is wrong.
type reader func(c call) (*Spec, error)

// kindSpec is a kind of question, declared in the package that answers it. analysis.Kind documents the fields that describe it.
type kindSpec struct {
	Name                               string
	Examples                           []string
	Answers, InR, Exact, Near, Refused string
	Asks, Title                        string
	Results                            []string
	Modes                              modes

	read reader
}

// kindList is the registry of all kinds. A call carries it, since one question can contain another.
type kindList []kindSpec

// lookUp finds the kind with R's name.
func (all kindList) lookUp(name string) (kindSpec, bool) {
	at := slices.IndexFunc(all, func(k kindSpec) bool { return k.Name == name })
	if at < 0 {
		return kindSpec{}, false
	}
	return all[at], true
}

// forCall finds the kind that a call asks for. The error says how R's function is called here.
func (all kindList) forCall(e formula.Expr) (kindSpec, error) {
	if k, ok := all.lookUp(e.Text); ok {
		return k, nil
	}
	if instead := elsewhere[e.Text]; instead != "" {
		return kindSpec{}, e.Errorf("%s is not asked here: %s", e.Text, instead)
	}
	names := make([]string, len(all))
	for i, k := range all {
		names[i] = k.Name
	}
	return kindSpec{}, e.Unknown("question", names)
}
