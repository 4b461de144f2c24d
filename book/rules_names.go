package book

// This file lists what cluster versions 14 and 15 have changed (rules_version.go). The earlier
// versions are in rules_names_to_13.go. Each rule has a method, which returns true from the rule's
// version on. Other files should call these methods instead of comparing versions. A method must
// stay a single comparison, so that the compiler inlines it.

// -------------------------------------------------------------------------------------------------
// Version 14 limits how much a firm can delay other firms, or learn about their hidden orders. This
// version also has the records that set fees and require buying power.

// hasWorkBudget reports whether matching has a work budget, and continues in later commands when
// the budget runs out (match_budget.go). In earlier versions, a command does all the work that it
// causes.
func (rules rulesVersion) hasWorkBudget() bool { return rules >= IsolationBehaviour }

// sharesAllOrNone reports whether a participant may use only a share of an instrument's limit on
// all-or-none orders.
func (rules rulesVersion) sharesAllOrNone() bool { return rules >= IsolationBehaviour }

// sharesLevels reports whether a participant with many orders is barred from adding a price level
// to a side that already has mostLevels levels.
func (rules rulesVersion) sharesLevels() bool { return rules >= IsolationBehaviour }

// refusesMassCancelAtDayEnd reports whether a market with many open orders rejects mass cancels
// while its day is ending, so that no firm can delay the next day.
func (rules rulesVersion) refusesMassCancelAtDayEnd() bool { return rules >= IsolationBehaviour }

// notesFinishedSweeps reports whether an auction that waits for cancels on disconnect remembers
// which of them have finished. A session then cannot delay the auction by disconnecting repeatedly
// (auction_purge.go).
func (rules rulesVersion) notesFinishedSweeps() bool { return rules >= IsolationBehaviour }

// hasVoidOrders reports whether an order stops trading as soon as it expires or the exchange
// decides to cancel it, even if the batch that will remove it from the book has not run yet
// (order_overdue.go). voidsOnMassCancel extends this to a client's own mass cancel.
func (rules rulesVersion) hasVoidOrders() bool { return rules >= IsolationBehaviour }

// hidesOrders reports whether answers and the feed avoid revealing a hidden order until it trades
// (match_displayed.go). docs/reference/access.md lists the exceptions.
func (rules rulesVersion) hidesOrders() bool { return rules >= IsolationBehaviour }

// checksOwnerOfID reports whether a client order id can identify only orders of its own session. In
// earlier versions, a hash collision can make it identify another session's order.
func (rules rulesVersion) checksOwnerOfID() bool { return rules >= IsolationBehaviour }

// checksCredentialsInLog reports whether the market checks API keys and passwords again when it
// applies a command. In earlier versions, only the gateway checks them.
func (rules rulesVersion) checksCredentialsInLog() bool { return rules >= IsolationBehaviour }

// closesReaddedSession reports whether a removed session loses its connection if its name is added
// again before its orders have ended.
func (rules rulesVersion) closesReaddedSession() bool { return rules >= IsolationBehaviour }

// clearsReusedBlotter reports whether a session that reuses the number of a removed session starts
// with an empty blotter (the list of orders and fills for REST).
func (rules rulesVersion) clearsReusedBlotter() bool { return rules >= IsolationBehaviour }

// limitsEachFill reports whether the market checks each fill against the value limits. An auction
// may then trade less than its computed volume (order_value_limits.go).
func (rules rulesVersion) limitsEachFill() bool { return rules >= IsolationBehaviour }

// valuesAtLikelyPrice reports whether the risk limits may value an order above its own price,
// because it is likely to trade higher. An example is a sell with a limit price below the best bid.
// In earlier versions, an order with a limit price is valued at that price.
func (rules rulesVersion) valuesAtLikelyPrice() bool { return rules >= IsolationBehaviour }

// countsOpenValueForDay reports whether a participant's open orders count against its limit on the
// value that it trades in a day.
func (rules rulesVersion) countsOpenValueForDay() bool { return rules >= IsolationBehaviour }

// countsRateFirst reports whether an order counts against the order rate before the other limits
// are checked. In earlier versions, it counts only if it passes those limits.
func (rules rulesVersion) countsRateFirst() bool { return rules >= IsolationBehaviour }

// checksBuyingPowerAtOnce reports whether a buy without a limit price needs buying power for the
// whole quantity that it must trade at once. For a fill-or-kill order, that is its full quantity.
func (rules rulesVersion) checksBuyingPowerAtOnce() bool { return rules >= IsolationBehaviour }

// fillsWhatBalancePays reports whether a buy without a limit price gets a smaller fill if its owner
// cannot pay for the whole fill. In earlier versions, it gets the whole fill or nothing.
func (rules rulesVersion) fillsWhatBalancePays() bool { return rules >= IsolationBehaviour }

