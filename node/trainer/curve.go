package trainer

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/curve"
)

// The learning curve and the best model are sections of the shared state. So every hospital chooses the same round and stops
// after the same one, and a hospital that was offline has them, too.
const (
	sectionCurve      = "curve"       // a row of float64 for each model: see rowOf
	sectionBest       = "best"        // the numbers of a curve.Search
	sectionBestModel  = "best model"  // the shared tensors of the best round
	sectionBestGroups = "best groups" // sectionGroups of the best round
	sectionTestSet    = "test set"    // see noteTestSet
	sectionStopped    = "stopped"     // 1 once patience has run out
)

// maxPoints bounds what the curve adds to the state. A longer curve loses every second point.
const maxPoints = 10_000

// countsInRow is the number of values before the metrics in a row of the curve.
const countsInRow = 5

func (p *Plan) rowLength() int { return 8 * (countsInRow + len(p.Metrics)) }

// rowOf encodes a point, with NaN for the metrics that it lacks.
func (p *Plan) rowOf(point curve.Point) (row []byte) {
	for _, n := range []int{point.Round, point.Tested, point.Examples, point.Hospitals, point.Shortened} {
		row = binary.LittleEndian.AppendUint64(row, math.Float64bits(float64(n)))
	}
	for _, name := range p.Metrics {
		value, measured := point.Metrics[name]
		if !measured {
			value = math.NaN()
		}
		row = binary.LittleEndian.AppendUint64(row, math.Float64bits(value))
	}
	return row
}

func (p *Plan) pointOf(row []byte) curve.Point {
	at := func(i int) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(row[8*i:])) }
	point := curve.Point{Round: int(at(0)), Tested: int(at(1)), Examples: int(at(2)), Hospitals: int(at(3)), Shortened: int(at(4))}

	point.Metrics = map[string]float64{}
	for i, name := range p.Metrics {
		if value := at(countsInRow + i); !math.IsNaN(value) {
			point.Metrics[name] = value
		}
	}
	return point
}

// rows returns the encoded curve of a state. Its last row is that of the state's model, even if the study began under a release
// that kept no curve.
func (p *Plan) rows(s state) []byte {
	if rows := s.section(sectionCurve); len(rows) > 0 && len(rows)%p.rowLength() == 0 {
		return rows
	}
	return p.rowOf(curve.Point{Round: min(s.modelRound(), p.Rounds)})
}

// extendCurve records a round that has evaluated the model of s, trained that of next, or both. If patience runs out, the training
// ends with the evaluated model, and the round's step is discarded.
func (p *Plan) extendCurve(s, next state, step string) {
	if step != StepTrain && step != StepEvaluate {
		return
	}

	rows := p.rows(s)
	earlier := len(rows) - p.rowLength()
	evaluated := p.pointOf(rows[earlier:])
	if next.count(sectionEvaluated) == 1 {
		evaluated.Metrics, evaluated.Tested = next.metrics(p.Metrics), next.tested()
	}
	rows = slices.Concat(rows[:earlier], p.rowOf(evaluated))

	if exhausted := p.judge(s, next, evaluated); exhausted && step == StepTrain {
		next.setNumbers(sectionStopped, 1)
		next.put(0, s.word(0))
		copy(next.model, s.model)
	} else if step == StepTrain {
		rows = append(p.thin(rows, next.count(sectionBest)), p.rowOf(curve.Point{
			Round:     evaluated.Round + 1,
			Examples:  next.examples(),
			Hospitals: next.count(sectionHospitals),
			Shortened: next.count(sectionShortened),
		})...)
	}
	next.set(sectionCurve, rows)
}

// judge applies the rule to the model of s, and reports whether patience has run out.
func (p *Plan) judge(s, next state, evaluated curve.Point) (exhausted bool) {
	value, measured := evaluated.Metrics[p.Rule.Metric]
	if p.Rule.Metric == "" || !measured {
		return false
	}

	search := curve.SearchOf(s.numbers(sectionBest))
	if p.Rule.Judge(&search, evaluated.Round, value, max(next.count(sectionTestSet), 1)) {
		next.set(sectionBestModel, s.model)
		next.set(sectionBestGroups, next.section(sectionGroups))
	}
	next.setNumbers(sectionBest, search.Numbers()...)
	return p.Rule.Exhausted(search)
}

// noteTestSet stores the number by which the rule tells test sets apart, and a checksum of the hospitals behind its metric. The
// number grows with the hospitals in the sum, and differs between two sums that lack different ones. It stays when a hospital
// without test examples comes or goes. It also stays when all are present and one has no value: that is rather the model's fault,
// and must not excuse a jump.
func (p *Plan) noteTestSet(next state, contributors []int) {
	const checksumBits = 20
	checksum := int(crc32.ChecksumIEEE(fmt.Append(nil, contributors)) % (1 << checksumBits))
	if earlier := next.numbers(sectionTestSet); len(earlier) == 2 && int(earlier[1]) == checksum {
		return
	}

	hospitals := next.count(sectionHospitals)
	set := hospitals << checksumBits
	if hospitals < p.Parties {
		set += checksum
	}
	next.setNumbers(sectionTestSet, float64(set), float64(checksum))
}

