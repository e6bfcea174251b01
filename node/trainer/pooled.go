package trainer

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model"
	"consilium/model/analysis"
	"consilium/model/privacy"
	"consilium/model/table"
	"consilium/protocol"
)

// A program that standardises by its own hospital's rows trains another model than the pooled one. consilium.pooled gives it the
// statistics of all hospitals' training patients instead. The nodes sum them before the program is launched, and they become part of
// the preprocessing.
//
// Exact figures take three or four short rounds before the count, whose first checks the disclosure rules. All are first sums over the
// table, so package rounds gives them one set of hospitals, and waits for a member of that set. With differential privacy they share the
// noisy sum of the count, and cost no further budget.

// Sections of the state that exist while exact figures are summed.
const (
	sectionPooling    = "pooling"     // what is known so far, as an analysis.Known
	sectionPoolingSet = "pooling set" // the hospitals of the first sum
)

// poolingRounds is the usual number of rounds for exact figures.
const poolingRounds = 3

// pooling is how a plan sums the statistics that its program asks for.
type pooling struct {
	*analysis.Pooling
	noisy privacy.Scale // with differential privacy
	err   error         // why they cannot be summed
}

// newPooling returns nil for a program that asks for nothing.
func (p *Plan) newPooling(d *table.Dictionary) *pooling {
	if len(p.Pooled) == 0 {
		return nil
	}
	for _, name := range p.Pooled {
		if len(p.Variables) > 0 && !slices.Contains(p.Variables, name) {
			return &pooling{err: fmt.Errorf("the program does not get %q: add it to variables", name)}
		}
	}

	found := &pooling{}
	if found.Pooling, found.err = analysis.NewPooling(d, p.Pooled); found.err == nil && p.dp != nil {
		found.noisy, found.err = found.NoisyScale(p.dp.SGD)
	}
	return found
}

// CheckPooled refuses a program whose statistics cannot be summed with the dictionary that NameClasses has set.
func (p *Plan) CheckPooled() error {
	if p.pooling != nil && p.pooling.err != nil {
		return fmt.Errorf("consilium.pooled: %w", p.pooling.err)
	}
	return nil
}

// checkPooledAtStart refuses a training that would never get its statistics. A trial at one hospital keeps the stand-ins.
func (p *Plan) checkPooledAtStart(recorded preprocessing) error {
	switch {
	case p.Validate && !p.options.Scalers.match(recorded.Scalers):
		return errNoScalers
	case len(p.Pooled) == 0 || recorded.Pooled != nil:
		return nil
	case p.Validate:
		return errNoPooled
	case p.pooling == nil && p.Parties > 1:
		return errors.New("the program calls consilium.pooled, but gets no table: name a dictionary in the study. A script that " +
			"reads a folder has consilium.StandardScaler and consilium.counts")
	}
	return p.CheckPooled()
}

var errNoPooled = errors.New("the program calls consilium.pooled, and the model's file does not record these statistics: use the " +
	"model of a study with this program, or write the figures with which it was trained into the program")

// recordedPooled returns the statistics that the program asks for from those of a trained model, or nil unless all are there.
func (b *Bundle) recordedPooled(recorded map[string]analysis.Statistics) (found map[string]analysis.Statistics) {
	for _, name := range b.Pooled {
		s, has := recorded[name]
		// Counts of another number of levels belong to another coding of the variable.
		if !has || b.coding != nil && len(s.Counts) != len(b.coding.levels[name]) {
			return nil
		}
		if found == nil {
			found = map[string]analysis.Statistics{}
		}
		found[name] = s
	}
	return found
}

// standIns returns placeholder statistics for a program that runs before the real ones are known, as while it is packed. They depend
// on no patient. With shift 0 they are those of a uniform distribution over the dictionary's range (SD = width/√12) or levels. Any
// other shift changes every figure, which lets the audit see what depends on them.
func (c *coding) standIns(shift float64) map[string]analysis.Statistics {
	rows := 1000 * (1 + shift)
	all := map[string]analysis.Statistics{}
	for name, r := range c.ranges {
		if width := r[1] - r[0]; !math.IsInf(width, 0) {
			all[name] = analysis.Statistics{Count: rows, Mean: r[0] + width*(1+shift)/2, SD: width * (1 + shift) / math.Sqrt(12)}
		}
	}
	for name, levels := range c.levels {
		s := analysis.Statistics{}
		for i := range levels {
			s.Counts = append(s.Counts, math.Round(rows/float64(len(levels))*(1+shift*float64(i)))+1)
			s.Count += s.Counts[i]
		}
		all[name] = s
	}
	return all
}

