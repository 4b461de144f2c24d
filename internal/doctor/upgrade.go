package doctor

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/remote"
	"exchange/internal/replicaapi"
)

// upgradeChecks names the steps that a cluster needs before this program replaces an older one.
// They are the changelog's steps. A step that the cluster shows to be missing is a problem.
func upgradeChecks(api *remote.Client, cfg *config.Config) []Check {
	addresses := remote.Addresses(cfg)
	survey := api.Look(addresses, false)
	leader := survey.Status(survey.Leader)
	if leader == nil || leader.Cluster != cfg.Cluster || leader.ClusterVersion >= book.SafeVersion {
		return nil
	}
	var all []Check
	if leader.ClusterVersion < book.SafeVersion-1 {
		all = append(all, Check{"upgrade: release", Warning,
			"the cluster version is below that of 1.5.0, and this program does not run beside an older release",
			cfg.OlderReleaseAdvice()})
	}
	if own := survey.Status(cfg.ID); own != nil {
		all = append(all, changedDefaults(cfg, own)...)
	}
	market, funds, err := askMarket(api, addresses)
	if err != nil {
		return append(all, Check{"upgrade", Problem, "the market could not be checked: " + brief(err),
			"run doctor again before you upgrade"})
	}
	// Only the operator knows which of them trade on credit, and which have just not paid in yet.
	symbols, names := instrumentsWithDeposits(market, funds, cfg.Web.Quote), withoutDeposit(market, funds)
	if !funds.CoverRequired && len(symbols) > 0 && len(names) > 0 {
		all = append(all, Check{"upgrade: buying power", Warning,
			fmt.Sprintf("where funds are kept (%s), participants without a deposit will no longer trade: %s",
				named(symbols, len(symbols)), strings.Join(names, ", ")),
			"a customer who has yet to pay in needs no step; only for a firm that trades on credit, run " +
				"`exchange admin participant change NAME --without-cover`"})
	}
	if paysRebates(market) {
		all = append(all, Check{"upgrade: rebates", Warning, "a rebate will be at most the fee of the trade's other side",
			"check that your rates give no higher rebate"})
	}
	for _, s := range market.FIXSessions {
		if s.PasswordHash == "" && s.Certificate == "" && !cfg.Gateway.AllowNoCredentials {
			all = append(all, Check{"upgrade: password", Problem,
				s.Name() + " has no password and no certificate, so an upgraded replica refuses its logon",
				fmt.Sprintf("run `exchange admin session change '%s' --generate-password`, or set "+
					"gateway.allow_no_credentials", s.Name())})
		}
	}
	return append(all, stepsOfPrograms...)
}

// stepsOfPrograms are the steps that only the programs' owners can check.
var stepsOfPrograms = []Check{
	{"upgrade: ids", Warning, "deposit, withdraw, transfer and new-day will be refused without an id",
		"add --id to these commands in your scripts"},
	{"upgrade: confirmations", Warning, "a command that destroys something will need a yes without a terminal too",
		"add --yes where your scripts mean that, as in end-day, trade correct and member remove"},
	{"upgrade: new logins", Warning, "a new session will get a password, and a new operator the role viewer",
		"let your scripts keep the password of session add, and give operator add a --role"},
	{"upgrade: clients", Warning, "equal REST orders with one timestamp will count as one request, and a " +
		"Go program on connect will no longer skip reports", "give each order a client_oid, and each such program a StateFile"},
}

