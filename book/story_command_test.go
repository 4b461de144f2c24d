package book

import "strings"

// command parses one line of a test script (a story) into a Command.
func (s *story) command(words []string) Command {
	if len(words) == 0 {
		s.t.Fatal("an empty command")
	}
	if len(words[0]) == 1 {
		return s.sessionCommand(words)
	}
	var c Command
	kind, rest := words[0], words[1:]
	take := func() string {
		if len(rest) == 0 {
			s.t.Fatalf("%q: a word is missing", strings.Join(words, " "))
		}
		w := rest[0]
		rest = rest[1:]
		return w
	}
	switch kind {
	case "list":
		c = Command{Kind: ListInstrument, ClientID: name(take())}
	case "participant":
		c = Command{Kind: AddParticipant, ClientID: name(take())}
	case "session":
		c = Command{Kind: AddSession, ClientID: name(take()), Protocol: FIX}
	case "system":
		c = Command{Kind: SystemEvent, Code: take()[0]}
	case "halt", "resume":
		c = Command{Kind: TradingAction, Instrument: s.instrument(take()), Code: 'H'}
		if kind == "resume" {
			c.Code = 'T'
		}
	case "phase":
		c = Command{Kind: SetPhase, Instrument: s.instrument(take()), Code: byte(s.phase(take()))}
	case "end-quotes":
		c = EndQuotes()
	case "tick":
		c = Command{Kind: Tick}
	case "behaviour":
		c = Command{Kind: RaiseBehaviour, Code: s.version(take()), ClientID: name("DAY1")}
	case "new-day":
		c = Command{Kind: NewDay, ClientID: name(take())}
	case "at":
		s.now = int64(s.number(take())) - 1
		c = Command{Kind: Tick}
	case "operate":
		code := map[string]byte{"cancel-participant": OperateParticipant, "cancel-session": OperateSession, "cancel-all": OperateAll, "block": OperateBlock,
			"unblock": OperateUnblock, "freeze": OperateFreeze, "unfreeze": OperateUnfreeze, "disconnect": OperateDisconnect}
		c = Command{Kind: Operate, ClientID: name("ann"), Code: code[take()], OrigID: name(take())}
	case "exchange-cancel":
		c = Command{Kind: MassCancel, Code: 'P'}
		if len(rest) > 0 {
			if _, known := s.m.ParticipantByName(rest[0]); known {
				c.OrigID = name(take())
			}
		}
	default:
		s.t.Fatalf("unknown word %q", kind)
	}
	s.options(&c, rest)
	return c
}

// version parses a cluster version, which is a number or the word "newest".
func (s *story) version(word string) byte {
	if word == "newest" {
		return NewestVersion
	}
	return byte(s.number(word))
}

func (s *story) instrument(symbol string) uint16 {
	n, _ := s.m.InstrumentBySymbol(symbol) // n is 0 for an unknown symbol, which a test script may use on purpose
	return n
}

func (s *story) sessionCommand(words []string) Command {
	number, known := s.m.SessionByName(words[0])
	if digit := words[0][0]; digit >= '1' && digit <= '9' {
		number, known = uint16(digit-'0'), true
	}
	c := Command{Session: number}
	if known {
		c.Epoch, c.InSeq = s.m.Session(number).Epoch, s.m.Session(number).NextIn
	}
	if len(words) < 2 {
		s.t.Fatalf("%q does what?", words[0])
	}
	if known && s.m.Session(number).Protocol == OUCH {
		return s.numberedCommand(c, words)
	}
	verb, rest := words[1], words[2:]
	take := func() string {
		if len(rest) == 0 {
			s.t.Fatalf("%q: a word is missing", strings.Join(words, " "))
		}
		w := rest[0]
		rest = rest[1:]
		return w
	}
	terms := func() {
		qty, price, found := strings.Cut(take(), "@")
		if !found {
			s.t.Fatalf("%q: QTY@PRICE is missing", strings.Join(words, " "))
		}
		c.Qty = int64(s.number(qty))
		switch price {
		case "market":
			c.Type = MarketOrder
			return
		case "best":
			c.Type = MarketToLimit
			return
		}
		c.Price = int64(s.number(price))
	}
	switch verb {
	case "enter":
		c.Kind, c.ClientID, c.Instrument = Enter, name(take()), 1
		switch side := take(); side {
		case "buy":
		case "sell":
			c.Side = Sell
		default:
			s.t.Fatalf("unknown side %q", side)
		}
		terms()
	case "cancel":
		c.Kind, c.ClientID, c.OrigID = Cancel, name(take()), name(take())
	case "replace":
		c.Kind, c.ClientID, c.OrigID = Replace, name(take()), name(take())
		terms()
	case "reduce":
		c.Kind, c.OrigID, c.Qty = Reduce, name(take()), int64(s.number(take()))
	case "logon":
		c.Kind, c.Epoch, c.Seconds = Logon, 0, 30
	case "message":
		c.Kind = SessionMessage
	case "mass-cancel":
		c.Kind, c.ClientID, c.Code = MassCancel, name(take()), strings.ToUpper(take())[0]
	case "status":
		c.Kind, c.Code, c.ClientID, c.OrigID = Status, 'H', name(take()), name(take())
	case "status-all":
		c.Kind, c.Code, c.ClientID = Status, 'A', name(take())
	case "reset-protection":
		c.Kind = ResetProtection
	case "disconnect":
		c.Kind, c.InSeq = Disconnect, 0
	case "cancel-session":
		c.Kind, c.InSeq = CancelSession, 0
	default:
		s.t.Fatalf("unknown word %q", verb)
	}
	s.options(&c, rest)
	return c
}

