// Package module locates the checkout for tests that read its files.
package module
