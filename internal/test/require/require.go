package require

// T is a *testing.T, *testing.B or *testing.F, or what a property is tested with.
type T interface {
	Helper()
	Fatal(args ...any)
}

// NoError fails the test at once unless err is nil.
func NoError(t T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
