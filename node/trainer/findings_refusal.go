package trainer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/optimiser"
)

// A script that is known to train differently from its own loop on the pooled data is refused when it is packed, unless its author
// names each difference in the argument accept of consilium.fit. A stored pack is never judged again.

// differenceNames lists what accept may name.
var differenceNames = []string{"batch", "buffers", "loss", "metric", "module", "norm", "optimiser", "precision", "rows", "state", "weights"}

// ErrDiffers begins the refusal of such a script.
var ErrDiffers = errors.New("the script would not train as its own loop does on the pooled data")

const chooseNorm = `The model has BatchNorm in training mode, which would see only one hospital's part of a batch. Give consilium.fit one of:
    norm="eval"   for pretrained layers, which keep their statistics; exact, and allows privacy
    norm="group"  replaces them by GroupNorm; exact for that network, and allows privacy
    norm="joint"  shares moving averages, and so reveals their moments; approximate, and for Adam`

func (f Finding) isDifference() bool {
	return f.Kind == Differs && slices.Contains(differenceNames, f.Name)
}

// Accepted returns the names of the differences that the script's author has accepted.
func (b *Bundle) Accepted() []string { return b.options.Accept }

// Refusal returns an [ErrDiffers] with the differences that [Inspect] and [Audit] have found and the script does not accept, or nil.
// Only consilium.fit promises the pooled model, so other programs are never refused.
func (b *Bundle) Refusal() error {
	var reasons, names []string
	if b.needsNorm {
		reasons = append(reasons, chooseNorm)
	}
	for _, f := range b.Findings {
		if f.isDifference() && !slices.Contains(b.options.Accept, f.Name) {
			reasons = append(reasons, f.Name+": "+f.Text)
			names = words.Add(names, f.Name)
		}
	}
	if reasons == nil || !b.Fit() {
		return nil
	}
	return b.refuse(reasons, names...)
}

// refuse lists the reasons, and ends with the argument that accepts those of them that have a name.
func (b *Bundle) refuse(reasons []string, names ...string) error {
	text := strings.Join(reasons, "\n  ")
	if names != nil {
		text += fmt.Sprintf("\nTo train in spite of that, give consilium.fit accept=[\"%s\"], which the approvers will see",
			strings.Join(slices.Concat(b.options.Accept, names), `", "`))
	}
	if slices.Contains(names, "rows") {
		text += `. A private study cannot accept "rows"`
	}
	return fmt.Errorf("%w:\n  %s", ErrDiffers, text)
}

// CheckDifferences refuses the differences that depend on the study's settings.
func (p *Plan) CheckDifferences() error {
	mixes := func(f Finding) bool { return f.isDifference() && f.MixesPatients }
	if p.Privacy != nil && len(p.options.Accept) > 0 && (slices.Contains(p.options.Accept, "rows") || slices.ContainsFunc(p.Findings, mixes)) {
		return errors.New(`a private study cannot accept "rows", or test rows that are prepared together, because epsilon would not ` +
			"hold: take that out of accept, and mend what the refusal then names")
	}

	if p.NormalisesInputs() && !p.options.ChoosesJointNorm && p.LocalSteps > 1 {
		return p.refuse([]string{"The model has a BatchNorm of its inputs, which cannot be joint under local_steps. Leave out local_steps, " +
			"or remove that layer and standardise by consilium.StandardScaler."})
	}

	isSGD := slices.Contains([]string{Average, Momentum, optimiser.Nesterov}, p.Optimiser)
	if p.options.ChoosesJointNorm && p.normalisesJointly() && isSGD && !p.NormalisesInputs() && !slices.Contains(p.options.Accept, "norm") {
		return p.refuse([]string{`norm: Under SGD, norm="joint" can end far below the pooled model, without any sign of that. ` +
			`Train with Adam, or pass norm="group".`}, "norm")
	}
	return nil
}

func checkAccepted(names []string) error {
	for _, name := range names {
		if !slices.Contains(differenceNames, name) {
			return fmt.Errorf("accept names %.40q, which is no finding: choose among %s", name, words.And(differenceNames))
		}
	}
	return nil
}
