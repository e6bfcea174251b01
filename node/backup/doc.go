// Package backup writes an encrypted archive of a hospital's whole home, even while its node runs, and restores a home from one.
package backup
