package ouch

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"exchange/book"
	"exchange/internal/planted"
	"exchange/internal/rate"
	"exchange/ouch/soupbin"
)

// acceptorState is where a connection stands.
type acceptorState uint8

const (
	// stateConnected: waiting for the client's login.
	stateConnected acceptorState = iota
	// stateCatchingUp: the login asks for more than this replica has so far; input waits.
	stateCatchingUp
	// stateLoginPending: a Logon command is out, its answer is awaited; input waits.
	stateLoginPending
	// stateActive: logged in.
	stateActive
	// stateClosed: nothing is read or sent any more.
	stateClosed
)

const (
	// maxInput bounds the bytes of one packet that is not whole, or of what waits for the login's
	// answer.
	maxInput = soupbin.HeaderLen + soupbin.ServerMaxPayload
	// FullOutput is how many bytes may wait for the client before nothing more is to be delivered.
	FullOutput = 256 << 10
)

// Acceptor is the venue's side of one TCP connection. All its methods are called by one goroutine
// at a time. After each call the caller takes what came out: Commands, Bytes, Closed.
//
// The caller follows the session's events with a number, from Next on, and hands them to Deliver in
// order; events without a number as they come. It stops while Full. After a new day has reset the
// session's numbers, Next is still of the stream that has ended.
type Acceptor struct {
	dir  Directory
	soup soupbin.Server

	state   acceptorState
	reason  string
	account Account
	// epoch is that of the account's last login, own that of this connection's.
	epoch, own uint32
	requested  bool // this connection has submitted a request
	// nonce is what the answer to our Logon is known by, 0 when none is awaited.
	nonce uint64
	// early is the login that waits in stateCatchingUp.
	early struct {
		login   soupbin.Login
		account Account
	}
	// wanted is the number that the client asked for, 0: what comes from now on.
	wanted        uint64
	sessionClosed bool
	retired       book.Reason // why the account's number is no longer in use
	// ending: a new day has ended the stream, whose last sequence number is last. ended: the client
	// has been given all of it, and the end of session.
	ending, ended bool
	last          uint64
	// held: a request waits until the stream has reached the present day (repeated.go).
	held     bool
	repeats  repeats
	receipts receipts

	// See throttle.go.
	throttle, excess rate.Limiter
	counted          bool   // the present request is
	in               []byte // what is not done with of the input, at most maxInput
	out              []byte
	message          []byte
	cmds             []book.Command
	request          Request
	report           Report
}

// NewAcceptor makes the core for one connection, accepted now.
func NewAcceptor(dir Directory, now int64) *Acceptor {
	return &Acceptor{dir: dir, soup: soupbin.MakeServer(now), in: make([]byte, 0, maxInput),
		message: make([]byte, 0, MaxReport)}
}

// Receive takes bytes from the client and returns how many: perhaps not all while Pending. Then
// the caller comes again a little later, also without bytes, and reads no more meanwhile. Only
// Receive makes commands of requests, so that their order is the client's.
// Bytes are taken and ignored once the connection is closed.
func (a *Acceptor) Receive(now int64, b []byte) int {
	if len(a.in) > 0 {
		a.readKept(now)
	}
	taken := 0
	for taken < len(b) {
		if a.state == stateClosed {
			return len(b)
		}
		if len(a.in) == 0 {
			n := a.readPackets(now, b[taken:])
			taken += n
		}
		n := copy(a.in[len(a.in):cap(a.in)], b[taken:])
		if n == 0 {
			break // full, which it is only while Pending
		}
		a.in = a.in[:len(a.in)+n]
		taken += n
		a.readKept(now)
	}
	return taken
}

// readKept reads what was kept of the input.
func (a *Acceptor) readKept(now int64) {
	n := a.readPackets(now, a.in)
	a.in = a.in[:copy(a.in, a.in[n:])]
}

