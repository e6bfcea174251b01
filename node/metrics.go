package node

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/metrics"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"consilium/internal/base/clock"
	"consilium/internal/base/processor"
	"consilium/node/backup"
	"consilium/node/health"
	"consilium/protocol"
)

const (
	stuckAfter    = 30 * time.Second // silence after which the node counts as stuck; a status is due every second
	scrapeTimeout = 10 * time.Second

	metricsRetry = 30 * time.Second
)

// monitor holds what the metrics need beyond the status. It contains no secrets and no counts of rows.
type monitor struct {
	sent      sentBytes
	heartbeat atomic.Pointer[time.Time]    // time of the last status; nil before the first
	paused    atomic.Pointer[health.Pause] // of the running study, in that status

	mu      sync.Mutex
	round   uint64
	since   time.Time            // when the round began, as the status showed it
	waiting map[string]time.Time // the missing hospitals, and since when each is missing
}

// observe updates the heartbeat, and the start times of the current round and of each wait, from a new status.
func (m *monitor) observe(s Status) {
	now := time.Now()
	m.heartbeat.Store(&now)
	if s.Health == nil { // then a pause is that of a key ceremony
		s.Paused = nil
	}
	m.paused.Store(s.Paused)

	m.mu.Lock()
	defer m.mu.Unlock()
	if s.Round != m.round || m.since.IsZero() {
		m.round = s.Round
		m.since = now
	}

	waiting := map[string]time.Time{}
	for _, name := range s.Waiting {
		if since, ok := m.waiting[name]; ok {
			waiting[name] = since
		} else {
			waiting[name] = now
		}
	}
	m.waiting = waiting
}

// sentBytes is a libp2p bandwidth reporter that counts the bytes sent to each peer. The embedded Reporter is nil: the host calls
// only the four methods below.
type sentBytes struct {
	metrics.Reporter
	to sync.Map // peer.ID to *atomic.Int64
}

// LogSentMessage does nothing, because it does not know the receiver.
func (*sentBytes) LogSentMessage(int64) {}

// LogRecvMessage does nothing.
func (*sentBytes) LogRecvMessage(int64) {}

// LogRecvMessageStream does nothing.
func (*sentBytes) LogRecvMessageStream(int64, libp2p.ID, peer.ID) {}

// LogSentMessageStream counts the bytes of one write to a stream.
func (b *sentBytes) LogSentMessageStream(n int64, _ libp2p.ID, to peer.ID) {
	count, known := b.to.Load(to)
	if !known {
		count, _ = b.to.LoadOrStore(to, &atomic.Int64{})
	}
	count.(*atomic.Int64).Add(n)
}

func (b *sentBytes) read(to peer.ID) int64 {
	if count, known := b.to.Load(to); known {
		return count.(*atomic.Int64).Load()
	}
	return 0
}

// SentTo returns how many bytes this node has sent to a hospital, counted before encryption.
func (h *Hospital) SentTo(party protocol.Party) int64 { return h.monitor.sent.read(h.PeerID(party)) }

