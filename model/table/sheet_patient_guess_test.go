package table

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// person is an invented patient.
type person struct {
	number int // from 0
	sex    string
	age    int
	draw   *rand.Rand // the same in each row
}

// visits returns a table of 600 rows whose first column has each patient's key. personAt numbers the patient of a row.
func visits(header string, key func(person) any, personAt func(row int) int) string {
	return invent(header+",sex,age,crp", 600, func(row int) string {
		random := rand.New(rand.NewPCG(uint64(personAt(row)), 7))
		p := person{personAt(row), []string{"F", "M"}[random.IntN(2)], 20 + random.IntN(60), random}
		return fmt.Sprintf("%v,%s,%d,%d", key(p), p.sex, p.age+4*(row%3), row*37%211)
	})
}

func thrice(row int) int { return row / 3 }
func once(row int) int   { return row }

func serial(p person) any { return 20000 + 40*p.number + p.draw.IntN(40) }
func token(p person) any  { return fmt.Sprintf("k%07x", p.draw.Uint32()) }

func TestPatientsAreFoundUnderAnUnknownHeader(t *testing.T) {
	oneReturns := func(row int) int { return min(row, 450) }
	pairs := func(p person) any { return 7000 + p.number%500 } // which join different patients
	hormone := func(p person) any { return map[string]int{"F": 20, "M": 70}[p.sex] + p.draw.IntN(50) }
	numbered := invent("id,who,sex,crp", 600, func(i int) string { return fmt.Sprint(i, ",k", i/3, ",", i/3%7%2, ",1") })
	withOthersSex := func(text, header string) string {
		lines := strings.Split(strings.TrimSpace(text), "\n")
		random := rand.New(rand.NewPCG(1, 2))
		for i := range lines[1:] {
			lines[i+1] += []string{",F", ",M"}[random.IntN(2)]
		}
		lines[0] += "," + header
		return strings.Join(lines, "\n") + "\n"
	}
	random := rand.New(rand.NewPCG(3, 4))
	measured := func(header string, value, age func(row int) int) string {
		return withOthersSex(invent(header+",age,crp", 600, func(i int) string { return fmt.Sprint(value(i), ",", age(i), ",1") }), "sex")
	}
	sorted := measured("pulse", func(int) int { return int(75 + 15*random.NormFloat64()) }, func(i int) int { return 20 + i/9 })
	elderly := measured("time", func(int) int { return random.IntN(2000) }, func(int) int { return int(80 + 7.8*random.NormFloat64()) })
	twice := func(header, format string) string {
		return invent(header+",crp", 600, func(i int) string { return fmt.Sprintf(format+",1", 1+i/2) })
	}

	for name, c := range map[string]struct {
		text, dictionary, mapping string
		patients                  int
	}{
		"serial numbers":               {visits("COHKEY", serial, thrice), "", "", 200},
		"from one":                     {visits("nn", func(p person) any { return p.number + 1 }, thrice), "", "", 200},
		"with thousands":               {visits("nn", func(p person) any { return fmt.Sprintf(`"5,%03d"`, 3*p.number) }, thrice), "", "", 200},
		"labels":                       {visits("who", token, func(row int) int { return row % 200 }), "", "", 200},
		"under nameless headers":       {replaceHeader(visits("who", token, thrice), "v1,v2,v3,crp"), "", "", 200},
		"beside numbers of rows":       {numbered, "", "", 200},
		"one patient of many rows":     {visits("who", token, oneReturns), "", "", 451},
		"a record's number":            {visits("MRD No.", pairs, once), "", "", 500},
		"declared":                     {visits("who", pairs, once), "\nwho = { identifier = true }", "", 500},
		"declared and mapped":          {visits("who", pairs, once), "\nk = { identifier = true }", "column.k = 'who'", 500},
		"a key without traits":         {invent("Donor ID,crp", 600, func(i int) string { return fmt.Sprint(i/3, ",1") }), "", "", 200},
		"beside a donor's sex":         {withOthersSex(visits("who", token, thrice), "donor_sex"), "", "", 200},
		"a key beside an infant's sex": {withOthersSex(twice("mother_no", "%d"), "infant_sex"), "", "", 300},
		"labels without traits":        {twice("who", "C%d"), "", "", 300},
		"cases without traits":         {twice("case", "%d"), "", "", 300},
		"a household":                  {visits("Family ID", pairs, once), "", "", 500},

		"labels whose rows disagree": {withOthersSex(twice("drug", "D%d"), "sex"), "", "", 600},
		"a pulse, sorted by age":     {sorted, "", "", 600},
		"days of similar ages":       {elderly, "", "", 600},
		"a physician":                {withOthersSex(twice("phy_id", "%d"), "sex"), "", "", 600},
		"dates of SAS":               {twice("seen", "01JAN2%03d"), "", "", 600},
		"days without traits":        {twice("time", "%d"), "", "", 600},
		"overruled":                  {visits("COHKEY", serial, thrice), "", "patient = 'none'", 600},
		"a facility":                 {visits("Unit Id", func(p person) any { return 410000 + 37*p.draw.IntN(24) }, once), "", "", 600},
		"a declared physician":       {visits("who", func(p person) any { return p.draw.IntN(90) }, once), "\nwho = { identifier = true }", "", 600},
		"a measurement":              {visits("ferritin", func(p person) any { return int(9000 + 2000*p.draw.NormFloat64()) }, thrice), "", "", 600},
		"with a unit":                {visits("volume (ml)", serial, thrice), "", "", 600},
		"decimals":                   {visits("score", func(p person) any { return p.draw.Float64() }, thrice), "", "", 600},
		"dates":                      {visits("seen", func(p person) any { return fmt.Sprintf("%d-05-01", 1800+p.number) }, thrice), "", "", 600},
		"a hormone":                  {replaceHeader(visits("level", hormone, once), "level,sex,other,crp"), "", "", 600},
		"a count":                    {invent("Lymph node number,crp", 600, func(i int) string { return fmt.Sprint(i%80, ",1") }), "", "", 600},
	} {
		d, m := parse(t, crpOnly+c.dictionary, c.mapping)
		m.Options = Options{AsksDoubts: true, Training: &Training{}}
		read, report, err := Read([]byte(c.text), m, d)
		require.NoError(t, err)
		if got := read.CountPatients(nil); got != c.patients || report.Err() != nil {
			t.Errorf("%s: got %d patients, want %d without a decision: %s", name, got, c.patients, report.Text(false))
		}
	}
}

