package book

// This file says what each cluster version has changed (rules_version.go). Each rule has a method,
// which is true from the rule's version on. Other files call these methods, and do not compare
// versions. A method must stay one comparison, so that the compiler inlines it.

// -------------------------------------------------------------------------------------------------
// Version 2: trading days. Version 1 has the rules from before versions were counted.

// hasNewDay reports whether the command NewDay ends a trading day and opens the next one.
func (rules rulesVersion) hasNewDay() bool { return rules >= DayBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 3: shares of the client order ids, and higher bounds.

// sharesClientIDs reports whether a session has only a share of the day's client order ids and
// order details.
func (rules rulesVersion) sharesClientIDs() bool { return rules >= shareBehaviour }

// hasHigherBounds reports whether the bounds are those of Limits, with maxDetails for order
// details. Before, the lower bounds of Limits.Earlier apply.
func (rules rulesVersion) hasHigherBounds() bool { return rules >= shareBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 4: many orders end in pieces, and operators can act.

// endsOrdersInPieces reports whether sweeps and expiries continue in later commands. Before, one
// command ends all their orders.
func (rules rulesVersion) endsOrdersInPieces() bool { return rules >= piecesBehaviour }

// sharesOpenOrders reports whether a participant has only a share of the places for open orders.
func (rules rulesVersion) sharesOpenOrders() bool { return rules >= placesBehaviour }

// renewsDetails reports whether an order's details get a new number each day, so that its reports
// can be read until the next day ends.
func (rules rulesVersion) renewsDetails() bool { return rules >= piecesBehaviour }

// hasOperate reports whether the command Operate cancels orders, blocks participants and
// disconnects sessions.
func (rules rulesVersion) hasOperate() bool { return rules >= OperateBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 5: session settings can change.

// changesSessionSettings reports whether AddSession changes the settings of an existing session.
func (rules rulesVersion) changesSessionSettings() bool { return rules >= SettingsBehaviour }

// checksSlideOnReplace reports whether a Replace is rejected if it states another PostOnlySlide
// than its order has.
func (rules rulesVersion) checksSlideOnReplace() bool { return rules >= slideBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 6: more exact answers.

// repeatsMassCancelReport reports whether a mass cancel that is sent again gets its first report
// again.
func (rules rulesVersion) repeatsMassCancelReport() bool { return rules >= answersBehaviour }

// listsOldestFirst reports whether a Status of all orders lists the oldest order first. Before, it
// lists them book by book.
func (rules rulesVersion) listsOldestFirst() bool { return rules >= answersBehaviour }

// flagsUnaskedAsAmended reports whether a Triggered, or a Reduced by self-trade prevention, has the
// flag Amended if its order was amended.
func (rules rulesVersion) flagsUnaskedAsAmended() bool { return rules >= answersBehaviour }

// sharesTrailingStops reports whether a participant has only a share of an instrument's places for
// trailing stops.
func (rules rulesVersion) sharesTrailingStops() bool { return rules >= answersBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 7: the bounds are replicated.

// hasSetBounds reports whether the command SetBounds replaces the bounds of each replica's own
// Limits.
func (rules rulesVersion) hasSetBounds() bool { return rules >= BoundsBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 8: client order ids on disk.

// sealsIDs reports whether older client order ids can leave the memory (SealIDs, ForgetIDs and
// Recall).
func (rules rulesVersion) sealsIDs() bool { return rules >= SealBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 9: the proof of an OUCH login.

// keepsOUCHProof reports whether an OUCH session keeps the Proof of its last Logon.
func (rules rulesVersion) keepsOUCHProof() bool { return rules >= ouchProofBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 10: change records, and named sections in snapshots.

// hasRecords reports whether the command RecordPart is applied. recordKinds has the first version
// of each kind of record.
func (rules rulesVersion) hasRecords() bool { return rules >= RecordBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 11: nothing is lost or repeated across a new day. Records make the schedule part of the
// state.

// carriesReportsOver reports whether reports are kept until they are confirmed, and are sent again
// after a reset of sequence numbers (session_delivery.go).
func (rules rulesVersion) carriesReportsOver() bool { return rules >= secondDayBehaviour }

// keepsPastOutcomes reports whether the outcomes of a day's orders stay known after NewDay.
func (rules rulesVersion) keepsPastOutcomes() bool { return rules >= secondDayBehaviour }

// keepsDetailsInUse reports whether order details of earlier days stay as long as a report or an
// outcome refers to them.
func (rules rulesVersion) keepsDetailsInUse() bool { return rules >= secondDayBehaviour }

// copiesExpiriesAtNewDay reports whether drop copies include the orders that expire at the start of
// a NewDay command.
func (rules rulesVersion) copiesExpiriesAtNewDay() bool { return rules >= secondDayBehaviour }

// tracksLogout reports whether a FIX session has the flag LoggedOut from a Logout to its next
// Logon.
func (rules rulesVersion) tracksLogout() bool { return rules >= secondDayBehaviour }

// reusesRefusalNumber reports whether Logons that are refused in a row use one outbound sequence
// number together.
func (rules rulesVersion) reusesRefusalNumber() bool { return rules >= secondDayBehaviour }

// flagsResetOnClose reports whether SessionClosed has the flag ResetNumbers if the exchange resets
// the session's sequence numbers.
func (rules rulesVersion) flagsResetOnClose() bool { return rules >= secondDayBehaviour }

// canSpareGoodTillOrders reports whether a cancel on disconnect may be for day orders only. Before,
// it cancels all orders of the session.
func (rules rulesVersion) canSpareGoodTillOrders() bool { return rules >= secondDayBehaviour }

// followsOUCHSpec reports whether OUCH sessions behave as revision 1.04 specifies.
func (rules rulesVersion) followsOUCHSpec() bool { return rules >= secondDayBehaviour }

// findsByOrderID reports whether a request may name its order by the order id.
func (rules rulesVersion) findsByOrderID() bool { return rules >= secondDayBehaviour }

// completesRequests reports whether a request may leave out terms of its order, which the market
// then fills in.
func (rules rulesVersion) completesRequests() bool { return rules >= secondDayBehaviour }

// selectsByAccount reports whether a MassCancel or a Status of all orders may select the orders of
// one account.
func (rules rulesVersion) selectsByAccount() bool { return rules >= secondDayBehaviour }

// answersDropCopyStatus reports whether a drop-copy session may ask for the status of its
// participant's orders.
func (rules rulesVersion) answersDropCopyStatus() bool { return rules >= secondDayBehaviour }

// knowsAllFIXRequests reports whether the four rules above hold. Before, a request that needs one
// of them is refused before it is proposed.
func (rules rulesVersion) knowsAllFIXRequests() bool { return rules >= secondDayBehaviour }

// replacesSideField reports whether a Replace that states the side also replaces or removes the
// order's mark as a short sale.
func (rules rulesVersion) replacesSideField() bool { return rules >= secondDayBehaviour }

// echoesRequestDetails reports whether the answer to a request can repeat the request's optional
// fields.
func (rules rulesVersion) echoesRequestDetails() bool { return rules >= secondDayBehaviour }

// storesSweepDetails reports whether a snapshot has each sweep's filter and the details of its
// answer.
func (rules rulesVersion) storesSweepDetails() bool { return rules >= secondDayBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 12: reference data can change.

// changesReferenceData reports whether records add, change and remove instruments, participants,
// sessions and operators (reference.go).
func (rules rulesVersion) changesReferenceData() bool { return rules >= ReferenceBehaviour }

// countsReferenceChanges reports whether the state counts the changes of reference data.
func (rules rulesVersion) countsReferenceChanges() bool { return rules >= ReferenceBehaviour }

// countsDays reports whether the state counts the trading days.
func (rules rulesVersion) countsDays() bool { return rules >= ReferenceBehaviour }

// hasHigherListingLimits reports whether the numbers of instruments and participants are bounded by
// Limits.Instruments and Limits.Participants alone. Before, the Earlier limits apply too.
func (rules rulesVersion) hasHigherListingLimits() bool { return rules >= ReferenceBehaviour }

// keepsEndedFeedSilent reports whether listings and trading states stay off the feed after the
// day's last message.
func (rules rulesVersion) keepsEndedFeedSilent() bool { return rules >= ReferenceBehaviour }

// haltsWholeMarket reports whether a TradingAction for instrument 0 halts or resumes the whole
// market.
func (rules rulesVersion) haltsWholeMarket() bool { return rules >= ReferenceBehaviour }

// hasActionNotes reports whether the record ActionNote puts any action of an operator into the
// audit log.
func (rules rulesVersion) hasActionNotes() bool { return rules >= ReferenceBehaviour }

// keepsLongAuditLog reports whether the audit log keeps actionsKept actions. Before, it keeps
// fewActionsKept.
func (rules rulesVersion) keepsLongAuditLog() bool { return rules >= ReferenceBehaviour }

// hasGateways reports whether the command Gateway is applied, so that each replica can take orders
// (session_gateway.go).
func (rules rulesVersion) hasGateways() bool { return rules >= GatewayBehaviour }

// convertsRequestDecimals reports whether a Replace that names no instrument may have finer
// decimals, which the market converts to those of the order.
func (rules rulesVersion) convertsRequestDecimals() bool { return rules >= ReferenceBehaviour }

// limitsOUCHReplaceQty reports whether the market applies maxOUCHShares to an OUCH Replace. Before,
// only the gateway does.
func (rules rulesVersion) limitsOUCHReplaceQty() bool { return rules >= ReferenceBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 13: phases, auctions and REST. Records bring calendars, price bands, limits, trade
// cancels, API keys and funds.

// hasPhases reports whether the commands SetPhase and CallTimer change an instrument's trading
// phase.
func (rules rulesVersion) hasPhases() bool { return rules >= VenueBehaviour }

// hasAuctionOrders reports whether an order may have a time in force that is only for an auction,
// such as OnOpen.
func (rules rulesVersion) hasAuctionOrders() bool { return rules >= VenueBehaviour }

// renewsInstrumentDays reports whether a new day resets positions, traded values and static prices.
func (rules rulesVersion) renewsInstrumentDays() bool { return rules >= VenueBehaviour }

// keepsTrades reports whether the market keeps the day's newest trades, and moves positions and
// balances by each trade.
func (rules rulesVersion) keepsTrades() bool { return rules >= VenueBehaviour }

// hasTradeLog reports whether the day has a log of its trades.
func (rules rulesVersion) hasTradeLog() bool { return rules >= VenueBehaviour }

// hasTradeCapture reports whether FIX sessions can request trade capture reports.
func (rules rulesVersion) hasTradeCapture() bool { return rules >= VenueBehaviour }

// hasWebSessions reports whether the commands of web sessions follow the rules of session_web.go.
func (rules rulesVersion) hasWebSessions() bool { return rules >= VenueBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 14: no firm can delay or observe the others. Records bring fees and required buying
// power.

// bounded reports whether matching has a budget of work, and continues in later commands
// (match_budget.go). Before, a command does all the work that it causes.
func (rules rulesVersion) bounded() bool { return rules >= IsolationBehaviour }

// sharesAllOrNone reports whether a participant has only a share of an instrument's places for
// all-or-none orders.
func (rules rulesVersion) sharesAllOrNone() bool { return rules >= IsolationBehaviour }

// sharesLevels reports whether a participant with many orders may add no price level to a side that
// has mostLevels.
func (rules rulesVersion) sharesLevels() bool { return rules >= IsolationBehaviour }

// refusesMassCancelAtDayEnd reports whether a large market refuses mass cancels while its day ends,
// so that no firm can delay the next day.
func (rules rulesVersion) refusesMassCancelAtDayEnd() bool { return rules >= IsolationBehaviour }

// notesFinishedSweeps reports whether finished sweeps are noted during an auction, so that a
// session cannot delay it by disconnecting again and again (auction_purge.go).
func (rules rulesVersion) notesFinishedSweeps() bool { return rules >= IsolationBehaviour }

// hasVoidOrders reports whether an order that has expired, or that a sweep is about to end, no
// longer trades (order_overdue.go).
func (rules rulesVersion) hasVoidOrders() bool { return rules >= IsolationBehaviour }

// hidesOrders reports whether answers and the feed reveal nothing about orders that are not
// displayed and do not trade (match_displayed.go).
func (rules rulesVersion) hidesOrders() bool { return rules >= IsolationBehaviour }

// checksOwnerOfID reports whether a client order id leads only to orders of its own session.
// Before, an id with the same hash can lead to another session's order.
func (rules rulesVersion) checksOwnerOfID() bool { return rules >= IsolationBehaviour }

// checksCredentialsInLog reports whether API keys and passwords are checked again at the command's
// place in the log. Before, only the gateway checks them.
func (rules rulesVersion) checksCredentialsInLog() bool { return rules >= IsolationBehaviour }

// closesReaddedSession reports whether a removed session loses its connection if its name is added
// again before its orders have ended.
func (rules rulesVersion) closesReaddedSession() bool { return rules >= IsolationBehaviour }

// clearsReusedBlotter reports whether a session that gets the number of a removed session starts
// with an empty blotter.
func (rules rulesVersion) clearsReusedBlotter() bool { return rules >= IsolationBehaviour }

// limitsEachFill reports whether the limits on values also bound each fill, so an auction may trade
// less than its volume (order_value_limits.go).
func (rules rulesVersion) limitsEachFill() bool { return rules >= IsolationBehaviour }

// valuesAtLikelyPrice reports whether limits value an order at the price at which it is likely to
// trade. Before, an order with a price counts at that price.
func (rules rulesVersion) valuesAtLikelyPrice() bool { return rules >= IsolationBehaviour }

// countsOpenValueForDay reports whether a participant's open orders count against its limit on the
// day's value.
func (rules rulesVersion) countsOpenValueForDay() bool { return rules >= IsolationBehaviour }

// countsRateFirst reports whether an order counts against the order rate before the other limits
// are checked. Before, it counts only if it passes them.
func (rules rulesVersion) countsRateFirst() bool { return rules >= IsolationBehaviour }

// checksCoverAtOnce reports whether a buy without a limit that must trade a quantity at once needs
// the balance for all of that quantity.
func (rules rulesVersion) checksCoverAtOnce() bool { return rules >= IsolationBehaviour }

// fillsWhatBalancePays reports whether a buy without a limit gets the part of a fill that its
// owner's balance pays for. Before, it gets all of the fill or nothing.
func (rules rulesVersion) fillsWhatBalancePays() bool { return rules >= IsolationBehaviour }

// sizesAfterChecks reports whether an order with funds gets its quantity after the checks that need
// no quantity (order_by_funds.go).
func (rules rulesVersion) sizesAfterChecks() bool { return rules >= IsolationBehaviour }

// capsFillsByFunds reports whether an order's own funds bound each of its fills. Before, they only
// set its quantity.
func (rules rulesVersion) capsFillsByFunds() bool { return rules >= IsolationBehaviour }

// hasStopsWithFunds reports whether a stop order of a web session may have funds.
func (rules rulesVersion) hasStopsWithFunds() bool { return rules >= IsolationBehaviour }

// collarsAuctions reports whether the collar bounds market orders in an auction too.
func (rules rulesVersion) collarsAuctions() bool { return rules >= IsolationBehaviour }

// fixesAuctionTerms reports whether an auction keeps the collar and the match number that it had
// when its price was fixed.
func (rules rulesVersion) fixesAuctionTerms() bool { return rules >= IsolationBehaviour }

// reportsNoAuction reports whether orders for an auction that did not take place end with
// NoAuction. Before, they end with AuctionEnded.
func (rules rulesVersion) reportsNoAuction() bool { return rules >= IsolationBehaviour }

// endsOrdersOfOtherCall reports whether the orders that are only for one call end when that call
// turns into another kind of call.
func (rules rulesVersion) endsOrdersOfOtherCall() bool { return rules >= IsolationBehaviour }

// auctionsOnCloseOrders reports whether a close has an auction if on-close orders wait, even
// without a closing call before it.
func (rules rulesVersion) auctionsOnCloseOrders() bool { return rules >= IsolationBehaviour }

// finishesExtendedClose reports whether an extended closing call ends when the day ends or the
// instrument opens again.
func (rules rulesVersion) finishesExtendedClose() bool { return rules >= IsolationBehaviour }

// stopsJoinCalls reports whether a triggered stop without a limit stays open if a call interrupts
// its trading. Before, it is cancelled.
func (rules rulesVersion) stopsJoinCalls() bool { return rules >= IsolationBehaviour }

// handlesOutages reports whether the market notes when each session lost its connection, and a
// leader can extend calls after an outage.
func (rules rulesVersion) handlesOutages() bool { return rules >= IsolationBehaviour }

// skipsAllOrNoneOutOfReach reports whether an incoming order passes over all-or-none orders at
// prices that it may not trade at.
func (rules rulesVersion) skipsAllOrNoneOutOfReach() bool { return rules >= IsolationBehaviour }

// retriesAfterHaltOrReplace reports whether all-or-none orders are also tried again after a halt,
// and after a replaced order rests without trading.
func (rules rulesVersion) retriesAfterHaltOrReplace() bool { return rules >= IsolationBehaviour }

// correctsInPlace reports whether a correction takes the place of its trade in prices and
// statistics (trade_last_price.go). Before, it becomes the last price.
func (rules rulesVersion) correctsInPlace() bool { return rules >= IsolationBehaviour }

// anchorsTrailingStops reports whether a trailing stop remembers where it started, so that a trade
// cancel can move it back.
func (rules rulesVersion) anchorsTrailingStops() bool { return rules >= IsolationBehaviour }

// followsReferencePrice reports whether a new reference price replaces the last price until the
// next trade.
func (rules rulesVersion) followsReferencePrice() bool { return rules >= IsolationBehaviour }

// relistsWithoutPast reports whether an instrument that has a last price or statistics gets a new
// number when it is listed again.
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

// limitsWithdrawals reports whether no more of a currency may be withdrawn than was deposited,
// unless the Transfer has Insist.
func (rules rulesVersion) limitsWithdrawals() bool { return rules >= IsolationBehaviour }

// keepsHorizons reports whether the market keeps how far back the blotters and the trade log reach
// (session_blotter_horizon.go).
func (rules rulesVersion) keepsHorizons() bool { return rules >= IsolationBehaviour }

// namesExchangeCancels reports whether a mass cancel by the exchange has the reason
// CancelledByExchange. Before, it has NotAuthorized.
func (rules rulesVersion) namesExchangeCancels() bool { return rules >= IsolationBehaviour }

// hasTakeovers reports whether the history mark of a takeover skips ids, resets sequence numbers
// and halts the market.
func (rules rulesVersion) hasTakeovers() bool { return rules >= IsolationBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 15: requests wait for their turn, and firms have shares of the work.

// takesTurns reports whether a request waits for its turn in a busy instrument (match_turn.go).
// Before, an order is accepted at once, and then queued.
func (rules rulesVersion) takesTurns() bool { return rules >= TurnsBehaviour }

// sharesWork reports whether work in front of waiting requests is charged to the firm that causes
// it (match_shares.go).
func (rules rulesVersion) sharesWork() bool { return rules >= TurnsBehaviour }

// sharesStops reports whether a participant may have only stopsPerFirm stop orders in an
// instrument.
func (rules rulesVersion) sharesStops() bool { return rules >= TurnsBehaviour }

// mergesIcebergParts reports whether an order that has met many parts of other firms' icebergs
// trades several parts in one fill.
func (rules rulesVersion) mergesIcebergParts() bool { return rules >= TurnsBehaviour }

// sharesPriceNodes reports whether a participant has only a share of the price nodes.
func (rules rulesVersion) sharesPriceNodes() bool { return rules >= TurnsBehaviour }

// sharesIDsByFirm reports whether a participant's sessions count together for its share of client
// order ids and order details, once half of a table is used.
func (rules rulesVersion) sharesIDsByFirm() bool { return rules >= TurnsBehaviour }

// sharesOUCHNumbers reports whether a participant has only a share of the room for the former
// UserRefNums of replaced orders.
func (rules rulesVersion) sharesOUCHNumbers() bool { return rules >= TurnsBehaviour }

// sharesPasses reports whether a firm's mass cancels use one pass over the books at a time.
func (rules rulesVersion) sharesPasses() bool { return rules >= TurnsBehaviour }

// skipsEmptySweeps reports whether a sweep skips the books in which its firm has no order, and does
// not delay their auctions.
func (rules rulesVersion) skipsEmptySweeps() bool { return rules >= TurnsBehaviour }

// voidsOnMassCancel reports whether an order no longer trades after its owner's mass cancel, so an
// auction waits for that mass cancel.
func (rules rulesVersion) voidsOnMassCancel() bool { return rules >= TurnsBehaviour }

// endsVoidsBeforeRefusing reports whether a dry run that meets too many orders ends the void ones
// among them, and is repeated. Before, its order ends with TooManyFills.
func (rules rulesVersion) endsVoidsBeforeRefusing() bool { return rules >= TurnsBehaviour }

// tradesOnPlainTicksOnly reports whether only a Tick without a Code continues the backlog of an
// instrument in continuous trading.
func (rules rulesVersion) tradesOnPlainTicksOnly() bool { return rules >= TurnsBehaviour }

// sizesInFixedSteps reports whether an order with funds is sized in a fixed number of steps.
// Before, its size depends on what is left of the budget.
func (rules rulesVersion) sizesInFixedSteps() bool { return rules >= TurnsBehaviour }

// setsTimeBack reports whether an operator can take the market's time back.
func (rules rulesVersion) setsTimeBack() bool { return rules >= TurnsBehaviour }

// operatorPassesPoint reports whether an operator's phase replaces a calendar's point that is due.
func (rules rulesVersion) operatorPassesPoint() bool { return rules >= TurnsBehaviour }

// treatsHistoriesAlike reports whether every new history skips ids, ends the connections as lost,
// and has a line in the audit log. Before, only a takeover skips ids.
func (rules rulesVersion) treatsHistoriesAlike() bool { return rules >= TurnsBehaviour }

// hasFeeDecimals reports whether a listing may give its fees more decimals (Decimals.WithFee).
func (rules rulesVersion) hasFeeDecimals() bool { return rules >= TurnsBehaviour }

// paysRebatesAsParty reports whether the payee's balance also pays the rebates of its own trades.
func (rules rulesVersion) paysRebatesAsParty() bool { return rules >= TurnsBehaviour }

// boundsTradeChanges reports whether required cover, the minimum value and the orders' limits hold
// for trade cancels and corrections.
func (rules rulesVersion) boundsTradeChanges() bool { return rules >= TurnsBehaviour }

// valuesBySizeAndFunds reports whether an order with a size and funds is worth the lower of them.
func (rules rulesVersion) valuesBySizeAndFunds() bool { return rules >= TurnsBehaviour }

// keepsTransferIDs reports whether a transfer's id is kept for good, and may be long.
func (rules rulesVersion) keepsTransferIDs() bool { return rules >= TurnsBehaviour }

// keepsRoutineApart reports whether transfers and sign-ups have their own lists in the audit log.
func (rules rulesVersion) keepsRoutineApart() bool { return rules >= TurnsBehaviour }

// knowsPersons reports whether a participant's name that is added again means a new person.
func (rules rulesVersion) knowsPersons() bool { return rules >= TurnsBehaviour }
