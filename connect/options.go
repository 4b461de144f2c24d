package connect

import (
	"crypto/tls"
	"time"

	"exchange/fix"
	"exchange/ouch"
)

// Credentials identify a session. Sender is the client's CompID (49), and Target is the exchange's
// CompID (56). An OUCH account has neither.
type Credentials struct{ Sender, Target, Username, Password string }

// Options has the settings of a session. Each callback may be nil. The callbacks run one at a time,
// and must not call the session's methods. While a callback or a call of Do runs, the session sends
// no heartbeats. If that takes 3 s, and the session has cancel on disconnect or has quoted, the
// exchange may regard the program as hung, and close the connection.
type Options struct {
	Credentials
	// Addresses lists the replicas' ports as HOST:PORT, in the order of the replicas' ids. A path
	// selects a connection through shared memory (see package ring).
	Addresses []string
	// TLS is the configuration for ports with TLS. If it is nil, the session uses plain TCP.
	// Trust makes one from a cluster's authority.pem.
	TLS *tls.Config
	// StateFile names a file in which the session keeps its state, so that the program's next run
	// continues it. The session saves after the callbacks, and before it writes to the exchange. A
	// save syncs only when it rewrites the file: at the first save, and after each 4 MiB of states.
	// Only one program at a time can use the file. The name may be a symbolic link.
	StateFile string
	// Number and AdoptNumbers say where a program without a saved state begins, if its session was
	// used before. With neither, such a session ends with an error, so that no report is skipped.
	//
	// Number is the sequence number of the first message that the program wants. With 1, it gets
	// all reports since the last reset, also those that an earlier run has handled.
	Number uint64
	// AdoptNumbers skips the earlier reports, unless Number is set. A session from NewFIX needs
	// AdoptNumbers, Number or StateFile to follow a new day's reset by itself.
	AdoptNumbers bool
	// Clock supplies the time for messages and timers. The default is time.Now.
	Clock func() time.Time
	// OnRefused is called for each connection that could not be made, or ended before the session
	// was logged on.
	OnRefused func(address string, err error)
	// OnUp is called after each accepted logon, and OnDown when that connection has ended.
	OnUp   func(address string)
	OnDown func(reason string)
	// Silence is how long the exchange may send nothing before the client connects again. The
	// default is under 2 s. The protocol's own limit applies if that is shorter. The cluster
	// normally tells the session much sooner that its replica is silent.
	Silence time.Duration

	// Version (FIX) is the session's FIX version. The default is fix.FIX44.
	Version *fix.Version
	// HeartBtInt (FIX) is in seconds, and defaults to 30. If you set it, the exchange regards the
	// program as hung only after 2.4 times that interval.
	HeartBtInt uint16
	// SentMessages (FIX) is how many requests may be unanswered before a session that is not logged
	// on refuses the next one. The default is 16,384.
	SentMessages int
	// OnReceived (FIX) gets each message in order, before the session confirms it to the exchange.
	// Skip a message whose field Duplicate is set. The message is valid only during the call, which
	// may send through the initiator.
	OnReceived func(i *fix.Initiator, r *fix.Received, now int64)

	// OnReport (OUCH) gets each report, once and in order. The report is valid only during the
	// call, which may send through the initiator.
	OnReport func(i *ouch.Initiator, number uint64, r *ouch.Report, now int64)
	// OnText (OUCH) gets the text of each debug packet.
	OnText func(text string)
	// OnSessionEnd (OUCH) gets the unanswered requests of a session that a new day or a restore has
	// ended. They may have been executed, and are not sent again.
	OnSessionEnd func(unanswered []ouch.Request)
	// OnNewHistory (OUCH) is called at the first login after a restore, a forced recovery or a site
	// failover, before OnSessionEnd. Earlier reports may then be void. FIX has Received.NewHistory.
	OnNewHistory func()
}
