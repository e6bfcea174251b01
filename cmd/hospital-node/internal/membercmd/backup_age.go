package membercmd

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"consilium/internal/base/account"
	"consilium/node/identity"
)

// ageFlags name the recipients that a backup is encrypted for, or the key that decrypts it.
type ageFlags struct {
	recipients                 []string
	passphraseFile, identities string
}

func (f *ageFlags) defineEncryption(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.recipients, "recipient", nil, "age public key to encrypt to; repeatable")
	cmd.Flags().StringVar(&f.passphraseFile, "passphrase-file", "", "file with a passphrase, to use instead of an age key")
}

func (f *ageFlags) defineDecryption(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.identities, "identity", "", "file with the age private key")
	cmd.Flags().StringVar(&f.passphraseFile, "passphrase-file", "", "file with a passphrase, to use instead of an age key")
}

// passphrase reads the file of --passphrase-file.
func (f *ageFlags) passphrase() (age.Recipient, age.Identity, error) {
	text, err := account.ReadFile(f.passphraseFile)
	if err != nil {
		return nil, nil, err
	}
	return identity.Passphrase(string(text))
}

// parseRecipients returns who may decrypt the backup. Errors do not repeat the arguments: one could be a private key, by mistake.
func (f *ageFlags) parseRecipients() (recipients []age.Recipient, err error) {
	switch {
	case f.passphraseFile != "" && len(f.recipients) > 0:
		return nil, errors.New("--recipient and --passphrase-file cannot be combined: a backup is encrypted with a key or with a " +
			"passphrase, so make one of each")
	case f.passphraseFile != "":
		own, _, err := f.passphrase()
		return []age.Recipient{own}, err
	case len(f.recipients) == 0:
		return nil, errors.New("say who may open the backup: --recipient with an age public key (`age-keygen` makes one), " +
			"or --passphrase-file")
	}
	for _, text := range f.recipients {
		if strings.HasPrefix(strings.ToUpper(text), "AGE-SECRET-KEY-") {
			return nil, errors.New("--recipient: this is an age private key, which is now in your shell's history: generate a new " +
				"one, and give its public key, age1…")
		}
		//lint:ignore SA1019 hospitals have X25519 keys, with which their backups must go on working
		own, err := age.ParseRecipients(strings.NewReader(text))
		if err != nil {
			return nil, errors.New("--recipient: expected an age public key, which begins with age1, or with age1pq1 if it is post-quantum")
		}
		recipients = append(recipients, own...)
	}

	postQuantum := func(r age.Recipient) bool { _, is := r.(*age.HybridRecipient); return is }
	if slices.ContainsFunc(recipients, postQuantum) && len(slices.DeleteFunc(slices.Clone(recipients), postQuantum)) > 0 {
		return nil, errors.New("--recipient: adding a classical key to a post-quantum one would undo its protection: give keys of one kind")
	}
	return recipients, nil
}

// parseIdentities returns the keys that may decrypt a backup.
func (f *ageFlags) parseIdentities() ([]age.Identity, error) {
	switch {
	case f.passphraseFile != "" && f.identities != "":
		return nil, errors.New("--identity and --passphrase-file are both given, and a backup needs only one: leave the other out")
	case f.passphraseFile != "":
		_, own, err := f.passphrase()
		return []age.Identity{own}, err
	case f.identities != "":
		data, err := account.ReadFile(f.identities)
		if err != nil {
			return nil, err
		}
		own, err := age.ParseIdentities(bytes.NewReader(data))
		if err != nil { // the error may quote the file, and is left out
			return nil, fmt.Errorf("%s is not an age identity file", f.identities)
		}
		return own, nil
	}
	return nil, errors.New("the backup is encrypted: give --identity with the file of an age private key, or --passphrase-file")
}