// readPackets takes whole packets off for as long as the state allows, and gives how many bytes are
// done with.
func (a *Acceptor) readPackets(now int64, b []byte) (done int) {
	for done < len(b) && (a.state == stateConnected || a.state == stateActive) {
		e, n, err := a.soup.Receive(b[done:], now)
		if err != nil {
			a.refuse(now, err)
			return done
		}
		if n == 0 {
			return done
		}
		a.held = e.Kind == soupbin.UnsequencedData && a.inEarlierDay()
		if a.held {
			return done
		}
		done += n
		if a.state == stateActive && now-a.receipts.markedAt >= receiptAfter {
			a.confirm(now)
		}
		switch e.Kind {
		case soupbin.LoginRequested:
			login := e.Login // which alone goes to the heap
			a.login(now, &login)
		case soupbin.UnsequencedData:
			a.readRequest(now, e.Message)
			if !a.counted {
				a.countUnrefused(now)
			}
			a.counted = false
		case soupbin.LogoutRequested:
			a.HangupInOrder("logged out by the client")
		default: // heartbeats and debug packets do not use up the rate of orders
			a.countExcess(now)
		}
	}
	return done
}

// inEarlierDay tells whether the client has yet to get messages of a day before the present one.
func (a *Acceptor) inEarlierDay() bool {
	return a.state == stateActive && !a.ending && a.soup.NextNumber() < a.repeats.dayStart
}

// readRequest makes a command of a request, unless the request is of a day that is over.
func (a *Acceptor) readRequest(now int64, message []byte) {
	if a.ending {
		return
	}
	if err := a.request.Parse(message); err != nil {
		a.refuse(now, err)
	} else if a.repeats.has(now, &a.request) {
		if a.repeats.dayStart != 0 {
			a.Say(fmt.Sprintf("UserRefNum %d is ignored: it repeats a request of an earlier day", a.request.UserRefNum))
		}
	} else if c := a.commandOf(now, &a.request); c.Expire != 0 {
		c.Expire += max(a.account.Earliest-now, 0)
	}
}

// refuse tells a client why its bytes are not taken, where it may hear it, and ends the connection:
// what follows them cannot be trusted either. Nothing of them has reached the state machine.
func (a *Acceptor) refuse(now int64, err error) {
	a.out = soupbin.AppendPacket(a.out, soupbin.Debug, []byte(err.Error()))
	a.close(err.Error())
}

func (a *Acceptor) login(now int64, l *soupbin.Login) {
	account, ok := a.dir.Account(l)
	if !ok {
		a.out = a.soup.Reject(a.out, soupbin.NotAuthorized, now)
		a.close(fmt.Sprintf("login as %q refused: %v", Trim(l.Username[:]), soupbin.NotAuthorized))
		return
	}
	a.admit(now, l, account)
}

// admit submits a login with the right password, if its session and sequence number are available.
func (a *Acceptor) admit(now int64, l *soupbin.Login, account Account) {
	view, lags := a.dir.(Lagging)
	first, next := a.dir.Stream(account.Session)
	if _, ok := l.Decide(account.Stream, first, next); !ok {
		if lags && a.early.account.Session == 0 {
			a.state, a.early.login, a.early.account = stateCatchingUp, *l, account
			a.catchUp(now, view)
			return
		}
		a.out = a.soup.Reject(a.out, soupbin.SessionNotAvailable, now)
		a.close(fmt.Sprintf("login as %q for number %d of session %q refused: %s has %d to %d", Trim(l.Username[:]),
			l.Number, l.Session, account.Stream, first, next))
		return
	}
	a.dir.Claim(account.Session)
	a.account, a.wanted = account, l.Number
	a.nonce = max(uint64(now), 1)
	a.state = stateLoginPending
	logon := book.Command{Kind: book.Logon, Protocol: book.OUCH, Session: account.Session, InSeq: a.nonce}
	if l.Session.Blank() {
		// The market knows whether the number can be of the present sequence period.
		logon.SetLogonTerms(book.LogonTerms{NextExpected: l.Number})
	}
	a.cmds = append(a.cmds, logon)
}

// catchUp decides on the login that waits, once the directory is current.
func (a *Acceptor) catchUp(now int64, view Lagging) {
	if !view.CaughtUp() {
		return
	}
	account := a.early.account
	if names, changes := a.dir.(StreamNames); changes {
		account.Stream = names.StreamName(account.Session)
	}
	a.state = stateConnected
	a.admit(now, &a.early.login, account)
}

// CatchesUp tells that a login waits for a Lagging directory. Tick may call its Stream and Claim.
func (a *Acceptor) CatchesUp() bool { return a.state == stateCatchingUp }

// Next is the number of the event that is wanted next, 0 while none is.
func (a *Acceptor) Next() uint64 {
	if a.state != stateActive {
		return 0
	}
	return a.soup.NextNumber()
}

// Full tells that so much waits for the client that nothing more is to be delivered now.
func (a *Acceptor) Full() bool { return len(a.out) >= FullOutput }

