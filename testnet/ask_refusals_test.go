package testnet

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// A rehearsal refuses exactly what hospitals would, such as a study that needs more of them. It has a key if the scheme needs
// one.
func TestRehearsalRefusesWhatHospitalsDo(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}
	write("dictionary.toml", "[variable]\nage = { range = [0, 120], step = 1 }\nsex = { levels = [\"f\", \"m\"] }\n")
	tables := []string{
		write("aachen.csv", "age,sex\n30,f\n40,m\n50,f\n60,m\n"), write("bern.csv", "age,sex\n31,f\n41,m\n51,f\n61,m\n"),
		write("chur.csv", "age,sex\n32,f\n42,m\n52,f\n62,m\n"),
	}
	for setting, refused := range map[string]string{"smallest_set = 5": "smallest_set", `scheme = "paillier"`: ""} {
		study := write(
			"study.toml",
			"name = \"pilot\"\ndictionary = \"dictionary.toml\"\n"+setting+"\n[analysis]\n\"Age\" = \"lm(age ~ sex)\"\n",
		)
		m, settings := askingFile(t, study, tables...)
		err := m.Check(t.Context(), settings)
		if (err != nil) != (refused != "") || err != nil && !strings.Contains(err.Error(), refused) {
			t.Errorf("%s: %v", setting, err)
		}
	}
}
