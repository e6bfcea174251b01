package page

import (
	"testing"

	"consilium/internal/node/register"
	"consilium/node/record"
)

func TestAHospitalThatMissedARoundIsARecipient(t *testing.T) {
	events := []record.Event{
		{Kind: record.Round, Included: []string{"aachen", "bern", "chur"}},
		{Kind: record.Round, Included: []string{"aachen", "bern", "chur", "dresden"}},
	}

	const want = "Aachen, Bern, Chur and Dresden received totals over the patients of 3 or more hospitals."
	if got := describeRecipients(register.Read(events, "bern", ""), "Bern").Lines[0]; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
