package demo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"exchange/internal/cluster"

	"github.com/valyala/fasthttp"
)

// The routes for tests. Both answer when the market is ready, with the content of cluster.json.
const (
	readyRoute = "ready"
	resetRoute = "reset"
)

// control serves programs on this host. A web page cannot use the routes: a browser names the page
// in the header Origin when it sends a POST, and does not let it read the answer to a GET.
func (d *Demo) control(c *fasthttp.RequestCtx, route string) {
	var err error
	switch method := methodOf(route); {
	case len(c.Request.Header.Peek("Origin")) > 0:
		fail(c, fasthttp.StatusForbidden, errors.New("this route is for programs, not for web pages"))
		return
	case string(c.Method()) != method:
		fail(c, fasthttp.StatusMethodNotAllowed, fmt.Errorf("use %s /demo/%s", method, route))
		c.Response.Header.Set(fasthttp.HeaderAllow, method)
		return
	case route == resetRoute:
		err = d.reset()
	default:
		err = d.awaitReady()
	}
	if err != nil {
		fail(c, fasthttp.StatusServiceUnavailable, err)
		return
	}
	give(c, d.Cluster().Describe(), nil)
}

func methodOf(route string) string {
	if route == resetRoute {
		return http.MethodPost
	}
	return http.MethodGet
}

// awaitReady waits for the end of a reset, and of a change of leader.
func (d *Demo) awaitReady() error {
	ctx, cancel := context.WithTimeout(d.ctx, changePatience)
	defer cancel()
	for {
		d.life.Lock()
		stopped, c := d.round == nil, d.Cluster()
		d.life.Unlock()
		if stopped {
			return errStopped
		}
		s := c.Client().Look(c.HTTP(), false)
		if s.Leader != 0 && s.AllServe() && c.Describe().Leader == s.Leader {
			return nil
		}
		select {
		case <-time.After(controlPause):
		case <-ctx.Done():
			return fmt.Errorf("the market has had no leader for %v; see `exchange status`", changePatience)
		}
	}
}

const controlPause = 10 * time.Millisecond

// startTimeout is how long Wait expects another demo in the place of one that has ended. A script
// may have started that demo a moment ago.
const startTimeout = 3 * time.Second

// Wait returns the description of the demo in a directory when its market is ready. The demo need
// not have started yet, but Wait returns an error if it fails or ends. dir "" is the newest demo
// without a directory of its own.
func Wait(ctx context.Context, dir string) (*cluster.File, error) {
	end := endWatch{dir: dir}
	for last := error(nil); ; time.Sleep(controlPause) {
		found, err := cluster.Find(dir)
		if err == nil {
			_, err = cluster.ReadRunning(found)
		}
		if ended := end.look(err, time.Now()); ended != nil {
			return nil, ended
		}
		var f *cluster.File
		if err == nil {
			f, err = ask(ctx, found, readyRoute)
		}
		if err == nil || errors.Is(err, errNoDemo) {
			return f, err
		}
		if ctx.Err() == nil || last == nil {
			last = err
		}
		if ctx.Err() != nil {
			return nil, cmp.Or(cluster.EndNote(dir), last)
		}
	}
}

// endWatch tells a demo that has ended from one that has not started yet.
type endWatch struct {
	dir string
	// ran: the demo was seen running. noteIsNew: a look has found no note, so a note that is there
	// now is that of the awaited demo.
	ran, noteIsNew bool
	// since is when the demo was first found ended; zero: it is not.
	since time.Time
}

// look returns why the wait is in vain; nil: it is not. notRunning is nil if the demo runs.
func (w *endWatch) look(notRunning error, now time.Time) error {
	if notRunning == nil {
		w.ran, w.noteIsNew, w.since = true, true, time.Time{}
		return nil
	}
	note := cluster.EndNote(w.dir)
	if note != nil && w.noteIsNew {
		return note
	}
	w.noteIsNew = note == nil
	switch {
	case note == nil && !w.ran && !errors.Is(notRunning, cluster.ErrEnded):
		w.since = time.Time{}
	case w.since.IsZero():
		w.since = now
	case now.Sub(w.since) > startTimeout:
		return cmp.Or(note, errors.New("the demo has ended; see its output"))
	}
	return nil
}

// Reset begins the market of the demo in a directory anew, and returns when it is ready.
func Reset(ctx context.Context, dir string) (*cluster.File, error) { return ask(ctx, dir, resetRoute) }

var errNoDemo = errors.New("it is not a demo of this version of the program, but a drill, a benchmark or an older demo")

func ask(ctx context.Context, dir, route string) (*cluster.File, error) {
	f, err := cluster.ReadRunning(dir)
	if err != nil {
		return nil, err
	}
	if f.Page == "" {
		return nil, fmt.Errorf("the cluster in %s: %w", dir, errNoDemo)
	}
	request, err := http.NewRequestWithContext(ctx, methodOf(route), f.Page+"demo/"+route, nil)
	if err != nil {
		return nil, err
	}
	direct := http.Client{Transport: &http.Transport{DisableKeepAlives: true}} // never through a proxy
	response, err := direct.Do(request)
	if err != nil {
		return nil, fmt.Errorf("the demo in %s does not answer: %w; see its output", dir, err)
	}
	defer response.Body.Close()
	var answer struct {
		cluster.File
		Message string `json:"message"`
	}
	if err = json.NewDecoder(response.Body).Decode(&answer); err == nil && response.StatusCode != http.StatusOK {
		err = errors.New(answer.Message)
	}
	return &answer.File, err
}
