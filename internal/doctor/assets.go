package doctor

import (
	"cmp"
	"fmt"
	"net/url"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/remote"
)

// assetChecks names the instruments whose trades move other currencies than they publish, or that
// share a product id or a balance, or whose names differ only in case. It looks at the leader's, or
// without a leader at the file's. Of the leader's it also names those whose fees are coarse.
func assetChecks(api *remote.Client, cfg *config.Config) (checks []Check) {
	listed, addresses := cfg, remote.Addresses(cfg)
	if survey := api.Look(addresses, false); survey.Leader != 0 &&
		survey.Status(survey.Leader).Cluster == cfg.Cluster {
		if answer, err := api.Perform(addresses, admin.At("/v1/export"), url.Values{}); err == nil {
			if inForce, _, err := config.ReadReference("the export", []byte(answer.(*admin.Export).File)); err == nil {
				listed = inForce
			}
		}
	}
	warn := func(name string, all []string, advice string) {
		if len(all) > 0 {
			checks = append(checks, Check{name, Warning, named(all, len(all)), advice})
		}
	}
	warn("currencies", listed.Disagreements(cfg.Web.Quote),
		"before participants have funds in them, remove these instruments and add them again with --base and --quote")
	warn("case of names", listed.CaseConflicts(cfg.Web.Quote),
		"they keep working, but such clients show wrong balances; remove these instruments, and add them again")
	if listed != cfg {
		warn("fee units", coarseFees(listed, feeUnits(api, addresses), cfg.Web.Quote),
			"a small trade pays more than its rate: set a min_value, or remove these instruments and add them again")
	}
	return checks
}

// feeUnits asks the leader for the unit of each instrument's fees.
func feeUnits(api *remote.Client, addresses map[int]string) map[string]string {
	answer, err := api.Perform(addresses, admin.At("/v1/instrument/list"), url.Values{})
	if err != nil {
		return nil
	}
	units := map[string]string{}
	for _, row := range answer.(*admin.List).Rows {
		symbol, _ := row["symbol"].(string)
		units[symbol], _ = row["fee_unit"].(string)
	}
	return units
}

// coarseFees names the instruments with fees that a new listing would round to a finer unit.
func coarseFees(listed *config.Config, units map[string]string, currency string) (all []string) {
	for _, i := range listed.Instruments {
		t, err := i.Terms()
		if err != nil || i.FeesTo == "" || units == nil {
			continue
		}
		unit, fine := cmp.Or(units[i.Symbol], t.FeeUnit()), t.FineFeeUnit(currency)
		if unit != fine {
			_, quote := t.Moves(currency)
			all = append(all, fmt.Sprintf("%s rounds its fees to a coarse unit, %s %s instead of %s",
				i.Symbol, unit, quote, fine))
		}
	}
	return all
}
