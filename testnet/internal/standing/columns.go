package standing

import (
	"context"
	"os"
	"path/filepath"

	"consilium/internal/app/cohort"
	"consilium/model/table"
	"consilium/node/study"
	snapshots "consilium/node/tables"
)

// matchColumns does for a drafted dictionary what each hospital would do with `data describe --study` and `data add`.
func (f Playground) matchColumns(ctx context.Context, federation *Federation) error {
	if !f.Drafted {
		return nil
	}
	s, err := study.Read(f.Study)
	if err != nil {
		return err
	}

	for _, r := range federation.Members() {
		if snapshots.None(r.Home) { // a helper
			continue
		}
		if err := addMatchedSnapshot(ctx, r.Home, s.Variables()); err != nil {
			return err
		}
	}
	return nil
}

// addMatchedSnapshot imports a home's rows again if their mapping lacks columns of the dictionary.
func addMatchedSnapshot(ctx context.Context, home string, d *table.Dictionary) error {
	current, err := snapshots.Current(ctx, home)
	if err != nil {
		return err
	}
	m, err := current.Mapping()
	if err != nil {
		return err
	}
	if added, err := cohort.MatchColumns(ctx, m, d); !added {
		return err
	}

	file := filepath.Join(home, "matched.toml")
	if err := cohort.WriteMapping(file, m); err != nil {
		return err
	}
	defer os.Remove(file)

	_, err = snapshots.Add(ctx, home, file)
	return err
}
