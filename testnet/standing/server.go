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

	"consilium/internal/base/durable"
	"consilium/internal/base/socket"
	"consilium/protocol/protocoltest"
	"consilium/testnet/input"
)

// The process that started a federation manages it. Other commands send it orders over a socket in the federation's folder.
const (
	socketFile  = "testnet.sock"
	membersFile = "testnet.json" // its hospitals
)

// Status describes a hospital. Its JSON is stored in the folder and sent over the socket. Home and Log begin with the federation's
// folder as it was named at the start, which may be a relative path.
type Status struct {
	Name    string `json:"name"`
	Home    string `json:"home"`
	Address string `json:"address"`
	Page    string `json:"page"`
	Log     string `json:"log"`
	State   string `json:"state"` // running, stopped, or its fault

	HomePath string `json:"home_path"` // Home as an absolute path
	LogPath  string `json:"log_path"`  // likewise
	PID      *int   `json:"pid"`       // of the node's process; nil if it has none, since kill takes 0 for the caller's whole group
}

// Standing returns the state of all hospitals, in their order.
func (f *Federation) Standing() (all []Status) {
	for _, r := range f.members {
		home, _ := filepath.Abs(r.Home) // it fails only without a working directory, and is then empty
		log, _ := filepath.Abs(r.Log())
		all = append(all, Status{
			Name:     r.Name,
			Home:     r.Home,
			Address:  r.Address,
			Page:     r.Page,
			Log:      r.Log(),
			State:    r.State(),
			HomePath: home,
			LogPath:  log,
			PID:      r.pid(),
		})
	}
	return all
}

// Keep writes the list of hospitals, for Reopen.
func (f *Federation) Keep() error {
	return durable.WritePrivateJSON(filepath.Join(f.Dir, membersFile), f.Standing())
}

// Reopen returns the federation that is already in a folder, or nil.
func Reopen(dir, program string) (*Federation, error) {
	text, err := durable.ReadFile(filepath.Join(dir, membersFile))
	if text == nil || err != nil {
		return nil, err
	}

	var all []Status
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, membersFile), err)
	}

	f := newFederation(dir, program)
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

// Listen opens the command socket. Commands queue until Serve answers them, so a hospital can be stopped as soon as it runs. Start
// the nodes first: their locks on the homes prove that no other process manages the folder.
func (f *Federation) Listen() (err error) {
	f.commands, err = socket.Listen(f.Dir, socketFile)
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
	defer os.Remove(filepath.Join(f.Dir, socketFile))

	all := http.NewServeMux()
	all.HandleFunc("GET /hospitals", func(w http.ResponseWriter, _ *http.Request) { f.reply(w, nil) })
	all.HandleFunc("POST /down", func(w http.ResponseWriter, _ *http.Request) {
		f.Close()
		f.reply(w, nil)
		time.AfterFunc(100*time.Millisecond, down) // when the answer is there
	})

	all.HandleFunc("POST /hospitals/{name}/{action}", func(w http.ResponseWriter, r *http.Request) {
		f.reply(w, f.execute(r.Context(), r.PathValue("name"), r.PathValue("action"), r.URL.Query().Get("kind")))
	})
	server := &http.Server{Handler: all, ReadHeaderTimeout: 5 * time.Second}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(f.commands); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// execute carries out an order of `testnet start`, `stop`, `strike` or `heal`. For a partition, name lists one side, with commas.
func (f *Federation) execute(ctx context.Context, name, action, kind string) error {
	if action == "strike" && kind == protocoltest.Partition {
		return f.Part(strings.Split(name, ","))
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
		return r.Strike(kind)
	case "heal":
		return r.Heal(ctx)
	}
	return nil
}

type reply struct {
	Error     string   `json:"error,omitempty"`
	Wrong     bool     `json:"wrong,omitempty"` // the order was wrong, not its execution
	Hospitals []Status `json:"hospitals"`
}

func (f *Federation) reply(w http.ResponseWriter, err error) {
	a := reply{Hospitals: f.Standing()}
	if err != nil {
		a.Error = err.Error()
		a.Wrong = errors.As(err, new(*input.Error))
	}
	_ = json.NewEncoder(w).Encode(a)
}

// ErrNotUp says that no federation runs in a folder.
var ErrNotUp = errors.New("no testnet runs")

// Send sends a command to the process that manages the federation in dir, and returns the state of all hospitals afterwards.
// action is "" for none, "down", or one of "start", "stop", "heal" and "strike" with a hospital's name. "strike" also takes a kind
// of fault, and several names separated by commas for a partition.
func Send(ctx context.Context, dir, action, name, kind string) ([]Status, error) {
	method := http.MethodPost
	path := "/hospitals/" + url.PathEscape(name) + "/" + action + "?kind=" + url.QueryEscape(kind)
	switch action {
	case "":
		method = http.MethodGet
		path = "/hospitals"
	case "down":
		path = "/down"
	}

	r, err := http.NewRequestWithContext(ctx, method, "http://testnet"+path, nil)
	if err != nil {
		return nil, err
	}

	client := socket.Client(dir, socketFile)
	response, err := client.Do(r)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("%w in %s: start one with `hospital-node testnet up`, or name its folder with --dir", ErrNotUp, dir)
	}
	defer response.Body.Close()

	var a reply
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
