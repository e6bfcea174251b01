package cli

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
)

func TestAdviceInATestnetNamesTheHomeThatCanFollowIt(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("net/west", 0o700))
	require.NoError(t, os.WriteFile(filepath.Join("net", "testnet.json"), nil, 0o600))

	for text, want := range map[string]string{
		"end it with `hospital-node study stop a`.":           "end it with `hospital-node study stop a --home net/west`.",
		"North can end it with `hospital-node study stop a`.": "North can end it with `hospital-node study stop a --home net/north`.",
		"`hospital-node status --home x`":                     "`hospital-node status --home x`",
		"Ask for `hospital-node doctor` there":                "Ask for `hospital-node doctor` there",
		"`hospital-node testnet heal`":                        "`hospital-node testnet heal`",
	} {
		if got := (&App{home: "net/west"}).completeAdvice(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := (&App{home: "bern"}).completeAdvice(text); got != text {
			t.Errorf("outside a testnet got %q, want %q", got, text)
		}
	}
}

func TestAdviceRepeatsATypedHome(t *testing.T) {
	const forAnother = "North can end it with `hospital-node study stop a`."
	for text, want := range map[string]string{
		"If you agree: `hospital-node study approve a --exact`": "If you agree: `hospital-node study approve a --exact --home bern`",
		"import it with `hospital-node data add`":               "import it with `hospital-node data add --home bern`",
		forAnother:                             forAnother,
		"Ask for `hospital-node doctor` there": "Ask for `hospital-node doctor` there",
	} {
		if got := (&App{home: "bern", isHomeTyped: true}).completeAdvice(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := (&App{home: "bern", isHomeTyped: true, Remote: true}).completeAdvice(text); got != text {
			t.Errorf("over ssh got %q, want %q", got, text)
		}
	}
}
