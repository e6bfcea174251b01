package study

import (
	"cmp"
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/nnetcall"
	"consilium/protocol"
)

// briefDPSGD adds what differential privacy covers in a training by DP-SGD, and what it does not.
func (s *Study) briefDPSGD(m Members, b *Brief) {
	if s.Kind() == Program {
		b.Seen = append(b.Seen, noiseSeen)
		if s.Start != "" {
			b.Possible = append(b.Possible, "The noise does not hide what the first model already knows about your patients.")
		}
		b.Possible = append(b.Possible,
			"The noise protects a patient only if the program treats each patient separately.",
			"It fails if the program mixes patients' data before the training, or reads their data into the model.")
	}
	colluders := max(1, s.Colluders)
	b.Possible = append(b.Possible, describeNoiseCoalition(colluders, s.exposure(m).smallestCoalition())...)
	b.Possible = append(b.Possible, timingRisk, "If no column of your table identifies patients, the noise protects each row, and not each person.")

	c := s.sampled
	delta := cmp.Or(s.Privacy.Delta, DefaultDelta)
	guarantee := fmt.Sprintf("Epsilon = %v and delta = %v for each patient", s.Privacy.Epsilon, delta)
	lines := []string{
		guarantee + ", by DP-SGD.",
		fmt.Sprintf("At most %d steps, each with a secret random %.3g %% of the training patients.", c.Steps, 100*c.Sampling),
		fmt.Sprintf("What one patient adds to a step is cut back to the length clip = %v.", s.clipNorm()),
		fmt.Sprintf("The noise is at least %v times the most that one patient adds to a step.", c.Multiplier),
	}
	if s.isAdaptive() {
		b.Seen = append(b.Seen, s.describeAdaptiveNeed(m)...)
		b.Possible = append(b.Possible, uncoveredByNoise...)
		lines[2] = "What one patient adds to a step is cut back to a length that follows from earlier noisy totals."
	}
	if c.Steps == 0 {
		lines = []string{guarantee + ", by the Gaussian mechanism.", "Each step covers all patients, and has a fixed share of that cost.", lines[2]}
	}

	lines = append(lines, fmt.Sprintf("That allows for %s whose own noise is left out or subtracted.", words.Count(colluders, "hospital")))
	b.Exact = append(b.Exact, Fact{"Privacy", lines})
}

const timingRisk = "A crash, a missed deadline or the duration of a step can depend on patients. The noise does not hide that."

// uncoveredByNoise says what the guarantee of adaptive = TRUE takes as public.
var uncoveredByNoise = []string{
	"The noise does not hide which items the study has, their kinds, their listed answers, and any ranges.",
	"Nor does it hide which hospitals take part.",
	"It does not cover what is guessed from a table: its format, its column of patients, and rows of totals.",
}

// describeAdaptiveNeed says below how many patients the cost of adaptive = TRUE buys nothing.
func (s *Study) describeAdaptiveNeed(m Members) []string {
	network, err := s.WithSampling(s.Questions(), m.Thresholds)
	if err != nil { // the study is refused, with that reason
		return nil
	}
	return []string{
		fmt.Sprintf("With this noise, there is no model below about %s patients in all.", words.Thousands(network.MinPatients())),
		"With fewer, the study ends early, and pays only for what it has sent.",
	}
}

// isAdaptive reports whether the study's only question is a network with adaptive = TRUE.
func (s *Study) isAdaptive() bool {
	if !s.Asks() {
		return false
	}
	return slices.ContainsFunc(nnetcall.All(s.Questions()), func(c nnetcall.Call) bool { return c.IsTrue("adaptive") })
}

// clipNorm returns the bound on a patient's gradient. It does not depend on the federation, and parsing has calibrated the same
// mechanism, so there is no error.
func (s *Study) clipNorm() float64 {
	alone := protocol.Thresholds{Parties: 1}
	if s.Kind() == Program {
		plan, _ := s.ExternalPlan(alone)
		return plan.Mechanism().Clip
	}

	network, _ := s.WithSampling(s.Questions(), alone)
	return network.Clip()
}

// describeNoiseCoalition says against how many hospitals the noise protects in full. It is sized for colluders, but a coalition that gets
// more than one sum of a step defeats it too.
func describeNoiseCoalition(colluders, coalition int) []string {
	if coalition <= 1 {
		return []string{"The noise gives its full protection only if no hospital cheats, and no two combine what they know."}
	}

	beyond := fmt.Sprintf("If %s or more combine what they know, they can subtract their own noise.", words.Number(colluders+1))
	if coalition <= colluders {
		beyond = fmt.Sprintf("%s or more can learn more than one total of a step.", words.Capital(words.Number(coalition)))
	}
	return []string{
		fmt.Sprintf("The noise gives its full protection against %s.", againstColluders(min(colluders, coalition-1))),
		beyond + " Then it protects less.",
	}
}

func againstColluders(n int) string {
	if n == 1 {
		return "any single hospital"
	}
	return fmt.Sprintf("up to %s hospitals that combine what they know", words.Number(n))
}
