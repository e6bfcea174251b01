// Package feature has the table of what each release of the software can read. Code that must not confuse an older member asks
// [Feature.Lacking], and compares no versions itself.
//
// The table can only describe releases up to this one. Whether two releases compute a study alike must also be decided for later
// ones, so peers announce that themselves: see study.Computations.
package feature

import (
	"fmt"
	"slices"

	"consilium/protocol"
)

// Feature is something in a study file or in a message that earlier releases do not understand.
type Feature int

const (
	Foreword       Feature = iota // the keys of study.Foreword
	Quorum                        // the key quorum
	StrictQuorum                  // its value "strict", and the key colluders with scheme paillier
	Selection                     // the key selection
	Stopping                      // the key stopping
	Carry                         // the key carry
	ProgramHelpers                // helpers in the training of a program
	OtherStart                    // a training that starts from the second model that another one has kept
	StoppedClaims                 // the protocols of package stopped
	Ratchet                       // round keys with the tags of package ratchet
	ProgramOptions                // a packed program with local frozen tensors, rates, standardised inputs, pooled buffers or norm="freeze"
	Corrections                   // a packed program with corrections, such as a standardised outcome, or with both local and sent frozen tensors
	Constant                      // a packed program with the sums that compare its result with a constant prediction
	Alone                         // a packed program with alone=True
	MeanOutput                    // a packed program with the sums that compare its result with its mean output
	RawOutcome                    // a packed program whose Poisson loss gets the outcome unscaled
	MissingInputs                 // a packed program with missing="indicator"
	ClassAUC                      // a packed program with class_auc=True
	Scaler                        // a packed program with consilium.StandardScaler
	ScalerChecks                  // its key checks_scalers
	JointNorms                    // a packed program with the table [joint_norms], or with norm="local"
	NormControl                   // the key control of that table
	BreaksTies                    // the key breaks_ties of a packed program's loop
	ScriptLoop                    // a packed program with a script's loop, or whose short form takes training_step
	BestEpoch                     // a packed program with best= or patience=
	AMSGrad                       // a packed program whose optimiser has amsgrad
	Reads                         // a packed program with the table [reads]
	RunConfig                     // a packed Flower client with the settings of its pyproject.toml
	Hybrid                        // the key hybrid, and the rounds that it describes
	MeanImputation                // nnet with missing = "mean"
	QuietWaits                    // rounds that wait for weeks without using up their messages
	NetworkOptions                // nnet with simplify, missing = "typical" or optimiser = "lbfgs"
	Tolerance                     // nnet with tolerant, or with another option that release 0.12.0 added to the call of --outcome
	Refinements                   // nnet with an option that release 0.13.0 added to that call
	HeapBound                     // nnet with revision = 3
)

// table gives the first release with each feature, and whether a member whose release this home has never seen is presumed to have it.
//
// The presumption follows from the cost of a mistake. A study that a member cannot read only waits, and names that member once it has
// connected, whereas a study without its keys would be less safe for good. A message that a member cannot read is taken for evidence
// against its sender.
var table = [...]struct {
	since    release
	presumed bool
}{
	Foreword:       {release{0, 2, 0}, true},
	Quorum:         {release{0, 6, 0}, true},
	StrictQuorum:   {release{0, 8, 0}, true},
	Selection:      {release{0, 6, 0}, true},
	Stopping:       {release{0, 8, 0}, true},
	Carry:          {release{0, 8, 0}, true},
	ProgramHelpers: {release{0, 6, 0}, true},
	OtherStart:     {release{0, 6, 0}, true},
	StoppedClaims:  {release{0, 8, 0}, true},
	ProgramOptions: {release{0, 7, 0}, true},
	Corrections:    {release{0, 8, 0}, true},
	Constant:       {release{0, 8, 0}, true},
	Alone:          {release{0, 8, 0}, true},
	Hybrid:         {release{0, 9, 0}, true},
	MeanOutput:     {release{0, 9, 0}, true},
	RawOutcome:     {release{0, 9, 0}, true},
	MissingInputs:  {release{0, 9, 0}, true},
	ClassAUC:       {release{0, 9, 0}, true},
	ScriptLoop:     {release{0, 15, 0}, true},
	MeanImputation: {release{0, 10, 0}, true},
	NetworkOptions: {release{0, 11, 0}, true},
	Tolerance:      {release{0, 12, 0}, true},
	Refinements:    {release{0, 13, 0}, true},
	HeapBound:      {release{0, 14, 0}, true},
	QuietWaits:     {release{0, 10, 0}, false},
	Scaler:         {release{0, 15, 0}, true},
	ScalerChecks:   {release{0, 16, 0}, true},
	BestEpoch:      {release{0, 16, 0}, true},
	AMSGrad:        {release{0, 16, 0}, true},
	JointNorms:     {release{0, 16, 0}, true},
	NormControl:    {release{0, 17, 0}, true},
	BreaksTies:     {release{0, 17, 0}, true},
	Reads:          {release{0, 15, 0}, true},
	RunConfig:      {release{0, 15, 0}, true},
	Ratchet:        {release{0, 6, 0}, false},
}

// release is a major, a minor and a patch number.
type release [3]int

// In reports whether a version, such as "0.6.0", has the feature. Any other text stands for an unknown release.
func (f Feature) In(version string) bool {
	var r release
	if _, err := fmt.Sscanf(version, "%d.%d.%d", &r[0], &r[1], &r[2]); err != nil {
		return table[f].presumed
	}
	return slices.Compare(r[:], table[f].since[:]) >= 0
}

// Members is the part of a node.Hospital that knows the releases of the other members.
type Members interface {
	Others() []protocol.Party
	LastVersionOf(protocol.Party) string
}

// Lacking returns the other members whose last known release does not have the feature, whether or not they are online.
func (f Feature) Lacking(m Members) (set protocol.Set) {
	for _, party := range m.Others() {
		if !f.In(m.LastVersionOf(party)) {
			set.Add(party)
		}
	}
	return set
}

// Everywhere reports whether all members have the feature.
func (f Feature) Everywhere(m Members) bool { return f.Lacking(m).Len() == 0 }