// sizesAfterChecks reports whether the market computes the quantity of an order for an amount of
// money only after the order has passed the checks that need no quantity (order_by_funds.go).
func (rules rulesVersion) sizesAfterChecks() bool { return rules >= IsolationBehaviour }

// capsFillsByFunds reports whether each fill of an order for an amount of money is checked against
// that amount. In earlier versions, the amount only determines the order's quantity.
func (rules rulesVersion) capsFillsByFunds() bool { return rules >= IsolationBehaviour }

// hasStopsWithFunds reports whether a stop order over REST may be for an amount of money.
func (rules rulesVersion) hasStopsWithFunds() bool { return rules >= IsolationBehaviour }

// collarsAuctions reports whether the collar bounds market orders in an auction too.
func (rules rulesVersion) collarsAuctions() bool { return rules >= IsolationBehaviour }

// fixesAuctionTerms reports whether an auction, whose fills may take several commands, keeps the
// collar that was in effect when its price was fixed. The auction then also stores the last match
// number before its first fill.
func (rules rulesVersion) fixesAuctionTerms() bool { return rules >= IsolationBehaviour }

// reportsNoAuction reports whether auction-only orders end with the reason NoAuction if their
// auction did not take place. In earlier versions, the reason is AuctionEnded.
func (rules rulesVersion) reportsNoAuction() bool { return rules >= IsolationBehaviour }

// endsOrdersOfOtherCall reports whether the orders for one auction, such as on-open orders, are
// cancelled when their call phase turns into another kind of call phase.
func (rules rulesVersion) endsOrdersOfOtherCall() bool { return rules >= IsolationBehaviour }

// auctionsOnCloseOrders reports whether waiting on-close orders get a closing auction even if no
// closing call phase came before the close.
func (rules rulesVersion) auctionsOnCloseOrders() bool { return rules >= IsolationBehaviour }

// finishesExtendedClose reports whether an extended closing call phase ends when the day ends or
// the instrument opens again.
func (rules rulesVersion) finishesExtendedClose() bool { return rules >= IsolationBehaviour }

// stopsJoinCalls reports whether a triggered stop without a limit price stays open if a call phase
// interrupts its matching. In earlier versions, it is cancelled.
func (rules rulesVersion) stopsJoinCalls() bool { return rules >= IsolationBehaviour }

// handlesOutages reports whether the market records when each session lost its connection, and lets
// a leader extend call phases after an outage.
func (rules rulesVersion) handlesOutages() bool { return rules >= IsolationBehaviour }

// skipsAllOrNoneOutOfReach reports whether an incoming order skips the all-or-none orders whose
// prices are outside the price band or the collar.
func (rules rulesVersion) skipsAllOrNoneOutOfReach() bool { return rules >= IsolationBehaviour }

// retriesAfterHaltOrReplace reports whether all-or-none orders are also tried again after a halt,
// and after a replaced order rests without trading.
func (rules rulesVersion) retriesAfterHaltOrReplace() bool { return rules >= IsolationBehaviour }

// correctsInPlace reports whether prices and statistics count a correction at the position of the
// original trade (trade_last_price.go). In earlier versions, a correction always sets the last
// price.
func (rules rulesVersion) correctsInPlace() bool { return rules >= IsolationBehaviour }

// anchorsTrailingStops reports whether a trailing stop remembers where it started, so that a trade
// cancel can move it back.
func (rules rulesVersion) anchorsTrailingStops() bool { return rules >= IsolationBehaviour }

// followsReferencePrice reports whether a new reference price replaces the last price until the
// next trade.
func (rules rulesVersion) followsReferencePrice() bool { return rules >= IsolationBehaviour }

// relistsWithoutPast reports whether a removed instrument starts without its old last price and
// statistics when it is listed again. If it has any, it gets a new instrument number.
func (rules rulesVersion) relistsWithoutPast() bool { return rules >= IsolationBehaviour }

// hasTradeTime reports whether a TradeCancel may give the time of its trade.
func (rules rulesVersion) hasTradeTime() bool { return rules >= IsolationBehaviour }

// hasMinValue reports whether an instrument may have a minimum order value.
func (rules rulesVersion) hasMinValue() bool { return rules >= IsolationBehaviour }

// hasNegativeDecimals reports whether an instrument's decimals may be negative.
func (rules rulesVersion) hasNegativeDecimals() bool { return rules >= IsolationBehaviour }

// hasTransfersBetweenFirms reports whether a Transfer may move money from one participant to
// another.
func (rules rulesVersion) hasTransfersBetweenFirms() bool { return rules >= IsolationBehaviour }

