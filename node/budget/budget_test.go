package budget

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/policy"
	"consilium/node/record"
)

var another = Bill{Study: "another", Charge: privacy.Charge{Rho: 0.1}}

func study(i int) Bill {
	return Bill{Study: "readmission", Hash: fmt.Sprint(i), Charge: privacy.Charge{Rho: privacy.Rho(1, Delta)}}
}

// An attacker runs the same study 41 times, and then cuts a line from the record.
func TestTheFortyFirstStudyIsRefused(t *testing.T) {
	home := t.TempDir()
	for i := range 40 {
		require.NoError(t, study(i).Pay(home, t.TempDir(), Whole()))
	}
	spent := (*SpentError)(nil)
	if err := study(40).Pay(home, t.TempDir(), Whole()); !errors.As(err, &spent) {
		t.Fatalf("the 41st study: %v", err)
	}
	if rho, err := Spent(home); err != nil || !(math.Abs(rho-40*study(0).Charge.Rho) <= 1e-12) {
		t.Errorf("%v is spent, %v", rho, err)
	}
	file := filepath.Join(home, record.File)
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	lines := bytes.SplitAfter(data, []byte("\n"))
	for _, cut := range [][]byte{bytes.Join(lines[1:], nil), append(bytes.Join(lines[:20], nil), bytes.Join(lines[21:], nil)...),
		bytes.Replace(data, []byte("0.03"), []byte("0.00"), 1)} {
		require.NoError(t, os.WriteFile(file, cut, 0o600))
		if err := study(41).Pay(home, t.TempDir(), Whole()); err == nil || errors.As(err, &spent) ||
			!strings.Contains(err.Error(), "restore record.jsonl from a backup") {
			t.Errorf("with a changed record: %v", err)
		}
	}
}

// The last lines can be cut off without a trace in the record, but not in the study's folder.
func TestTheLastLineIsMissed(t *testing.T) {
	home := t.TempDir()
	for i := range 2 {
		require.NoError(t, study(i).Pay(home, t.TempDir(), Whole()))
		dir := filepath.Join(home, "studies", fmt.Sprint(i))
		require.NoError(t, os.MkdirAll(dir, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, PaidFile), fmt.Append(nil, i, " table"), 0o600))
	}
	require.NoError(t, another.Afford(home))
	file := filepath.Join(home, record.File)
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, data[:bytes.IndexByte(data, '\n')+1], 0o600))
	if err := another.Afford(home); err == nil || !strings.Contains(err.Error(), "a line is missing") {
		t.Errorf("without the last line: %v", err)
	}
	require.NoError(t, os.Remove(file))
	if err := another.Afford(home); err == nil || !strings.Contains(err.Error(), "a line is missing") {
		t.Errorf("without a record: %v", err)
	}
}

func TestTheRiskAfterAStudyIncludesTheEarlierOnes(t *testing.T) {
	home := t.TempDir()
	for i := range 9 {
		require.NoError(t, study(i).Pay(home, t.TempDir(), Whole()))
	}

	// Ten studies have ρ = 0.306, and Φ(√(2ρ)/2) = 0.65. One alone gives 0.55.
	got, _, err := Bill{Charge: privacy.Charge{Rho: study(9).Charge.Rho}}.Describe(home, 0)
	if want := "65 of 100 cases after this study"; err != nil || !strings.Contains(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func TestLimit(t *testing.T) {
	home := t.TempDir()
	for _, c := range []struct {
		policy  string
		epsilon float64
		why     string
	}{
		{"", 8, ""}, {"[budget]\nepsilon = 3\n", 3, ""}, {"[limits]\nown_patients = 10\n", 0, "unknown key"},
		{"[budget]\nepsilon = 0\n", 0, ""},
		{"[budget]\nepsilon = -1\n", 0, "line 2: epsilon = -1"}, {"[budget]\nepsilon = nan\n", 0, "epsilon = NaN"},
		{"[budget", 0, "policy.toml"},
	} {
		require.NoError(t, os.WriteFile(filepath.Join(home, policy.File), []byte(c.policy), 0o600))
		rho, err := Limit(home)
		if c.why != "" {
			if err == nil || !strings.Contains(err.Error(), c.why) {
				t.Errorf("%q: %v, want an error with %q", c.policy, err, c.why)
			}
			continue
		}
		if want := privacy.Rho(c.epsilon, Delta); err != nil || rho != want {
			t.Errorf("%q allows %v, not %v; %v", c.policy, rho, want, err)
		}
	}
}
