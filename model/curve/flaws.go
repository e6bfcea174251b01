package curve

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// Almost any model beats the untrained one, so a result is also compared with a constant prediction, which ignores the inputs. Where
// the constant's figures are known only within bounds, the model gets the benefit of the doubt.

// Flaw is a sign that the result of a training is useless.
type Flaw struct {
	Summary   string // a sentence without figures, so that a sweep can count the runs that have it
	Details   []string
	HasAdvice bool // the details say what to do
}

// NotCompared, followed by a reason, is the line for a result that could not be judged. Silence thus means that a result has passed.
const NotCompared = "The result was not compared with a constant prediction."

// WithAdvice ends the details of the last flaw with a sentence, unless it has advice of its own.
func WithAdvice(flaws []Flaw, advice string) []Flaw {
	if last := len(flaws) - 1; last >= 0 && !flaws[last].HasAdvice {
		flaws[last].Details = append(flaws[last].Details, advice)
	}
	return flaws
}

// Sentences returns the summaries of some flaws, each followed by its details.
func Sentences(flaws []Flaw) (sentences []string) {
	for _, f := range flaws {
		sentences = append(append(sentences, f.Summary), f.Details...)
	}
	return sentences
}

// Constant has the test figures of a constant prediction.
type Constant struct {
	Loss      float64
	Accuracy  float64
	Tested    int  // the examples behind them, or 0 if that is unknown
	IsBound   bool // its true figures may be better, so these are not printed
	HasOffset bool // the loss is a negative log-likelihood without its constant term, so a share of it means nothing
}

// ConstantOfClasses returns the cross-entropy and the accuracy of predicting the frequencies of the classes for every example. hidden
// counts further examples of unknown class. They are taken to be in the rarest classes, where they make the constant worst.
func ConstantOfClasses(counts []float64, hidden float64) Constant {
	// The hidden examples fill the smallest classes up to a common level.
	level, total := math.Inf(1), hidden
	for i, count := range slices.Sorted(slices.Values(counts)) {
		total += count
		level = min(level, total/float64(i+1))
	}

	c := Constant{Tested: int(total), IsBound: hidden > 0}
	for _, count := range counts {
		if share := max(count, level) / total; share > 0 {
			c.Loss -= share * math.Log(share)
			c.Accuracy = max(c.Accuracy, share)
		}
	}
	return c
}

// otherExamples is the share by which a constant's figures may change with the hospitals that test it.
const otherExamples = 0.25

// OnOtherExamples allows for a constant that was measured with other hospitals than the model, whose patients may be easier to predict.
func (c Constant) OnOtherExamples() Constant {
	c.Loss += otherExamples * math.Abs(c.Loss)
	c.Accuracy -= otherExamples * (1 - c.Accuracy)
	c.IsBound = true
	return c
}

// OnEasierExamples is the opposite bound of the loss, which a model has to beat to pass.
func (c Constant) OnEasierExamples() Constant {
	c.Loss -= otherExamples * math.Abs(c.Loss)
	c.IsBound = true
	return c
}

// tie is the relative gain of a model that has learned only the constant, and differs from it by rounding.
const tie = 0.001

// JudgeLoss returns a flaw if a model's loss, which has that name, is not better than the constant's by a margin.
func (c Constant) JudgeLoss(name string, loss float64) []Flaw {
	switch gain := c.relativeGain(loss); {
	case gain <= tie:
		return c.flaw("no better", name, loss, c.Loss)
	case gain < c.minGain():
		return c.flaw("hardly better", name, loss, c.Loss)
	}
	return nil
}

// relativeGain returns the share of the constant's loss that a model saves.
func (c Constant) relativeGain(loss float64) float64 {
	const ofNoise = 0.5 // what a perfect model loses in a log-likelihood: half the expected deviance of an example
	switch {
	case c.HasOffset:
		return (c.Loss - loss) / ofNoise
	case c.Loss == 0 && loss == 0:
		return 0
	}
	return (c.Loss - loss) / math.Abs(c.Loss)
}

