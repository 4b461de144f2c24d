package ouch

// This file has the words of docs/reference/generated/ouch-fields.md.

const fieldsIntroduction = `# OUCH messages, field by field

This page has the layouts of the [requests](#requests) and [reports](#reports), the [tags](#tags),
the [reject codes](#reject-codes) and the [cancel reasons](#cancel-reasons).
[OUCH messages](../ouch-messages.md) says what each message does, and how
[values, packets and appendages](../ouch-messages.md#byte-layouts) are encoded.
`

const reportsIntroduction = `
## Reports
A timestamp is in nanoseconds since midnight UTC.
`

const tagsIntroduction = `
## Tags
In an Enter, sending a tag with its default value is the same as omitting the tag. A Replace has
[its own rules](../ouch-messages.md#replace) for omitted tags.

| tag | name | bytes | meaning | an invalid value is rejected with |
|---|---|---|---|---|
`

const rejectsIntroduction = `
## Reject codes
[Fields of an order](../ouch-messages.md#fields-of-an-order) and [Tags](#tags) say which values are
invalid.

| code in Rejected (` + "`J`" + `) | meaning | details |
|---|---|---|
`

// tagNames has the specification's name of each tag whose constant has another name.
var tagNames = map[Tag]string{TagSecondaryOrderRef: "SecondaryOrdRefNum"}

const (
	onlyZero  = "Not supported. Only the default 0 is accepted"
	onlyLimit = "Pegs are not supported. The default is L"
	neverSent = "The exchange never sends it"
)

