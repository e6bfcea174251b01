package python

import "embed"

// Library has the folder consilium with the package's source files.
//
//go:embed consilium/*.py consilium/*/*.py
var Library embed.FS
