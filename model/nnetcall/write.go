package nnetcall

import (
	"slices"

	"consilium/model/formula"
)

// Option is a named argument of nnet. Its value is written as in R.
type Option struct{ Name, Value string }

func (o Option) String() string { return o.Name + " = " + o.Value }

// Write returns the call for a model formula. An override takes the place of the default with its name, or else follows the defaults.
func Write(model string, defaults, overrides []Option) string {
	options := slices.Clone(defaults)
	for _, override := range overrides {
		if i := slices.IndexFunc(options, func(o Option) bool { return o.Name == override.Name }); i >= 0 {
			options[i] = override
		} else {
			options = append(options, override)
		}
	}
	return "nnet(" + model + List(options) + ")"
}

// With returns a question with further options at the end of its call of nnet. Any other question stays as it is.
func With(question string, options ...Option) string {
	c, isNetwork := Read(question)
	if !isNetwork {
		return question
	}
	end := c.end()
	return question[:end] + List(options) + question[end:]
}

// List returns the options as they follow a formula, each after a comma.
func List(options []Option) (text string) {
	for _, option := range options {
		text += ", " + option.String()
	}
	return text
}

// end returns the offset of the bracket that closes the call. Only the parser knows which brackets stand in names and strings.
func (c Call) end() int {
	start := len(string([]rune(c.text)[:c.at-1]))
	for end := start; ; end++ {
		if c.text[end] != ')' {
			continue
		}
		if _, err := formula.Parse(c.text[start : end+1]); err == nil {
			return end
		}
	}
}

// KeepAdam gives a call whose rate comes from a flag the optimiser that [Defaults] would give it. A generated name hashes the call
// before it has its defaults, and must stay the same for a repeated command to find its study.
func KeepAdam(question string) string {
	if c, _ := Read(question); c.decidesOptimiser() {
		return question
	}
	return With(question, adam)
}