// limitsWithdrawals reports whether the total of all withdrawals in a currency may not exceed the
// total of all deposits. A Transfer with Insist overrides the limit.
func (rules rulesVersion) limitsWithdrawals() bool { return rules >= IsolationBehaviour }

// keepsHorizons reports whether the market records how far back its REST lists of orders and fills,
// and its trade log, are complete (session_blotter_horizon.go).
func (rules rulesVersion) keepsHorizons() bool { return rules >= IsolationBehaviour }

// namesExchangeCancels reports whether a mass cancel by the exchange has the reason
// CancelledByExchange. In earlier versions, the reason is NotAuthorized.
func (rules rulesVersion) namesExchangeCancels() bool { return rules >= IsolationBehaviour }

// hasTakeovers reports whether the market takes precautions after a takeover, in which the
// surviving members become the voters and may lack the last entries. The market then skips a range
// of ids, resets the sequence numbers of FIX sessions, and halts.
func (rules rulesVersion) hasTakeovers() bool { return rules >= IsolationBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 15: requests are queued while their instrument has unfinished matching, and the work that
// one firm can cause is limited.

// takesTurns reports whether a request such as a new order is queued, unanswered, while its
// instrument has unfinished matching. match_turn.go says which requests do not wait. In earlier
// versions, an order is accepted at once and then queued.
func (rules rulesVersion) takesTurns() bool { return rules >= TurnsBehaviour }

// limitsOpenValueAtNewPrice reports whether max_open_value is checked again when the exchange sets
// the limit price of a market-to-limit order, or of a trailing stop-limit order to sell. That price
// may be above the price at which the order was valued on entry.
func (rules rulesVersion) limitsOpenValueAtNewPrice() bool { return rules >= TurnsBehaviour }

// marksFormerNumberCancels reports whether the market guards against a repeat of a partial OUCH
// Cancel or a Modify that names its order by a former UserRefNum. If the request is resent after
// the order has been replaced once more, it is ignored.
func (rules rulesVersion) marksFormerNumberCancels() bool { return rules >= TurnsBehaviour }

// reducesAllOrNoneInTurn reports whether a request to reduce an open all-or-none order is queued
// while the instrument has unfinished matching.
func (rules rulesVersion) reducesAllOrNoneInTurn() bool { return rules >= TurnsBehaviour }

// sharesWork reports whether the market limits how long one firm's orders can delay the requests
// that are queued for an instrument. It counts each firm's matching work for that purpose
// (match_shares.go).
func (rules rulesVersion) sharesWork() bool { return rules >= TurnsBehaviour }

// sharesStops reports whether a participant may have only stopsPerFirm stop orders in an
// instrument.
func (rules rulesVersion) sharesStops() bool { return rules >= TurnsBehaviour }

// mergesIcebergParts reports whether one fill may cover several displayed parts of an iceberg. That
// happens once the incoming order has traded with many parts of other firms' icebergs.
func (rules rulesVersion) mergesIcebergParts() bool { return rules >= TurnsBehaviour }

// sharesPriceNodes reports whether a participant may use only a share of Limits.PriceNodes, which
// bounds the memory for finding price levels.
func (rules rulesVersion) sharesPriceNodes() bool { return rules >= TurnsBehaviour }

// sharesIDsByFirm reports whether a participant's sessions have one common quota in the tables of
// client order ids and order details. The quota applies once half of a table is used. The quota of
// ids does not apply to OUCH requests.
func (rules rulesVersion) sharesIDsByFirm() bool { return rules >= TurnsBehaviour }

// chargesCarriedOrders reports whether the client order id and the details of an open order count
// against its owner's quota when they are carried into a new day or a new table of ids.
func (rules rulesVersion) chargesCarriedOrders() bool { return rules >= TurnsBehaviour }

// sharesOUCHNumbers reports whether a participant may use only a share of the table that remembers
// the former UserRefNums of replaced OUCH orders.
func (rules rulesVersion) sharesOUCHNumbers() bool { return rules >= TurnsBehaviour }

// sharesPasses reports whether a firm's mass cancels may use only one of the concurrent scans of
// the books, so that the other scans stay free for other firms.
func (rules rulesVersion) sharesPasses() bool { return rules >= TurnsBehaviour }

// skipsEmptySweeps reports whether a mass cancel or a cancel on disconnect skips the instruments in
// which its firm has no order. It then does not delay their auctions either.
func (rules rulesVersion) skipsEmptySweeps() bool { return rules >= TurnsBehaviour }

// voidsOnMassCancel reports whether an order stops trading as soon as its owner's mass cancel is
// accepted. An auction then waits for that mass cancel to finish.
func (rules rulesVersion) voidsOnMassCancel() bool { return rules >= TurnsBehaviour }

// endsVoidsBeforeRefusing reports whether an incoming order, such as a fill-or-kill order, gets a
// second try if the check that it can be filled has visited too many resting orders, some of them
// expired or due to be cancelled. The market ends those orders before the second try. In earlier
// versions, the incoming order is cancelled with TooManyFills.
func (rules rulesVersion) endsVoidsBeforeRefusing() bool { return rules >= TurnsBehaviour }

// tradesOnPlainTicksOnly reports whether a Tick with a special purpose (a Code other than 0) leaves
// unfinished continuous matching for later. Such a Tick may be applied before a halt or a cancel
// that is due, so it must not continue that matching.
func (rules rulesVersion) tradesOnPlainTicksOnly() bool { return rules >= TurnsBehaviour }

// sizesInFixedSteps reports whether the quantity of an order for an amount of money is computed in
// a fixed number of steps. In earlier versions, the quantity depends on the remaining work budget.
func (rules rulesVersion) sizesInFixedSteps() bool { return rules >= TurnsBehaviour }

// setsTimeBack reports whether an operator can set the market's time back.
func (rules rulesVersion) setsTimeBack() bool { return rules >= TurnsBehaviour }

// operatorPassesPoint reports whether an operator's change of phase makes the market skip a change
// by the calendar that is due but not yet applied. The calendar would otherwise undo the operator's
// change.
func (rules rulesVersion) operatorPassesPoint() bool { return rules >= TurnsBehaviour }

// treatsHistoriesAlike reports whether a restore, a forced recovery and a takeover all skip a range
// of ids, and get an entry in the audit log. The connections that a takeover ends then count as
// lost, as after a restore. In earlier versions, only a takeover skips ids.
func (rules rulesVersion) treatsHistoriesAlike() bool { return rules >= TurnsBehaviour }

// hasFeeDecimals reports whether a listing may give its fees more decimals (Decimals.WithFee).
func (rules rulesVersion) hasFeeDecimals() bool { return rules >= TurnsBehaviour }

// paysRebatesAsParty reports whether a rebate may come from the balance of the participant that
// collects the fees, even if that participant is itself the buyer or seller. In earlier versions,
// such a rebate is capped at the other side's fee. This rule also turns on withoutNewLoss, which
// limits rebates after a change of the fee rates.
func (rules rulesVersion) paysRebatesAsParty() bool { return rules >= TurnsBehaviour }

// boundsTradeChanges reports whether trade cancels and corrections must respect required buying
// power, the minimum value and the orders' limit prices (trade_cancel_bounds.go).
func (rules rulesVersion) boundsTradeChanges() bool { return rules >= TurnsBehaviour }

// keepsTradeFields reports whether a trade cancel or correction has the account, the short-sale
// marking and the other optional fields of its trade (trade_fields.go). In earlier versions, it has
// the order's current fields.
func (rules rulesVersion) keepsTradeFields() bool { return rules >= TurnsBehaviour }

// valuesBySizeAndFunds reports whether an order with both a quantity and an amount of money must
// reach the instrument's minimum value with each of the two.
func (rules rulesVersion) valuesBySizeAndFunds() bool { return rules >= TurnsBehaviour }

// keepsTransferIDs reports whether the market keeps transfer ids permanently, and accepts long ids.
func (rules rulesVersion) keepsTransferIDs() bool { return rules >= TurnsBehaviour }

// keepsRoutineApart reports whether the audit log keeps transfers and sign-ups in lists of their
// own, apart from the other actions of operators.
func (rules rulesVersion) keepsRoutineApart() bool { return rules >= TurnsBehaviour }

// knowsPersons reports whether a participant that is added under the name of a removed participant
// counts as a different customer, unless the change has SameCustomer.
func (rules rulesVersion) knowsPersons() bool { return rules >= TurnsBehaviour }

// continuesWebSessions reports whether a participant that comes back as the same customer gets its
// earlier web session again. In earlier versions, it gets a new web session with empty lists.
func (rules rulesVersion) continuesWebSessions() bool { return rules >= TurnsBehaviour }

// adjustsAllOutcomes reports whether the status of an ended order still includes its trade cancels
// and corrections on later days, and after the order's final state has moved to disk.
func (rules rulesVersion) adjustsAllOutcomes() bool { return rules >= TurnsBehaviour }

// knowsResizedOrders reports whether a resent order of an earlier day is recognized even if a trade
// cancel or self-trade prevention has lowered that order's quantity.
func (rules rulesVersion) knowsResizedOrders() bool { return rules >= TurnsBehaviour }
