package admin

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"exchange/book"
	"exchange/internal/failure"
)

// TransferIDKey has the id of a deposit or withdrawal. Requests with one id are booked once.
const TransferIDKey = "transfer_id"

const heldPayoutsHelp = `

After a restore, a forced recovery or a site failover, the command is refused until exchange admin
resume. Only an admin can confirm it with --yes, to book again what the market has lost.`

var fundsOperations = []*Operation{
	transferring(Operation{
		Name: "deposit", Short: "Add to a participant's balance in a currency, or in shares",
		Long: `From its first deposit on, a participant is pre-funded: its orders are checked against its buying
power, over every protocol, and trades change its balances. It must have no open order at the first deposit. CURRENCY
is what a listed instrument trades, like ABC or BTC, or is priced in, like USD.

A participant that has used its credit (--without-cover) stays on credit, and the deposit pays its debt.

A participant without a deposit cannot trade a currency that is kept in balances, unless it has
--without-cover. So the first deposit of a currency needs --yes if it would end such orders.`,
		Example:    "  exchange admin deposit FIRM1 USD 1000000 --id wire-4710\n  exchange admin deposit FIRM1 ABC 500 --id wire-4711 --json",
		Parameters: []Parameter{{Key: "participant"}, yesFor("a deposit that ends other participants' orders")},
	}),
	transferring(Operation{
		Name: "withdraw", Short: "Withdraw from a participant's available balance",
		Long: `Funds on hold for open orders cannot be withdrawn, and nothing can while a balance of the participant is
negative. A pre-funded participant's orders still need buying power afterwards: see exchange admin end-funds. You need
--yes if the total withdrawals of a currency would exceed its total deposits, or if the participant may owe what
exchange admin balances shows as UNFUNDED.` + heldPayoutsHelp,
		Example: "  exchange admin withdraw FIRM1 USD 2500.50 --id wire-4712\n" +
			"  exchange admin withdraw FIRM1 ABC 100 --id wire-4713 --json",
		Parameters: []Parameter{{Key: "participant"},
			yesFor("a withdrawal beyond the total deposits of the currency, by a possible debtor, or from a restored market")},
	}),
	transferring(Operation{
		Name: "transfer", Short: "Move an amount from one participant to another",
		Long: `Both balances change at once, or neither does. FROM must have the amount available, and no debt. For TO it
counts like a deposit.

FROM or TO may be UNFUNDED, the column of exchange admin balances. A transfer to it says that FROM owes that amount, so
the balance of FROM may become negative.` + heldPayoutsHelp,
		Example: "  exchange admin transfer FIRM1 FIRM2 USD 250 --id move-17\n" +
			"  exchange admin transfer HOUSE FIRM1 USD 12.50 --id refund-3 --json",
		Parameters: []Parameter{{Key: "from"}, {Key: "to"},
			yesFor("a transfer that ends trading on credit, comes from a possible debtor, moves UNFUNDED away from 0, " +
				"or is in a restored market")},
	}),
	listTransfers, listLedger, requireCover, freeze, unfreeze,
	strict(Operation{
		Name: "balances", Short: "List the balances and debts of all participants, or of one",
		Long: `A negative balance is a debt. Without a participant, a second table accounts for each currency: all deposits less
withdrawals, the sum of the balances, how much participants without balances have got by trading, and the sum of the
debts.`,
		Example:    "  exchange admin balances\n  exchange admin balances FIRM1 --json\n  exchange admin balances --value-in USD",
		Parameters: []Parameter{{Key: "participant", Optional: true}, valueIn},
		ReadOnly:   true, Schema: "exchange.balances/v1", NewAnswer: func() Answer { return new(Balances) }, Serve: withRanking(serveBalances),
	}),
	strict(Operation{
		Name: "end-funds", Short: "End a participant's pre-funded state",
		Long: "Withdraw all its balances first. It can then trade in a currency that is kept in balances only " +
			"with --without-cover.",
		Example:    "  exchange admin end-funds FIRM1",
		Parameters: []Parameter{{Key: "participant"}}, Recorded: true, Repeatable: true,
		Schema: "exchange.funds-end/v1", NewAnswer: func() Answer { return new(EndedFunds) }, Serve: serveEndFunds,
	}),
}

