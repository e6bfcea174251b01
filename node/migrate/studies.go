package migrate

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/internal/base/panics"
	"consilium/node"
	"consilium/node/study/catalogue"
)

// eachStudy returns a step that makes these conversions of every study of a home, under whichever roster it was proposed.
func eachStudy(conversions ...func(home string, e *catalogue.Entry) error) func(home string) error {
	return func(home string) error {
		for _, name := range []string{"studies", node.RosterFile} { // a home that runs studies by hand need not have its roster
			if _, err := os.Stat(filepath.Join(home, name)); errors.Is(err, fs.ErrNotExist) {
				return nil
			}
		}
		c, err := catalogue.Read(home)
		if err != nil {
			return err
		}

		var errs []error
		for _, e := range c.Entries {
			for _, convert := range conversions {
				if err := panics.Catch(func() error { return convert(home, e) }); err != nil {
					errs = append(errs, fmt.Errorf("%s: %w", e, err))
				}
			}
		}
		return errors.Join(errs...)
	}
}
