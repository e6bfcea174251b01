package curve

import (
	"fmt"

	"consilium/internal/base/words"
)

// compareConcordances is [Report.Benefit] for a survival time. It has no interval.
func (r Report) compareConcordances() []string {
	own, name := r.Own[0], words.Name(r.Own[0].Hospital)
	joint := At(own.Points, r.Chosen)
	var events []string
	if e := own.Events; e != nil {
		events = append(events, fmt.Sprintf("Up to time %.6g, the joint model expects %.1f events at %s, where %d were observed.",
			e.Until, e.Expected, name, e.Observed))
	}
	if _, isMeasured := own.Alone["concordance"]; !isMeasured {
		return append([]string{name + " has too few events to tell whether joining has helped."}, events...)
	}

	// A hospital can always guess, so what its own model lacks of 0.5 is no gain.
	verdict := noDifference
	if together, alone := joint.Metrics["concordance"], own.Alone["concordance"]; together >= max(alone, 0.5)+LeastGain {
		verdict = mayHaveHelped
	} else if together <= alone-LeastGain {
		verdict = mayNotHaveHelped
	}
	figures := r.bothFigures("a concordance", Format(joint.Metrics, "concordance"), Format(own.Alone, "concordance"))
	return append([]string{fmt.Sprintf(verdict, name), figures}, events...)
}
