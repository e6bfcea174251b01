package validation

import (
	"path/filepath"

	"consilium/internal/base/durable"
)

// File has a helper's scores on its own patients, or why there are none, in the folder of a study's results. It is for that hospital alone.
const File = "validation.txt"

// Read returns the lines of [File] in a folder of results, or nil if it has none.
func Read(folder string) ([]string, error) { return durable.ReadLines(filepath.Join(folder, File)) }