// changedDefaults compares a running replica with its file, as this program reads that file.
func changedDefaults(cfg *config.Config, s *replicaapi.Status) (all []Check) {
	changes := func(setting, from, to string) {
		if from != to {
			all = append(all, Check{"upgrade: " + setting, Warning, fmt.Sprintf("it will change from '%s' to '%s'", from, to),
				fmt.Sprintf("to prevent that, set %s = '%s' at all replicas", setting, from)})
		}
	}
	for _, session := range cfg.FIXSessions {
		if session.CancelOnDisconnect && session.HasNoGrace() {
			all = append(all, Check{"upgrade: cancel_grace", Warning,
				session.Name() + " has cancel_grace = '0s' in the file, which will mean at once",
				"to keep gateway.cancel_grace, delete that line before the next `exchange admin apply`"})
		}
	}
	changes("durability", s.Durability, cfg.Durability)
	changes("gateway.serve", cmp.Or(s.Serve, "leader"), cmp.Or(cfg.Gateway.Serve, "all"))
	if s.Records != nil && s.Records.KeepDays > 0 && s.Records.KeepDays != cfg.Records.Days {
		all = append(all, Check{"upgrade: records", Warning,
			fmt.Sprintf("days will no longer be removed after %d days, and a full disk will stop new orders", s.Records.KeepDays),
			"run `exchange records move` daily, or set records.days"})
	}
	if s.Records != nil && cfg.Records.Days == s.Records.KeepDays && cfg.Records.Days < config.UnlimitedDays {
		all = append(all, Check{"upgrade: records", Warning,
			fmt.Sprintf("the file limits the records to %d days, so older ledgers will still be deleted", cfg.Records.Days),
			"to keep every day, delete records.days, records.max_bytes and journal.archive_bytes from the file"})
	}
	if cfg.HasReferenceData() || len(cfg.Operators) > 0 {
		all = append(all, Check{"upgrade: file", Warning,
			"a reload or restart will no longer change reference data, or end a login that you delete from the file",
			"after each such edit, run `exchange admin apply FILE`"})
	}
	if !s.Strict {
		all = append(all, Check{"upgrade: administration", Warning,
			"the port http will refuse administration without a login, and empty replicas will wait",
			"give each script and bridge -c FILE or an operator's login, and bootstrap new clusters with `exchange found`"})
	}
	return all
}

// paysRebates reports whether an instrument or a participant has a negative fee rate.
func paysRebates(market *config.Config) bool {
	var rates []string
	for _, i := range market.Instruments {
		rates = append(rates, i.MakerFee, i.TakerFee)
	}
	for _, p := range market.ParticipantLimits {
		rates = append(rates, p.MakerFee, p.TakerFee)
	}
	return slices.ContainsFunc(rates, func(rate string) bool { return strings.HasPrefix(rate, "-") })
}

// askMarket returns the leader's reference data and balances.
func askMarket(api *remote.Client, addresses map[int]string) (*config.Config, *admin.Balances, error) {
	export, err := api.Perform(addresses, admin.At("/v1/export"), url.Values{})
	if err != nil {
		return nil, nil, err
	}
	market, _, err := config.ReadReference("the export", []byte(export.(*admin.Export).File))
	if err != nil {
		return nil, nil, err
	}
	funds, err := api.Perform(addresses, admin.At("/v1/balances"), url.Values{})
	if err != nil {
		return nil, nil, err
	}
	return market, funds.(*admin.Balances), nil
}

// withoutDeposit returns the participants that are neither pre-funded nor exempt.
func withoutDeposit(market *config.Config, funds *admin.Balances) []string {
	return slices.DeleteFunc(slices.Clone(market.Participants), func(name string) bool {
		return slices.Contains(funds.Participants, name) || market.ParticipantLimits[name].WithoutCover
	})
}

// instrumentsWithDeposits returns the symbols whose base or quote has been deposited. The rise of
// the cluster version keeps those currencies, and the ones linked to them (book/order_cover.go).
func instrumentsWithDeposits(market *config.Config, funds *admin.Balances, currency string) (symbols []string) {
	deposited := map[string]bool{}
	for _, s := range funds.Currencies {
		deposited[s.Currency] = s.Deposited != "0" && !strings.HasPrefix(s.Deposited, "-")
	}
	for _, i := range market.Instruments {
		t, err := i.Terms()
		if base, quote := t.Moves(currency); err == nil && (deposited[base] || deposited[quote]) {
			symbols = append(symbols, i.Symbol)
		}
	}
	return symbols
}