const underAnotherLogin = "requests were committed under another login: the client has to repeat them"

// Deliver takes an event of the session: under a number the one that Next tells (earlier ones are
// passed over), and those without. A number beyond ends the connection, for the stream must have no
// hole.
func (a *Acceptor) Deliver(now int64, e *book.Event) {
	if e.OutSeq != 0 {
		switch next := a.Next(); {
		case next == 0 || e.OutSeq < next:
		case e.OutSeq > next:
			a.close("message " + strconv.FormatUint(next, 10) + " is no longer kept")
		default:
			a.report.FromEvent(e, a.dir)
			a.message = a.report.AppendTo(a.message[:0])
			a.out = a.soup.AppendSequenced(a.out, a.message, now)
			a.repeats.note(next, &a.report)
			if a.receipts.written(next, &a.report) {
				a.confirm(now)
			}
			a.endIfAllSent(now)
		}
		return
	}
	switch {
	case e.ForOtherGateway(a.account.Gateway) && !planted.Bug("a connection adopts a login elsewhere"):
		if e.Code == book.MsgLogon && a.epoch != 0 {
			a.sessionClosed = true
			a.close("the account has logged in at another replica")
		}
	case e.Kind == book.SessionMessageSent && e.Code == book.MsgLogon && e.InSeq == a.nonce && a.nonce != 0:
		a.answered(now, e)
	case e.Kind == book.SessionMessageSent && e.Code == book.MsgLogout && e.InSeq == a.nonce && a.nonce != 0:
		a.refuseOldNumber(now)
	case e.Kind == book.SessionMessageSent && e.Code == book.MsgLogon && a.epoch != 0:
		// The login of a connection that this one has replaced was decided last. The account is
		// this one's all the same.
		a.epoch = e.Epoch
		if a.state == stateClosed {
			a.disconnect()
		} else if a.requested && !a.ending {
			// Requests on their way will be dropped. A later one must not pass them: the exchange
			// would then ignore their UserRefNums when the client repeats them.
			a.close(underAnotherLogin)
		}
	case e.Kind == book.CommandDropped && e.Reason == book.CredentialsChanged:
		if e.InSeq == a.nonce && a.nonce != 0 {
			a.refuseOldPassword(now)
		}
	case e.Kind == book.CommandDropped && a.state == stateActive && !a.ending && e.Epoch >= a.own:
		a.close(underAnotherLogin)
	case e.Kind == book.SessionClosed && e.Epoch == a.epoch && a.epoch != 0:
		a.sessionClosed = true
		if e.Flags&book.ResetNumbers == 0 && e.Reason == book.NoReason {
			a.close("the exchange has closed the session")
		} else if !a.ending {
			a.ending, a.last, a.retired = true, e.LastOutbound(), e.Reason
			a.endIfAllSent(now)
		}
	}
}

// endIfAllSent ends the session behind the last message of a stream that has ended. The stream of a
// removed account has no End of Session: it goes on if the account is added again.
func (a *Acceptor) endIfAllSent(now int64) {
	if !a.ending || a.Next() <= a.last {
		return
	}
	why := "a new day has ended the session"
	if a.retired != book.NoReason {
		why = a.retired.String()
		a.Say(why)
	}
	if a.retired == book.NoReason || a.retired == book.SessionMoved {
		a.out, a.ended = a.soup.EndOfSession(a.out, now), true
	}
	a.close(why)
}

// refuseOldNumber rejects a login whose sequence number is of a stream that has ended.
func (a *Acceptor) refuseOldNumber(now int64) {
	a.nonce = 0
	if a.state == stateClosed {
		return
	}
	why := fmt.Sprintf("sequence number %d is of a session that has ended: log in with 1 for session %s",
		a.wanted, a.account.Stream)
	a.out = a.soup.Reject(soupbin.AppendPacket(a.out, soupbin.Debug, []byte(why)), soupbin.SessionNotAvailable, now)
	a.close(why)
}

// refuseOldPassword rejects a login that was checked against an account's former settings.
func (a *Acceptor) refuseOldPassword(now int64) {
	a.nonce = 0
	if a.state != stateClosed {
		a.out = a.soup.Reject(a.out, soupbin.NotAuthorized, now)
		a.close(book.CredentialsChanged.String())
	}
}

