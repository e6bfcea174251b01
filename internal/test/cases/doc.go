// Package cases has questions to patients with the answers that R gives on the rows of all hospitals
// together, for tests. The ward and the registry of transplantations
// are invented; heart and diabetes442 are in package realdata.
package cases
