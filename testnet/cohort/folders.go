package cohort

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/node/trainer/reads"
)

// FolderNames returns the names of hospitals that each bring a folder for a program to read. Folders of one name, such as bern/data and
// chur/data, are told apart by those above them.
func FolderNames(folders []string) (names []string, err error) {
	if len(folders) < 2 {
		return nil, errors.New("the program reads a folder, which cannot be split: give one for each hospital, as in `aachen/ bern/ chur/`")
	}
	for _, folder := range folders {
		if !reads.IsDir(folder) {
			return nil, fmt.Errorf("%s is not a folder: the program reads one at each hospital", folder)
		}
	}

	for _, above := range []string{".", "..", "../.."} {
		names = nil
		for _, folder := range folders {
			absolute, err := filepath.Abs(filepath.Join(folder, above))
			if err != nil {
				return nil, err
			}
			if name := HospitalName(absolute); !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		if len(names) == len(folders) {
			return names, nil
		}
	}
	return nil, errors.New("hospitals are named after their folders, and two would get the same name: rename one of them")
}