// transferring completes the operation for deposits, withdrawals or transfers. It has the
// parameters that name the participants.
func transferring(o Operation) *Operation {
	o.Long += `

After a change of leader the command asks again by itself, and books the amount once. To repeat a command that was interrupted, give
it the same --id. exchange admin actions shows the ids.`
	o.Parameters = append(o.Parameters, Parameter{Key: "currency"}, Parameter{Key: "amount"},
		Parameter{Key: TransferIDKey, Flag: "id",
			Usage: "required: your reference of up to 128 characters; a repeated command with the same id is " +
				"booked only once"},
		Parameter{Key: "dry_run", Flag: "dry-run", Bool: true, Usage: "show the balances afterwards, and book nothing"})
	o.Prepare = func(request url.Values) error {
		_, err := requestedTransfer(o.Name, request)
		return err
	}
	o.Recorded, o.Repeatable, o.Schema, o.NewAnswer = true, true, "exchange.transfer/v1", func() Answer { return new(Transferred) }
	o.Serve = func(r Replica, request url.Values) (any, error) {
		t, err := requestedTransfer(o.Name, request)
		if err != nil {
			return nil, BadRequest{err}
		}
		t.MarketCurrency = r.Config().Web.Quote
		return transfer(r, o.Name, request, t)
	}
	return strict(o)
}

var transferID = regexp.MustCompile(`^[A-Za-z0-9._:/-]{1,128}$`)

func requestedTransfer(verb string, request url.Values) (t book.Transfer, err error) {
	// A dry run books nothing, so any unused id will do.
	if dry, _ := strconv.ParseBool(request.Get("dry_run")); dry && request.Get(TransferIDKey) == "" {
		request.Set(TransferIDKey, rand.Text())
	}
	amount, err := book.ParseAmount(request.Get("amount"))
	insist, wrongYes := strconv.ParseBool(cmp.Or(request.Get(YesKey), "false"))
	t = book.Transfer{ID: request.Get(TransferIDKey),
		Participant: cmp.Or(request.Get("participant"), request.Get("from")),
		Currency:    request.Get("currency"), Amount: amount.String(), Withdraw: verb != "deposit", To: request.Get("to"),
		Insist: insist && verb == "withdraw"}
	switch {
	case err != nil || amount == book.Amount{}:
		return t, fmt.Errorf("amount %q: %v", request.Get("amount"), book.AmountInvalid)
	case wrongYes != nil:
		return t, fmt.Errorf("yes %q: use true or false", request.Get(YesKey))
	case verb == "transfer" && (t.To == "" || t.To == t.Participant):
		return t, errors.New("a transfer needs two different participants")
	case t.ID == "":
		return t, fmt.Errorf("the id is missing, so a repeat would be booked again; give your own reference "+
			"with --id (%s)", TransferIDKey)
	case !transferID.MatchString(t.ID):
		return t, fmt.Errorf("%s %q: give each transfer an id of 1 to 128 letters, digits and . _ : / -, so that it "+
			"is idempotent", TransferIDKey, t.ID)
	}
	return t, nil
}

func transfer(r Replica, verb string, request url.Values, requested book.Transfer) (*Transferred, error) {
	t := requested
	a := &Transferred{ID: t.ID, Action: verb, Amount: t.Amount}
	who := t.Participant
	if t.To != "" {
		who += " to " + t.To
	}
	e := &enactment{subject: fmt.Sprintf("%s %s %s%s%s", who, t.Currency, t.Amount, beforeTransferID, t.ID),
		result: "done"}
	e.record = func(m *book.Market) (_ book.Record, err error) {
		t, err = resolveUnfunded(m, requested)
		if err != nil {
			return nil, err
		}
		a.Repeated = m.Booked(t.ID)
		if a.Repeated {
			e.result = "booked before"
			return t, nil
		}
		number, other, err := partiesOf(m, t)
		if err != nil {
			return nil, err
		}
		if requested.Withdraw {
			if err := checkPayout(m, r.Role(), request); err != nil {
				return nil, err
			}
		}
		if !t.Unfunded && (!t.Withdraw || t.To != "") {
			a.First, a.EndsCredit = becomesPreFunded(m, other), endsCredit(m, other)
			a.OnCredit = book.AccountsOf(m).UsesCredit(other)
		}
		if err := knownCurrency(m, t.Currency, t.MarketCurrency, number); err != nil {
			return nil, err
		}
		return t, cmp.Or(checkFirstDeposit(m, t), confirmTransfer(m, t, request))
	}
	e.explain = func(m *book.Market, why book.Reason) error { return explainTransfer(m, &t, why) }
	if dryRun, err := trueOrFalse(cmp.Or(request.Get("dry_run"), "false")); err != nil {
		return nil, BadRequest{fmt.Errorf("dry_run: %w", err)}
	} else if dryRun {
		return a, a.preview(r, e, &t)
	}
	if err := enact(r, verb, request, e); err != nil {
		return nil, err
	}
	return a, r.Read(func(m *book.Market, _ bool) {
		a.Balance = balanceOf(m, t.Participant, t.Currency)
		a.Warnings = restrictionsOf(m, t.Participant, t.To)
		if t.To != "" {
			a.To = new(balanceOf(m, t.To, t.Currency))
		} else if !requested.Withdraw {
			a.WithoutCover = withoutCover(m)
		}
	})
}

