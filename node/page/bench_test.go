package page

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/job"
	"consilium/node/memory"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/results"
	"consilium/node/results/resultdir"
	"consilium/node/service"
	"consilium/node/store/studyfiles"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// BenchmarkPages measures the processor time of a page at a hospital with many finished studies, of 30 rounds each.
func BenchmarkPages(b *testing.B) {
	for _, studies := range []int{100, 1000} {
		b.Run(fmt.Sprint(studies), func(b *testing.B) {
			pages, finished, open := newOldHouse(b, studies)
			for _, page := range []struct {
				name string
				view view
			}{{"approval", pages.study}, {"register", pages.register}, {"list", pages.studies}} {
				b.Run(page.name, func(b *testing.B) {
					r := httptest.NewRequest(http.MethodGet, "/", nil)
					r.SetPathValue("hash", open)
					r.SetPathValue("study", finished)

					start := processor.Time()
					for b.Loop() {
						require.NoError(b, page.view(httptest.NewRecorder(), r, visitor{Name: "Anna Weber"}))
					}
					b.ReportMetric((processor.Time()-start).Seconds()/float64(b.N), "cpu-s/op")
				})
			}
		})
	}
}

// newOldHouse runs a hospital whose home has the traces of finished studies. It returns the hashes of the last, and of an open one.
func newOldHouse(b *testing.B, studies int) (pages *Server, finished, open string) {
	f := nodetest.Honest(b, 3)
	home := f.Homes[0]
	rows := "age\n"
	for age := range 100 {
		rows += fmt.Sprintln(age)
	}
	require.NoError(b, os.WriteFile(filepath.Join(home, node.SettingsFile), []byte("name = 'h1'\ndata = 'table.csv'\n"), 0o600))
	require.NoError(b, os.WriteFile(filepath.Join(home, "table.csv"), []byte(rows), 0o600))

	log, err := noticelog.Open(home, f.Roster, 1)
	require.NoError(b, err)
	publish := func(n proposal.Notice) *proposal.Notice {
		id, err := identity.Load(f.Homes[n.By-1])
		require.NoError(b, err)
		news, errs := log.Receive(log.Book.Sign(n, id.Sign))
		require.NoError(b, errors.Join(append(errs, log.Append(news...))...))
		return news[0]
	}
	propose := func(number int) *proposal.Study {
		files := map[string][]byte{
			proposal.StudyFile: fmt.Appendf(nil, "name = 'ask-%dx'\ndictionary = 'd.toml'\n[analysis]\nQ = 'table1(age)'\n", number),
			"d.toml":           []byte("[variable]\nage = { range = [0, 120], step = 1 }\n"),
		}
		p := &proposal.Proposal{Place: 1, Number: uint64(number + 1), Time: time.Unix(1.7e9+int64(number), 0).UTC(), Files: files}
		return log.Book.Proposed(publish(proposal.Notice{By: 2, Proposal: p}))
	}

	for number := range studies {
		p := propose(number)
		for party := range protocol.Party(3) {
			publish(proposal.Notice{By: party + 1, Statement: &proposal.Statement{Study: p.ID, Stage: proposal.Ended, Result: p.ID}})
		}
		leaveTraces(b, job.Place{Home: home, Roster: f.Roster, Self: 1}, p)
		finished = p.ID.String()
	}
	open = propose(studies).ID.String()
	require.NoError(b, log.Close())

	h, err := f.Open(0, f.Options(0))
	require.NoError(b, err)
	s, err := service.New(h, service.Options{})
	require.NoError(b, err)
	done := make(chan error)
	go func() { done <- errors.Join(s.Run(b.Context()), h.Close()) }()
	b.Cleanup(func() { require.NoError(b, <-done) })

	shown, err := s.Read(b.Context(), open, "")
	if err != nil || len(shown.Earlier) == 0 {
		b.Fatalf("the open study is compared with no earlier one: %v", err)
	}
	awaitIdle()
	return &Server{service: s, hospital: h}, finished, open
}

// awaitIdle waits for the clean-up that a node runs after each study at its start.
func awaitIdle() {
	for busy := true; busy; {
		start := processor.Time()
		time.Sleep(2 * time.Second)
		busy = processor.Time()-start > 200*time.Millisecond
	}
}

// leaveTraces writes a study's folders, its lines of the record, and its patients in the hospital's memory.
func leaveTraces(b *testing.B, place job.Place, p *proposal.Study) {
	j, err := job.New(b.Context(), place, p.Spec, "")
	require.NoError(b, err)
	require.NoError(b, j.Begin())
	used, err := memory.Open(j.Home)
	require.NoError(b, err)
	require.NoError(b, used.Keep(p.Hash.String(), []memory.Group{{Study: p.Name, Question: "Q", Patients: j.Patients.Patients}}))

	folder := results.Folder(j.Home, p.Name)
	require.NoError(b, os.MkdirAll(folder, 0o700))
	require.NoError(b, durable.WriteJSON(filepath.Join(folder, resultdir.AboutFile), resultdir.About{Name: p.Name, Study: p.ID.String()}))
	require.NoError(b, os.WriteFile(filepath.Join(node.StudyDir(j.Home, p.Hash), studyfiles.ResultFile), []byte("{}"), 0o600))

	events := []record.Event{{Kind: record.Asked}, {Kind: record.Began, Table: j.Table.Hash, Rows: j.Rows, RowsUsed: j.Used}}
	for round := range uint64(30) {
		sent := map[string]int64{"h2": 900, "h3": 900}
		events = append(events, record.Event{Kind: record.Round, Round: &round, Included: []string{"h1", "h2", "h3"}, Values: 9, Sent: sent})
	}

	audit, err := record.Open(j.Home)
	require.NoError(b, err)
	defer audit.Close()
	for _, e := range append(events, record.Event{Kind: record.Ended}) {
		e.Study = p.Name
		e.Hash = p.ID.String()
		require.NoError(b, audit.Append(e))
	}
}
