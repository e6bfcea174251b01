package drawn

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// outcomeTraits draw the outcome from the patients' risks.
var outcomeTraits = map[string]trait{
	"event-0-1":        codedClasses("%s", []float64{0, 1}, 0.6),
	"event-1-2":        codedClasses("%s", []float64{1, 2}, 0.6),
	"event-logical":    classes("False|True", 0.6),
	"event-words":      classes("alive|dead", 0.6),
	"event-rare":       doubtful(classes("no|yes", 0.93)),
	"event-coding":     doubtful(eventInOtherCoding),
	"event-or-nothing": yesOrNothing(classes("no|yes", 0.6)),
	"classes":          classes("home|rehab|ward", 0.4, 0.7),
	"factor":           codedClasses("factor(%s)", []float64{1, 2, 4}, 0.4, 0.7),

	"quantity":       quantity("%.0f", func(score float64) float64 { return 120 + 8*score }),
	"quantity-cost":  quantity("%.2f", func(score float64) float64 { return 9000 * math.Exp(score/4) }),
	"quantity-small": quantity("%.6f", func(score float64) float64 { return 0.002 + 0.0001*score }),

	"compared":        compared(">", 30),
	"compared-below":  compared("<=", 30),
	"compared-quoted": comparedInQuotes,
	"compared-beyond": comparedBeyondTheRange,
	"compared-twin":   comparedBesideItsSpelling,

	"limit-at-threshold":     doubtful(censored(">", 30, ">", 30)),
	"limit-below":            doubtful(censored(">=", 25, "<", 25)),
	"limit-before-threshold": doubtful(censored(">", 30, ">", 25)),
	"limit-inclusive":        doubtful(censored(">", 30, ">=", 30)),
	"limit-beyond-threshold": censored(">", 30, ">", 40),
	"limit-that-agrees":      censored(">=", 30, ">=", 30),

	"survival-days":   survival("0|1", 900, "%.0f"),
	"survival-months": survival("1|2", 12, "%.0f"),
	"survival-years":  survival("alive|dead", 3, "%.6f"),

	"survival-unit":     partnersTimes(func(days float64) float64 { return days / 30.4 }),
	"survival-negative": partnersTimes(func(days float64) float64 { return -days }),
}

const outcomeHeader = "result"

// scores returns the risks with logistic noise.
func (w *World) scores() (all []float64) {
	for _, risk := range w.risk {
		all = append(all, risk+math.Log(w.random.ExpFloat64()/w.random.ExpFloat64()))
	}
	return all
}

// classes returns an outcome whose levels divide the scores at some quantiles.
func classes(texts string, quantiles ...float64) trait {
	return func(w *World) {
		scores := w.scores()
		sorted := slices.Sorted(slices.Values(scores))
		w.addLevels(outcomeHeader, Outcome, strings.Split(texts, "|"), func(row int) (class int) {
			for _, q := range quantiles {
				class += indicator(scores[row] > sorted[int(q*float64(len(sorted)))])
			}
			return class
		})

		if len(quantiles) > 1 {
			w.Kind = Classes
		}
	}
}

// codedClasses is classes with numbers, which each site writes in its own style.
func codedClasses(term string, codes []float64, quantiles ...float64) trait {
	return func(w *World) {
		classes("", quantiles...)(w)
		w.term = term

		c := w.last()
		c.Levels = nil
		for row, class := range c.Values {
			c.Values[row] = codes[int(class)]
		}
	}
}

func eventInOtherCoding(w *World) {
	classes("0|1", 0.6)(w)
	w.last().cellAt[w.partner()] = func(x float64) string { return fmt.Sprint(x + 1) }
}

func quantity(format string, ofScore func(float64) float64) trait {
	return func(w *World) {
		scores := w.scores()
		w.addNumbers(outcomeHeader, Outcome, format, func(row int) float64 { return ofScore(scores[row]) })
		w.Kind = Quantity
	}
}

func comparison(operator string, threshold float64) func(float64) bool {
	return func(x float64) bool {
		return x > threshold && operator[0] == '>' || x < threshold && operator[0] == '<' || x == threshold && len(operator) == 2
	}
}

// compared returns a length of stay that the command compares with a threshold.
func compared(operator string, threshold float64) trait {
	return func(w *World) {
		quantity("%.0f", func(score float64) float64 { return 27 * math.Exp(score/8) })(w)
		w.Kind = Event
		w.IsEvent = comparison(operator, threshold)
		w.term = fmt.Sprintf("%%s %s %v", operator, threshold)
	}
}

func comparedInQuotes(w *World) {
	compared(">", 30)(w)
	w.last().Header = "Length of stay"
}

// comparedBeyondTheRange gives a partner only events that lie far outside the dictionary's range.
func comparedBeyondTheRange(w *World) {
	doubtful(compared(">", 34))(w)
	w.HasDictionary = true

	stays := w.last().Values
	for _, row := range w.Rows(w.partner()) {
		stays[row] += float64(300 * indicator(w.IsEvent(stays[row])))
	}
}

// comparedBesideItsSpelling adds an input whose name has the letters and digits of the comparison.
func comparedBesideItsSpelling(w *World) {
	choice(outcomeHeader+"_30", "%.0f", 0, 1)(w)
	compared(">", 30)(w)
}

// censored returns a compared outcome of which one hospital writes all values beyond a limit as a text such as >30.
func censored(operator string, threshold float64, side string, limit float64) trait {
	return func(w *World) {
		compared(operator, threshold)(w)
		w.last().cellAt[w.random.IntN(Hospitals)] = textWhere(fmt.Sprint(side, limit), comparison(side, limit))
	}
}

// partnersTimes returns a survival outcome whose times a partner writes otherwise.
func partnersTimes(written func(days float64) float64) trait {
	return func(w *World) {
		survival("0|1", 900, "%.0f")(w)
		times := w.Having(Outcome)[0]
		w.doubt(times)
		times.cellAt[w.partner()] = func(days float64) string { return fmt.Sprintf("%.0f", written(days)+0) }
	}
}

func survival(states string, scale float64, format string) trait {
	return func(w *World) {
		var died []int
		w.addNumbers("followup", Outcome, format, func(row int) float64 {
			death := w.random.ExpFloat64() * math.Exp(-w.risk[row]/2)
			end := 0.2 + 1.8*w.random.Float64()
			died = append(died, indicator(death < end))
			return scale * min(death, end)
		})

		w.addLevels(outcomeHeader, Outcome, strings.Split(states, "|"), func(row int) int { return died[row] })
		w.Kind = Survival
		w.term = "Surv(%s, %s)"
	}
}
