package budget

import (
	"crypto/sha256"
	"fmt"
)

// PayOnce charges the training whose folder is dir, unless the record has a charge for this run on this table. It refuses with a
// *SpentError. A crash or a full disk at any point leaves at most one charge.
func (b Bill) PayOnce(home, dir string) error {
	if paid, err := b.paidWithoutRun(home, dir); err != nil || paid {
		return err
	}

	return InRun(dir, b.Hash, b.Table, func(run string) error {
		// The charge is named after the run and the table, so that a restart finds it in the record.
		digest := sha256.Sum256([]byte(run + " " + b.Table))
		name := fmt.Sprintf("%x", digest[:16])
		if fresh, err := Fresh(home, []Sum{{Name: name}}); err != nil || len(fresh) == 0 {
			return err
		}
		return b.pay(home, []string{name})
	})
}