// partiesOf returns the numbers of t.Participant, and of t.To or else t.Participant again. Even a
// participant that was removed without balances may owe what is in UnfundedName.
func partiesOf(m *book.Market, t book.Transfer) (number, other uint16, err error) {
	if removed := book.AccountsOf(m).Holder(t.Participant); t.Unfunded && removed != 0 {
		return removed, removed, nil
	}
	number, unknown := holder(m, t.Participant)
	other, err = holder(m, cmp.Or(t.To, t.Participant))
	return number, other, cmp.Or(unknown, err)
}

// beforeTransferID stands before the id, with which the subject of a transfer's action ends.
const beforeTransferID = ", id "

// wasBooked reports whether an action without a result is a transfer that the market has booked.
// Its leader has then ended before it could put the result on record.
func wasBooked(m *book.Market, verb, subject string) bool {
	at := strings.LastIndex(subject, beforeTransferID)
	return at >= 0 && slices.Contains([]string{"deposit", "withdraw", "transfer"}, verb) &&
		m.Booked(subject[at+len(beforeTransferID):])
}

func explainTransfer(m *book.Market, t *book.Transfer, why book.Reason) error {
	switch why {
	case book.InsufficientFunds:
		if debts := debtsOf(m, book.AccountsOf(m).Holder(t.Participant)); debts != "" && !t.Unfunded {
			return fmt.Errorf("%v: %s owes %s, so nothing can leave its balances; book its payment with "+
				"exchange admin deposit first", why, t.Participant, debts)
		}
		b := balanceOf(m, t.Participant, t.Currency)
		return fmt.Errorf("%v: %s has %s %s available, and open orders hold %s", why, t.Participant, b.Available,
			b.Currency, b.Hold)
	case book.ParticipantFrozen:
		return errors.New(why.String() + explainFrozen(m, t))
	case book.NotDeposited:
		return failure.NeedsYes(beyondDeposits(m, t.Currency))
	case book.UnknownRecord:
		return fmt.Errorf("cluster version %d cannot book this yet; finish the upgrade first", m.ClusterVersion())
	case book.CurrencyInvalid:
		if t.Unfunded {
			return fmt.Errorf("%s is not kept in balances; book a deposit of it first", t.Currency)
		}
	}
	return errors.New(why.String())
}

// holder finds a participant that is admitted, or was removed with balances.
func holder(m *book.Market, name string) (uint16, error) {
	if number, known := m.ParticipantByName(name); known {
		return number, nil
	}
	if number := book.AccountsOf(m).Holder(name); book.AccountsOf(m).HasBalances(number) {
		return number, nil
	}
	_, err := knownParticipant(m, name)
	return 0, err
}

// holdsFunds leaves out a participant whose name has gone to a new person. It has no balance.
func holdsFunds(m *book.Market, number uint16) bool {
	return book.AccountsOf(m).HasBalances(number) && !m.ParticipantEntry(number).Replaced
}

// knownCurrency refuses a currency that the participant does not have, that no instrument uses, and
// of which UnfundedName has nothing. It is most likely mistyped.
func knownCurrency(m *book.Market, typed, configured string, participant uint16) error {
	known := []string{cmp.Or(m.MarketCurrency(), configured)}
	if typed == known[0] || book.AccountsOf(m).Balance(participant, typed) != (book.Balance{Currency: typed}) {
		return nil
	}
	if supplyOf(m, typed).Unfunded != (book.Amount{}) {
		return nil
	}
	for _, b := range m.Balances(participant) {
		known = append(known, b.Currency)
	}
	for number := 1; number <= m.NumInstruments(); number++ {
		if m.InstrumentEntry(uint16(number)).Retired {
			continue
		}
		base, quote := m.Currencies(uint16(number))
		if typed == base || typed == quote && quote != "" {
			return nil
		}
		known = append(known, base, cmp.Or(quote, configured))
	}
	if number, listed := m.InstrumentBySymbol(typed); listed {
		base, quote := m.Currencies(number)
		return fmt.Errorf("%s is an instrument; its currencies are %s and %s", typed, base, cmp.Or(quote, configured))
	}
	return &unknownName{"no listed instrument trades %q or is priced in it", typed, "; list the instrument first", known}
}