// pageWords has the names of messages and fields, and the meanings of tags and codes. A key is the
// name of a constant, or ".Field" for a field in every message, or "Message.Field" for a field in
// one message.
var pageWords = map[string]string{
	"EnterOrder":   "Enter",
	"ReplaceOrder": "Replace",
	"CancelOrder":  "Cancel",
	"ModifyOrder":  "Modify",
	"MassCancel":   "Mass Cancel",
	"DisableEntry": "Disable",
	"EnableEntry":  "Enable",
	"AccountQuery": "Account Query",

	"SystemEvent":      "System Event",
	"Accepted":         "Accepted",
	"Replaced":         "Replaced",
	"Canceled":         "Canceled",
	"AIQCanceled":      "AIQ Canceled",
	"Executed":         "Executed",
	"BrokenTrade":      "Broken Trade",
	"Rejected":         "Rejected",
	"CancelReject":     "Cancel Reject",
	"Modified":         "Modified",
	"Restated":         "Restated",
	"MassCancelAnswer": "Answer to Mass Cancel",
	"DisableAnswer":    "Answer to Disable",
	"EnableAnswer":     "Answer to Enable",
	"QueryAnswer":      "Answer to Account Query",

	".Capacity":       "Capacity",
	".ClOrdID":        "ClOrdID",
	".Cross":          "Cross Type",
	".Display":        "Display",
	".Event":          "event",
	".Firm":           "Firm",
	".Liquidity":      "liquidity flag",
	".Match":          "Match Number",
	".OrderRef":       "order reference",
	".OrigUserRefNum": "old UserRefNum",
	".Prevented":      "Quantity Prevented",
	".Price":          "Price",
	".Quantity":       "Quantity",
	".Reason":         "reason",
	".RejectReason":   "[code](#reject-codes)",
	".Side":           "Side",
	".State":          "Order State",
	".Strategy":       "strategy",
	".Sweep":          "Intermarket Sweep",
	".Symbol":         "Symbol",
	".Time":           "timestamp",
	".TimeInForce":    "Time in force",
	".UserRefNum":     "UserRefNum",

	"AIQCanceled.Price":       "Execution Price",
	"Canceled.Reason":         "[reason](#cancel-reasons)",
	"QueryAnswer.UserRefNum":  "next UserRefNum",
	"ReplaceOrder.UserRefNum": "new UserRefNum",
	"Replaced.UserRefNum":     "new UserRefNum",

	"TagSecondaryOrderRef":   "In Restated: the order reference of the next displayed part",
	"TagFirm":                "One of the account's `firms`. The default, blanks, means the account's `firm`",
	"TagMinQty":              "The minimum quantity: whole lots, at most Quantity. The default is 0",
	"TagCustomerType":        "Any value. Accepted returns it. The default is blank",
	"TagMaxFloor":            "The display size: whole lots, from a thousandth of Quantity up to Quantity. A hidden order cannot have one. The default is 0",
	"TagPriceType":           onlyLimit,
	"TagPegOffset":           onlyZero,
	"TagDiscretionPrice":     onlyZero,
	"TagDiscretionPriceType": onlyLimit,
	"TagDiscretionPegOffset": onlyZero,
	"TagPostOnly":            "With P, the order is rejected with 0x12 if it would trade on entry. The default is N",
	"TagRandomReserves":      onlyZero,
	"TagRoute":               "Not supported. Only the default, blanks, is accepted",
	"TagExpireTime":          "The order's lifetime, from 1 to 86,399 s, only with time in force 6. The default is 0",
	"TagTradeNow":            "Not supported. The default is blank",
	"TagHandleInst":          "Not supported. The default is blank",
	"TagBBOWeight":           neverSent,
	"TagReferencePrice":      neverSent,
	"TagReferencePriceType":  neverSent,
	"TagDisplayQuantity":     "In Restated: the quantity that is now displayed",
	"TagDisplayPrice":        neverSent,
	"TagGroupID":             "Any value. Accepted returns it. The default is 0",
	"TagSharesLocated":       "Accepted returns the value Y. The exchange does not check locates. The default is N",
	"TagLocateBroker":        "Any value. The exchange does not store it",
	"TagSide":                "Used only in [Replace and Mass Cancel](../ouch-messages.md#requests)",
	"TagUserRefIdx":          "The channel: any value. The default is 0",

	"RejectClosed":          "The market or the instrument is closed",
	"RejectProcessing":      "A [capacity limit](../limits.md#size-of-a-market) is reached, the disks are full, or an auction is being executed",
	"RejectNotAuthorized":   "Also if the participant is blocked or frozen, or the Firm is not yours",
	"RejectOther":           "Any other cause, such as a value below the instrument's `min_value`, or a [resend of an earlier day](../ouch.md#outside-the-contract)",
	"RejectCross":           "The Cross Type is invalid, or the instrument does not accept this kind of order in its current [phase](../../venue/trading-day.md)",
	"RejectMaxQuantity":     "The [limit](../../venue/risk-limits.md) is `max_qty`",
	"RejectMaxValue":        "The limit is `max_value`",
	"RejectExposure":        "The limit is `max_open_orders`, `max_open_value`, `max_day_value`, `max_position` or the [buying power](../../venue/funds.md#what-an-order-needs). Only the FIX drop copy shows the limit's value",
	"RejectTooManyMessages": "You exceeded `max_rate` or `max_orders_per_second`",
	"RejectProtection":      "The [freeze](../../venue/risk-limits.md#market-maker-protection) ends with its time, or with your Enable",

	"CanceledByUser":         "You requested the cancel",
	"CanceledImmediate":      "The order was immediate-or-cancel, did not get its minimum quantity, found no liquidity, or was not filled in its auction",
	"CanceledTimeout":        "The order expired, or a Replace with time in force 6 gave it no valid expiry",
	"CanceledBySupervisor":   "The exchange cancelled the order, removed its instrument, or changed the tick or lot size so that the order no longer fits",
	"CanceledSelfMatch":      "Self-trade prevention cancelled the order, in the mode `cancel-newest` or `cancel-both`",
	"CanceledBySystem":       "Any other cause, such as a Replace with invalid terms",
	"CanceledHalted":         "The order is post-only, and a call phase began",
	"CanceledCollar":         "A market order reached the edge of the collar",
	"CanceledClosed":         "The day ended, or the instrument closed",
	"CanceledPostOnlyContra": "A post-only order would have traded after a Replace",
	"CanceledProtection":     "Your fills reached a limit of [market maker protection](../../venue/risk-limits.md#market-maker-protection)",
}
