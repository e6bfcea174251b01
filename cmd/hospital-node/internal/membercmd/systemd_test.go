package membercmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestAdviceUnderThePackage(t *testing.T) {
	in := installation{homes: t.TempDir(), units: []string{t.TempDir()}}
	home := filepath.Join(in.homes, packageHome)
	require.NoError(t, os.Mkdir(home, 0o700))
	if start := in.startCommand(home); !strings.HasPrefix(start, "hospital-node run") || in.homeFor("chur") != "chur" {
		t.Errorf("without a unit, as in a container: %s; home %s", start, in.homeFor("chur"))
	}

	for _, unit := range []string{"hospital-node.service", "hospital-node@.service"} {
		require.NoError(t, os.WriteFile(filepath.Join(in.units[0], unit), nil, 0o600))
	}
	advice := map[string]string{home: "--now hospital-node", home + "@chur": "hospital-node@chur", "chur": "run --home chur"}
	for home, want := range advice {
		if got := in.startCommand(home); !strings.HasSuffix(strings.Trim(got, "'"), want) {
			t.Errorf("%s: %s", home, got)
		}
	}
	if got := in.homeFor("chur"); got != home {
		t.Errorf("the default home is %s", got)
	}
}