// Balance is what a participant has of a currency. The amounts are exact decimals.
type Balance struct {
	Participant string `json:"participant"`
	Currency    string `json:"currency"`
	Balance     string `json:"balance"`
	Hold        string `json:"hold"`
	Available   string `json:"available"`
}

func describeBalance(participant string, b book.Balance) Balance {
	return Balance{participant, b.Currency, b.Total.String(), b.Hold.String(), b.Available().String()}
}

func balanceOf(m *book.Market, participant, currency string) Balance {
	number, _ := holder(m, participant) // 0 has no balances
	return describeBalance(participant, book.AccountsOf(m).Balance(number, currency))
}

// Transferred is the answer to a deposit, a withdrawal or a transfer, with the balance after it.
type Transferred struct {
	ID     string `json:"transfer_id"`
	Action string `json:"action"`
	Amount string `json:"amount"`
	// Repeated: an earlier request has booked it. First: it has given a participant funds.
	Repeated bool `json:"repeated"`
	First    bool `json:"first"`
	// OnCredit is true if the participant that gets the amount stays on credit. EndsCredit is true
	// if it had credit, and is pre-funded now.
	OnCredit   bool `json:"on_credit,omitempty"`
	EndsCredit bool `json:"ends_credit,omitempty"`
	// DryRun is true if nothing was booked. The balances are then those that would result.
	DryRun bool `json:"dry_run,omitempty"`
	Balance
	// To is the balance of the participant that gets a transfer.
	To *Balance `json:"to,omitempty"`
	// WithoutCover names, after a deposit, the participants that still trade without cover.
	WithoutCover []string `json:"without_cover,omitempty"`
	// Warnings says if a participant is removed, blocked or frozen. The amount is booked anyway.
	Warnings []string `json:"warnings,omitempty"`
}

func (a *Transferred) Print(out io.Writer) {
	what, when := a.Action, ""
	if a.Action == "withdraw" {
		what = "withdrawal"
	}
	if a.DryRun && !a.Repeated {
		a.printPreview(out, what)
		return
	}
	if a.Repeated {
		when = " already, and not again"
	}
	fmt.Fprintf(out, "the %s of %s %s is booked%s (id %s)\n", what, a.Amount, a.Currency, when, a.ID)
	for _, b := range []*Balance{&a.Balance, a.To} {
		if b != nil {
			fmt.Fprintf(out, "%s has %s %s, of which %s are available\n", b.Participant, b.Balance, b.Currency,
				b.Available)
		}
	}
	if a.First {
		fmt.Fprintf(out, "from now on, all orders of %s need buying power\n", cmp.Or(a.To, &a.Balance).Participant)
	}
	fmt.Fprint(out, a.creditNote(cmp.Or(a.To, &a.Balance).Participant))
	for _, warning := range a.Warnings {
		fmt.Fprintln(out, "warning:", warning)
	}
}

// Supply accounts for the whole of a currency: Deposited is Balances plus Unfunded. Owed is the sum
// of the debts, which Balances includes with a negative sign.
type Supply struct {
	Currency  string `json:"currency"`
	Deposited string `json:"deposited"`
	Balances  string `json:"balances"`
	Unfunded  string `json:"unfunded"`
	Owed      string `json:"owed"`
}

// Balances is the answer with the balances that are not 0.
type Balances struct {
	Ranking *Ranking `json:"ranking,omitempty"`
	// Participants are those that are pre-funded. OnCredit have balances and credit. CreditEnded
	// have balances, and are not pre-funded yet, because orders have outlived their credit.
	Participants []string  `json:"participants"`
	OnCredit     []string  `json:"on_credit,omitempty"`
	CreditEnded  []string  `json:"credit_ended,omitempty"`
	Balances     []Balance `json:"balances"`
	Currencies   []Supply  `json:"currencies,omitempty"`
	Warnings     []string  `json:"warnings,omitempty"`
	// CoverRequired: a participant without funds cannot trade, unless it is exempt.
	CoverRequired bool `json:"cover_required,omitempty"`
}

func (a *Balances) Print(out io.Writer) {
	names := slices.Concat(a.Participants, a.OnCredit, a.CreditEnded)
	if a.Ranking != nil && len(names) > 0 {
		a.Ranking.Print(out)
	} else {
		a.printTables(out, names)
	}
	if len(a.OnCredit) > 0 {
		fmt.Fprintln(out, "on credit:", someOf(a.OnCredit))
	}
	if len(a.CreditEnded) > 0 {
		fmt.Fprintln(out, "credit ended, and pre-funded after a deposit without open orders:", someOf(a.CreditEnded))
	}
	for _, warning := range a.Warnings {
		fmt.Fprintln(out, "warning:", warning)
	}
}

