package standing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"consilium/internal/durable"
	"consilium/internal/socket"
	"consilium/protocol/protocoltest"
	"consilium/testnet/internal/input"
)

// The process that started a federation manages it. Other commands send it orders over a socket in the federation's folder.
const (
	upSocket = "testnet.sock"
	upFile   = "testnet.json" // its hospitals
)

// Status describes the state of a hospital.
type Status struct {
	Name    string `json:"name"`
	Home    string `json:"home"`
	Address string `json:"address"`
	Page    string `json:"page"`
	Log     string `json:"log"`
	State   string `json:"state"` // running, stopped, or its fault
}

// Status returns that of all hospitals, in their order.
func (f *Federation) Status() (all []Status) {
	for _, r := range f.members {
		all = append(all, Status{
			Name:    r.Name,
			Home:    r.Home,
			Address: r.Address,
			Page:    r.Page,
			Log:     r.Log(),
			State:   r.State(),
		})
	}
	return all
}

// Save writes down which hospitals there are, for Reopen.
func (f *Federation) Save() error {
	text, err := json.MarshalIndent(f.Status(), "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(f.Dir, upFile), append(text, '\n'), 0o600)
}

// Reopen returns the federation that is already in a folder, or nil.
func Reopen(dir, program string) (*Federation, error) {
	text, err := durable.ReadFile(filepath.Join(dir, upFile))
	if text == nil || err != nil {
		return nil, err
	}
	var all []Status
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, upFile), err)
	}
	f := &Federation{Dir: dir, program: program}
	for _, s := range all {
		f.members = append(f.members, &Resident{
			Name:       s.Name,
			Home:       filepath.Join(dir, s.Name),
			Address:    s.Address,
			Page:       s.Page,
			federation: f,
		})
	}
	return f, nil
}

// Listen accepts commands, which wait until Serve answers them. So a hospital can be stopped as soon as its node runs. The nodes
// have to run already: only then does no other process manage the same folder.
func (f *Federation) Listen() (err error) {
	f.commands, err = socket.Listen(f.Dir, upSocket)
	return err
}

// Serve answers commands until one of them, or the context, ends the federation.
func (f *Federation) Serve(ctx context.Context) error {
	ctx, down := context.WithCancel(ctx)
	defer down()
	if f.commands == nil {
		if err := f.Listen(); err != nil {
			return err
		}
	}
	defer os.Remove(filepath.Join(f.Dir, upSocket))
	all := http.NewServeMux()
	all.HandleFunc("GET /hospitals", func(w http.ResponseWriter, _ *http.Request) { f.reply(w, nil) })
	all.HandleFunc("POST /down", func(w http.ResponseWriter, _ *http.Request) {
		f.Close()
		f.reply(w, nil)
		time.AfterFunc(100*time.Millisecond, down) // when the answer is there
	})
	all.HandleFunc("POST /hospitals/{name}/{action}", func(w http.ResponseWriter, r *http.Request) {
		f.reply(w, f.act(r.Context(), r.PathValue("name"), r.PathValue("action"), r.URL.Query().Get("kind")))
	})
	server := &http.Server{Handler: all, ReadHeaderTimeout: 5 * time.Second}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(f.commands); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func (f *Federation) act(ctx context.Context, name, action, kind string) error {
	if action == "strike" && kind == protocoltest.Partition {
		return f.Partition(strings.Split(name, ","))
	}
	r, err := f.Find(name)
	if err != nil {
		return err
	}
	switch action {
	case "start":
		return r.Start(ctx)
	case "stop":
		r.Stop()
	case "strike":
		return r.InjectFault(kind)
	case "heal":
		return r.Heal(ctx)
	}
	return nil
}

type upAnswer struct {
	Error     string   `json:"error,omitempty"`
	Wrong     bool     `json:"wrong,omitempty"` // the order was wrong, not its execution
	Hospitals []Status `json:"hospitals"`
}

func (f *Federation) reply(w http.ResponseWriter, err error) {
	a := upAnswer{Hospitals: f.Status()}
	if err != nil {
		a.Error, a.Wrong = err.Error(), errors.As(err, new(*input.Error))
	}
	_ = json.NewEncoder(w).Encode(a)
}

// ErrNotUp says that no federation runs in a folder.
var ErrNotUp = errors.New("no testnet runs")

// Send sends an order to the process that manages a federation. action is "" for none, "down", or start, stop, heal or strike
// with a hospital's name. strike also needs a kind of fault, and a partition has several names. It returns the state of all
// hospitals afterwards.
func Send(ctx context.Context, dir, action, name, kind string) ([]Status, error) {
	method, path := http.MethodPost, "/hospitals/"+url.PathEscape(name)+"/"+action+"?kind="+url.QueryEscape(kind)
	switch action {
	case "":
		method, path = http.MethodGet, "/hospitals"
	case "down":
		path = "/down"
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://testnet"+path, nil)
	if err != nil {
		return nil, err
	}
	client := socket.Client(dir, upSocket)
	response, err := client.Do(r)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("%w in %s: start one with `hospital-node testnet up`, or name its folder with --dir", ErrNotUp, dir)
	}
	defer response.Body.Close()
	var a upAnswer
	if err := json.NewDecoder(response.Body).Decode(&a); err != nil {
		return nil, err
	}
	switch {
	case a.Wrong:
		return a.Hospitals, &input.Error{Cause: errors.New(a.Error)}
	case a.Error != "":
		return a.Hospitals, errors.New(a.Error)
	}
	return a.Hospitals, nil
}
