package week

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"exchange/internal/admin"

	"github.com/pelletier/go-toml/v2"
)

// office is what the operator knows.
type office struct {
	requests int
	done     []audited
	secrets  []string
	busted   []uint64
	// standing has the word "block" or "remove" for a participant that is not in good standing.
	standing map[string]string
	// frozen is the participant whose money must stay, or is empty.
	frozen string
	// remote is the login of an operator who has no replica's files.
	remote login
}

// audited is an action that the audit log must have. Each action has an operator's name of its own.
type audited struct {
	operator, verb string
	words          []string
}

// unaudited are the keys whose values the audit log need not have as they were sent.
var unaudited = []string{"operator", "yes", "file", "password_hash", "may_reset", admin.RequestIDKey}

// post sends a request to the operator's route of its verb. The audit log must then have its values
// and the further words. A repeatable request is sent twice, which must change no view.
func (l *life) post(ctx context.Context, r request, words ...string) (said []byte, err error) {
	l.office.requests++
	r.values["operator"] = fmt.Sprint("op", l.office.requests)
	route := admin.At("/v1/" + r.verb)
	hasID := route.Takes(admin.RequestIDKey)
	if hasID {
		r.values[admin.RequestIDKey] = r.values["operator"]
	}
	body, _ := json.Marshal(r.values)
	send := func(replica int) ([]byte, error) {
		said, _, err := l.call(ctx, l.adminPort(replica), http.MethodPost, "/v1/"+r.verb,
			http.Header{"Content-Type": {"application/json"}}, body)
		return said, err
	}
	attempts := 0
	err = l.anyReplica(ctx, l.office.requests, func(replica int) (err error) {
		said, err = send(replica)
		if !errors.Is(err, syscall.ECONNREFUSED) {
			attempts++
		}
		if err == nil && (route.Repeatable || hasID) {
			_, refused := send(replica)
			if refused == nil && hasID && r.verb == "key/add" {
				l.incident(checkTwice, "a repeated key/add has added a second key")
			}
		}
		return err
	})
	if refused, _ := errors.AsType[refusal](err); refused.status == http.StatusConflict && attempts > 1 && !isFrozen(err) {
		if r.verb == "key/add" {
			return l.post(ctx, r) // The secret was lost with the answer.
		}
		return said, nil // The attempt whose answer was lost has done it.
	}
	if err != nil || bytes.Contains(said, []byte(`"changes":[]`)) {
		return said, err
	}
	for _, key := range slices.Sorted(maps.Keys(r.values)) {
		// The line of a new day has the session's id as it is served, which a restore changes.
		if !slices.Contains(unaudited, key) && r.verb != "new-day" {
			words = append(words, r.values[key])
		}
	}
	l.office.done = append(l.office.done, audited{r.values["operator"], r.verb, words})
	return said, nil
}

// judgeAudit compares an exported audit log with what the operator has done.
func (o *office) judgeAudit(rows []csvRow) (findings []string) {
	texts, seen, done := map[string]string{}, map[string]bool{}, map[[2]string]bool{}
	for _, r := range rows {
		line := r.line([]string{"feed_session", "number", "text"})
		if seen[line] {
			findings = append(findings, fmt.Sprintf("has a row twice [%s]", line))
		}
		seen[line] = true
		if r["refused"] == "false" {
			done[[2]string{r["operator"], strings.ReplaceAll(r["action"], " ", "/")}] = true
		}
		texts[r["operator"]] += r["text"] + " "
		if slices.ContainsFunc(o.secrets, func(s string) bool { return strings.Contains(r["text"], s) }) {
			findings = append(findings, "has a secret of "+r["action"])
		}
	}
	for _, a := range o.done {
		text := texts[a.operator]
		lacks := slices.DeleteFunc(slices.Clone(a.words), func(word string) bool { return strings.Contains(text, word) })
		if !done[[2]string{a.operator, a.verb}] {
			findings = append(findings, fmt.Sprintf("lacks the action %s %v; its operator has [%s]", a.verb, a.words, text))
		} else if len(lacks) > 0 {
			findings = append(findings, fmt.Sprintf("lacks values of %s: %v are not in [%s]", a.verb, lacks, text))
		}
	}
	return findings
}

// fund gives a participant more of a currency than it can spend.
func (l *life) fund(ctx context.Context, firm, currency string) error {
	return l.book(ctx, parseStep("deposit amount=1000000000 participant="+firm+" currency="+currency))
}

// book moves money. The cashier must learn it if the participant is blocked or removed.
func (l *life) book(ctx context.Context, r request) error {
	v := r.values
	if v["amount"] == "" {
		v["amount"], v["currency"] = "1234.56", l.currency
	}
	v[admin.TransferIDKey] = fmt.Sprint("M", len(l.moved)+1)
	said, err := l.post(ctx, r)
	mustStay := r.verb != "deposit" && v["participant"]+v["from"] == l.office.frozen
	switch {
	case mustStay && isFrozen(err):
		return nil
	case err != nil:
		return err
	case mustStay:
		l.incident(checkLedger, "%s after freeze was booked [%s]", r.verb, bytes.TrimSpace(said))
	}
	m := movement{v["from"], v["to"], v["currency"], amount(v["amount"])}
	switch r.verb {
	case "deposit":
		m.to = v["participant"]
	case "withdraw":
		m.from = v["participant"]
	}
	l.moved = append(l.moved, m)
	if word := l.office.standing[v["participant"]]; !bytes.Contains(said, []byte(word)) {
		l.incident(checkLedger, "%s after %s was booked without a word of that [%s]", r.verb, word, bytes.TrimSpace(said))
	}
	return nil
}