// thin halves a curve of maxPoints. It keeps the best round, and prefers the evaluated one of two neighbours.
func (p *Plan) thin(rows []byte, best int) (kept []byte) {
	length := p.rowLength()
	if len(rows) < maxPoints*length {
		return rows
	}

	for pair := range slices.Chunk(rows, 2*length) {
		first, second := p.pointOf(pair), p.pointOf(pair[len(pair)-length:])
		if second.Round == best || first.Round != best && len(first.Metrics) == 0 {
			pair = pair[len(pair)-length:]
		}
		kept = append(kept, pair[:length]...)
	}
	return kept
}

// Course is how a training has gone up to some state.
type Course struct {
	curve.Curve
	Chosen int       // the round whose model is the result
	End    curve.End // never Stopped, which a state does not show
	Best   []byte    // the shared tensors of that model, as float32
	Last   []byte    // those of the latest one
}

// Course reads the learning curve and the models from a state, without copying the models.
func (p *Plan) Course(encoded []byte) (*Course, error) {
	s, err := p.open(encoded)
	if err != nil {
		return nil, err
	}

	c := &Course{Best: s.model, Last: s.model}
	c.Curve = curve.Curve{Metrics: append([]string{}, p.Metrics...), Rounds: p.Rounds, Rule: p.Rule}
	for row := range slices.Chunk(p.rows(s), p.rowLength()) {
		c.Points = append(c.Points, p.pointOf(row))
	}

	c.Chosen = c.Round()
	if model := s.section(sectionBestModel); len(model) == len(s.model) {
		c.Chosen, c.Best = s.count(sectionBest), model
	}

	if s.count(sectionStopped) == 1 {
		c.End = curve.Early
	} else if step, _ := p.layout(s); step == "" {
		c.End = curve.Finished
	}
	return c, nil
}

// Report returns the part of a training's report that a state holds. The caller adds who took part, and the hospital's own curve.
func (p *Plan) Report(encoded []byte) (curve.Report, error) {
	c, err := p.Course(encoded)
	if err != nil {
		return curve.Report{}, err
	}

	s, _ := p.open(encoded) // Course has opened it
	groups := s.numbers(sectionGroups)
	if s.section(sectionBestModel) != nil {
		groups = s.numbers(sectionBestGroups)
	}

	r := curve.Report{Curve: c.Curve, Chosen: c.Chosen, End: c.End, Confusion: p.confusion(groups)}
	for _, g := range p.calibration(groups) {
		group := curve.Group{Examples: int(g.Patients), Events: int(g.Events), Predicted: g.Predicted / g.Patients}
		r.Calibration = append(r.Calibration, group)
	}
	return r, nil
}

// OnEvaluation has f called whenever the program has evaluated the joint model on this hospital's own test examples. It has to be
// set before the first round.
func (t *Trainer) OnEvaluation(f func(curve.Point)) { t.onEvaluation = f }

// reportEvaluation passes on what the program has measured for the model of s.
func (t *Trainer) reportEvaluation(s state, answer *trained) {
	if t.onEvaluation == nil || answer.tested == 0 || !t.evaluates(s) {
		return
	}

	rows := t.rows(s)
	point := t.pointOf(rows[len(rows)-t.rowLength():])
	point.Metrics, point.Tested = map[string]float64{}, int(answer.tested)
	for i, value := range answer.metrics {
		if !math.IsNaN(value) && !math.IsInf(value, 0) {
			point.Metrics[t.Metrics[i]] = value
		}
	}
	t.onEvaluation(point)
}

// OwnFileOf returns the file in Config.Keep that has a hospital's own tensors as they were when it got the model of a round.
// It exists for the latest such round, and for the best one.
func OwnFileOf(round int) string { return fmt.Sprintf("own-%d.safetensors", round) }

// keepEvaluatedOwn saves the own tensors that belong to the model of s, in case that turns out to be the best one or the
// round is repeated. It removes those of other rounds.
func (t *Trainer) keepEvaluatedOwn(s state) error {
	if t.cfg.Keep == "" {
		return nil
	}

	evaluated, best := OwnFileOf(s.modelRound()), OwnFileOf(s.count(sectionBest))
	saved, _ := fs.Glob(os.DirFS(t.cfg.Keep), "own-*.safetensors") // only a wrong pattern is an error
	for _, name := range saved {
		if name != evaluated && name != best {
			_ = os.Remove(filepath.Join(t.cfg.Keep, name)) // the next evaluation tries again
		}
	}

	if slices.Contains(saved, evaluated) { // the round is repeated
		return nil
	}
	return t.keep(evaluated, Tensor.isOwn, t.own)
}

// rewindOwn restores the own tensors that belong to the model of s, if the program has already trained from it. A round that is
// repeated then has the same answer: other scores would not fit the sizes of groups that the hospital has reported.
func (t *Trainer) rewindOwn(s state) error {
	own, err := readKept(t.cfg.Keep, OwnFileOf(s.modelRound()), filter(t.Local, Tensor.isOwn))
	if own != nil {
		t.own = own
	}
	return err
}

// TrainingRound returns the number of the training round that the step after a state completes, or 0 for any other step.
func (p *Plan) TrainingRound(encoded []byte) int {
	if s, err := p.open(encoded); err == nil {
		if step, _ := p.layout(s); step == StepTrain {
			return s.step()
		}
	}
	return 0
}
