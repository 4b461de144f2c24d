package week

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"exchange/fix"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
	"exchange/internal/logon"
	"exchange/ouch"
	"exchange/rdmaio"
	"exchange/rdmaio/tcp"
)

// login is a way in that is given out only to be revoked.
type login struct {
	kind           string // session, account, operator or key
	name, password string
	key            rest.Key
	revokedBy      string
}

type logins struct {
	given   login // by the present action
	revoked []login
}

const (
	guest = "GUEST"
	// loginTimeout bounds an attempt with a revoked login, because replicas delay their refusals.
	// A slow machine can so miss a finding, but cannot cause one.
	loginTimeout = 500 * time.Millisecond
)

func newLogin(kind, name string) login {
	return login{kind: kind, name: name, password: rand.Text()[:logon.OUCHPasswordLen]}
}

func (g login) hash() string { return logon.HashPassword(g.password, logon.PassingHashCost) }

// changeLogin adds a login, gives it a new password, or removes it. A new login must work: that
// shows that the attempts with revoked ones could succeed.
func (l *life) changeLogin(ctx context.Context, r request) error {
	kind, change, _ := strings.Cut(r.verb, "/")
	old, next := l.logins.given, newLogin(kind, r.values["name"])
	if r.verb == "key/remove" {
		r.values["key"] = old.key.Key
	} else if kind != "key" && change != "remove" {
		r.values["password_hash"] = next.hash()
	}
	said, err := l.post(ctx, r)
	if err != nil {
		return err
	}
	if change != "add" {
		old.revokedBy = r.verb
		l.logins.revoked = append(l.logins.revoked, old)
	}
	if change == "remove" {
		return nil
	}
	_ = json.Unmarshal(said, &next.key) // Only the answer to key/add has a key.
	l.logins.given = next
	l.office.secrets = append(l.office.secrets, cmp.Or(next.key.Passphrase, r.values["password_hash"], next.password))
	return cmp.Or(l.wait(ctx, "the new login to work", func() bool {
		return l.works(ctx, next, l.cluster.Describe().Leader, l.o.Patience)
	}), l.saveFile(ctx))
}

// judgeLogins tries each revoked login at each replica.
func (l *life) judgeLogins(ctx context.Context) {
	var attempts sync.WaitGroup
	for _, g := range l.logins.revoked {
		for _, id := range l.running() {
			attempts.Go(func() {
				if l.works(ctx, g, id, loginTimeout) || g.kind == "operator" && l.listed(ctx, g, id) {
					l.incident(checkLogins, "replica %d accepts the %s %s, which %s has revoked", id, g.kind, g.name, g.revokedBy)
				}
			})
		}
	}
	attempts.Wait()
}

// judgeLogs searches each replica's log for secrets.
func (l *life) judgeLogs() error {
	for _, id := range l.running() {
		log, err := os.ReadFile(l.cluster.Log(id))
		if err != nil {
			return err
		}
		if line := l.lineWithSecret(string(log)); line != 0 {
			l.incident(checkLogins, "line %d of the log of replica %d has a secret", line, id)
		}
	}
	return nil
}

// lineWithSecret returns the number of a line that has a password, a part of a key or the cluster's
// secret number, or 0. Replicas send that number in the query parameter proof.
func (l *life) lineWithSecret(log string) int {
	secrets := append([]string{"proof=", l.customer.key.Secret, l.customer.key.Passphrase}, l.office.secrets...)
	for _, t := range l.traders {
		secrets = append(secrets, t.password)
	}
	for _, g := range l.logins.revoked {
		secrets = append(secrets, g.password, g.key.Secret)
	}
	for _, secret := range secrets {
		if before, _, found := strings.Cut(log, secret); found && secret != "" {
			return 1 + strings.Count(before, "\n")
		}
	}
	return 0
}

func (l *life) listed(ctx context.Context, g login, replica int) bool {
	said, _, _ := l.call(ctx, l.adminPort(replica), http.MethodGet, "/v1/"+g.kind+"/list", nil, nil)
	return bytes.Contains(said, []byte(g.name))
}

// adminName returns the name in the certificate of a replica's port admin.
func (l *life) adminName(replica int) string {
	return tcp.MemberName(rdmaio.NodeID(replica), l.cluster.Base().Cluster)
}

// works reports whether a replica accepts a login.
func (l *life) works(ctx context.Context, g login, replica int, timeout time.Duration) bool {
	member, now := l.member(max(replica, 1)), l.now().UnixNano()
	switch g.kind {
	case "operator":
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		admin := port{member.Admin, &tls.Config{RootCAs: l.clientTLS.RootCAs, ServerName: l.adminName(member.ID)}}
		basic := "Basic " + base64.StdEncoding.EncodeToString([]byte(g.name+":"+g.password))
		_, _, err := l.call(ctx, admin, http.MethodGet, "/v1/instrument/list", http.Header{"Authorization": {basic}}, nil)
		return err == nil
	case "key":
		_, _, err := l.call(ctx, l.publicPort(member.ID), http.MethodGet, "/orders",
			g.key.Headers(l.now(), http.MethodGet, "/orders", ""), nil)
		return err == nil
	case "account":
		i := ouch.NewInitiator(ouch.InitiatorConfig{Username: g.name, Password: g.password, Number: 1})
		i.Connected(now)
		return l.converse(member.OUCH, i.Bytes(), timeout, func(b []byte) bool { return i.Receive(now, b) == nil && i.Ready() })
	}
	i := fix.NewInitiator(fix.InitiatorConfig{Sender: g.name, Target: cluster.Target, Password: g.password,
		ResetOnLogon: true, SentMessages: 1, SentBytes: 256})
	i.Connect(now)
	return l.converse(member.FIX, i.Bytes(), timeout, func(b []byte) bool {
		i.Receive(now, b)
		return i.Active()
	})
}

// converse sends a login, and passes on what it reads until done returns true. It reports whether
// that happened before the connection or the time ended.
func (w *week) converse(address string, login []byte, timeout time.Duration, done func([]byte) bool) bool {
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: timeout}, "tcp", address, w.clientTLS)
	if err != nil {
		return false
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(timeout))
	_, err = conn.Write(login)
	for buf, n := make([]byte, 16<<10), 0; err == nil; {
		n, err = conn.Read(buf)
		if done(buf[:n]) {
			return true
		}
	}
	return false
}
