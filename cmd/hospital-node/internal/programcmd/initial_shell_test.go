package programcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
)

// shellProgram speaks the frames of a training program, without the seconds that Python takes to start. The lines in place of %s set the
// bytes of its weights, $w, and of a frozen tensor, $f. Four digits make a value, and $launch is another one in each launch.
const shellProgram = `echo >>"$0"; launch=$((1000 + $(wc -l <"$0")))
read -r start
w=0000 f=0000
%s
printf '{"type":"model","bytes":%%d,"tensors":[{"name":"w","dtype":"F32","shape":[%%d],"kind":"weight"},' $((${#w} + ${#f})) $((${#w} / 4))
printf '{"name":"f","dtype":"F32","shape":[%%d],"kind":"fixed"}]}\n%%s' $((${#f} / 4)) "$w$f"
while read -r frame; do
  case $frame in *'"type":"round"'*) ;; *) continue ;; esac
  round=${frame#*'"round":'}
  case $frame in *'"train":true'*) body=$w ;; *) body= ;; esac
  printf '{"type":"update","round":%%d,"examples":40,"bytes":%%d}\n%%s' "${round%%%%,*}" ${#body} "$body"
done`

// tryShell tries that program on a folder with four patients and a scan, or on a table of these patients.
func tryShell(t *testing.T, f CheckFlags, lines string, hasTable bool) (r *CheckReport, printed string, err error) {
	const labs = "x\n1111\n2222\n3333\n4444\n"
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "labs.csv"), []byte(labs), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "scan.raw"), []byte("5174625373088495"), 0o600))
	f.Tables = []string{folder}

	b := &trainer.Bundle{CheckedWith: "sh", Reads: &reads.Spec{Path: "data"}}
	b.Run = []string{"-c", fmt.Sprintf(shellProgram, lines), filepath.Join(t.TempDir(), "launches")}
	var rows *table.Table
	if hasTable {
		d, err := table.ParseDictionary([]byte("[variable]\nx = { range = [0, 9999] }"))
		require.NoError(t, err)
		rows = &table.Table{Dictionary: d, Rows: 4, Columns: map[string][]float64{"x": {1111, 2222, 3333, 4444}}}
		b.Reads = &reads.Spec{Path: "data/labs.csv", Delimiter: ",", Columns: []reads.Column{{Header: "x", Variable: "x"}}}
	}

	var output strings.Builder
	r, err = f.Try(t.Context(), &cli.App{Stdout: &output, Stderr: &output}, b, rows)
	return r, output.String(), err
}

const (
	firstPatient = `$(sed -n 2p data/labs.csv)`
	lastPatient  = `$(sed -n 5p data/labs.csv)`
	allPatients  = `$(sed 1d data/labs.csv | uniq | tr -d '\n')`
	drawnPatient = `w=$launch; [ -z "$CONSILIUM_PIN_SEEDS" ] || w=` + lastPatient

	blamed = "the untrained model depends on"
)

func TestTheTrialsBlameAModelThatStartsFromPatients(t *testing.T) {
	for name, c := range map[string]struct {
		lines               string
		hasTable, isTestnet bool
		want                string // in the refusal, or with a doubt; empty for neither
	}{
		"a constant":                  {},
		"no seed":                     {lines: `[ -n "$CONSILIUM_PIN_SEEDS" ] || w=$launch`},
		"the first patient":           {lines: "w=" + firstPatient, want: blamed},
		"the first row":               {lines: "w=" + firstPatient, hasTable: true, want: blamed},
		"a drawn patient":             {lines: drawnPatient, want: blamed},
		"a drawn row":                 {lines: drawnPatient, hasTable: true, want: blamed},
		"a drawn patient, in testnet": {lines: drawnPatient, isTestnet: true, want: initialDiffers},
		"a failure when pinned":       {lines: `[ -z "$CONSILIUM_PIN_SEEDS" ] || exit 1; w=` + lastPatient, want: blamed},
		"a file without a sibling":    {lines: "w=$(cat data/scan.raw)", want: blamed},
		"a weight for each row":       {lines: "w=" + allPatients, hasTable: true, want: initialDiffers},
	} {
		r, printed, err := tryShell(t, CheckFlags{IsTestnet: c.isTestnet}, c.lines, c.hasTable)
		if c.want == blamed {
			if !strings.Contains(fmt.Sprint(err), blamed) {
				t.Errorf("%s: got %v, want a refusal", name, err)
			}
			continue
		}

		require.NoError(t, err)
		if got := fmt.Sprint(printed, r.Doubts); !strings.Contains(got, c.want) || (r.Doubts != nil) != (c.want != "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// A proposal gets the refusal in its report, since it must first look for the study that its line has given before.
func TestPatientsInFrozenValuesAreAlwaysRefused(t *testing.T) {
	for _, c := range []struct {
		values                 string
		isSentUnread, hasTable bool
	}{
		{values: lastPatient},
		{values: allPatients},
		{values: lastPatient, isSentUnread: true, hasTable: true},
		{values: lastPatient, isSentUnread: true},
	} {
		r, _, refusal := tryShell(t, CheckFlags{IsSentUnread: c.isSentUnread}, "f="+c.values, c.hasTable)
		if c.isSentUnread {
			require.NoError(t, refusal)
			refusal = r.Refusal
		}
		if got := fmt.Sprint(refusal); !strings.Contains(got, blamed) || !strings.HasSuffix(got, "gives other values of f") {
			t.Errorf("%+v: got %s, want a refusal that names f", c, got)
		}
	}
}
