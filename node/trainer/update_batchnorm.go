package trainer

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/protocol"
)

// The joint averages of BatchNorm layers are summed like running statistics, but are no tensors of the model. So the model's file, its
// first values and their hash are the same with and without them, and a node can take them out of a pack.

// sectionNorms has those averages, as float32. They begin at zero.
const sectionNorms = "joint norms"

// takeJointNorms records the layers that a program has offered, in place of its warning about them. A program that was packed without
// them gets none. Likewise, only a new pack gets today's control, and OfInputs.
func (b *Bundle) takeJointNorms(offered *jointNorms) {
	wasPackedWithout := b.Untrained != "" && b.JointNorms == nil
	if offered == nil || wasPackedWithout {
		b.JointNorms = nil
		return
	}

	if offered.Control = b.normControl(); b.Untrained == "" {
		offered.Control = normControl
	} else {
		offered.OfInputs = b.NormalisesInputs()
	}
	b.JointNorms = offered
	b.Findings = slices.DeleteFunc(b.Findings, func(f Finding) bool { return f.Text == offered.Otherwise })
}

// NormalisesInputs reports whether the model has BatchNorm layers that can be joint, and all of them get its raw inputs.
func (b *Bundle) NormalisesInputs() bool { return b.JointNorms != nil && b.JointNorms.OfInputs }

// normControl returns the control that the pack records, or 0.
func (b *Bundle) normControl() float64 { return cmp.Or(b.JointNorms, &jointNorms{}).Control }

// warnOfOldControl warns of a library that ignores the pack's control, as a container's may. Its hospital can take part all the same,
// since the control changes only how fast its layers follow their batches.
func (t *Trainer) warnOfOldControl(r logFields) {
	if !t.normalisesJointly() || t.normControl() == 0 {
		return
	}
	text := ""
	if strings.HasPrefix(r.Library, "0.16.") {
		text = "The Python library is older than 0.17.0, so its BatchNorm is more likely to oscillate. Install this node's library where " +
			"the program runs."
	}
	t.remark(remarkOnLibrary, text)
}

func (b *Bundle) checkJointNorms() error {
	l := b.JointNorms
	if l != nil && (!b.Fit() || len(l.Otherwise) > maxFindingLength || words.Printable(l.Otherwise) != l.Otherwise) {
		return errors.New("[joint_norms] is only for consilium.fit, and needs a short, printable warning: run `hospital-node program check` again")
	}
	return l.Check()
}

func (b *Bundle) encodeJointNorms(out *bytes.Buffer) {
	if b.JointNorms == nil {
		return
	}
	out.WriteString("\n[joint_norms]\n")
	_ = toml.NewEncoder(out).Encode(b.JointNorms) // it has only numbers and text
}

// normalisesJointly reports whether the rounds have joint averages. After local steps these would be too old.
func (p *Plan) normalisesJointly() bool {
	return p.JointNorms != nil && p.SumsGradients() && p.Privacy == nil && !p.Validate
}

// jointAverages returns the averages that a round of training begins with, or nil if the plan has none.
func (p *Plan) jointAverages(s state) []byte {
	if !p.normalisesJointly() {
		return nil
	}
	if values := s.section(sectionNorms); len(values) == 4*p.JointNorms.Size() {
		return values
	}
	return make([]byte, 4*p.JointNorms.Size())
}

// jointAveragesIn returns how many bytes of averages end the body of an update.
func (p *Plan) jointAveragesIn(a replyHeader, train bool) (int, error) {
	if !train || !p.normalisesJointly() {
		return 0, nil
	}
	if a.Norms != p.JointNorms.Size() {
		return 0, errors.New("its library is older than 0.16.0, and would not normalise BatchNorm jointly as the other hospitals' do: " +
			"install the library of this node where the program runs")
	}
	return 4 * a.Norms, nil
}

func checkJointAverages(values []byte) error {
	return checkValues([]Tensor{{Name: "the averages of BatchNorm", Shape: []int{len(values) / 4}}}, values)
}

