package httpapi

import (
	"bytes"
	"strings"
	"testing"

	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"

	"github.com/rs/zerolog"
)

// While a replica replays its journal, it knows only the operators of its snapshot. They may have
// been removed since, so they must not see the later orders on its disk.
func TestAStartingReplicaShowsAnOperatorNoOrders(t *testing.T) {
	h := startingServer()
	r := h.r
	r.Operators.Admit(nil, []config.Operator{{Name: "ann", PasswordHash: logon.HashPassword("right", logon.PassingHashCost)}})
	for path, want := range map[string]error{"/v1/state/entries?records&after=0": errStarting, replicaapi.RecordsPath: errStarting,
		replicaapi.ArchivePath: errStarting, replicaapi.IDsPath: errStarting, "/v1/status": nil, "/metrics": nil, replicaapi.MembersPath + "?standing": nil} {
		c := asked("GET", path, "127.0.0.1", "127.0.0.1", "ann:right")
		if _, err := h.operator(c); err != nil || h.admitLogin(c) != want {
			t.Errorf("%s: %v, %v", path, err, h.admitLogin(c))
		}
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
	h := startingServer()
	r := h.r
	r.Log = zerolog.New(&log)
	r.Operators.Admit(nil, []config.Operator{{Name: "ann", PasswordHash: logon.HashPassword("right", logon.PassingHashCost)}})
	for target, login := range map[string]string{"/v1/key/remove?key=" + secret: "ann:right", "/v1/key/remove?" + secret: "ann:right",
		"/v1/key/remove/" + secret: "ann:right", "/v1/status": secret + ":ann"} {
		h.adminHandler(asked("POST", target, "127.0.0.1", "127.0.0.1", login))
	}
	if text := log.String(); strings.Contains(text, secret) || strings.Count(text, "\n") != 4 ||
		!strings.Contains(text, `"/v1/key/remove?key"`) {
		t.Errorf("the log has\n%s", text)
	}
}