// answered begins the stream: the state machine knows of the connection.
func (a *Acceptor) answered(now int64, e *book.Event) {
	a.epoch, a.own, a.nonce = e.Epoch, e.Epoch, 0
	if a.state == stateClosed {
		a.disconnect()
		return
	}
	_, next := a.dir.Stream(a.account.Session)
	names, changes := a.dir.(StreamNames)
	if a.wanted > next || changes && names.StreamName(a.account.Session) != a.account.Stream {
		a.refuse(now, errors.New("a new session has begun during the login: log in again"))
		return
	}
	a.repeats.begin(now, a.wanted, e.OUCHLogin().DayStart, next)
	if a.wanted == 0 && e.OUCHLogin().Carried > 0 { // the reports that were carried over are new to the client
		a.wanted = 1
	}
	a.receipts = makeReceipts(now, a.wanted, cmp.Or(a.wanted, next))
	a.wanted = cmp.Or(a.wanted, next)
	a.out = a.soup.Accept(a.out, a.account.Stream, a.wanted, now)
	a.state = stateActive
}

// Tick lets time pass: heartbeats and the end of silent connections. About four times a second.
func (a *Acceptor) Tick(now int64) {
	if a.state == stateCatchingUp {
		a.catchUp(now, a.dir.(Lagging))
	}
	if a.state != stateConnected && a.state != stateActive {
		return
	}
	var err error
	a.out, err = a.soup.Tick(a.out, now)
	if err != nil {
		a.close(err.Error())
	}
}

// Say appends a text for people, which clients pass over.
func (a *Acceptor) Say(text string) {
	if a.state == stateActive {
		a.out = soupbin.AppendPacket(a.out, soupbin.Debug, []byte(text))
	}
}

// Hangup tells that the connection is gone, or is to be ended, and why.
func (a *Acceptor) Hangup(why string) { a.close(why) }

// HangupInOrder is Hangup for a connection that its client has ended in order: the client has all
// that was delivered. It also counts after the connection has Ended.
func (a *Acceptor) HangupInOrder(why string) {
	if a.confirmAll() && a.ended {
		a.disconnect()
	}
	a.close(why)
}

func (a *Acceptor) close(reason string) {
	if a.state == stateClosed {
		return
	}
	a.state, a.reason = stateClosed, reason
	a.disconnect()
}

// disconnect tells the state machine, once the epoch is known. If the answer to our Logon is still
// out, Deliver calls it again. Behind a SessionClosed only the receipt is news.
func (a *Acceptor) disconnect() {
	if a.epoch != 0 && (!a.sessionClosed || a.receipts.To != 0) {
		a.submitWithReceipt(book.Disconnect)
	}
}

// Commands gives the commands to submit, in order, and forgets them; the slice is valid until the
// next call.
func (a *Acceptor) Commands() []book.Command {
	cmds := a.cmds
	a.cmds = a.cmds[:0]
	return cmds
}

// Bytes are what is to be sent, valid until the next call; Sent tells how many of them were.
func (a *Acceptor) Bytes() []byte { return a.out }

// Sent forgets the first n of Bytes.
func (a *Acceptor) Sent(n int) {
	a.out = a.out[:copy(a.out, a.out[n:])]
}

// TakeBytes gives what is to be sent away, and takes a buffer for what comes next: so that the
// caller can write without holding the acceptor.
func (a *Acceptor) TakeBytes(next []byte) []byte {
	b := a.out
	a.out = next[:0]
	return b
}

// Closed tells that the connection is to be closed, after Bytes have been sent, and why.
func (a *Acceptor) Closed() (bool, string) { return a.state == stateClosed, a.reason }

// Over tells that nothing more will come out and no event is awaited.
func (a *Acceptor) Over() bool {
	return a.state == stateClosed && a.nonce == 0 && (a.epoch == 0 || a.sessionClosed)
}

// Session is the session's number, 0 before the login.
func (a *Acceptor) Session() uint16 { return a.account.Session }

// Pending tells that input waits: for the login's answer, or until the messages of earlier days
// have been delivered.
func (a *Acceptor) Pending() bool {
	return a.state == stateCatchingUp || a.state == stateLoginPending || a.held && a.inEarlierDay()
}

// Ended tells that the connection is Closed with an End of Session packet.
func (a *Acceptor) Ended() bool { return a.ended }

// Active tells that the account is logged in.
func (a *Acceptor) Active() bool { return a.state == stateActive }
