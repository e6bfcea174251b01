package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/job"
)

func (f *federation) awaitReport(i int, hash, text string) curve.Report {
	f.t.Helper()
	folder := f.look(i, hash, func(l *Listed) bool { return l.Results != "" }).Results
	return await.State(f.t, "the results say "+text, func() (curve.Report, bool) {
		reports, _ := curve.Read(folder)
		r := append(reports, curve.Report{})[0]
		return r, strings.Contains(r.Text(), text)
	})
}

// The first copy of H2 hangs. It gives way to a second study, whose copy at H2 dies, and then succeeds.
func TestACopyThatHangsOrFailsKeepsNoHospitalOut(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 3)
	folder := f.packProgram()
	packed := "alone = true\n" + readResult(t, folder, "program.toml")
	require.NoError(t, os.WriteFile(filepath.Join(folder, "program.toml"), []byte(packed), 0o600))
	for i := range f.services {
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}

	const inCopy = "[program.settings]\nincopy = true\nat = 'h2'\n"
	mark := filepath.Join(t.TempDir(), "hangs")
	first := f.runProgram(folder, "rounds = 1\n", inCopy+fmt.Sprintf("how = 'sleeps'\nonce = %q\n", mark))
	await.State(t, "the copy hangs", func() (error, bool) {
		_, err := os.Stat(mark)
		return err, err == nil
	})
	f.awaitReport(1, first, "H2 alone has not finished")
	f.awaitReport(0, first, "   H1 alone")

	second := f.runProgram(folder, "rounds = 2\n", inCopy+"how = 'dies'\n")
	for hash, text := range map[string]string{first: "   H2 alone", second: "alone failed"} {
		r := f.awaitReport(1, hash, text)
		joint, err := r.Joint().MarshalJSON()
		require.NoError(t, err)
		if len(r.Absences) > 0 || r.AwaitsAlone || strings.Contains(string(joint), "alone") {
			t.Errorf("%s\nThe joint report is %s", r.Text(), joint)
		}
	}
}