// jointNormsBlock sums the changes of the averages, each weighted by its hospital's examples.
func (p *Plan) jointNormsBlock(s state) block {
	if !p.normalisesJointly() {
		return block{}
	}

	statistic := Tensor{DType: "F32", Kind: kindStatistic}
	before := p.jointAverages(s)
	return block{
		length: 2 * p.JointNorms.Size(),
		encode: func(t *update, v protocol.Vector) error {
			share := float64(t.examples) / float64(s.examples())
			dither := rand.NewChaCha8([32]byte(derive(t.roundingSeed, "dither of the norms %d", s.step())))
			at := 0
			for _, size := range p.JointNorms.Sizes() {
				// As a tensor is, a layer beyond the range is scaled down as a whole.
				change := delta{before[4*at:][:4*size], t.norms[4*at:][:4*size]}
				scale := min(share/p.rangeOf(statistic), 1/change.largest()) * p.limitOf(statistic)
				roundWordPairs(v[2*at:], change, scale, false, dither)
				at += size
			}
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			changes := make([]float64, len(sum)/2)
			exactMean(statistic, sum, p.fixedPointUnit(s, next, statistic))(changes, 0)

			after := make([]byte, len(before))
			for i, change := range changes {
				putFloat(after, i, float32At(before, i)+change)
			}
			next.setSection(sectionNorms, after)
			return nil
		},
	}
}

// countJointNorms returns how many layers have become joint up to a state, or nil if none could.
func (p *Plan) countJointNorms(s state) *curve.JointNorms {
	values := p.jointAverages(s)
	if values == nil {
		return nil
	}
	joint := p.JointNorms.CountJoint(func(i int) float64 { return float32At(values, i) })
	return &curve.JointNorms{Joint: joint, Layers: len(p.JointNorms.Channels)}
}

// warnOfBatchNorm warns of layers that cannot be joint in this study, or hardly in a training of so many rounds, if these are known.
func (p *Plan) warnOfBatchNorm(rounds int) []string {
	switch {
	case p.JointNorms == nil || p.Validate:
	case !p.normalisesJointly():
		return []string{p.JointNorms.Otherwise}
	case rounds > 0 && rounds < minNormRounds:
		return []string{fmt.Sprintf("The model has BatchNorm, whose joint statistics need about %d rounds, and the training has %d.",
			minNormRounds, rounds), "Where the hospitals' patients differ, the model can be much worse than the pooled one."}
	}
	return nil
}

// warnOfShortAverages is warnOfBatchNorm for a number of rounds that only the training shows, from the count or from an early stop.
func (p *Plan) warnOfShortAverages(s state) []string {
	switch {
	case p.warnOfBatchNorm(p.Rounds) != nil:
	case s.sectionInt(sectionStopped) == 1:
		return p.warnOfBatchNorm(min(s.modelRound(), p.rounds(s)))
	case s.step() > 0:
		return p.warnOfBatchNorm(p.rounds(s))
	}
	return nil
}

// A training counts as unstable if, in its second half, the test loss rises on average by more than maxJumps of all that it has fallen.
// In imitated trainings of at least minTestsForJumps tests, that flagged 35 of 45 runs whose score was over 0.08 below the pooled one,
// and 29 of 328 that were within 0.04 of it.
const (
	maxJumps         = 0.1
	minTestsForJumps = 20
)

// warnOfJumps warns of a finished training with a joint layer whose test loss jumps. A dropout shifts the joint loss, so it takes only
// the tests on the most frequent number of examples.
func warnOfJumps(r curve.Report) []string {
	series := map[int][]float64{}
	var losses []float64
	for _, point := range r.Points {
		if loss, isMeasured := point.Metrics[metricLoss]; isMeasured && point.Round > 0 {
			if series[point.Tested] = append(series[point.Tested], loss); len(series[point.Tested]) > len(losses) {
				losses = series[point.Tested]
			}
		}
	}
	if r.End == curve.Running || r.JointNorms == nil || r.JointNorms.Joint == 0 || len(losses) < minTestsForJumps {
		return nil
	}

	late := losses[len(losses)/2:]
	rises := 0.0
	for i := 1; i < len(late); i++ {
		rises += max(late[i]-late[i-1], 0)
	}
	if rises/float64(len(late)-1) <= maxJumps*(losses[0]-slices.Min(losses)) {
		return nil
	}
	return []string{"The test loss jumps, so the training was unstable, and the model may be worse than the pooled one.",
		"Joint BatchNorm can cause that. Try Adam in place of SGD, or a lower rate."}
}