func replaceHeader(text, header string) string {
	_, rows, _ := strings.Cut(text, "\n")
	return header + "\n" + rows
}

func TestARepeatedIDDoesNotUndoASettledColumn(t *testing.T) {
	text := invent("id,who,crp", 60, func(i int) string { return fmt.Sprint(max(i, 1), ",k", i/3, ",1") })
	d, m := parse(t, crpOnly, "row = 'all'")
	m.Options.GuessedPatient = "who"
	_, report, err := Read([]byte(text), m, d)
	require.NoError(t, err)
	if report.Account.Patients != 20 {
		t.Errorf("got %s, want 20 patients", report.Account)
	}
}

func TestASnapshotKeepsItsPatients(t *testing.T) {
	private := &Tolerance{IsPrivate: true}
	for name, c := range map[string]struct {
		header   string
		options  Options
		patients int
		asks     bool
	}{
		"settled without a column":   {"who", Options{}, 600, false},
		"settled with one":           {"who", Options{GuessedPatient: "who"}, 200, false},
		"an earlier one":             {"who", Options{PredatesGuess: true}, 600, false},
		"which was asked about":      {"MRD No.", Options{PredatesGuess: true}, 600, true},
		"without test patients":      {"who", Options{PredatesGuess: true, Tolerance: private}, 200, false},
		"for a study that has begun": {"who", Options{PredatesGuess: true, Tolerance: private, Rules: TickedBoxesAndAllDigits}, 600, false},
	} {
		d, m := parse(t, crpOnly, "row = 'all'")
		m.Stored, m.Options = Snapshot, c.options
		m.Options.AsksDoubts = true
		read, report, err := Read([]byte(visits(c.header, token, thrice)), m, d)
		require.NoError(t, err)
		if got := read.CountPatients(nil); got != c.patients || (report.Err() != nil) != c.asks {
			t.Errorf("%s: got %d patients, want %d: %s", name, got, c.patients, report.Text(false))
		}
	}
}
