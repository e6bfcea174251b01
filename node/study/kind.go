package study

import (
	"errors"

	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol"
)

// kind has a method for each way in which the kinds of study differ in their files and settings. What hospitals do is in node/job.
type kind interface {
	// find reads the files that the study names, and returns their hash.
	find(s *Study, text []byte, read func(name string) ([]byte, error)) (protocol.Hash, error)
	// reads returns which variables of a hospital's table the study uses.
	reads(s *Study) (d *table.Dictionary, variables []string)
	// size returns how many values a sum has, and the largest magnitude of one hospital's value.
	size(s *Study, t protocol.Thresholds) (length, limit uint64, err error)
	// noise returns an error if this kind of study cannot have differential privacy.
	noise() error
	// betweenTwo refuses a study that two hospitals cannot do. See BetweenTwo.
	betweenTwo(s *Study, t protocol.Thresholds) error
	// computedAt returns a function that names, for a state, the model at which the next sum is computed.
	computedAt(s *Study, t protocol.Thresholds) (func(state []byte) string, error)
	brief(s *Study, m Members) Brief
}

// The implementations of kind, one for each Kind. They have no state. A kind on shares overrides what differs from its kind by sums.
type (
	task      struct{}
	questions struct{}
	program   struct{}

	sharedTask      struct{ task }
	sharedQuestions struct{ questions }
)

var kinds = map[Kind]kind{
	Task:              task{},
	Questions:         questions{},
	Program:           program{},
	TaskOnShares:      sharedTask{},
	QuestionsOnShares: sharedQuestions{},
}

func (task) find(s *Study, _ []byte, read func(string) ([]byte, error)) (hash protocol.Hash, err error) {
	if err := s.findTask(read); err != nil {
		return hash, err
	}
	return s.task.Hash, nil
}

func (questions) find(s *Study, text []byte, read func(string) ([]byte, error)) (hash protocol.Hash, err error) {
	if err := s.findQuestions(text, read); err != nil {
		return hash, err
	}
	return s.asked.hash, nil
}

func (program) find(s *Study, text []byte, read func(string) ([]byte, error)) (hash protocol.Hash, err error) {
	if err := s.findExternal(text, read); err != nil {
		return hash, err
	}
	return s.external.hash, nil
}

func (task) reads(s *Study) (d *table.Dictionary, variables []string) {
	d = s.task.Dictionary()
	for _, v := range d.Variables {
		variables = append(variables, v.Name)
	}
	return d, variables
}

func (questions) reads(s *Study) (d *table.Dictionary, variables []string) {
	return s.asked.dictionary, s.asked.questions.Variables()
}

func (program) reads(s *Study) (d *table.Dictionary, variables []string) {
	return s.external.dictionary, s.ExternalVariables()
}

func (task) size(s *Study, t protocol.Thresholds) (length, limit uint64, err error) {
	trained, err := s.Program(t)
	if err != nil {
		return 0, 0, err
	}
	return uint64(trained.Values()), uint64(trained.Limit()), nil
}

// size returns the size of the first round, or of the rounds in which networks learn.
func (questions) size(s *Study, t protocol.Thresholds) (length, limit uint64, err error) {
	if s.Samples() {
		network, err := s.WithSampling(s.Questions(), t)
		if err != nil {
			return 0, 0, err
		}
		length, limit := network.Size()
		return uint64(length), uint64(limit), nil
	}
	if s.Privacy != nil {
		n, err := s.Noisy(t)
		if err != nil {
			return 0, 0, err
		}
		return uint64(n.Length()), analysis.Limit, nil
	}
	// An exact value takes two words. Next counts the values of the first round, and Weights those of a network's gradient.
	return uint64(2 * max(s.Questions().Next(nil), s.Questions().Weights())), analysis.Limit, nil
}

func (program) size(s *Study, t protocol.Thresholds) (length, limit uint64, err error) {
	plan, err := s.ExternalPlan(t)
	if err != nil {
		return 0, 0, err
	}
	return uint64(plan.Longest()), uint64(plan.Limit()), nil
}

var errNoSums = errors.New("[privacy] needs sums, to which hospitals add noise; scheme spdz reveals none: use shamir, masked or paillier")

func (task) noise() error { return nil }

func (sharedTask) noise() error { return errNoSums }

func (sharedQuestions) noise() error { return errNoSums }

func (questions) noise() error { return nil }

// noise refuses nothing, because trainer.NewPlan has checked whether the program and its settings allow differential privacy.
func (program) noise() error { return nil }

func (task) betweenTwo(*Study, protocol.Thresholds) error {
	return errors.New("this study reveals sums, and from a sum of two hospitals each could subtract its own: write scheme = \"spdz\" " +
		"into the study, and only the model is revealed")
}

func (sharedTask) betweenTwo(s *Study, t protocol.Thresholds) error {
	trained, err := s.Program(t)
	if err == nil {
		_, err = s.SharesPlan(trained, t.Parties)
	}
	return err
}

func (questions) betweenTwo(s *Study, _ protocol.Thresholds) error {
	if s.Questions().Regressions() {
		return errors.New("this study reveals sums, and from a sum of two hospitals each could subtract its own: write reveal = " +
			"\"coefficients\" into the study, and only coefficients are revealed")
	}
	return analysis.ErrSumOfTwo
}

func (sharedQuestions) betweenTwo(s *Study, t protocol.Thresholds) error {
	err := s.Questions().CheckBetweenTwo()
	if t.Parties == 2 { // reveal = "answer" needs a third member
		err = errors.Join(err, s.Questions().CheckClosed())
	}
	return err
}

func (program) betweenTwo(*Study, protocol.Thresholds) error { return analysis.ErrSumOfTwo }