// pools reports whether the statistics of consilium.pooled are still to be summed.
func (p *Plan) pools(s state) bool {
	return p.pooling != nil && p.pooling.err == nil && s.step() == 0 && decodePreprocessing(s.section(sectionPreprocessing)).Pooled == nil
}

func (s state) poolingKnown() (known analysis.Known) {
	if known.UnmarshalBinary(s.section(sectionPooling)) != nil { // Apply writes only what can be read
		return analysis.Known{}
	}
	return known
}

// setPooled completes the preprocessing.
func (s state) setPooled(all map[string]analysis.Statistics) error {
	prepared := decodePreprocessing(s.section(sectionPreprocessing))
	prepared.Pooled = all
	encoded := prepared.encode()
	if encoded == nil { // JSON has no NaN
		return model.ErrFalseUpdate
	}

	s.setSection(sectionPreprocessing, encoded)
	s.setSection(sectionPooling, nil)
	s.setSection(sectionPoolingSet, nil)
	return nil
}

// poolingBlock is a whole round of exact figures, with the sums that the questions need next.
func (p *Plan) poolingBlock(s state) block {
	questions := p.pooling.Questions()
	known := s.poolingKnown()
	return p.overPoolingSet(s, block{
		length: 2 * questions.Next(known), // analysis.Encode takes two words for a number
		encode: func(t *update, v protocol.Vector) error {
			encoded, err := analysis.Encode(questions.Add(known, t.trainingRows))
			copy(v, encoded)
			return err
		},
		apply: func(next state, sum protocol.Vector) error { return p.takePooling(next, known, sum) },
	})
}

// overPoolingSet puts a flag for each hospital before a block, and holds its sum to the hospitals of the first such sum.
func (p *Plan) overPoolingSet(s state, figures block) block {
	set := s.sectionFloats(sectionPoolingSet)
	return block{
		length: p.Parties + figures.length,
		encode: func(t *update, v protocol.Vector) error {
			// A hospital that was not in the first sum adds nothing, since the disclosure rules were checked without its patients.
			if set != nil && !slices.Contains(set, float64(t.party())) {
				return nil
			}
			v[t.party()-1] = 1
			return figures.encode(t, v[p.Parties:])
		},
		apply: func(next state, sum protocol.Vector) error {
			hospitals, err := p.readFlags(sum[:p.Parties])
			if err != nil {
				return err
			}
			var present []float64
			for _, party := range hospitals {
				present = append(present, float64(party))
			}
			if set != nil && !slices.Equal(present, set) {
				return errors.New("the sums for the pooled statistics cover different hospitals, so they do not fit together")
			}
			next.setSectionFloats(sectionPoolingSet, present...)
			return figures.apply(next, sum[p.Parties:])
		},
	}
}

// takePooling adds a sum to what is known, and stores either the finished statistics or what the next round continues from.
func (p *Plan) takePooling(next state, known analysis.Known, sum protocol.Vector) error {
	known, err := p.pooling.Questions().Take(known, analysis.Decode(sum))
	if err != nil {
		return err
	}

	all, err := p.pooling.Statistics(known)
	if err != nil {
		return fmt.Errorf("the disclosure rules refuse consilium.pooled for %w", err)
	}
	if all != nil {
		return next.setPooled(all)
	}

	encoded, err := known.MarshalBinary()
	next.setSection(sectionPooling, encoded)
	return err
}

// PoolingHospitals returns how many members the coming sum needs to cover the hospitals of an earlier sum for consilium.pooled, or 0.
func (p *Plan) PoolingHospitals(encoded []byte) int {
	s, err := p.decodeState(encoded)
	if err != nil {
		return 0
	}
	if first := len(s.sectionFloats(sectionPoolingSet)); first > 0 {
		return first + p.helpersFor(first)
	}
	return 0
}

