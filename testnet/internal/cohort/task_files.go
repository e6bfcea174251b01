package cohort

import (
	"path/filepath"

	"consilium/internal/durable"
	"consilium/node/study"
)

// TaskFiles returns the file with each hospital's rows of a study's task, for nodes in separate processes. The task's own files are
// in folder, and a table that has to be partitioned is written to dir. The names are empty where each node generates its rows.
func TaskFiles(s *study.Study, hospitals []string, folder, dir string) (files []string, err error) {
	task := s.ModelTask()
	files = make([]string, len(hospitals))

	switch {
	case task.Generator != nil && s.Scheme != study.SchemeShares: // resharing renumbers hospitals, which must keep their rows
	case task.Hospitals != nil:
		for i := range files {
			if files[i], err = filepath.Abs(filepath.Join(folder, task.Hospitals[i].File)); err != nil {
				return nil, err
			}
		}
	default:
		tables, err := task.DealTables(folder, len(hospitals), s.Seed)
		if err != nil {
			return nil, err
		}

		for i, name := range hospitals {
			if files[i], err = filepath.Abs(filepath.Join(dir, name+".table")); err != nil {
				return nil, err
			}
			if err := durable.WriteFile(files[i], tables[i], 0o600); err != nil {
				return nil, err
			}
		}
	}
	return files, nil
}
