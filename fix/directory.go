package fix

// Directory tells an Acceptor who may log on and which instruments are traded. The server
// implements it. Many acceptors call its methods at the same time, and the methods must not block.
// Their results must stay valid as long as the acceptor lives, unless the Directory also implements
// Listings.
type Directory interface {
	// Session returns the session for a client's SenderCompID (49) and TargetCompID (56). It must
	// not keep the slices.
	Session(sender, target []byte) (SessionConfig, bool)
	// Claim binds the session to the calling connection. It returns false if another connection has
	// the session. The server releases the claim when Acceptor.Over returns true. With an earlier
	// release, a new connection could mistake the answer to the old connection's Logon for its own.
	Claim(session uint16) bool
	InstrumentTable
}

// SessionConfig has the settings of one session.
type SessionConfig struct {
	// Number is the session's number in the book.
	Number uint16
	// Sender is the client's CompID and Target is ours, as in tags 49 and 56 of the client's
	// messages.
	Sender, Target string
	// Version is the session's FIX version. The default is FIX44.
	Version *Version
	// Authenticate reports whether Username (553) and Password (554) are correct. An argument is
	// nil if the Logon lacks the field. The function must not keep the slices. If Authenticate is
	// nil, no credentials are checked.
	Authenticate func(username, password []byte) bool
	// MinHeartbeat and MaxHeartbeat are the limits for HeartBtInt (108), in seconds. MaxHeartbeat
	// defaults to 3,600.
	MinHeartbeat, MaxHeartbeat uint16
	// ResetOnLogon resets the sequence numbers at every Logon. MayReset lets the client ask for a
	// reset with 141=Y. Both need the flag book.MayReset on the book's session.
	ResetOnLogon, MayReset bool
	// QuietReset is for test suites that start each script at sequence number 1 and do not expect
	// ResetSeqNumFlag (141). With it, our Logon omits that field unless the client's Logon has it,
	// even though ResetOnLogon has reset the sequence numbers. The client is then not told of the
	// reset. So if it continues its old sequence numbers, it cannot log on a second time.
	QuietReset bool
	// SendNextExpected puts NextExpectedMsgSeqNum (789) into our Logon.
	SendNextExpected bool
	// DropCopy makes the session get copies of its participant's reports. Such a session cannot
	// enter orders. It needs the flag book.DropCopy on the book's session.
	DropCopy bool
	// TradeCapture lists the other participants whose trades the session may request. The entry
	// AllParticipants stands for all of them.
	TradeCapture []string
	// Dictionary names the data dictionary of the client's FIX engine.
	Dictionary ClientDictionary
	// IgnoreTags and EchoTags list tags that are accepted in any message, without a check of their
	// values. If a request has fields that are listed in EchoTags, its reports repeat them.
	// Version.CheckTags says which tags may be listed.
	IgnoreTags, EchoTags []int
	// MessagesPerSecond limits the rate of messages of all kinds, and 0 means no limit.
	// MessageBurst is how many messages may arrive at once. Application messages above the rate are
	// rejected. After more than MaxRefused messages in a row above the rate, the session is logged
	// out, unless MaxRefused is 0. Session messages and resent messages have an extra allowance
	// (throttle.go).
	MessagesPerSecond, MessageBurst, MaxRefused int
	// Precision is the precision of the timestamps that we send.
	Precision TimePrecision
	// SendingTimeWindow is how far SendingTime (52) may differ from our clock, in ns. The default
	// is 120 s. A negative value turns the check off.
	SendingTimeWindow int64
}

// The defaults of SessionConfig.
const (
	defaultMaxHeartbeat      = 3600
	defaultSendingTimeWindow = 120 * nanosPerSecond
)

func (c *SessionConfig) setDefaults() {
	if c.Version == nil {
		c.Version = FIX44
	}
	if c.MaxHeartbeat == 0 {
		c.MaxHeartbeat = defaultMaxHeartbeat
	}
	if c.SendingTimeWindow == 0 {
		c.SendingTimeWindow = defaultSendingTimeWindow
	}
}