var (
	upMetric      = prometheus.NewDesc("consilium_up", "1 while the hospital is connected.", []string{"hospital"}, nil)
	studiesMetric = prometheus.NewDesc("consilium_studies",
		"Studies by state: asked, waiting to start, running, finished, or over before their end.", []string{"state"}, nil)
	roundMetric   = prometheus.NewDesc("consilium_round", "Round of the protocol.", nil, nil)
	secondsMetric = prometheus.NewDesc("consilium_round_seconds", "How long this round has taken so far; 0 when no study runs.", nil, nil)
	waitingMetric = prometheus.NewDesc("consilium_waiting_seconds", "How long the hospital has been waited for; 0 when it is not.",
		[]string{"hospital"}, nil)
	waitedMetric = prometheus.NewDesc("consilium_study_waited_seconds",
		"How long the finished rounds of the running study have waited for the hospital, in all.", []string{"hospital"}, nil)
	sentMetric = prometheus.NewDesc("consilium_sent_bytes_total", "Bytes sent to the hospital, encryption not counted.",
		[]string{"to"}, nil)
	refusedMetric = prometheus.NewDesc("consilium_refused_total", "Invalid messages from the hospital that this node has refused.",
		[]string{"from"}, nil)
	pausedMetric = prometheus.NewDesc("consilium_paused", "1 while too few hospitals can compute the running study or key ceremony.",
		nil, nil)
	stalledMetric = prometheus.NewDesc("consilium_stalled_seconds",
		"How long a stalled study has made no progress here, or this hospital's updates have been failing; otherwise 0.", nil, nil)
	lastSumMetric = prometheus.NewDesc("consilium_last_sum_timestamp_seconds", "Unix time of the running study's last sum; 0 without one.",
		nil, nil)
	awaitedMetric = prometheus.NewDesc("consilium_awaited", "1 for each hospital that the study waits for, with the reason.",
		[]string{"hospital", "reason"}, nil)
	failureMetric       = prometheus.NewDesc("consilium_local_failure", "1 while an error at this hospital keeps it out of the study.", nil, nil)
	trainingRoundMetric = prometheus.NewDesc("consilium_training_round", "Round of the training, as the page counts it; 0 without one.",
		nil, nil)
	undecidedMetric = prometheus.NewDesc("consilium_studies_undecided", "Studies that wait for this hospital's decision.", nil, nil)
	failingMetric   = prometheus.NewDesc("consilium_program_failures",
		"Successive rounds in which the running study's program gave no answer at this hospital; 0 while it answers.", nil, nil)
	versionMetric = prometheus.NewDesc("consilium_member_info", "1 for the version of a connected hospital.",
		[]string{"hospital", "version"}, nil)
	backupMetric = prometheus.NewDesc("consilium_last_backup_timestamp_seconds", "Unix time of the last backup; 0 if there is none.",
		nil, nil)
	freeBytesMetric = prometheus.NewDesc("consilium_disk_free_bytes",
		"Space that is available on the disk of the home; 0 for a minute after a write has failed for lack of room, as under a quota.", nil, nil)
	freeInodesMetric = prometheus.NewDesc("consilium_disk_free_inodes",
		"How many more files the disk of the home takes; absent if it has no such limit.", nil, nil)
	buildMetric = prometheus.NewDesc("consilium_build_info", "1 for the version of this node.", []string{"version"}, nil)
	startMetric = prometheus.NewDesc("consilium_start_timestamp_seconds", "Unix time at which this process started.", nil, nil)
)

var processStart = time.Now()

// collectProcess emits the metrics of the process, which exist before a hospital is open.
func collectProcess(all chan<- prometheus.Metric) {
	all <- prometheus.MustNewConstMetric(buildMetric, prometheus.GaugeValue, 1, Version)
	all <- prometheus.MustNewConstMetric(startMetric, prometheus.GaugeValue, float64(processStart.Unix()))
}

// metricsRoutes returns a mux that serves the collectors at GET /metrics.
func metricsRoutes(collectors ...prometheus.Collector) *http.ServeMux {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors...)

	routes := http.NewServeMux()
	routes.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4, Timeout: scrapeTimeout}))
	return routes
}

func newMonitorServer(routes http.Handler) *http.Server {
	return &http.Server{
		Handler:        routes,
		ReadTimeout:    5 * time.Second,
		WriteTimeout:   2 * scrapeTimeout,
		IdleTimeout:    time.Minute,
		MaxHeaderBytes: 8 << 10,
	}
}

// collector derives the metrics from the status at each scrape.
type collector struct{ hospital *Hospital }

// Describe implements prometheus.Collector.
func (collector) Describe(all chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{upMetric, studiesMetric, roundMetric, secondsMetric, waitingMetric, sentMetric, refusedMetric,
		pausedMetric, trainingRoundMetric, undecidedMetric, failingMetric, versionMetric, backupMetric, waitedMetric,
		stalledMetric, lastSumMetric, awaitedMetric, failureMetric, freeBytesMetric, freeInodesMetric} {
		all <- d
	}
}

