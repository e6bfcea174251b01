package page

import (
	"testing"

	"consilium/internal/node/catalogue"
	"consilium/node/record"
)

func TestAHospitalThatMissedARoundIsARecipient(t *testing.T) {
	study := recordedStudy{&catalogue.History{Events: []record.Event{
		{Kind: record.Round, Included: []string{"aachen", "bern", "chur"}},
		{Kind: record.Round, Included: []string{"aachen", "bern", "chur", "dresden"}},
	}}}

	const want = "Aachen, Bern, Chur and Dresden received totals over the patients of 3 or more hospitals."
	if got := study.recipients("Bern", false).Lines[0]; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
