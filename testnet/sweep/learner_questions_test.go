package sweep

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/rounds"
	"consilium/testnet/cohort"
)

func exactQuestions(ask analysis.Together, tables []*table.Table) *Questions {
	var works []rounds.StudyWork
	for _, rows := range tables {
		works = append(works, rounds.Questions{Ask: ask, Rows: rows, Hospitals: len(tables)})
	}
	return NewQuestions(works)
}

func TestAHospitalAloneIsTrainedAsAtItsNode(t *testing.T) {
	c, err := cohort.FromTask(t.Context(), "synthetic", "", 4, 1)
	require.NoError(t, err)
	q, err := analysis.Ask(`nnet(disease ~ ., hidden = 4, decay = 1, optimiser = "carried-lbfgs")`, analysis.Context{Dictionary: c.Dictionary})
	require.NoError(t, err)

	network, tables := analysis.Together{q}.Baseline(), c.Tables[:2]
	withHelper := []*table.Table{tables[0], table.Empty(c.Dictionary), tables[1]}
	b, err := exactQuestions(analysis.Together{q}, withHelper).Baselines(t.Context())
	require.NoError(t, err)
	for i, rows := range tables {
		want := network.EvaluatePooled(network.TrainAlone(t.Context(), rows), tables...)[0].Metrics[aucMetric]
		if got := b.Alone[i][aucMetric]; got != want || !(got > 0.5) {
			t.Errorf("hospital %d alone has the AUC %v, want %v", i+1, got, want)
		}
	}
}
