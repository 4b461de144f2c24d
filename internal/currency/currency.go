// Package currency tells national currencies from coins. A listing chooses the unit of its fees by
// that, and /currencies publishes it.
//
//	currency.IsFiat("USD") // true
package currency

import (
	"slices"
	"strings"
)

// fiat has the codes of national currencies, in alphabetical order.
var fiat = strings.Fields(`
	AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BHD BIF BMD BND BOB BRL BSD BTN BWP BYN
	BZD CAD CDF CHF CLP CNH CNY COP CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GBX
	GEL GHS GIP GMD GNF GTQ GYD HKD HNL HTG HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS KHR KMF
	KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR
	MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR SBD SCR SDG
	SEK SGD SHP SLE SOS SRD SSP STN SYP SZL THB TJS TMT TND TOP TRY TTD TWD TZS UAH UGX USD UYU UZS
	VES VND VUV WST XAF XCD XCG XOF XPF YER ZAR ZMW ZWG`)

// IsFiat reports whether a currency is a national one.
func IsFiat(code string) bool {
	_, found := slices.BinarySearch(fiat, strings.ToUpper(code))
	return found
}
