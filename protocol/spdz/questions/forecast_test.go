package questions_test

import (
	"math"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz/questions"
)

// TestForecast compares the forecast that two hospitals read before a fit with its cost, on oblivious transfer.
func TestForecast(t *testing.T) {
	long.SkipIfShort(t)

	dictionary, four := tables(t, "ward")
	all := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true}, "lm(bmi ~ age + sex)")
	said, err := questions.Forecast(all, dictionary)
	require.NoError(t, err)
	_, report := run(all, []*table.Table{together(four[:2]...), together(four[2:]...)}, interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())
	if sent := float64(report.Sent[1]); !(math.Abs(float64(said.Bytes)/sent-1) <= 0.1) {
		t.Errorf("each sends %v bytes, and the forecast is %d", sent, said.Bytes)
	}
}