func (l *life) changeStanding(ctx context.Context, r request) error {
	words := map[string]string{"block": "block", "participant/remove": "remove"}
	l.office.standing[r.values["participant"]+r.values["name"]] = words[r.verb]
	_, err := l.post(ctx, r)
	return err
}

func isFrozen(err error) bool { return err != nil && strings.Contains(err.Error(), "is frozen") }

// changeFreeze begins or ends a freeze.
func (l *life) changeFreeze(ctx context.Context, r request) error {
	l.office.frozen = ""
	if r.verb == "freeze" {
		l.office.frozen = r.values["participant"]
	}
	_, err := l.post(ctx, r)
	return err
}

// bust cancels one of today's trades in an instrument, or corrects it to one lot.
func (l *life) bust(ctx context.Context, r request) error {
	in := busy[slices.IndexFunc(busy, func(in instrument) bool { return in.symbol == r.values["symbol"] })]
	today, _ := l.feed.replay(l.days[l.today].session)
	trades := slices.DeleteFunc(today.trades, func(t trade) bool {
		return t.symbol != in.symbol || t.quantity == in.lot || slices.Contains(l.office.busted, t.match)
	})
	if len(trades) == 0 {
		return errNothingToDo
	}
	match := trades[l.office.requests%len(trades)].match
	r.values = map[string]string{"match": fmt.Sprint(match)}
	if r.verb == "trade/correct" {
		r.values["qty"] = fmt.Sprint(in.lot)
	}
	_, err := l.post(ctx, r)
	if err == nil {
		l.office.busted = append(l.office.busted, match)
	}
	return err
}

func (l *life) importInstrument(ctx context.Context, r request) error {
	symbol := r.values["symbol"]
	r.values = map[string]string{"file": "symbol,max_qty\n" + symbol + ",7770\n"}
	_, err := l.post(ctx, r, symbol, "7770")
	return err
}

// idleCustomers do not trade, so that their fees may change.
const idleCustomers = 12

func idleCustomer(n int) string { return fmt.Sprintf("CUSTOMER%02d", n) }

// applyFees sets the fees of some customers in the exported reference data, and applies that file.
func (l *life) applyFees(ctx context.Context, r request) error {
	var file map[string]any
	text, err := l.admin(ctx, "export")
	if err = errors.Join(err, toml.Unmarshal(text, &file)); err != nil {
		return err
	}
	limits, has := file["participant_limits"].(map[string]any)
	if !has {
		return errors.New("the exported reference data lacks participant_limits")
	}
	words := []string{r.values["rate"]}
	for n := range int(shares(r.values["customers"])) {
		limits[idleCustomer(n)] = map[string]string{"taker_fee": r.values["rate"]}
		words = append(words, idleCustomer(n))
	}
	text, err = toml.Marshal(file)
	if err == nil {
		_, err = l.post(ctx, request{r.verb, map[string]string{"file": string(text), "yes": "true"}}, words...)
	}
	return err
}

// admitRemoteOperator adds the login of an operator who has no replica's files.
func (l *life) admitRemoteOperator(ctx context.Context) error {
	g := newLogin("operator", "remote")
	l.office.remote, l.office.secrets = g, append(l.office.secrets, g.password)
	_, err := l.post(ctx, request{"operator/add",
		map[string]string{"name": g.name, "role": "admin", "password_hash": g.hash()}})
	return errors.Join(err, os.WriteFile(l.passwordFile(), []byte(g.password+"\n"), 0o600))
}

func (l *life) passwordFile() string { return filepath.Join(l.scratch, "password.txt") }

func (l *life) savedFile() string { return filepath.Join(l.scratch, "reference.toml") }

// saveFile exports the reference data, as the operator does after giving out a login.
func (l *life) saveFile(ctx context.Context) error {
	text, err := l.admin(ctx, "export")
	return errors.Join(err, os.WriteFile(l.savedFile(), text, 0o600))
}

// applyOldFile applies the last saved file without --yes. The exchange may refuse it.
func (l *life) applyOldFile(ctx context.Context, _ request) error {
	_, _ = l.operate(ctx, "admin", "apply", l.savedFile(), "-c", l.cluster.Config(1))
	l.judgeLogins(ctx)
	return nil
}

// newDay lets the operator begin the next day while the clients trade. Only this night keeps their
// connections, so it shows what a gateway wrongly remembers of yesterday's ClOrdIDs.
func (l *life) newDay(ctx context.Context) error {
	makers := l.makers()
	m := makers[slices.IndexFunc(makers, func(m *maker) bool { return m.throttled })]
	reduced, ids, err := m.reduceAboveRate(ctx)
	if err != nil {
		return err
	}
	err = l.overnight(ctx, func() { l.askForNewDay(ctx, "") })
	if err != nil || len(ids) == 0 {
		return err
	}
	return m.cancelAfterReuse(ctx, reduced, ids)
}

// askForNewDay names the next session, so that a repeated request begins no second day.
func (l *life) askForNewDay(ctx context.Context, values string) {
	l.days[l.today].ends = l.morning
	if _, err := l.post(ctx, parseStep(fmt.Sprintf("new-day session=DAY%07d %s", l.today+2, values))); err != nil {
		l.incident(checkAnswers, "the operator was refused: %v", err)
	}
}

func (l *life) endDay(ctx context.Context) error {
	for _, t := range l.traders {
		for _, o := range t.orders {
			o.closed = true
		}
	}
	_, err := l.post(ctx, parseStep("end-day yes=true")) // Good-till orders are open.
	return err
}
