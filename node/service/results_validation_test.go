package service

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/validation"
	"consilium/node/budget"
	"consilium/node/job"
	"consilium/node/results/resultdir"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

func TestAHelperValidatesAtHomeEvenIfItOrItsTableComesLate(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const helper = 4
	const figures = "137 events observed"
	importTable := func(f *federation) {
		file := filepath.Join(f.t.TempDir(), "kept-out.csv")
		rows := "age,old\n" + strings.Repeat("88,yes\n", 137) + strings.Repeat("31,no\n", 60)
		require.NoError(f.t, os.WriteFile(file, []byte(rows), 0o600))
		_, err := tables.Add(f.t.Context(), f.Homes[helper], file)
		require.NoError(f.t, err)
	}
	validated := func(f *federation) (folder, text string) {
		f.resultsAt(helper, "net")
		folder = f.wait(helper, "net", proposal.Finished).Results
		lines, err := validation.Read(folder)
		require.NoError(f.t, err)
		return folder, strings.Join(lines, "\n")
	}

	for name, play := range map[string]func(*federation){
		"it is away at the end": func(f *federation) {
			importTable(f)
			stalled := f.stall(helper, 3)
			f.agree(defaultTraining("net", "helpers = ['h5']\n", 3))
			stalled()
			f.end(helper)
			f.resultsAt(0, "net")
			f.start(helper)
		},
		"its first table does not fit": func(f *federation) {
			file := filepath.Join(f.t.TempDir(), "months.csv")
			require.NoError(f.t, os.WriteFile(file, []byte("age\n"+strings.Repeat("700\n850\n", 50)), 0o600))
			_, err := tables.Add(f.t.Context(), f.Homes[helper], file)
			require.NoError(f.t, err)

			shown, err := NewClient(f.Homes[0]).Propose(f.t.Context(), Wanted{Files: defaultTraining("net", "helpers = ['h5']\n", 3)})
			require.NoError(f.t, err)
			if text := f.read(helper, shown.Hash).Text; !strings.Contains(text, "can help, but") || !strings.Contains(text, "another unit") {
				f.t.Errorf("its approver is not told of the unit:\n%s", text)
			}
			for i := 1; i < len(f.Homes); i++ {
				f.wait(i, "net", proposal.Asked)
				f.answer(i, "net", true)
			}
			if _, text := validated(f); !strings.Contains(text, "does not fit") {
				f.t.Errorf("with ages in months it reads %q", text)
			}
			importTable(f)
			_, err = job.RenewValidations(f.t.Context(), f.Homes[helper])
			require.NoError(f.t, err)
		},
		"it imports its table later": func(f *federation) {
			f.agree(defaultTraining("net", "helpers = ['h5']\n", 3))
			if _, text := validated(f); !strings.Contains(text, "has imported no table") {
				f.t.Errorf("without a table it reads %q", text)
			}
			importTable(f)
			_, err := job.RenewValidations(f.t.Context(), f.Homes[helper])
			require.NoError(f.t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := federationWithTables(t, 5)
				play(f)
				folder, text := validated(f)
				if !strings.Contains(text, figures) || !strings.Contains(text, "epsilon does not cover") {
					t.Fatalf("want %q and the caution in:\n%s", figures, text)
				}
				const use = "this hospital read its table of 197 rows"
				expectText(t, "the account", f.read(helper, "net").Use.Patients, use)
				expectText(t, "the receipt", f.receipt(helper, "net"), use)
				if spent, err := budget.Spent(f.Homes[helper]); spent != 0 || err != nil {
					t.Errorf("the helper has spent ρ = %v: %v", spent, err)
				}

				// All that is signed or sent is also stored in a home, and only one file of them all may have the figures.
				for _, home := range f.Homes {
					require.NoError(t, filepath.WalkDir(home, func(path string, _ fs.DirEntry, _ error) error {
						content, _ := os.ReadFile(path) // it may be a folder, or a file that its node has just removed
						if bytes.Contains(content, []byte(figures)) != (path == filepath.Join(folder, validation.File)) {
							t.Errorf("%s has the figures, or should have them", path)
						}
						return nil
					}))
				}

				// What may leave the helper is the same as at a hospital that knows nothing of its table.
				f.resultsAt(0, "net")
				other := f.wait(0, "net", proposal.Finished).Results
				shared, err := resultdir.ListFiles(folder, resultdir.Participants)
				require.NoError(t, err)
				for _, file := range append(shared, resultdir.File{Name: "model-1.json"}) {
					own, err := os.ReadFile(filepath.Join(folder, file.Name))
					require.NoError(t, err)
					theirs, _ := os.ReadFile(filepath.Join(other, file.Name))
					if file.Name != resultdir.AboutFile && !bytes.Equal(own, theirs) {
						t.Errorf("%s differs between the helper and a hospital", file.Name)
					}
				}
			})
		})
	}
}
