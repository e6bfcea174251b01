package studycmd

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/rounds"
)

// evidenceReport is the result of evidence verify; its fields are a contract.
type evidenceReport struct {
	Kind     string `json:"kind"`
	Hospital string `json:"hospital"` // who lied
	Number   int    `json:"number"`
	Key      string `json:"key"` // fingerprint
	Round    uint64 `json:"round"`
	Roster   string `json:"roster"` // its hash, on which all identities depend
	Study    string `json:"study"`
	Messages int    `json:"messages"`
}

type evidenceFlags struct{ roster, file string }

// NewEvidence returns the command `evidence`.
func NewEvidence(a *cli.App) *cobra.Command {
	return a.Group("evidence", "Inspect signed evidence of misbehaviour", newEvidenceVerify(a))
}

func newEvidenceVerify(a *cli.App) *cobra.Command {
	f := &evidenceFlags{}
	cmd := &cobra.Command{
		Use:   "verify FILE",
		Short: "Check evidence against a roster, offline",
		Long: "Checks that a file from a home's evidence folder proves misbehaviour by a member: two signed\n" +
			"messages for one slot, or a message that no honest hospital signs. It needs only the roster and the\n" +
			"file.",
		Example: "  hospital-node evidence verify --roster roster.toml north/evidence/0123456789abcdef-round-3-west.evidence",
		Args:    cli.OneFile,
		RunE: a.Reports(func(_ *cobra.Command, args []string) (any, error) {
			f.file = args[0]
			r, err := verifyEvidence(f)
			if err == nil {
				a.Printf("proved: %s (hospital %d, key %s) in round %d: %s\nin the roster with the hash %s\n", r.Hospital, r.Number, r.Key,
					r.Round, r.Kind, r.Roster)
			}
			return r, err
		}),
	}
	cmd.Flags().StringVar(&f.roster, "roster", "roster.toml", "the roster of the federation")
	return cmd
}

func verifyEvidence(f *evidenceFlags) (*evidenceReport, error) {
	r, err := roster.Read(f.roster)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	if missing, err := r.Unsigned(); err != nil || len(missing) > 0 {
		return nil, cli.BadInput(fmt.Errorf("%s is not signed by %s: no round was run with it", f.roster, strings.Join(missing, ", ")))
	}
	data, err := os.ReadFile(f.file)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	e, r, err := rounds.VerifyEvidence(r, data)
	if foreign := (*rounds.NotEvidenceError)(nil); errors.As(err, &foreign) {
		return nil, cli.BadInput(fmt.Errorf("%s, by %s: %w", f.file, f.roster, err))
	}
	if err != nil {
		return nil, fmt.Errorf("%s proves nothing: %w", f.file, err)
	}
	return &evidenceReport{
		Kind:     e.Kind.String(),
		Hospital: r.Name(e.Liar),
		Number:   int(e.Liar),
		Round:    e.Description.Round,
		Roster:   r.Hash().String(),
		Key:      identity.Fingerprint(ed25519.PublicKey(r.Keys()[e.Liar-1])),
		Study:    e.Description.Study.String(),
		Messages: len(e.Messages),
	}, nil
}
