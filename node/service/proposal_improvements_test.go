package service

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
)

func TestBatchNormStaysLocalBesideAMemberOn0150(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		const joint = "[joint_norms]\nchannels = [4]\notherwise = 'It has BatchNorm.'\n"
		f := newFederation(t, 3)
		client := NewClient(f.Homes[0])
		propose := func(name, keys string) (*Shown, error) {
			text := fmt.Sprintf("name = %q\n[program]\nfile = 'p.toml'\n", name)
			pack := "method = 'fit'\n" + keys + "[[tensor]]\nname = 'w'\ndtype = 'F32'\n[[file]]\nname = 'a.py'\ntext = ''\n"
			files := map[string][]byte{proposal.StudyFile: []byte(text), "p.toml": []byte(pack)}
			return client.Propose(t.Context(), Wanted{Files: files, Draft: true})
		}
		expect := func(name string, isJoint bool) {
			shown, err := propose(name, joint)
			require.NoError(t, err)
			files, err := client.Files(t.Context(), name)
			require.NoError(t, err)
			b, err := trainer.ParseBundle(files["p.toml"])
			require.NoError(t, err)

			isSaid := strings.Contains(shown.Text, "a version before 0.16.0")
			if (b.JointNorms != nil) != isJoint || slices.Contains(b.Faults, "It has BatchNorm.") == isJoint || isSaid == isJoint {
				t.Errorf("%s: want joint %v, got the pack\n%s\nand the text\n%s", name, isJoint, files["p.toml"], shown.Text)
			}
		}
		expect("current", true)

		time.Sleep(time.Second)
		f.end(2)
		f.announce(0, 2, "0.15.0")
		expect("mixed", false)
		if _, err := propose("local", "local_norm = true\n"); err == nil || !strings.Contains(err.Error(), `does not know norm="local"`) {
			t.Errorf("a proposal with that argument gives %v, want the older member's name", err)
		}
	})
}

func TestEverybodyIsToldOfScalersThatLoseTheirChecks(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		for _, home := range f.Homes {
			require.NoError(t, os.WriteFile(filepath.Join(home, "config.toml"), []byte("name = 'x'\nprogram = 'sh'\n"), 0o600))
		}
		expect := func(name, keys string, isTold bool) {
			shown, err := f.services[0].Propose(t.Context(), Wanted{Files: programFiles(name, "", keys)})
			require.NoError(t, err)
			f.look(1, shown.Hash, func(*Listed) bool { return true })

			read := f.read(1, shown.Hash).Provenance.Short
			if strings.Contains(shown.Text, "lacks three checks") != isTold || strings.Contains(read, "scalers are not checked") != isTold {
				t.Errorf("%s: want a warning: %v. The proposer reads\n%s\nand an approver\n%s", name, isTold, shown.Text, read)
			}
		}
		const scaler = "scalers = [['age']]\nchecks_scalers = true\n"
		expect("current", scaler, false)

		time.Sleep(time.Second)
		f.end(2)
		f.announce(0, 2, "0.15.0")
		expect("mixed", scaler, true)
		expect("unscaled", "", false)
	})
}

// programFiles returns a study with further keys below [program], and in its pack.
func programFiles(name, programKeys, packKeys string) map[string][]byte {
	return map[string][]byte{
		proposal.StudyFile: fmt.Appendf(nil, "name = %q\n[program]\nfile = 'p.toml'\n%s", name, programKeys),
		"p.toml":           []byte("metrics = ['loss']\n" + packKeys + "[[tensor]]\nname = 'w'\ndtype = 'F32'\n[[file]]\nname = 'a.py'\ntext = ''\n"),
	}
}

func TestThePackOf0160IsProposedBesideAMemberOnIt(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		const pack = "method = 'fit'\n[loop]\nepochs = 2\n%s\n[joint_norms]\nchannels = [4]\n%s\n[[tensor]]\nname = 'w'\ndtype = 'F32'\n" +
			"[[file]]\nname = 'a.py'\ntext = ''\n"
		earlier, current := fmt.Appendf(nil, pack, "", ""), fmt.Appendf(nil, pack, "breaks_ties = true", "control = 0.15")

		f := newFederation(t, 3)
		client := NewClient(f.Homes[0])
		expect := func(name string, want []byte, warnings int) {
			text := fmt.Appendf(nil, "name = %q\n[program]\nfile = 'p.toml'\n", name)
			shown, err := client.Propose(t.Context(), Wanted{Files: map[string][]byte{proposal.StudyFile: text, "p.toml": current}, Draft: true})
			require.NoError(t, err)
			files, err := client.Files(t.Context(), name)
			require.NoError(t, err)
			if !bytes.Equal(files["p.toml"], want) || strings.Count(shown.Text, "a version before 0.17.0") != warnings {
				t.Errorf("%s: want %d warnings and the pack\n%s\ngot\n%s\nand the text\n%s", name, warnings, want, files["p.toml"], shown.Text)
			}
		}
		expect("current", current, 0)

		time.Sleep(time.Second)
		f.end(2)
		f.announce(0, 2, "0.16.0")
		b, err := trainer.ParseBundle(earlier)
		require.NoError(t, err)
		expect("mixed", b.Encode(), 2)
	})
}
