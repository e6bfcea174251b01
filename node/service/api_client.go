package service

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"consilium/internal/base/socket"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/invitation"
	"consilium/node/ipc"
	"consilium/node/roster/removal"
)

// Client calls the API of a home's running node over its Unix socket.
type Client struct {
	home string
	http http.Client
}

// ErrNotRunning reports that no node runs on a home.
var ErrNotRunning = errors.New("the node is not running")

var errOtherRelease = errors.New("the running node is of another release than this command: restart the node, and repeat the command")

// NewClient returns a client for the node of a home.
func NewClient(home string) *Client {
	return &Client{home, socket.Client(home, SocketFile)}
}

// List calls Service.List.
func (c *Client) List(ctx context.Context) (all []Listed, err error) {
	err = c.do(ctx, http.MethodGet, "/studies", nil, &all)
	return all, err
}

// Look calls Service.Look.
func (c *Client) Look(ctx context.Context, name string) (listed *Listed, err error) {
	err = c.do(ctx, http.MethodGet, "/studies/"+url.PathEscape(name)+"/now", nil, &listed)
	return listed, err
}

// Show calls Service.Show.
func (c *Client) Show(ctx context.Context, name, since string) (shown *Shown, err error) {
	err = c.do(ctx, http.MethodGet, "/studies/"+url.PathEscape(name)+"?since="+url.QueryEscape(since), nil, &shown)
	return shown, err
}

// Files calls Service.Files.
func (c *Client) Files(ctx context.Context, name string) (files map[string][]byte, err error) {
	err = c.do(ctx, http.MethodGet, "/studies/"+url.PathEscape(name)+"/files", nil, &files)
	return files, err
}

// Results calls Service.Results.
func (c *Client) Results(ctx context.Context, name string, view ResultsView) (results *Results, err error) {
	query := url.Values{}
	for key, isSet := range map[string]bool{"exact": view.IsExact, "local": view.IsLocal, "verbose": view.IsVerbose, "compared": view.HasFigures} {
		if isSet {
			query.Set(key, "")
		}
	}
	err = c.do(ctx, http.MethodGet, "/studies/"+url.PathEscape(name)+"/results?"+query.Encode(), nil, &results)
	return results, err
}

// Dictionary calls Service.Dictionary.
func (c *Client) Dictionary(ctx context.Context) (text []byte, err error) {
	err = c.do(ctx, http.MethodGet, "/dictionary", nil, &text)
	return text, err
}

// Propose calls Service.Propose. It refuses a node of another release, which would write other defaults, and might not recognise a
// repeated request.
func (c *Client) Propose(ctx context.Context, w Wanted) (shown *Shown, err error) {
	var version string
	if err := c.do(ctx, http.MethodGet, "/version", nil, &version); err != nil {
		return nil, err
	}
	if version != node.Version {
		return nil, errOtherRelease
	}

	err = c.do(ctx, http.MethodPost, "/studies", w, &shown)
	return shown, err
}

// Answer calls Service.Answer.
func (c *Client) Answer(ctx context.Context, name string, reply Reply) (listed *Listed, err error) {
	err = c.do(ctx, http.MethodPost, "/studies/"+url.PathEscape(name)+"/answer", reply, &listed)
	return listed, err
}

// Do posts to a route that Options.Routes has added, and decodes the reply into result.
func (c *Client) Do(ctx context.Context, path string, body, result any) error {
	return c.do(ctx, http.MethodPost, path, body, result)
}

// clientTimeout limits a request. It is generous because the node may have to read a large table several times.
var clientTimeout = 2 * time.Minute

// SilentError reports that a node has accepted a request and not answered in time.
type SilentError struct{ home string }

func (e *SilentError) Error() string {
	return fmt.Sprintf("the program on %s is running and does not answer. Wait a minute, then restart it. It resumes "+
		"where it left off", e.home)
}