// options parses the optional words that follow a command's required words.
func (s *story) options(c *Command, words []string) {
	for _, w := range words {
		key, value, _ := strings.Cut(w, "=")
		n := func() uint64 { return uint64(s.number(value)) }
		switch {
		case w == "ioc":
			c.TIF = ImmediateOrCancel
		case w == "fok":
			c.TIF = FillOrKill
		case w == "on-open":
			c.TIF = OnOpen
		case w == "on-reopen":
			c.TIF = OnReopen
		case w == "on-close":
			c.TIF = OnClose
		case w == "gtc":
			c.TIF = GoodTillCancel
		case key == "gtd":
			c.TIF, c.Expire = GoodTillDate, int64(n())
		case w == "possresend":
			c.Flags |= PossResend
		case w == "drop":
			c.Flags |= DropCopy
		case w == "post":
			c.Conditions |= PostOnly
		case w == "slide":
			c.Conditions |= PostOnlySlide
		case w == "aon":
			c.Conditions |= AllOrNone
		case w == "hidden":
			c.Conditions |= Hidden
		case key == "show":
			c.Display = int64(s.number(value))
		case key == "min":
			c.MinQty = int64(s.number(value))
		case key == "budget" && c.Type == MarketOrder:
			c.Type, c.Price = Budget, int64(s.number(value))
		case key == "stop":
			c.StopPrice = int64(s.number(value))
			if c.Kind == Enter && c.Type < TrailingStop {
				c.Type = Stop
				if c.Price != 0 {
					c.Type = StopLimit
				}
			}
		case key == "trail":
			c.Trail = int64(s.number(value))
			if c.Kind == Enter {
				c.Type = TrailingStop
				if c.Price != 0 {
					c.Type = TrailingStopLimit
				}
			}
		case key == "stp":
			c.SelfTrade = map[string]SelfTrade{"newest": CancelNewest, "oldest": CancelOldest, "both": CancelBoth, "decrement": DecrementAndCancel}[value]
			if c.SelfTrade == SelfTradeAllowed {
				s.t.Fatalf("unknown word %q", w)
			}
		case key == "with":
			c.OrigID = name(value)
		case (c.Kind == MassCancel || c.Kind == Status) && (w == "buy" || w == "sell"):
			c.Flags |= OneSide
			if w == "sell" {
				c.Side = Sell
			}
		case key == "is": // the request says that the order is in ABC, on this side
			c.Instrument, c.Side = 1, map[string]Side{"buy": Buy, "sell": Sell}[value]
		case key == "order":
			c.NextIn = n()
		case key == "says":
			for word := range strings.SplitSeq(value, ",") {
				bit := map[string]uint16{"tif": SaidTIF, "conditions": SaidConditions, "stp": SaidSelfTrade, "min": SaidMinQty, "show": SaidDisplay, "slide": SaidSlide}[word]
				if bit == 0 {
					s.t.Fatalf("unknown word %q", w)
				}
				c.RefTag |= bit
			}
		case w == "requeue":
			c.Flags |= Requeue
		case w == "reset":
			c.Flags |= ResetNumbers
		case w == "possdup":
			c.Flags |= PossDup
		case w == "cod":
			c.Flags |= CancelOnDisconnect
		case w == "mayreset":
			c.Flags |= MayReset
		case w == "ouch":
			c.Protocol = OUCH
		case key == "tick":
			c.Price = int64(n())
		case key == "lot":
			c.Qty = int64(n())
		case key == "of":
			c.OrigID = name(value)
		case key == "seq":
			c.InSeq = n()
		case key == "epoch":
			c.Epoch = uint32(n())
		case key == "expect" || key == "next":
			c.NextIn = n()
		case key == "heartbeat":
			c.Seconds = uint16(n())
		case key == "code":
			c.Code = value[0]
		case key == "reason":
			c.Reason = Reason(n())
		case (c.Kind == Enter || c.Kind == Operate || c.Kind == MassCancel || c.Kind == Status) && strings.ToUpper(w) == w && value == "":
			c.Instrument = s.instrument(w)
		default:
			s.t.Fatalf("unknown word %q", w)
		}
	}
}
