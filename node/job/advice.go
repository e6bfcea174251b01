package job

import (
	"regexp"
	"strings"

	"consilium/internal/base/words"
)

var studyInAdvice = regexp.MustCompile("(data describe|data check --show) --study [^`]+")

// NameInAdvice makes the commands that a refusal advises name a study, or its file: no command finds an unproposed study by its name.
func NameInAdvice(refusal error, study string) error {
	if refusal == nil {
		return nil
	}

	text := strings.ReplaceAll(refusal.Error(), "data check --show prints", "`hospital-node data check --show --study NAME` prints")
	text = studyInAdvice.ReplaceAllString(text, "$1 --study "+strings.ReplaceAll(words.Shell(study), "$", "$$"))
	return advisingError{refusal, text}
}

type advisingError struct {
	cause error
	text  string
}

func (e advisingError) Error() string { return e.text }
func (e advisingError) Unwrap() error { return e.cause }
