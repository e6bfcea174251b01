package secagg

import (
	"fmt"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/driver"
	"consilium/node/store"
	"consilium/protocol"
)

// binding ties the name of a series to one Config in a home. Under a second Config the series would start again at round 1, and two
// sums of the same vectors over different members reveal their difference.
//
// The name is bound when this member first deals, which takes a quorum with the same Config. Until then a mistake can be corrected.
type binding struct {
	file    string
	config  []byte // the text of the driver's description
	isSaved bool
}

// openBinding refuses a series whose name the home has bound to another Config.
func openBinding(home string, d driver.Description) (*binding, error) {
	name := protocol.Digest("consilium/secagg/name", []byte(d.Name)).String()[:32]
	b := &binding{file: filepath.Join(home, "series-"+name+".txt"), config: d.Text}
	bound, err := durable.ReadFile(b.file)
	if err != nil {
		return nil, err
	}
	b.isSaved = bound != nil

	// Release 0.6.0 bound no names, and may have stored several series under one. Each of them resumes.
	round, _, _, err := store.ReadState(node.StudyDir(home, d.Hash))
	switch {
	case err != nil:
		return nil, err
	case round > 0:
		return b, b.save()
	case b.isSaved && string(bound) != string(b.config):
		return nil, fmt.Errorf("%w: this home has contributed with %#q, and now has %#q; join with the earlier Config to resume the "+
			"series, or take a new name for new data", ErrConfigMismatch, bound, b.config)
	}
	return b, nil
}

// save binds the name, unless it is bound already.
func (b *binding) save() error {
	if b.isSaved {
		return nil
	}
	err := durable.WriteFile(b.file, b.config, 0o600)
	b.isSaved = err == nil
	return err
}
