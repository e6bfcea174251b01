package main

import (
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
)

// With sudo, the record names the person who typed the command, not the account of the node.
func TestAccountIsThePersons(t *testing.T) {
	t.Setenv("SUDO_USER", "anna.weber")
	if got := cli.PersonName(); got != "anna.weber" {
		t.Errorf("%q types this, not anna.weber", got)
	}
}
