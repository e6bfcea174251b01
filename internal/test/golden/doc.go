// Package golden compares a test's output with a golden file. With -update it rewrites the file, whose difference is then reviewed.
package golden
