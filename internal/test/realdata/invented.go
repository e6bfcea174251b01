package realdata

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
)

// InventedHeart returns a folder like that of heart with invented patients, for tests that must run on every clone. Each hospital has
// as many complete rows as the real one, and the first has a small group: four patients with restecg = 1.
func InventedHeart(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()

	for hospital, patients := range map[string]int{"cleveland": 303, "hungarian": 261, "switzerland": 46, "va": 130} {
		random := rand.New(rand.NewPCG(1, uint64(patients)))
		var rows []byte
		for i := range patients {
			restecg := i % 3
			if hospital == "cleveland" && restecg == 1 && i >= 12 {
				restecg = 0
			}
			rows = append(rows, inventPatient(random, restecg)...)
		}
		require.NoError(t, os.WriteFile(filepath.Join(dir, "processed."+hospital+".data"), rows, 0o600))
	}
	return dir
}

// inventPatient returns a line of a heart table, whose outcome follows a logistic model.
func inventPatient(random *rand.Rand, restecg int) string {
	between := func(low, high int) float64 { return float64(low + random.IntN(high-low+1)) }
	age := between(30, 77)
	sex := between(0, 1)
	cp := between(1, 4)
	trestbps := between(95, 180)
	chol := between(130, 380)
	fbs := between(0, 1)
	thalach := between(80, 195)
	exang := between(0, 1)
	oldpeak := between(0, 40) / 10

	logOdds := age/40 + sex + cp/2 - thalach/50 + exang + oldpeak/2 - 2
	disease := 0
	if random.Float64() < 1/(1+math.Exp(-logOdds)) {
		disease = 1
	}
	return fmt.Sprintf("%v,%v,%v,%v,%v,%v,%v,%v,%v,%v,?,?,?,%v\n",
		age, sex, cp, trestbps, chol, fbs, restecg, thalach, exang, oldpeak, disease)
}