// minGain returns the margin. The best of many useless models gains about χ²/n on the n examples that have chosen it.
func (c Constant) minGain() float64 {
	const least, byChance = 0.01, 3
	if c.Tested == 0 {
		return least
	}
	return max(least, byChance/float64(c.Tested))
}

// JudgeAccuracy returns a flaw if a model's accuracy on so many examples is below the constant's by two standard errors, and by at least
// a percentage point. A tie is no flaw, since a sound model may never predict a rare outcome.
func (c Constant) JudgeAccuracy(accuracy float64, tested int) []Flaw {
	se := math.Sqrt(c.Accuracy * (1 - c.Accuracy) / float64(tested))
	if accuracy < c.Accuracy-max(2*se, 0.01) {
		return c.flaw("worse", "accuracy", accuracy, c.Accuracy)
	}
	return nil
}

func (c Constant) flaw(verdict, name string, ofModel, ofConstant float64) []Flaw {
	f := Flaw{Summary: fmt.Sprintf("The result is %s than a constant prediction, judged by its %s.", verdict, name)}
	if !c.IsBound {
		f.Details = []string{fmt.Sprintf("Its %s is %s, and predicting the same for every patient gives %s.", name,
			formatValue(ofModel), formatValue(ofConstant))}
	}
	return []Flaw{f}
}

// Judge returns a flaw if the AUC is at most one standard error above 0.5. Unlike loss and accuracy, it does not depend on class weights.
func (a AUC) Judge() []Flaw {
	se := 0.0
	if a.Interval != [2]float64{} && !a.Widened {
		se = (a.Interval[1] - a.Interval[0]) / 4
	}
	if a.Estimate > 0.5+se {
		return nil
	}
	return a.flaw()
}

func (a AUC) flaw() []Flaw {
	return []Flaw{{
		Summary: fmt.Sprintf("The result may be no better than a constant prediction, judged by its %s.", a.Metric),
		Details: []string{fmt.Sprintf("Its %s of %.2f is not clearly above 0.5, which guessing reaches.", a.Metric, a.Estimate)},
	}}
}

// LostMetrics returns a flaw if the result lacks a metric that an earlier model had, or if the training went on to lose one. isComplete
// says that no hospital was missing from the last round, which would explain a missing figure too.
func (r Report) LostMetrics(isComplete bool) []Flaw {
	details := []string{"It may predict NaN, as after a training that has diverged. Try a lower rate, or another optimiser."}
	if !isComplete {
		details = []string{"Either too few hospitals were left to test it, or it predicts NaN."}
	}

	const summary = "The %s has no value for %s, although earlier models had one."
	if lost := r.lostAt(r.Chosen); lost != nil {
		return []Flaw{{Summary: fmt.Sprintf(summary, "result", words.And(lost)), Details: details}}
	}
	if isComplete && slices.Contains(r.lostAt(r.Round()), r.Rule.Metric) {
		return []Flaw{{Summary: fmt.Sprintf(summary, "last model", r.Rule.Metric), Details: details}}
	}

	// A model that predicts NaN from the start never has a loss, but may well have an accuracy.
	kept := At(r.Points, r.Chosen)
	if _, hasLoss := kept.Metrics["loss"]; !hasLoss && slices.Contains(r.Metrics, "loss") {
		details = []string{"Either too few hospitals have enough test examples, or it predicts NaN."}
		return []Flaw{{Summary: "The result has no value for loss.", Details: details}}
	}
	return nil
}

// lostAt returns the metrics that the model of a round lacks, and an earlier one has. An AUC does not count if the model has a loss:
// it then predicts numbers, and the AUC was withheld for a dropout or for too few events.
func (r Report) lostAt(round int) (names []string) {
	metrics := At(r.Points, round).Metrics
	_, hasLoss := metrics["loss"]
	for _, name := range r.Metrics {
		if _, measured := metrics[name]; measured || hasLoss && (name == "auc" || strings.HasPrefix(name, "auc_")) {
			continue
		}

		hadIt := func(p Point) bool {
			_, measured := p.Metrics[name]
			return measured && p.Round < round
		}
		if slices.ContainsFunc(r.Points, hadIt) {
			names = append(names, name)
		}
	}
	return names
}
