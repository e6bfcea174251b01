package service

import (
	"fmt"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

func TestAProgramThatIsPackedAgainKeepsItsStudy(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		const joint = "[joint_norms]\nchannels = [4]\notherwise = 'It has BatchNorm.'\n"
		s := newFederation(t, 3).services[0]
		number := study.Computations[study.Program] // without it, the studies would be those of an earlier release
		filesOf := func(name, keys string) map[string][]byte {
			return map[string][]byte{
				proposal.StudyFile: fmt.Appendf(nil, "computation = %d\nname = %q\n[program]\nfile = 'p.toml'\n", number, name),
				"p.toml":           []byte("method = 'fit'\n" + keys + "[[tensor]]\nname = 'w'\ndtype = 'F32'\n[[file]]\nname = 'a.py'\ntext = ''\n"),
			}
		}
		isOpen := func(files map[string][]byte) bool {
			p := &proposal.Proposal{Files: files}
			spec, err := p.Parse(protocol.Hash{})
			require.NoError(t, err)
			_, known, err := s.proposeNew(t.Context(), p, spec, false)
			require.NoError(t, err)
			return known
		}

		for name, c := range map[string]struct {
			earlier, later string
			isSame         bool
		}{
			"finding":    {"", "faults = ['New.']\n", true},
			"correction": {"corrections = ['training_step']\n", "", false},
			"joint":      {"faults = ['It has BatchNorm.']\n", joint, false},
			"local":      {joint, "", false},
			"arguments":  {"run = ['a.py']\n", "run = ['a.py', '-w']\n", false},
		} {
			isOpen(filesOf(name, c.earlier))

			// A finished private study is found in the same way as one that a request asks for.
			stored, err := s.findOrPrepare(t.Context(), &Wanted{Files: filesOf(name, c.later), Ask: true, Draft: true})
			require.NoError(t, err)
			if isKnown := isOpen(filesOf(name, c.later)); isKnown != c.isSame || (stored != nil) != c.isSame {
				t.Errorf("%s: the second pack is an open study: %v, and a stored one: %v; want %v", name, isKnown, stored != nil, c.isSame)
			}
		}
	})
}
