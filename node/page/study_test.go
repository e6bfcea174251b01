package page

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/health"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

func TestARunningStudyNamesItsStragglers(t *testing.T) {
	h := newHouse(t, Settings{})
	shown, err := h.pages.service.Read(t.Context(), h.study, "")
	require.NoError(t, err)
	shown.Decisions = []service.Decision{{Hospital: "h4", Stage: proposal.Began, Connected: true}}
	shown.LeftOut = []health.LeftOut{{Hospital: "h4", Sums: 40}}
	shown.Waited = &health.Waits{Total: 120, For: map[string]float64{"h3": 96}}

	view, err := h.pages.running(t.Context(), shown)
	require.NoError(t, err)
	var html strings.Builder
	require.NoError(t, views.ExecuteTemplate(&html, "running", view))
	for _, want := range []string{"H4 is connected, and has been in none of the last 40 sums.", "waited 96 s for H3, 80 % of their time."} {
		if !strings.Contains(html.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, &html)
		}
	}
}
