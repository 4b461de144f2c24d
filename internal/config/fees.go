package config

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"exchange/book"
	"exchange/internal/fixedpoint"
	"exchange/internal/listing"

	"github.com/pelletier/go-toml/v2"
)

// Funds holds the settings of balances and cover.
type Funds struct {
	RequireCover bool `toml:"require_cover" comment:"Orders need buying power in all instruments, even before the first deposit of their currencies. Where a currency is kept in balances, they always need it. To turn this off, remove it from all files and run exchange admin require-cover off."`
}

// DemoFirm matches the participants that the demo of a market file adds for itself: those of its
// page, flows, counterparties and sample traders. Only the page's firm has funds.
var DemoFirm = regexp.MustCompile(`^(PAGE|PLAY|COUNTERPARTY|SAMPLE\d+)$`)

// PageFirm is the participant as which a visitor trades on a demo's own page.
const PageFirm = "PAGE"

// EncodeWithFunds is Encode with the table funds also if it is not set. The table comes last.
func (c *Config) EncodeWithFunds() ([]byte, error) {
	without := *c
	without.Funds = Funds{}
	text, err := without.Encode()
	if err != nil {
		return nil, err
	}
	funds, err := toml.Marshal(struct {
		Funds Funds `toml:"funds"`
	}{c.Funds})
	return append(append(text, '\n'), funds...), err
}

// perCentPlaces are the decimals of a fee in per cent.
const perCentPlaces = book.FeeRateDecimals - 2

// readRate reads a fee like 0.25%. An empty text is 0.
func readRate(key, text string) (int32, error) {
	digits, perCent := strings.CutSuffix(cmp.Or(text, "0"), "%")
	switch rate, status := fixedpoint.Parse([]byte(strings.TrimSpace(digits)), perCentPlaces); {
	case status == fixedpoint.Malformed || !perCent && (rate != 0 || status != fixedpoint.Exact):
		return 0, faultIn(key, text, "write it like '0.25%%'")
	case status == fixedpoint.Inexact:
		return 0, faultIn(key, text, "write at most %d decimals", perCentPlaces)
	case status == fixedpoint.TooLarge || max(rate, -rate) > book.MaxFeeRate:
		return 0, faultIn(key, text, "use %s to %s", writeRate(-book.MaxFeeRate, true),
			writeRate(book.MaxFeeRate, true))
	default:
		return int32(rate), nil
	}
}

func writeRate(rate int32, set bool) string {
	if !set {
		return ""
	}
	return fixedpoint.Format(int64(rate), perCentPlaces, 0) + "%"
}

func readRates(maker, taker string) (r book.FeeRates, _ error) {
	var wrongMaker, wrongTaker error
	r.Maker, wrongMaker = readRate("maker_fee", maker)
	r.Taker, wrongTaker = readRate("taker_fee", taker)
	return r, cmp.Or(wrongMaker, wrongTaker)
}

// Fees returns the instrument's fees as the book keeps them, without its name.
func (r InstrumentRules) Fees() (book.InstrumentFees, error) {
	rates, err := readRates(r.MakerFee, r.TakerFee)
	if err == nil && r.FeesTo == "" && rates != (book.FeeRates{}) {
		err = faultIn("fees_to", "", "name the participant that gets the fees, or remove maker_fee and taker_fee")
	}
	return book.InstrumentFees{FeeRates: rates, FeesTo: r.FeesTo}, err
}

// WithFees is the inverse of Fees.
func (r InstrumentRules) WithFees(f book.InstrumentFees) InstrumentRules {
	r.MakerFee, r.TakerFee, r.FeesTo = writeRate(f.Maker, f.Maker != 0), writeRate(f.Taker, f.Taker != 0), f.FeesTo
	return r
}

// Terms returns the participant's exceptions as the book keeps them.
func (p ParticipantLimits) Terms() (book.AccountTerms, error) {
	rates, err := readRates(p.MakerFee, p.TakerFee)
	return book.AccountTerms{FeeRates: rates, OwnMaker: p.MakerFee != "", OwnTaker: p.TakerFee != "",
		WithoutCover: p.WithoutCover, Omnibus: p.Omnibus, WholeCapacity: p.WholeCapacity}, err
}

// WithTerms is the inverse of Terms.
func (p ParticipantLimits) WithTerms(t book.AccountTerms) ParticipantLimits {
	p.MakerFee, p.TakerFee, p.WithoutCover = writeRate(t.Maker, t.OwnMaker), writeRate(t.Taker, t.OwnTaker),
		t.WithoutCover
	p.Omnibus, p.WholeCapacity = t.Omnibus, t.WholeCapacity
	return p
}

// Disagreements says of each instrument of the file what is wrong with its currencies or its
// product id, in a market with a currency.
func (c *Config) Disagreements(currency string) (all []string) {
	assets := listing.NewAssets(currency)
	for _, i := range c.Instruments {
		if t, err := i.Terms(); err == nil {
			if why := assets.Disagreement(t); why != "" {
				all = append(all, why)
			}
		}
	}
	return all
}

// CaseConflicts names each instrument of the file that has a symbol or a currency which differs
// only in case from an earlier one, in a market with a currency. That is no error of the file,
// because an earlier release may have listed both.
func (c *Config) CaseConflicts(currency string) (all []string) {
	set := listing.NewSet(currency, nil)
	set.RefuseOtherCase(slices.Values([]string(nil)))
	for _, i := range c.Instruments {
		if _, err := set.Resolve(i.Spec); err != nil {
			all = append(all, err.Error())
		}
	}
	return all
}

// CheckFirstFile returns an error if a new market cannot take the file's time zone, or cannot list
// all its instruments.
func (c *Config) CheckFirstFile() error {
	all := c.CaseConflicts(c.Web.Quote)
	if err := c.Day.CheckZone(); err != nil {
		all = slices.Insert(all, 0, err.Error())
	}
	if len(all) > 0 {
		return fmt.Errorf("the file cannot bootstrap a new market:\n  %s", strings.Join(all[:min(len(all), maxProblems)], "\n  "))
	}
	return nil
}

func (k *checker) fees() {
	for n, i := range k.Instruments {
		if i.FeesTo != "" && len(k.Participants) > 0 && !slices.Contains(k.Participants, i.FeesTo) {
			k.wrong(fmt.Sprintf("instruments[%d].fees_to", n), "instrument %s: fees_to %q is not among the "+
				"participants",
				i.Symbol, i.FeesTo)
		}
	}
}

// cover refuses instruments that would move other balances than they publish. A file that requires
// cover is none of an earlier release, so no client relies on them.
func (k *checker) cover() {
	if k.Funds.RequireCover {
		for _, why := range k.Disagreements(k.Web.Quote) {
			k.wrong("instruments", "instruments: %s", why)
		}
	}
}
