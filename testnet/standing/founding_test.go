package standing

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/testnet/rehearsal"
)

func TestATestnetResumesUnlessAFlagOrTableDiffers(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{"data", "edited"} {
		require.NoError(t, os.Mkdir(dir, 0o700))
	}
	_, err := InventTables("data", 4, 1)
	require.NoError(t, err)
	_, err = InventTables("edited", 4, 2)
	require.NoError(t, err)

	north, south, east := "data/north.csv", "data/south.csv", "data/east.csv"
	founded := map[string]Playground{
		"invented": {Model: "mlp", Scheme: "masked"},
		"several":  {Tables: []string{north, south, east}, Hospitals: 5},
		"split":    {Tables: []string{north}, Hospitals: 3, Split: "disease:1"},
	}
	for dir, f := range founded {
		f.Dir = dir
		for range 2 {
			_, _, err := f.Found(t.Context(), "hospital-node")
			require.NoError(t, err)
		}
	}

	for _, c := range []struct {
		Playground
		want string // empty: it resumes
	}{
		{Playground{Dir: "invented"}, ""},
		{Playground{Dir: "invented", Hospitals: 4, Model: "mlp"}, ""},
		{Playground{Dir: "invented", Hospitals: 5}, "has --hospitals 4, not 5"},
		{Playground{Dir: "invented", Scheme: "shamir"}, "has --scheme masked, not shamir"},
		{Playground{Dir: "invented", Settings: rehearsal.Testnet{Dropouts: new(1), Seed: new(uint64(1))}}, ""},
		{Playground{Dir: "invented", Settings: rehearsal.Testnet{Dropouts: new(0)}}, "has --tolerate-dropouts 1, not 0"},
		{Playground{Dir: "invented", Settings: rehearsal.Testnet{Seed: new(uint64(2))}}, "has --seed 1, not 2"},
		{Playground{Dir: "invented", Settings: rehearsal.Testnet{Network: wideNetwork}}, "made with other flags"},
		{Playground{Dir: "invented", Hybrid: true}, "made without --hybrid"},
		{Playground{Dir: "invented", Tables: []string{north}}, "has invented patients"},
		{Playground{Dir: "several", Tables: []string{east, "./" + north, south}, Scheme: "shamir"}, ""},
		{Playground{Dir: "several", Model: "mlp"}, "made without --model"},
		{Playground{Dir: "several", Tables: []string{north, south}}, "also has the table of east"},
		{Playground{Dir: "several", Tables: []string{north, south, "data/west.csv"}}, "made without data/west.csv"},
		{Playground{Dir: "several", Tables: []string{north, south, "edited/east.csv"}}, "edited/east.csv has changed"},
		{Playground{Dir: "several", Tables: []string{north, south, "typo/east.csv"}}, "no such file"},
		{Playground{Dir: "split", Tables: []string{north}, Hospitals: 4}, "has --hospitals 3, not 4"},
		{Playground{Dir: "split", Tables: []string{north}, Split: "disease:2"}, "has --split disease:1, not disease:2"},
	} {
		_, _, err := c.Found(t.Context(), "hospital-node")
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v, want %q", c.Playground, err, c.want)
		}
	}
}

func TestAResumedTestnetProposesEachStudyOnce(t *testing.T) {
	f := Playground{Dir: t.TempDir()}
	toPropose := func() string {
		_, study, err := f.Found(t.Context(), "hospital-node")
		require.NoError(t, err)
		return study
	}

	pilot := toPropose()
	if got := toPropose(); got != pilot {
		t.Errorf("after a start that ended before the proposal, the study is %q, want %q", got, pilot)
	}

	files, err := service.ReadStudy(pilot)
	require.NoError(t, err)
	require.NoError(t, noteProposed(f.Dir, files, ""))
	for _, f.Study = range []string{"", pilot} {
		if got := toPropose(); got != "" {
			t.Errorf("with --study %q, %s is proposed again", f.Study, got)
		}
	}

	text, err := os.ReadFile(pilot)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(pilot, append(text, `"Age" = "lm(age ~ sex)"`...), 0o600))
	if got := toPropose(); got != pilot {
		t.Errorf("after an edit the study is %q, want %q", got, pilot)
	}
}

func TestATestnetOfAnEarlierReleaseResumesByItsFolder(t *testing.T) {
	f := Playground{Dir: t.TempDir()}
	_, _, err := f.Found(t.Context(), "hospital-node")
	require.NoError(t, err)
	require.NoError(t, os.Remove(filepath.Join(f.Dir, foundingFile)))

	if federation, study, err := f.Found(t.Context(), "hospital-node"); err != nil || study != "" || len(federation.Members()) != 4 {
		t.Errorf("study %q, %v", study, err)
	}
	f.Model = "mlp"
	if _, _, err := f.Found(t.Context(), "hospital-node"); err == nil || !strings.Contains(err.Error(), "with --dir alone") {
		t.Errorf("a flag that cannot be compared: %v", err)
	}
}

func TestANamedStudyIsRecognisedByItsFlags(t *testing.T) {
	f := Playground{Dir: t.TempDir()}
	_, pilot, err := f.Found(t.Context(), "hospital-node")
	require.NoError(t, err)
	require.NoError(t, noteProposed(f.Dir, map[string][]byte{"program.toml": []byte("other weights")}, "program-1"))

	f.Study = pilot
	for generated, want := range map[string]string{"program-1": "", "program-2": pilot} {
		f.Settings.GeneratedName = generated
		if _, got, err := f.Found(t.Context(), "hospital-node"); got != want || err != nil {
			t.Errorf("%s proposes %q (%v), want %q", generated, got, err, want)
		}
	}
}
