package membercmd

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/protocol"
)

type keysFlags struct {
	home    string
	roster  string
	out     string
	file    string
	replace bool
	ageFlags
}

type keysReport struct {
	File      string `json:"file"` // written
	Holder    int    `json:"holder"`
	Bits      int    `json:"bits"`
	Holders   int    `json:"holders"`
	Threshold int    `json:"threshold"`
}

func newKeys(a *cli.App) *cobra.Command {
	return a.Group("keys", "Generate a Paillier key; back up and restore this hospital's share",
		newKeysMake(a), newKeysBackup(a), newKeysRestore(a))
}

func newKeysBackup(a *cli.App) *cobra.Command {
	f := &keysFlags{}
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Back up this hospital's key share",
		Args:  cli.NoArgs,
		Long: "Encrypts this hospital's share of the Paillier key with age (age-encryption.org), to a public key or\n" +
			"a passphrase. One share decrypts nothing, but a threshold of shares decrypts every update under that\n" +
			"key.",
		Example: "  hospital-node keys backup --home north --recipient age1… --out north.share.age\n" +
			"  hospital-node keys backup --home north --passphrase-file phrase.txt --out north.share.age",
		RunE: a.Reports(func(*cobra.Command, []string) (any, error) {
			r, err := backupShare(f)
			return printShareReport(a, r, err, "%s: the share of holder %d, encrypted. Keep it and its key or passphrase in two "+
				"separate places outside this machine.\n")
		}),
	}
	keysCommonFlags(cmd, f)
	f.defineEncryption(cmd)
	cmd.Flags().StringVar(&f.out, "out", "", "file to write (default: paillier.share.age in the home)")
	return cmd
}

func newKeysRestore(a *cli.App) *cobra.Command {
	f := &keysFlags{}
	cmd := &cobra.Command{
		Use:     "restore FILE",
		Short:   "Restore this hospital's key share",
		Args:    cli.OneFile,
		Long:    "Decrypts a backup, verifies the share against the roster's key, and stores it in the home.",
		Example: "  hospital-node keys restore --home north --identity key.txt north.share.age",
		RunE: a.Reports(func(_ *cobra.Command, args []string) (any, error) {
			f.file = args[0]
			r, err := restoreShare(f)
			return printShareReport(a, r, err, "%s: the share of holder %d matches the key, and has been restored.\n")
		}),
	}
	keysCommonFlags(cmd, f)
	f.defineDecryption(cmd)
	cmd.Flags().BoolVar(&f.replace, "replace", false, "replace a share that is in the home")
	return cmd
}

func keysCommonFlags(cmd *cobra.Command, f *keysFlags) {
	cli.HomeFlag(cmd, &f.home)
	cmd.Flags().StringVar(&f.roster, "roster", "", "the roster with the key (default: roster.toml in the home)")
}

// printShareReport prints what was done with a share, and what losing it means.
func printShareReport(a *cli.App, r *keysReport, err error, done string) (*keysReport, error) {
	if err != nil {
		return nil, cli.BadInput(err)
	}
	a.Printf(done, r.File, r.Holder)
	a.Printf("If a share is lost: any %d of the %d holders still decrypt, so %d may be lost. With more,\n"+
		"nobody can open a sum any more, and a new key is made with `hospital-node keys make`; models are not lost.\n"+
		"If %d shares of this key are stolen, the thief reads every update that was encrypted under it: make a new key.\n",
		r.Threshold, r.Holders, r.Holders-r.Threshold, r.Threshold)
	return r, nil
}

// sharesKey reads the roster that the flags name, and returns it with its Paillier key.
func sharesKey(f *keysFlags) (*roster.Roster, *paillier.ThresholdKey, error) {
	file := rosterFile(f.home, f.roster)
	r, err := account.Access(file, roster.Read)
	if err != nil {
		return nil, nil, err
	}
	key, err := r.PaillierKey()
	if err == nil && key == nil {
		err = fmt.Errorf("%s has no Paillier key: make one with `hospital-node keys make`, or name the roster of the epoch with the key "+
			"with --roster", file)
	}
	return r, key, err
}

// checkHolder refuses a share that belongs to another hospital.
func (f *keysFlags) checkHolder(r *roster.Roster, share *paillier.KeyShare) error {
	id, err := identity.Load(f.home)
	if err != nil {
		return err
	}
	if self, _ := r.Find(id.Public()); share.Holder() != int(self) {
		return fmt.Errorf("it is the share of %s", r.Name(protocol.Party(share.Holder())))
	}
	return nil
}

func backupShare(f *keysFlags) (*keysReport, error) {
	r, key, err := sharesKey(f)
	if err != nil {
		return nil, err
	}
	recipients, err := f.parseRecipients()
	if err != nil {
		return nil, err
	}

	share, err := identity.LoadShare(f.home, key)
	if err == nil && share == nil {
		err = fmt.Errorf("%s holds no share of the key: there is nothing to back up", f.home)
	}
	if err == nil {
		err = f.checkHolder(r, share)
	}
	if err != nil {
		return nil, WithExpectedEpoch(r, err)
	}

	sealed, err := identity.SealShare(share, recipients...)
	if err != nil {
		return nil, err
	}
	file := cmp.Or(f.out, filepath.Join(f.home, identity.ShareFile+".age"))
	if err := cli.CheckUnused(file); err != nil {
		return nil, err
	}
	return f.report(file, key, share), cli.WriteOutput(file, sealed, 0o600)
}

// WithExpectedEpoch adds to an error about another key's share which epoch's key was expected.
func WithExpectedEpoch(r *roster.Roster, err error) error {
	if errors.Is(err, paillier.ErrOtherKey) {
		return fmt.Errorf("%w than that of epoch %d: every key has shares of its own; --roster names the roster of an epoch", err, r.Epoch)
	}
	return err
}

func (f *keysFlags) report(file string, key *paillier.ThresholdKey, share *paillier.KeyShare) *keysReport {
	return &keysReport{file, share.Holder(), key.Bits(), key.Holders(), key.Threshold()}
}

func restoreShare(f *keysFlags) (*keysReport, error) {
	r, key, err := sharesKey(f)
	if err != nil {
		return nil, err
	}
	identities, err := f.parseIdentities()
	if err != nil {
		return nil, err
	}
	data, err := account.ReadFile(f.file)
	if err != nil {
		return nil, err
	}

	share, err := identity.UnsealShare(data, key, identities...)
	if err == nil {
		err = f.checkHolder(r, share)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.file, WithExpectedEpoch(r, err))
	}

	file := filepath.Join(f.home, identity.ShareFile)
	if cli.Exists(file) && !f.replace {
		return nil, fmt.Errorf("%s exists: add --replace to overwrite it", file)
	}
	return f.report(file, key, share), identity.KeepShare(f.home, share)
}
