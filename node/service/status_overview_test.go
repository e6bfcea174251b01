package service

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/node/study/proposal"
)

// The status and the metrics say what the list of studies says, also at a hospital that was away when a study ended.
func TestStatusAgreesWithTheList(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		hasMetrics := func(lines ...string) {
			t.Helper()
			await.State(t, "the metrics have "+strings.Join(lines, ", "), func() (string, bool) {
				answer := httptest.NewRecorder()
				f.Hospital(3).Monitor().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
				text := answer.Body.String()
				return text, !slices.ContainsFunc(lines, func(line string) bool { return !strings.Contains(text, "\n"+line) })
			})
		}

		stalled := f.stall(3, 1)
		name := f.propose(0, "name = \"pilot\"\n"+small)
		hasMetrics("consilium_studies_undecided 1", `consilium_studies{state="asked"} 1`, `consilium_member_info{hospital="h1",version=`,
			"consilium_build_info{version=", "consilium_last_backup_timestamp_seconds 0")
		f.answerAll(name, 3, 1, 2)
		stalled()
		f.end(3)
		f.wait(0, name, proposal.Finished)

		for range 2 { // the return, and a later restart
			f.start(3)
			f.until(3, name, "has results", func(l Listed) bool { return l.Results != "" })
			hasMetrics(`consilium_studies{state="finished"} 1`, `consilium_studies{state="running"} 0`, "consilium_studies_undecided 0")
			await.State(t, "the status waits for nobody", func() (any, bool) {
				s := f.Hospital(3).Status()
				return s, len(s.Waiting) == 0 && (s.Study == "" || s.Finished)
			})
			f.end(3)
		}
	})
}
