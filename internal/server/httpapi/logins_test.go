package httpapi

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/membership"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"

	"github.com/rs/zerolog"
)

// alone is the loop of a replica that reaches no majority.
type alone struct{ inMajority }

func (alone) Status() replica.Status { return replica.Status{State: true} }

// The operator may have been removed at a majority that this replica does not hear from.
func TestAnUnconfirmedOperatorGetsOnlyTheStatus(t *testing.T) {
	refused := []string{"GET " + replicaapi.MembersPath + "?continue=1", "GET " + replicaapi.MembersPath + "?list"}
	for _, path := range []string{replicaapi.StatePath, replicaapi.StoresPath, replicaapi.EntriesPath,
		replicaapi.RecordsPath, replicaapi.ArchivePath, replicaapi.IDsPath, replicaapi.LogPath, replicaapi.BooksPath,
		membership.SettingsPath} {
		refused = append(refused, "GET "+path)
	}
	for _, o := range admin.Operations {
		refused = append(refused, "GET "+o.Path(), "POST "+o.Path()+"?dry_run=true")
	}
	for name, become := range map[string]func(*Replica){
		"starting":           func(r *Replica) { r.Status = func() *replicaapi.Status { return nil } },
		"without a majority": func(r *Replica) { r.loop = alone{} },
		"a deposed leader": func(r *Replica) {
			r.ReadIndex = func(leader.Login, time.Duration) *replicaapi.ReadIndex { return nil }
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			h, served := backOffice()
			become(h.r)
			for _, request := range refused {
				method, target, _ := strings.Cut(request, " ")
				c := asked(method, target, "127.0.0.1", "127.0.0.1", "admin:right")
				h.adminHandler(c)
				if a := &c.Response; a.StatusCode() != 503 || string(a.Body()) != errUnconfirmed.Error() || *served != nil {
					t.Fatalf("%s: %s gets %d %s", name, request, a.StatusCode(), a.Body())
				}
			}
			for _, path := range []string{replicaapi.StatusPath, "/metrics", "/operator/overview"} {
				c := asked("GET", path, "127.0.0.1", "127.0.0.1", "admin:right")
				if _, err := h.operator(c); err != nil || h.admitLogin(c) != nil {
					t.Errorf("%s: %s is refused: %v", name, path, err)
				}
			}
			withToken := asked("GET", "/v1/balances", "localhost", "127.0.0.1")
			h.handle(withToken)
			if a := &withToken.Response; a.StatusCode() != 200 || len(a.Header.Peek(replicaapi.StaleHeader)) == 0 {
				t.Errorf("%s: a command on the host gets %d %s", name, a.StatusCode(), a.Body())
			}
		})
	}
}

func TestAnOperatorSetsAsideInNoOtherName(t *testing.T) {
	const order = replicaapi.MembersPath + "?entry=7&operator=bob&operator=eve&set_aside"
	c := asked("GET", order, "127.0.0.1", "127.0.0.1")
	if got := requestWithOperator(c); got != order {
		t.Errorf("a command on the host asks %s", got)
	}
	c.SetUserValue(loginKey, leader.Login{Name: "ann", Credentials: 1})
	if got := requestWithOperator(c); got != replicaapi.MembersPath+"?entry=7&operator=ann&set_aside=" {
		t.Errorf("ann asks %s", got)
	}
}

func TestTheLogHasNoTextOfARequest(t *testing.T) {
	const secret = "Tr0ub4dor"
	var log bytes.Buffer
	h, _ := backOffice()
	h.r.Log = zerolog.New(&log)
	h.r.Operators.Admit(nil, []config.Operator{{Name: "ann", PasswordHash: logon.HashPassword("right", logon.PassingHashCost)}})
	for target, login := range map[string]string{"/v1/key/remove?key=" + secret: "ann:right", "/v1/key/remove?" + secret: "ann:right",
		"/v1/key/remove/" + secret: "ann:right", "/v1/status": secret + ":ann"} {
		h.adminHandler(asked("POST", target, "127.0.0.1", "127.0.0.1", login))
	}
	if text := log.String(); strings.Contains(text, secret) || strings.Count(text, "\n") != 4 ||
		!strings.Contains(text, `"/v1/key/remove?key"`) {
		t.Errorf("the log has\n%s", text)
	}
}