// printTables lists the balances of the participants with these names, and each currency's totals.
func (a *Balances) printTables(out io.Writer, names []string) {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	if len(names) == 0 && a.CoverRequired {
		fmt.Fprintln(w, "no participant is pre-funded, and the market requires buying power")
	} else if len(names) == 0 {
		fmt.Fprintln(w, "no participant is pre-funded, so orders are not checked for buying power")
	} else {
		fmt.Fprintln(w, "PARTICIPANT\tCURRENCY\tBALANCE\tHOLD\tAVAILABLE")
	}
	listed := map[string]bool{}
	for _, b := range a.Balances {
		listed[b.Participant] = true
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", b.Participant, b.Currency, b.Balance, b.Hold, b.Available)
	}
	for _, name := range names {
		if !listed[name] {
			fmt.Fprintf(w, "%s\t-\t0\t0\t0\n", name)
		}
	}
	if len(a.Currencies) > 0 {
		fmt.Fprintln(w, "\nCURRENCY\tDEPOSITED\tBALANCES\tUNFUNDED\tOWED")
	}
	for _, s := range a.Currencies {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", s.Currency, s.Deposited, s.Balances, s.Unfunded, s.Owed)
	}
	w.Flush()
}

// serveBalances reads all balances between two commands, so that they add up.
func serveBalances(r Replica, request url.Values) (_ any, refusal error) {
	a := &Balances{Participants: []string{}, Balances: []Balance{}}
	balances, marketCurrency := map[string][]book.Balance{}, ""
	var supplies []book.Supply
	err := r.Read(func(m *book.Market, _ bool) {
		a.CoverRequired = book.AccountsOf(m).CoverRequired()
		first, last := uint16(1), uint16(m.NumParticipants())
		marketCurrency = m.MarketCurrency()
		if request.Has("participant") {
			first, refusal = holder(m, request.Get("participant"))
			last = first
		} else {
			supplies = m.Supplies()
			for _, s := range Unbacked(m, r.Config()) {
				a.Warnings = append(a.Warnings, unbackedWarning(m, s))
			}
		}
		for number := first; number <= last; number++ {
			if !holdsFunds(m, number) {
				continue
			}
			name := m.Participant(number)
			balances[name] = m.Balances(number)
			switch {
			case m.HasFunds(number):
				a.Participants = append(a.Participants, name)
			case book.AccountsOf(m).UsesCredit(number):
				a.OnCredit = append(a.OnCredit, name)
			default:
				a.CreditEnded = append(a.CreditEnded, name)
			}
		}
	})
	slices.Sort(a.Participants)
	slices.Sort(a.OnCredit)
	slices.Sort(a.CreditEnded)
	sums := map[string]book.Amount{}
	for _, name := range slices.Sorted(maps.Keys(balances)) {
		for _, b := range balances[name] {
			a.Balances, sums[b.Currency] = append(a.Balances, describeBalance(name, b)), sums[b.Currency].Add(b.Total)
		}
	}
	for _, s := range supplies {
		a.Currencies = append(a.Currencies, Supply{s.Currency, s.Deposited.String(), sums[s.Currency].String(),
			s.Unfunded.String(), s.Owed.String()})
	}
	if configured := r.Config().Web.Quote; marketCurrency != "" && marketCurrency != configured {
		a.Warnings = append(a.Warnings, fmt.Sprintf("web.quote_currency is %s, but instruments without a quote are paid in %s, "+
			"as at the first deposit; set it back, or end the funds of all participants", configured, marketCurrency))
	}
	return a, errors.Join(err, refusal)
}

// EndedFunds is the answer to end-funds.
type EndedFunds struct {
	Participant string `json:"participant"`
	// Refused is true if the participant now lacks the cover that orders need.
	Refused bool `json:"orders_refused,omitempty"`
}

func (a *EndedFunds) Print(out io.Writer) {
	if a.Refused {
		fmt.Fprintf(out, "%s is not pre-funded: its orders that need buying power are refused\n", a.Participant)
		return
	}
	fmt.Fprintf(out, "%s is not pre-funded: its orders are not checked for buying power\n", a.Participant)
}

func serveEndFunds(r Replica, request url.Values) (any, error) {
	name := request.Get("participant")
	a := &EndedFunds{Participant: name}
	return a, enact(r, "end-funds", request, &enactment{subject: name, result: "done",
		record: func(m *book.Market) (book.Record, error) {
			number, err := holder(m, name)
			a.Refused = book.AccountsOf(m).NeedsCover() && !book.AccountsOf(m).Terms(number).WithoutCover
			return book.FundsEnd{Participant: name}, err
		}})
}
