// Package realdata finds the real data sets for tests: the project may not ship
// them. They are where HOSPITAL_NODE_DATA points, or in ../shared/data beside the
// repository.
package realdata