func (e *SilentError) Unwrap() error { return context.DeadlineExceeded }

// do sends a request and decodes the JSON reply into result. A body of type []byte or io.Reader is sent as it is, and any other as
// JSON. If the socket cannot be reached, the error diagnoses the state of the home.
func (c *Client) do(ctx context.Context, method, path string, body, result any) error {
	limited, cancel := context.WithTimeout(ctx, clientTimeout)
	defer cancel()

	data, raw := body.([]byte)
	content, streamed := body.(io.Reader)
	if !raw && !streamed {
		var err error
		if data, err = json.Marshal(body); err != nil {
			return err
		}
	}

	r, err := http.NewRequestWithContext(limited, method, "http://node"+path, bytes.NewReader(data))
	if err != nil {
		return err
	}
	if streamed {
		r.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(content), nil }
	}

	response, err := c.send(r)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil && limited.Err() != nil {
		return &SilentError{c.home}
	}

	// Without a roster the home serves no socket, so a failure to connect then has another cause than a stopped node.
	if _, missing := os.Stat(filepath.Join(c.home, node.RosterFile)); err != nil && errors.Is(missing, fs.ErrNotExist) {
		if _, err := node.ReadSettings(c.home); err != nil { // probably a mistyped --home
			return err
		}

		next := "`hospital-node status --home %s` says who has to join or to confirm"
		if _, err := node.ReadStatus(c.home); err != nil && !invitation.Begun(c.home) {
			next = "found a federation, or join one with `hospital-node join INVITATION --home %s`, and let the node run"
		}
		return &node.NotAdmittedError{Why: fmt.Sprintf("no roster is in force on %s yet: "+next, c.home, words.Shell(c.home))}
	}
	if isHangUp(err) && c.willAnswer() {
		return fmt.Errorf("the node on %s closed the connection before it answered, as it does at a change of members: "+
			"repeat the command", c.home)
	}
	if err != nil {
		if notice := removal.Notice(c.home); notice != "" {
			return fmt.Errorf("%w on %s: %s", ErrNotRunning, c.home, notice)
		}
		return fmt.Errorf("%w on %s: start it with `hospital-node run --home %s`", ErrNotRunning, c.home, words.Shell(c.home))
	}
	defer response.Body.Close()

	if response.StatusCode == http.StatusNotFound {
		return errOtherRelease
	}
	if response.StatusCode != http.StatusOK {
		var f errorBody
		if err := json.NewDecoder(response.Body).Decode(&f); err != nil || f.Error == "" {
			return fmt.Errorf("the node answers %s", response.Status)
		}
		return f.asError()
	}
	return json.NewDecoder(response.Body).Decode(result)
}

// redialInterval is the pause between two attempts to reach a node that is opening its home.
const redialInterval = 50 * time.Millisecond

// send sends a request with the body from r.GetBody. It waits for a node that is starting, or reopening its home after a change of
// members. A request that may have changed something is never repeated.
func (c *Client) send(r *http.Request) (_ *http.Response, err error) {
	for {
		attempt := r.Clone(r.Context())
		if attempt.Body, err = r.GetBody(); err != nil {
			return nil, err
		}

		response, err := c.http.Do(attempt)
		mayRepeat := isDialError(err) || r.Method == http.MethodGet && isHangUp(err)
		if !mayRepeat || r.Context().Err() != nil || !c.willAnswer() {
			return response, err
		}
		time.Sleep(redialInterval)
	}
}

// willAnswer reports whether a node serves the home and has a roster. Without one, it may wait for the other members for days.
func (c *Client) willAnswer() bool {
	_, err := os.Stat(filepath.Join(c.home, node.RosterFile))
	return err == nil && ipc.IsServing(c.home)
}

// isDialError reports whether a request has failed because nothing listens on the socket.
func isDialError(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED)
}

// isHangUp reports whether a request has failed because the node closed the connection.
func isHangUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}
