package remote

import (
	"io"
	"log"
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
			r := surveyUntilAnswered(t, &on)
			if err := r.couldNotAsk(); (err != nil) != c.refuses {
				t.Errorf("got the error %v for %+v", err, r.Survivors.Standings)
			}
		})
	}
}

// surveyUntilAnswered surveys a cluster of one member. On a busy machine, the member's answer can
// come too late, which says nothing about how an answer is judged. So the member is asked again.
func surveyUntilAnswered(t *testing.T, on *replica.Config) *Recovery {
	t.Helper()
	for range 20 {
		r, err := surveyMembers(t.Context(), on, &config.Config{Dir: on.Dir})
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(r.Survivors.Standings[0].Error, "no answer in time") {
			return r
		}
	}
	t.Fatal("the member never answered in time")
	return nil
}
