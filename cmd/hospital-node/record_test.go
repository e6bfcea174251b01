package main

import "testing"

// With sudo, the record names the person who typed the command, not the account of the node.
func TestAccountIsThePersons(t *testing.T) {
	t.Setenv("SUDO_USER", "anna.weber")
	if got := personName(); got != "anna.weber" {
		t.Errorf("%q types this, not anna.weber", got)
	}
}
