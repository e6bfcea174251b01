package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

func expectText(t *testing.T, what, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
			t.Errorf("%s lacks %q:\n%s", what, want, text)
		}
	}
}

func TestAnApprovalIsForTheTableThatWasSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		for i := range f.Homes {
			f.addTable(i, 80)
		}
		hash := f.send(requestOf("lm(age ~ 1, subset = sex == 'f')", "")).Hash

		// The second hospital imports after its approval, and the third while its page is open. The fourth reads after its import.
		f.read(1, hash)
		f.answer(1, hash, true)
		f.addTable(1, 200)
		expectText(t, "the waiting study", f.read(1, hash).Text, "100 of 200 patients", "The approved table had 80 patients")

		page := f.read(2, hash)
		f.addTable(2, 200)
		_, err := f.services[2].Answer(t.Context(), hash, Reply{Approve: true, Hash: hash, Text: page.TextHash()})
		require.NoError(t, err)

		f.read(3, hash)
		f.addTable(3, 200)
		f.answer(3, hash, true)

		for i, isChanged := range []bool{false, true, true, false} {
			f.awaitFolder(i, hash)
			shown := f.read(i, hash)
			texts := map[string]string{
				"receipt": f.receipt(i, hash),
				"record":  shown.Provenance.Entry.History().Last(record.Began).Sentence(),
				"text":    shown.Text,
			}

			for what, text := range texts {
				expectText(t, what, text, []string{"40 of 80 patients", "100 of 200 patients"}[min(i, 1)])
				if isChanged {
					expectText(t, what, text, "The table changed", "The approved table had 80 patients")
				} else if strings.Contains(text, "table changed") {
					t.Errorf("hospital %d has read the table that it saw, but its %s is:\n%s", i+1, what, text)
				}
			}
		}
	})
}

func TestAStandingRuleRejectsAStudy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		for i := range f.Homes {
			f.addTable(i, 80)
		}
		write := func(file, text string) {
			require.NoError(t, os.WriteFile(filepath.Join(f.Homes[1], file), []byte(text), 0o600))
		}
		importAs := func(header string) {
			rows := "age," + header + "\n"
			for i := range 80 {
				rows += fmt.Sprintf("%d,%s\n", 30+i%50, []string{"f", "m"}[i%2])
			}
			write("rows.csv", rows)
			write("table.toml", fmt.Sprintf("file = 'rows.csv'\ncolumn.sex = %q\n", header))
			_, err := tables.Add(t.Context(), f.Homes[1], "")
			require.NoError(t, err)
		}
		expectRejection := func(hash, decision, end string) {
			t.Helper()
			ended := f.look(0, hash, func(l *Listed) bool { return l.State.Closed() })
			expectText(t, "the proposer's listing", ended.Now, "it reads sex, which is refused here")
			if strings.Contains(ended.Now, "Geschlecht") || ended.State == proposal.Finished {
				t.Errorf("the study is %s: %s", ended.State, ended.Now)
			}
			expectText(t, "the receipt", f.receipt(1, hash), "A standing rule "+decision, "sent no number")

			f.look(1, hash, func(l *Listed) bool { return l.State.Closed() })
			synctest.Wait()
			expectText(t, "the receipt", f.receipt(1, hash), "The study ended: "+end)
		}

		importAs("Geschlecht")
		write(policy.File, "refuse.variables = ['geschlecht']")
		expectRejection(f.send(requestOf("table1(sex)", "")).Hash, "rejected it", "rejected by h2.")

		// The rejection can overtake the proposer's own approval, whose error would then hide the reason.
		proposer := f.services[0]
		require.NoError(t, proposer.call(t.Context(), func() error {
			return proposer.signer.approveProposed(proposer.book.Studies()[0], Reply{Approve: true}, tableVersion{})
		}))
		f.conduct(requestOf("table1(age)", ""))

		// The rule also holds if an import brings the column after the approval.
		importAs("gender")
		hash := f.send(requestOf("table1(age + sex)", "")).Hash
		f.read(1, hash)
		f.answer(1, hash, true)
		importAs("Geschlecht")
		f.read(2, hash)
		f.answer(2, hash, true)
		expectRejection(hash, "withdrew the approval", "h2 withdrew.")
	})
}
