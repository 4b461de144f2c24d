package remote

import (
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"exchange/consensus/replica"
	"exchange/internal/config"
)

func TestRecoveryKnowsARefusalWhateverItsWords(t *testing.T) {
	for name, c := range map[string]struct {
		status          int
		text            string
		secure, refuses bool
	}{
		"no right":             {status: http.StatusForbidden, text: "no", refuses: true},
		"no login":             {status: http.StatusUnauthorized, text: "no", refuses: true},
		"unknown authority":    {status: http.StatusOK, secure: true, refuses: true},
		"proxy of a dead host": {status: http.StatusBadGateway, text: "tls: the port admin is down"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				http.Error(w, c.text, c.status)
			}))
			server.Config.ErrorLog = log.New(io.Discard, "", 0)
			if c.secure {
				server.StartTLS()
			} else {
				server.Start()
			}
			defer server.Close()
			on := replica.Config{ID: 1, Dir: t.TempDir(), Members: []replica.Member{{ID: 1, State: server.URL}}}
			r, err := surveyMembers(t.Context(), &on, &config.Config{Dir: on.Dir})
			if err != nil {
				t.Fatal(err)
			}
			// On a busy host the answer may come too late, and the survey must then say so.
			refuses := c.refuses && !r.Member(1).Late
			if err := r.couldNotAsk(); (err != nil) != refuses {
				t.Errorf("got the error %v for %+v", err, r.Survivors.Standings)
			}
		})
	}
}

// The kernel accepts connections for a slow or stopped process, but no answer comes.
func TestNobodyIsToldToStartALateReplica(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	on := replica.Config{ID: 1, Dir: t.TempDir(), Members: []replica.Member{{ID: 1, State: l.Addr().String()}}}
	r, err := surveyMembers(t.Context(), &on, &config.Config{Dir: on.Dir})
	if err != nil || !r.Member(1).Late {
		t.Fatalf("got %+v, %v", r.Members, err)
	}
	if _, err := r.ContinueFrom(t.Context(), 1); err == nil || strings.Contains(err.Error(), "start it") {
		t.Errorf("--continue-from: %v", err)
	}
}