// Collect implements prometheus.Collector.
func (c collector) Collect(all chan<- prometheus.Metric) {
	h := c.hospital
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		all <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}

	s := h.Status()

	// A node that runs a single study has no counts of studies, so that study is the only one counted.
	state := s.state()
	counts := s.Studies
	if counts == nil {
		counts = map[string]int{state: 1}
	}
	for _, each := range []string{"asked", "waiting", "running", "finished", "over"} {
		gauge(studiesMetric, float64(counts[each]), each)
	}

	gauge(pausedMetric, indicator(s.Paused != nil))
	gauge(trainingRoundMetric, float64(s.TrainingRound))
	gauge(undecidedMetric, float64(len(s.Undecided)))
	gauge(failingMetric, float64(s.Failing))

	report := cmp.Or(s.Health, &health.Report{})
	stalled := 0.0
	for _, since := range []time.Time{report.NoUpdateSince, report.StalledSince} {
		if !since.IsZero() {
			stalled = max(stalled, time.Since(since).Seconds())
		}
	}
	gauge(stalledMetric, stalled)
	gauge(lastSumMetric, float64(max(0, report.LastSum.Unix())))
	gauge(failureMetric, indicator(slices.Contains(report.Failing, s.Name) || !report.NoUpdateSince.IsZero()))
	for name, reason := range report.Awaited {
		gauge(awaitedMetric, 1, name, string(reason))
	}

	if space, err := usableSpace(h.Home); err == nil {
		gauge(freeBytesMetric, float64(space.Bytes))
		if space.CountsInodes {
			gauge(freeInodesMetric, float64(space.Inodes))
		}
	}

	// Without a backup the time is zero, whose Unix time is negative.
	gauge(backupMetric, float64(max(0, backup.Latest(h.Home).Unix())))
	for name, version := range s.Versions {
		gauge(versionMetric, 1, name, version)
	}

	m := &h.monitor
	m.mu.Lock()
	defer m.mu.Unlock()
	gauge(roundMetric, float64(s.Round))
	seconds := 0.0
	// The monitor is as old as the last tick of statusLoop, and s is fresh. So its times count only where s still agrees with it.
	if state == "running" && s.Round == m.round {
		seconds = time.Since(m.since).Seconds()
	}
	gauge(secondsMetric, seconds)

	refused := h.Refusals()
	for _, party := range h.Others() {
		name := h.Name(party)
		waited := 0.0
		if since, waiting := m.waiting[name]; waiting && slices.Contains(s.Waiting, name) {
			waited = time.Since(since).Seconds()
		}
		gauge(upMetric, indicator(h.IsConnected(party)), name)
		gauge(waitingMetric, waited, name)
		if s.Waited != nil {
			gauge(waitedMetric, s.Waited.For[name], name)
		}
		all <- prometheus.MustNewConstMetric(sentMetric, prometheus.CounterValue, float64(h.SentTo(party)), name)
		all <- prometheus.MustNewConstMetric(refusedMetric, prometheus.CounterValue, float64(refused[name]), name)
	}
}

func indicator(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// state returns the label of the current study in studiesMetric, or "" if there is no study.
func (s *Status) state() string {
	switch {
	case s.Study == "":
		return ""
	case s.Ended != "":
		return "over"
	case s.Finished:
		return "finished"
	}
	return "running"
}

// Monitor serves GET /metrics for Prometheus, GET /healthz and GET /readyz. The liveness probe /healthz fails only if the node
// itself is stuck, since a restart would not bring missing hospitals back. The readiness probe /readyz fails while no quorum is
// connected, and while the running study, which may need more hospitals, is paused.
func (h *Hospital) Monitor() http.Handler {
	all := metricsRoutes(collector{h}, prometheus.CollectorFunc(collectProcess))

	all.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		here := 1 + len(h.Connected())
		quorum := h.Roster.Thresholds().Quorum()
		if here < quorum {
			http.Error(w, fmt.Sprintf("%d of %d hospitals are connected, and a quorum is %d", here, h.Parties(), quorum),
				http.StatusServiceUnavailable)
			return
		}
		if paused := h.monitor.paused.Load(); paused != nil {
			http.Error(w, paused.String(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})

	all.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		if beat := h.monitor.heartbeat.Load(); beat != nil && time.Since(*beat) >= stuckAfter {
			http.Error(w, fmt.Sprintf("the node is stuck: no status for %.0f s", time.Since(*beat).Seconds()),
				http.StatusServiceUnavailable)
			return
		}
		if stuck := h.stuckLoops(time.Now(), processor.Time()); stuck != "" {
			http.Error(w, "the node is stuck: "+stuck, http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})

	return all
}

// serveMonitor serves Monitor at an address until the hospital is closed. If the address is in use, studies run without metrics,
// and serveMonitor retries.
func (h *Hospital) serveMonitor(address string) {
	server := newMonitorServer(h.Monitor())
	h.Go(func() { <-h.ctx.Done(); _ = server.Close() })

	listen := func() (net.Listener, error) {
		l, err := net.Listen("tcp", address)
		if err != nil {
			health.SetWarning(h.Home, "metrics", NoMetrics(address, err))
		}
		return l, err
	}
	withdraw := func() { health.SetWarning(h.Home, "metrics", "") }

	l, err := listen()
	h.Go(func() {
		defer withdraw()
		for err != nil {
			if !clock.Sleep(h.ctx, metricsRetry) {
				return
			}
			l, err = listen()
		}

		withdraw()
		_ = server.Serve(l) // returns after Close
	})
}
