package service

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study/proposal"
)

func filesOf(name, text string) map[string][]byte {
	return map[string][]byte{proposal.StudyFile: []byte("name = \"" + name + "\"\n" + text), "d.toml": []byte(askedDictionary)}
}

// proposeUnchecked proposes a study with exactly that text, as an earlier release or a dishonest member may.
func (f *federation) proposeUnchecked(i int, files map[string][]byte) {
	f.t.Helper()
	s := f.services[i]
	require.NoError(f.t, s.call(f.t.Context(), func() (err error) {
		p := &proposal.Proposal{Files: files, Time: time.Now().UTC().Truncate(time.Second)}
		if p.Place, p.Number, err = s.book.FreePlace(s.hospital.Self, nil); err == nil {
			_, err = s.signer.propose(p)
		}
		return err
	}))
}

func TestARepeatKeepsTheCarryOfATrainingWithAbsences(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for _, carried := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			e := newEnding(t, newFederation(t, 4), fmt.Sprintln("carry =", carried)+networkOf("rounds = 8"))
			endings["missed"](e)
			e.until(3, endingName, "has results", func(l Listed) bool { return l.Results != "" })
			namesIt := func(err error) bool {
				return err != nil && strings.Contains(err.Error(), "study pilot, in which H4 missed rounds, with another value of carry")
			}

			for _, i := range []int{0, 3} {
				spec := e.proposeWithFiles(i, fmt.Sprint("again", i), networkOf("rounds = 9")).Spec
				if got := spec.Carry != nil && *spec.Carry; got != carried {
					t.Errorf("the repeat by hospital %d has carry = %v, want %v", i+1, got, carried)
				}
			}
			if spec := e.proposeWithFiles(0, "seeded", networkOf("rounds = 9, seed = 2")).Spec; spec.Carry == nil || !*spec.Carry {
				t.Error("another network does not carry")
			}

			changed := fmt.Sprintln("carry =", !carried) + networkOf("rounds = 9")
			if _, err := e.services[0].Propose(t.Context(), Wanted{Files: filesOf("changed", changed), Accept: exactly}); !namesIt(err) {
				t.Errorf("proposing the other value: %v", err)
			}

			e.proposeUnchecked(0, filesOf("unchecked", firstLine+fmt.Sprintln("carry =", !carried)+networkOf("rounds = 9, redraw = TRUE")))
			for i := 1; i < 4; i++ {
				e.wait(i, "unchecked", proposal.Asked)
				shown, err := e.services[i].Show(t.Context(), "unchecked", "")
				require.NoError(t, err)
				if _, err := e.services[i].Answer(t.Context(), "unchecked", Reply{Approve: true, Accept: exactly}); !namesIt(err) || len(shown.Reasons) != 1 {
					t.Errorf("hospital %d reads %q, and approves with %v", i+1, shown.Reasons, err)
				}
			}

			_, err := e.services[0].Propose(t.Context(), Wanted{Files: filesOf("revealing", "reveals = ['h4']\n"+changed), Accept: exactly})
			require.NoError(t, err)
		})
	}
}

func TestARepeatThatWasApprovedBeforeTheAbsenceDoesNotStart(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		e := newEnding(t, newFederation(t, 4), "carry = false\n"+networkOf("rounds = 8"))
		e.proposeWithFiles(0, "queued", "smallest_set = 4\n"+networkOf("rounds = 9")) // so that only the earlier absence is against it
		e.answerAll("queued", 1, 2)
		release := e.interrupt()
		e.start(3)
		e.answerAll("queued", 3)
		e.end(3)
		release()
		e.wait(0, endingName, proposal.Finished)
		e.start(3)

		if l := e.wait(0, "queued", proposal.Over); !strings.Contains(l.Now, "together with an earlier study") {
			t.Errorf("the repeat has ended with %q", l.Now)
		}
	})
}

func TestOnlyAWrittenCarryAppliesToSomeOfTheNetworks(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		const warning = "some networks of this study reuse"
		mixed := networkOf("rounds = 8, best = 'last', rate = 0.01") + "Fast = \"nnet(sex ~ age, hidden = c(2), rate = 0.010001)\"\n"
		f := newFederation(t, 4).furnished(t)
		says := func(shown *Shown) bool {
			return strings.Contains(strings.Join(strings.Fields(shown.Text), " "), warning)
		}

		if shown := f.proposeWithFiles(0, "new", mixed); shown.Spec.Carry != nil || says(shown) {
			t.Errorf("by default:\n%s", shown.Text)
		}
		if shown := f.proposeWithFiles(0, "written", "carry = true\n"+mixed); !says(shown) {
			t.Errorf("approvers are not warned:\n%s", shown.Text)
		}
	})
}
