package table

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestAGuessedCodePageOffersWindows1252IfThatFits(t *testing.T) {
	const line = `encoding = "windows-1252"`
	for rows, want := range map[string]string{
		"age,Creatinine (\xb5mol/l)\n50,80\n":                 `in which the header "Creatinine (ľmol/l)" is "Creatinine (µmol/l)"`,
		"age,unit\n50,\xb5mol\n":                              "fits windows-1252 too: ",
		"age,P\xf8\xedjmen\xed l\xe9ka\xf8e,V\xeck\n50,a,1\n": "",
	} {
		d, m := parse(t, "[variable]\nage = { range = [0, 100] }", "")
		_, report, err := Read([]byte(rows), m, d)
		require.NoError(t, err)

		notes := strings.Join(report.Notes(nil), "\n")
		if !strings.Contains(notes, "is decoded as") || !strings.Contains(notes, want) || strings.Contains(notes, line) != (want != "") {
			t.Errorf("%q: got %q, want %q", rows, notes, want)
		}
	}
}
