package study

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/model/privacy"
	"consilium/protocol"
)

// briefDPSGD adds what differential privacy covers in a training by DP-SGD, and what it does not.
func (s *Study) briefDPSGD(m Members, b *Brief) {
	unit := s.unit()
	if s.ProtectsExamples() {
		b.caution(privacy.PerExample(s.Privacy.Epsilon)...)
	}
	if s.Kind() == Program {
		if s.Start != "" {
			b.caution("The noise does not hide what the first model already knows about your patients.")
		}
		b.caution("The noise protects only if the program treats each "+unit+" separately.",
			"It fails if the program mixes patients' data before the training, or reads their data into the model.")
	}
	colluders := max(1, s.Colluders)
	b.Risks = append(b.Risks, noiseCoalitionRisk(colluders, s.exposure(m).smallestCoalition()),
		Risk{Topic: beyondNoise, Long: "A crash, a missed deadline or the duration of a step can depend on patients. The noise does not hide that."})

	c := s.sampled
	guarantee := s.describeGuarantee()
	lines := []string{
		guarantee + ", by DP-SGD.",
		fmt.Sprintf("At most %d steps, each with a secret random %.3g %% of the training %ss.", c.Steps, 100*c.Sampling, unit),
		fmt.Sprintf("What one %s adds to a step is cut back to the length clip = %v.", unit, s.clipNorm()),
		fmt.Sprintf("The noise is at least %v times the most that one %s adds to a step.", c.Multiplier, unit),
	}
	if s.isAdaptive() {
		b.Seen = append(b.Seen, s.describeAdaptiveNeed(m)...)
		b.Risks = append(b.Risks, Risk{Topic: beyondNoise, Long: "The noise does not hide which hospitals take part. " +
			"It does not cover what is guessed from a table: its format, its column of patients, and rows of totals."})
		lines[2] = "What one patient adds to a step is cut back to a length that follows from earlier noisy totals."
	}
	if c.Steps == 0 {
		lines = []string{guarantee + ", by the Gaussian mechanism.", "Each step has a fixed share of that cost, and enough noise whoever is absent.", lines[2]}
	}

	lines = append(lines, fmt.Sprintf("That allows for %s whose own noise is left out or subtracted.", words.Count(colluders, "hospital")))
	b.Exact = append(b.Exact, Fact{"Privacy", lines})
}

func (s *Study) describeGuarantee() string {
	p := s.Privacy.Stated()
	return fmt.Sprintf("Epsilon = %v and delta = %v for each %s", p.Epsilon, p.Delta, s.unit())
}

// noiseLimits says whom and what epsilon does not cover in any private study.
func (s *Study) noiseLimits() []Risk {
	less := "is protected less"
	if s.Charge().Steps == 0 { // twice the sensitivity costs four times ρ; sampled steps have no such rule
		less += fmt.Sprintf(" (epsilon = %.1f)", max(0.1, s.Privacy.Stated().OfGroup(2)))
	}

	risks := []Risk{{
		Topic: beyondNoise,
		Long: "A person who is a patient at two of the hospitals " + less + ".\n" +
			"If no column of your table identifies patients, the noise protects each row, and not each person. Your data team can name that column.",
		Short: "A person at two hospitals, or in two unlinked rows, " + less + ".",
	}}
	if s.ProtectsExamples() { // no column of the table would change that
		risks = []Risk{newRisk(beyondNoise, "A person who is a patient at two of the hospitals "+less+".", "")}
	}
	if s.Variables() != nil {
		risks = append(risks, Risk{
			Topic: beyondNoise,
			Long: "Epsilon does not cover the dictionary, which all members read. " +
				"The noise does not hide which items the study has, their kinds, their listed answers, and any ranges.",
			Short: "Epsilon does not cover the dictionary of items and answers.",
		})
	}
	return risks
}

// describeAdaptiveNeed says below how many patients the cost of adaptive = TRUE buys nothing.
func (s *Study) describeAdaptiveNeed(m Members) []string {
	network, err := s.WithSampling(s.Questions(), m.Thresholds)
	if err != nil { // the study is refused, with that reason
		return nil
	}
	return []string{fmt.Sprintf("A model needs about %s patients in all.", words.Thousands(network.MinPatients()))}
}

// isAdaptive reports whether the study's only question is a network with adaptive = TRUE.
func (s *Study) isAdaptive() bool { return s.Asks() && s.Questions().IsAdaptive() }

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

// noiseCoalitionRisk says against how many hospitals the noise protects in full. It is sized for colluders, but a coalition that gets
// more than one sum of a step defeats it too.
func noiseCoalitionRisk(colluders, coalition int) Risk {
	if coalition <= 1 {
		return newRisk(ofCoalitions, "The noise gives its full protection only if no hospital cheats, and no two combine what they know.", "")
	}

	beyond := fmt.Sprintf("If %s or more combine what they know, they can subtract their own noise.", words.Number(colluders+1))
	if coalition <= colluders {
		beyond = fmt.Sprintf("%s or more can learn more than one total of a step.", words.Capital(words.Number(coalition)))
	}
	withstood := min(colluders, coalition-1)
	return Risk{
		Topic: ofCoalitions,
		Long:  fmt.Sprintf("The noise gives its full protection against %s.\n%s Then it protects less.", againstColluders(withstood), beyond),
		Short: words.Capital(words.Number(withstood+1)) + " together can weaken the noise.",
	}
}

func againstColluders(n int) string {
	if n == 1 {
		return "any single hospital"
	}
	return fmt.Sprintf("up to %s hospitals that combine what they know", words.Number(n))
}
