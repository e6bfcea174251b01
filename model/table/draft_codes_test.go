package table

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// networkOptions are those of a draft for nnet(y ~ .).
var networkOptions = Options{HasDot: true, Training: &Training{}, Named: []string{"y"}}

// draftColumn returns what a draft makes of a column of 300 rows, or nil if it leaves the column out.
func draftColumn(t *testing.T, options Options, header string, cell func(row int) string) *Variable {
	t.Helper()
	m := fileWith(t, "ward.csv", invent("y;"+header, 300, func(i int) string { return fmt.Sprint(i%2, ";", cell(i)) }))
	m.Options = options
	draft, err := Describe(t.Context(), m, nil)
	require.NoError(t, err)
	d, err := ParseDictionary([]byte(draft.Dictionary))
	require.NoError(t, err)
	return d.Called(header)
}

func inTurn(texts string) func(row int) string {
	all := strings.Split(texts, "|")
	return func(row int) string { return all[row%len(all)] }
}

func typeOf(v *Variable) string {
	switch {
	case v == nil:
		return "left out"
	case v.Levels != nil:
		return "category"
	}
	return "number"
}

func TestCodesAreNoQuantities(t *testing.T) {
	common := func(row int) string { return fmt.Sprint(400 + 7*(row%14)) }
	rare := func(row int) string { return fmt.Sprintf("%d.%d", 200+row%97, row%3) }
	withLetters := func(cell func(int) string) func(int) string {
		return func(row int) string {
			if row < 2 {
				return []string{"V57", "E888.1"}[row]
			}
			return cell(row)
		}
	}
	numbered := inTurn("1|2|3|4|5|6|7|8")

	for _, c := range []struct {
		header string
		cell   func(row int) string
		want   string
	}{
		{"reason", withLetters(common), "category"},
		{"reason", withLetters(rare), "left out"},
		{"diag_1", common, "category"},
		{"PrimaryDiagnosis", rare, "left out"},
		{"ms_drg", common, "category"},
		{"I9_DX1", rare, "left out"},
		{"pdx", rare, "left out"},
		{"diagnosis_at_admission", rare, "left out"},
		{"referral_diagnosis_code", rare, "left out"},
		{"ldh_dx", rare, "number"},
		{"DRG code", common, "category"},
		{"discharge_disposition_id", numbered, "category"},
		{"admissionType", numbered, "category"},
		{"zip_code", func(row int) string { return fmt.Sprint(100 + row%50) }, "left out"},
		{"age_at_diagnosis", rare, "number"},
		{"number_diagnoses", numbered, "number"},
		{"uric_acid", numbered, "number"},
		{"diagnosis", numbered, "number"},
		{"diag", func(row int) string { return fmt.Sprint(8302 + row*row%211) }, "number"},
	} {
		if got := typeOf(draftColumn(t, networkOptions, c.header, c.cell)); got != c.want {
			t.Errorf("%s: got %s, want %s", c.header, got, c.want)
		}
	}

	named := networkOptions
	named.Named = []string{"type"}
	if got := typeOf(draftColumn(t, named, "type", numbered)); got != "number" {
		t.Errorf("a column that the question names: got %s, want a number", got)
	}
}

func TestPeoplesNamesAreNoLevels(t *testing.T) {
	names := inTurn("Meier|Rossi|Novak")
	for header := range strings.SplitSeq("patient_last_name|PatientSurname|pt_name|Name of patient|next_of_kin_name|xyz_name|lname|"+
		"Familienname|attending_physician|primer_apellido|name_2|Nachname_Patient|SURNAME_AT_BIRTH|lastname_txt|cognome_paziente|"+
		"nombre_paciente|last_nm|patient_last|Hausarzt|referring_md|latest_name|steward_name|next_of_kin|EmergencyContact", "|") {
		if v := draftColumn(t, Options{}, header, names); v != nil {
			t.Errorf("%s has the levels %v", header, v.Levels)
		}
	}
	if v := draftColumn(t, Options{}, "seen_by", inTurn("Dr. Meier|Dr. Rossi")); v != nil {
		t.Errorf("seen_by has the levels %v", v.Levels)
	}
	if v := draftColumn(t, Options{Named: []string{"doctor_name"}}, "doctor_name", names); v != nil {
		t.Errorf("doctor_name, which y ~ . - doctor_name names, has the levels %v", v.Levels)
	}

	for header, levels := range map[string]string{
		"drug_name": "Aspirin|Heparin", "HospitalName": "North|South", "has_last_name": "yes|no", "surgeon": "junior|senior", "title": "Mr|Mrs",
		"drug_nm": "Aspirin|Heparin", "Notarzt": "Ja|Nein", "therapy_first": "Surgery|Radiation",
	} {
		if got := typeOf(draftColumn(t, Options{}, header, inTurn(levels))); got != "category" {
			t.Errorf("%s: got %s, want a category", header, got)
		}
	}
	if got := typeOf(draftColumn(t, Options{Named: []string{"xyz_name"}}, "xyz_name", names)); got != "category" {
		t.Errorf("a column that the question names: got %s, want a category", got)
	}
}

