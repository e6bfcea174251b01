package node

import (
	"fmt"
	"net"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
)

// MonitorStart answers at the address of the metrics while a process has no hospital that listens: the federation is being
// founded, which takes days, or the home is being opened. The node is alive then, and not ready. Call stop before Listen, which
// takes over the address and reports it if another program has it. An empty address serves nothing.
func MonitorStart(address string) (stop func()) {
	if address == "" {
		return func() {}
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return func() {}
	}

	routes := metricsRoutes(prometheus.CollectorFunc(collectProcess))
	routes.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	routes.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "the node is starting, or waiting for the members to be confirmed", http.StatusServiceUnavailable)
	})

	server := newMonitorServer(routes)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(l) // returns after Close
	}()
	return func() {
		_ = server.Close()
		<-done
	}
}
