package words

import "testing"

func TestWords(t *testing.T) {
	for got, want := range map[string]string{
		And(nil):                                "",
		And([]string{"Aachen"}):                 "Aachen",
		And([]string{"Aachen", "Bern"}):         "Aachen and Bern",
		And([]string{"Aachen", "Bern", "Chur"}): "Aachen, Bern and Chur",
		Name("uni-köln"):                        "Uni-Köln",
		Name("ärztehaus"):                       "Ärztehaus",
		Capital("\xff"):                         "\xff",
		Number(4):                               "four",
		Number(13):                              "13",
		Thousands(-1234567):                     "-1,234,567",
		Thousands(999):                          "999",
		Count(1, "patient"):                     "1 patient",
		Count(1612, "number"):                   "1,612 numbers",
		Count(2, "entry", "entries"):            "2 entries",
		Bytes(1):                                "1 byte",
		Bytes(999):                              "999 bytes",
		Bytes(212_400):                          "212 kB",
		Bytes(1_449_000):                        "1.4 MB",
		Bytes(2_500_000_000):                    "2.5 GB",
		And(Names([]string{"aachen", "uni-jena"})): "Aachen and Uni-Jena",
	} {
		if got != want {
			t.Errorf("%q instead of %q", got, want)
		}
	}
}
