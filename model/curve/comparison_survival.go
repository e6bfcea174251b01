package curve

import (
	"fmt"

	"consilium/internal/base/words"
)

// compareConcordances is [Report.Benefit] for a survival time. It has no interval.
func (r Report) compareConcordances() []string {
	own, name := r.Own[0], words.Name(r.Own[0].Hospital)
	joint := At(own.Points, r.Chosen)
	if _, isMeasured := own.Alone["concordance"]; !isMeasured {
		return []string{name + " has too few events to tell whether joining has helped."}
	}

	// A hospital can always guess, so what its own model lacks of 0.5 is no gain.
	verdict := noDifference
	if together, alone := joint.Metrics["concordance"], own.Alone["concordance"]; together >= max(alone, 0.5)+leastGain {
		verdict = mayHaveHelped
	} else if together <= alone-leastGain {
		verdict = mayNotHaveHelped
	}
	figures := fmt.Sprintf(bothFigures, name, "a concordance", Format(joint.Metrics, "concordance"), Format(own.Alone, "concordance"))
	return []string{fmt.Sprintf(verdict, name), figures}
}
