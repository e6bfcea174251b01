package loop

import (
	"errors"
	"fmt"
	"math"

	"consilium/internal/base/words"
)

// Sampler stands for a script's WeightedRandomSampler. The weights stay at the hospitals, and the nodes need only the length of an
// epoch. A packed one has either Passes or Draws, since a multiple of the author's examples would reveal their number.
type Sampler struct {
	Passes float64 `toml:"passes,omitzero" json:"passes"` // num_samples over the examples, if it is a multiple or a fraction of them
	Draws  int     `toml:"draws,omitzero" json:"draws"`   // num_samples, of all hospitals together
}

const maxDraws = 1 << 40

func (s *Sampler) check() error {
	if s != nil && !(s.Passes >= 0 && s.Passes <= maxEpochs && s.Draws >= 0 && s.Draws <= maxDraws && s.Passes+float64(s.Draws) > 0) {
		return errors.New("the sampler's num_samples is out of range: write num_samples=len(dataset)")
	}
	return nil
}

// DrawsOf returns how many examples an epoch draws from those of all hospitals. s may be nil.
func (s *Sampler) DrawsOf(examples int) int {
	switch {
	case s == nil:
		return examples
	case s.Passes > 0:
		return int(math.Round(s.Passes * float64(examples)))
	}
	return s.Draws
}

// Matches reports whether the sampler at some hospital agrees with the packed one. A fixed number of draws may be a multiple of that
// hospital's examples by chance. Either may be nil.
func (s *Sampler) Matches(found *Sampler) bool {
	switch {
	case s == nil || found == nil:
		return s == found
	case s.Passes > 0:
		return s.Passes == found.Passes
	}
	return s.Draws == found.Draws
}

func (s *Sampler) describe() string {
	switch {
	case s.Passes == 1:
		return "a weighted sampler"
	case s.Passes > 0:
		return fmt.Sprintf("a weighted sampler that draws %.3g times the examples in an epoch", s.Passes)
	}
	return fmt.Sprintf("a weighted sampler that draws %s examples of all hospitals in an epoch", words.Thousands(s.Draws))
}