func TestRangesLeaveAMargin(t *testing.T) {
	between := func(least, most int, format string) func(int) string {
		return func(row int) string { return fmt.Sprintf(format, least+row%(most-least+1)) }
	}
	for name, c := range map[string]struct {
		cell        func(row int) string
		tight, wide [2]float64
	}{
		"a quarter":           {between(41, 89, "%d"), [2]float64{40, 90}, [2]float64{20, 110}},
		"as factor allows":    {between(18, 85, "%d"), [2]float64{10, 90}, [2]float64{0, 100}},
		"not below zero":      {between(3, 280, "%d"), [2]float64{0, 300}, [2]float64{0, 400}},
		"positive for log":    {between(11, 68, "%d.5"), [2]float64{10, 70}, [2]float64{0.1, 90}},
		"not above zero":      {between(11, 68, "-%d.5"), [2]float64{-70, -10}, [2]float64{-90, 0}},
		"-1 may mean missing": {between(-1, 46, "%d"), [2]float64{-10, 50}, [2]float64{-10, 60}},
		"a flag":              {inTurn("0.0|1.0"), [2]float64{0, 2}, [2]float64{0, 2}},
		"codes":               {between(2, 9, "%d"), [2]float64{1, 10}, [2]float64{1, 10}},
		"dates":               {between(1971, 1979, "%d-06-01"), [2]float64{365, 3652}, [2]float64{-365, 4383}},
	} {
		if got := draftColumn(t, Options{}, "x", c.cell).Range; got != c.tight {
			t.Errorf("%s: without a margin, got %v, want %v", name, got, c.tight)
		}
		if got := draftColumn(t, Options{LeavesMargin: true}, "x", c.cell).Range; got != c.wide {
			t.Errorf("%s: got %v, want %v", name, got, c.wide)
		}
	}
}

func TestFewCodesBecomeLevelsForATolerantNetwork(t *testing.T) {
	listing := networkOptions
	listing.ListsCodes = true
	private, named := listing, listing
	private.WithoutRanges = true
	named.Named = []string{"y", "x"}

	withFirst := func(rows int, text, others string) func(int) string {
		return func(row int) string {
			if row < rows {
				return text
			}
			return inTurn(others)(row)
		}
	}
	for i, c := range []struct {
		options Options
		cell    func(int) string
		want    string // the levels, or "" for a number
	}{
		{listing, inTurn("0|1|9"), "0|1|9"},
		{listing, inTurn("0.0|1.0|9.0|"), "0|1|9"},
		{listing, inTurn("1|2|3|4|5|9|NA"), "1|2|3|4|5|9"},
		{listing, inTurn("0|<20|>=20"), "0|<20|>=20"},
		{listing, withFirst(5, "9", "0|1"), "0|1|9"},
		{listing, withFirst(1, "9", "0|1"), "0|1"},
		{listing, withFirst(4, "9", "1|2|"), "1|2"},
		{private, withFirst(4, "9", "0|1"), "0|1"},
		{private, withFirst(19, "9", "0|1"), "0|1"},
		{private, withFirst(20, "9", "0|1"), "0|1|9"},
		{private, inTurn("0|<=20|>20"), "0|<=20|>20"},
		{private, withFirst(19, "9", "0|1|2"), "0|1|2"},
		{private, withFirst(19, "0", "<20|>=20"), "<20|>=20"},

		{listing, withFirst(4, "9", "0|1|2"), ""},
		{private, withFirst(4, "9", "0|1|2"), ""},
		{listing, withFirst(4, "1", "0|<20|>=20"), ""},
		{listing, inTurn("0|1|2|3"), ""},
		{listing, inTurn("0|2|9"), ""},
		{listing, inTurn("2|3|9"), ""},
		{listing, inTurn("1|2|3|4|5|6|9"), ""},
		{listing, inTurn("<1|2|3|>4"), ""},
		{networkOptions, inTurn("0|1|9"), ""},
		{named, inTurn("0|1|9"), ""},
	} {
		if v := draftColumn(t, c.options, "x", c.cell); v == nil || strings.Join(v.Levels, "|") != c.want {
			t.Errorf("case %d: got %+v, want the levels %q", i, v, c.want)
		}
	}
}

func TestBandsThatAMappingMakesNumbersStayAQuantity(t *testing.T) {
	for _, c := range []struct {
		recoding map[string]any
		want     string
	}{
		{map[string]any{"<20": int64(10), ">=20": int64(30)}, "number"},
		{map[string]any{"≥20": ">=20", "?": ""}, "category"},
	} {
		m := fileWith(t, "ward.csv", invent("y;x", 300, func(i int) string { return fmt.Sprint(i%2, ";", inTurn("0|<20|>=20")(i)) }))
		m.Options = networkOptions
		m.Options.ListsCodes = true
		m.Recode = map[string]map[string]any{"x": c.recoding}

		draft, err := Describe(t.Context(), m, nil)
		require.NoError(t, err)
		d, err := ParseDictionary([]byte(draft.Dictionary))
		require.NoError(t, err)
		if got := typeOf(d.Find("x")); got != c.want {
			t.Errorf("with %v: got a %s, want a %s", c.recoding, got, c.want)
		}
	}
}