// trainingRows returns this hospital's training patients.
func (cfg Config) trainingRows() *table.Table {
	if cfg.table == nil {
		return &table.Table{}
	}
	return cfg.table.Select(func(row int) bool { return row >= len(cfg.layout.Test) || cfg.layout.Test[row] == '0' })
}

// poolingUpdate returns this hospital's part of exact figures. A hospital with too few examples to train stays out: it will also be
// missing from the count that follows, and both sums need the same set of hospitals.
func (t *Trainer) poolingUpdate(s state) (protocol.Vector, error) {
	answer := &update{hospital: t.cfg.Number, trainingRows: t.cfg.trainingRows()}
	if answer.hospital > t.Parties {
		return nil, fmt.Errorf("this is hospital %d, but the study has only %d hospitals", answer.hospital, t.Parties)
	}
	if fewest := max(t.Smallest, 1); t.completeRows(answer.trainingRows) < fewest {
		return nil, t.fail(fmt.Errorf("it has fewer than %d examples to learn from at this hospital", fewest))
	}

	// For the same reason, a hospital with other frozen tensors has to find out now.
	if len(t.options.FrozenHashes) > 0 {
		t.mu.Lock()
		defer t.mu.Unlock()
		if err := t.checkBeforePooling(); err != nil {
			return nil, t.fail(err)
		}
	}
	return encodeBlocks([]block{t.poolingBlock(s)}, answer)
}

// checkBeforePooling starts the program on the real table with placeholder statistics, compares its model with the study's, and ends it.
// Whatever it caches is wrong for the training, so it gets its own folders and study name. The caller holds t.mu.
func (t *Trainer) checkBeforePooling() error {
	if t.isChecked {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.cfg.Limit, errRoundTimeout)
	defer cancel()

	cfg := t.cfg
	cfg.isTrial = true
	start := t.firstFrame()
	start.Study += "-placeholders"
	p, model, err := t.startAndCompare(ctx, cfg, start)
	if err != nil {
		return err
	}

	p.kill()
	t.isChecked = true
	t.checked = model.Scalers
	return nil
}

// noisyPoolingBlock replaces noisyCountBlock for a program that calls consilium.pooled. Its first word is the count, and the others
// give the noisy statistics.
func (p *Plan) noisyPoolingBlock() block {
	scale := p.pooling.noisy
	return block{
		length: scale.Length,
		encode: func(t *update, v protocol.Vector) error {
			part := p.pooling.NoisyPart(scale, t.trainingRows)
			if p.options.PerExample {
				part[0] = float64(t.examples)
			}
			p.encodeSaturating(v, scale, part)
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			hospitals := next.sectionInt(sectionHospitals)
			next.setHead(headExamples, uint64(scale.Count(sum[0], hospitals)))
			return next.setPooled(p.pooling.NoisyStatistics(scale, sum, hospitals))
		},
	}
}

// maxRoughListed limits the variables whose noise a warning spells out.
const maxRoughListed = 6

// describeRoughPooled warns of the statistics that the noise has made rough, also of those that came with the initial model.
func (p *Plan) describeRoughPooled(s state) []string {
	all := decodePreprocessing(s.section(sectionPreprocessing)).Pooled
	rough := slices.DeleteFunc(slices.Clone(p.Pooled), func(name string) bool { return !all[name].IsRough })
	if len(rough) == 0 {
		return nil
	}

	sentences := []string{fmt.Sprintf("Noise has made the figures of consilium.pooled rough for %s.", words.Count(len(rough), "variable"))}
	for _, name := range rough[:min(len(rough), maxRoughListed)] {
		found := all[name]
		if found.Counts != nil {
			sentences = append(sentences, fmt.Sprintf("The rarest level of %s has a count of %.0f (standard error %.0f).", name,
				slices.Min(found.Counts), found.SE))
			continue
		}

		decimals := max(0, 1-int(math.Floor(math.Log10(found.SE)))) // for two digits of the standard error
		sentences = append(sentences, fmt.Sprintf("The mean of %s is %.*f (standard error %.*f).", name, decimals, found.Mean,
			decimals, found.SE))
	}
	return append(sentences, "A rough standard deviation can be many times too large.",
		"Narrow the ranges in the dictionary, or write published figures into the program.")
}
