package study

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study/defaults"
	"consilium/protocol"
)

func TestMaskedIsTheDefaultWithByzantineMembers(t *testing.T) {
	const regression = "dictionary = 'd.toml'\nanalysis = {Q = 'lm(age ~ sex)'}\n"
	read := func(string) ([]byte, error) {
		return []byte("[variable]\nage = {range = [18, 110], step = 1}\nsex = {levels = ['f', 'm']}\n"), nil
	}

	for _, c := range []struct {
		text  string
		liars int
		want  string
	}{
		{regression, 1, "masked"},
		{private, 1, "masked"},
		{network + "scheme = 'auto' # whichever", 1, "masked"},
		{aNewTask + "colluders = 2", 1, "masked"},
		{regression, 0, "shamir"},
		{regression + "scheme = 'shamir'", 1, "shamir"},
		{regression + "scheme = 'paillier'", 1, "paillier"},
		{regression + "packing = 1", 1, "shamir"},
		{regression + "reveal = 'answer'", 1, "spdz"},
	} {
		written, err := Parse([]byte("name = 's'\n"+c.text), read)
		require.NoError(t, err)
		f := Federation{Thresholds: protocol.Thresholds{Parties: 8, Liars: c.liars}}
		proposal, err := Complete(written, f, read)
		require.NoError(t, err)

		if proposal.Scheme != c.want || !defaults.IsProposalOf(proposal.Text(), written.Text()) {
			t.Errorf("with f = %d, want scheme %s and the written text in:\n%s", c.liars, c.want, proposal.Text())
		}
	}
}
