package job

import (
	"errors"
	"strings"
	"testing"

	"consilium/node/roster"
)

func TestARefusalsCommandsNameTheStudy(t *testing.T) {
	p := Place{Roster: &roster.Roster{}}
	misfit := &MisfitError{error: errors.New("the value in 4 rows is not a level: data check --show prints the texts")}
	refusal := p.Refuse("stroke", misfit)

	for study, err := range map[string]error{"stroke": refusal, "'a $1.toml'": NameInAdvice(refusal, "a $1.toml")} {
		for _, command := range []string{"data check --show", "data describe"} {
			if want := "`hospital-node " + command + " --study " + study + "`"; !strings.Contains(err.Error(), want) || !errors.Is(err, misfit) {
				t.Errorf("want %s in %v", want, err)
			}
		}
	}
}
