package book

// This file lists what the cluster versions up to 13 have changed. Each rule has a method, which
// returns true from the rule's version on. rules_names.go has the later versions.

// -------------------------------------------------------------------------------------------------
// Version 2: trading days. Version 1 is the original set of rules.

// hasNewDay reports whether the command NewDay ends a trading day and opens the next one.
func (rules rulesVersion) hasNewDay() bool { return rules >= DayBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 3: each session gets a share of the client order ids, and the limits are higher.

// sharesClientIDs reports whether a session may use only a share of the day's limits on client
// order ids and on stored optional order fields (details).
func (rules rulesVersion) sharesClientIDs() bool { return rules >= shareBehaviour }

// hasHigherBounds reports whether the full values of Limits apply, with maxDetails as the limit on
// stored optional order fields (details). In earlier versions, the lower values of Limits.Earlier
// apply.
func (rules rulesVersion) hasHigherBounds() bool { return rules >= shareBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 4: orders are cancelled in batches, and operators can act.

// endsOrdersInPieces reports whether mass cancels, expiries and the like end their orders in
// batches, over several commands. In earlier versions, one command ends all the orders.
func (rules rulesVersion) endsOrdersInPieces() bool { return rules >= piecesBehaviour }

// sharesOpenOrders reports whether a participant may use only a share of the limit on open orders.
func (rules rulesVersion) sharesOpenOrders() bool { return rules >= placesBehaviour }

// renewsDetails reports whether optional order fields (details) from an earlier day get a new
// number in the DetailsTable when a request uses them again. The fields then stay available for
// that request's reports until the next day ends.
func (rules rulesVersion) renewsDetails() bool { return rules >= piecesBehaviour }

// hasOperate reports whether the command Operate cancels orders, blocks participants and
// disconnects sessions.
func (rules rulesVersion) hasOperate() bool { return rules >= OperateBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 5: session settings can change.

// changesSessionSettings reports whether AddSession changes the settings of an existing session.
func (rules rulesVersion) changesSessionSettings() bool { return rules >= SettingsBehaviour }

// checksSlideOnReplace reports whether a Replace is rejected if its PostOnlySlide condition differs
// from the order's.
func (rules rulesVersion) checksSlideOnReplace() bool { return rules >= slideBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 6: more exact answers.

// repeatsMassCancelReport reports whether a resent mass cancel is answered with its original
// report.
func (rules rulesVersion) repeatsMassCancelReport() bool { return rules >= answersBehaviour }

// listsOldestFirst reports whether a mass status lists the oldest order first. In earlier versions,
// it lists the orders instrument by instrument.
func (rules rulesVersion) listsOldestFirst() bool { return rules >= answersBehaviour }

// flagsUnaskedAsAmended reports whether Triggered, and Reduced after self-trade prevention, have
// the flag Amended if a request has replaced or reduced their order earlier.
func (rules rulesVersion) flagsUnaskedAsAmended() bool { return rules >= answersBehaviour }

// sharesTrailingStops reports whether a participant may use only a share of an instrument's limit
// on trailing stops.
func (rules rulesVersion) sharesTrailingStops() bool { return rules >= answersBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 7: the limits on orders and client order ids are replicated.

// hasSetBounds reports whether the command SetBounds can set the limits on orders and client order
// ids for all replicas. In earlier versions, each replica takes them from its own Limits.
func (rules rulesVersion) hasSetBounds() bool { return rules >= BoundsBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 8: client order ids on disk.

// sealsIDs reports whether older client order ids can move from memory to disk (SealIDs, ForgetIDs
// and Recall).
func (rules rulesVersion) sealsIDs() bool { return rules >= SealBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 9: a new leader recognizes the checked password of an OUCH login.

// keepsOUCHProof reports whether an OUCH session stores Market.Proof from its last accepted Logon.
// By that value, a new leader recognizes a password that has already been checked.
func (rules rulesVersion) keepsOUCHProof() bool { return rules >= ouchProofBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 10: change records, and named sections in snapshots.

// hasRecords reports whether the command RecordPart is applied. It carries a part of a Record,
// which is an encoded change such as a new listing. recordKinds has the first cluster version of
// each kind of Record.
func (rules rulesVersion) hasRecords() bool { return rules >= RecordBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 11: no report is lost and no order is repeated across a change of day. Change records
// make the schedule part of the state.

// carriesReportsOver reports whether the market keeps reports until the client confirms them, and
// sends them again after a reset of sequence numbers (session_delivery.go).
func (rules rulesVersion) carriesReportsOver() bool { return rules >= secondDayBehaviour }

// keepsPastOutcomes reports whether the final states of a day's ended orders stay known after
// NewDay.
func (rules rulesVersion) keepsPastOutcomes() bool { return rules >= secondDayBehaviour }

// keepsDetailsInUse reports whether the optional fields (details) of earlier days' orders stay
// stored as long as a report, or the final state of an order, refers to them. maxOlderDetails and
// maxOlderDetailsBytes limit how many stay.
func (rules rulesVersion) keepsDetailsInUse() bool { return rules >= secondDayBehaviour }

// copiesExpiriesAtNewDay reports whether drop copies include the orders that expire at the start of
// a NewDay command.
func (rules rulesVersion) copiesExpiriesAtNewDay() bool { return rules >= secondDayBehaviour }

// tracksLogout reports whether a FIX session has the flag LoggedOut from a Logout to its next
// Logon.
func (rules rulesVersion) tracksLogout() bool { return rules >= secondDayBehaviour }

// reusesRefusalNumber reports whether the answers to consecutive refused Logons share one outbound
// sequence number.
func (rules rulesVersion) reusesRefusalNumber() bool { return rules >= secondDayBehaviour }

// flagsResetOnClose reports whether SessionClosed has the flag ResetNumbers if the exchange resets
// the session's sequence numbers.
func (rules rulesVersion) flagsResetOnClose() bool { return rules >= secondDayBehaviour }

// canSpareGoodTillOrders reports whether a cancel on disconnect can be limited to day orders. In
// earlier versions, it cancels all orders of the session.
func (rules rulesVersion) canSpareGoodTillOrders() bool { return rules >= secondDayBehaviour }

// followsOUCHSpec reports whether OUCH sessions follow revision 1.04 of the specification.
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

// knowsAllFIXRequests reports whether findsByOrderID, completesRequests, selectsByAccount and
// answersDropCopyStatus all hold. In earlier versions, a request that needs one of these rules is
// rejected before it is proposed.
func (rules rulesVersion) knowsAllFIXRequests() bool { return rules >= secondDayBehaviour }

// replacesSideField reports whether a Replace that gives the side also changes or removes the
// order's short-sale marking.
func (rules rulesVersion) replacesSideField() bool { return rules >= secondDayBehaviour }

// echoesRequestDetails reports whether the answer to a request can repeat the request's optional
// fields.
func (rules rulesVersion) echoesRequestDetails() bool { return rules >= secondDayBehaviour }

// storesSweepDetails reports whether a snapshot stores the filter (sweep.only) and the optional
// fields for the answer (sweep.details) of each unfinished mass cancel or other sweep.
func (rules rulesVersion) storesSweepDetails() bool { return rules >= secondDayBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 12: reference data can change.

// changesReferenceData reports whether change records (see Record) add, change and remove
// instruments, participants, sessions and operators (reference.go).
func (rules rulesVersion) changesReferenceData() bool { return rules >= ReferenceBehaviour }

// countsReferenceChanges reports whether the state counts the changes of reference data.
func (rules rulesVersion) countsReferenceChanges() bool { return rules >= ReferenceBehaviour }

// countsDays reports whether the state counts the trading days.
func (rules rulesVersion) countsDays() bool { return rules >= ReferenceBehaviour }

// hasHigherListingLimits reports whether only Limits.Instruments and Limits.Participants bound the
// numbers of instruments and participants. In earlier versions, Limits.EarlierInstruments and
// Limits.EarlierParticipants apply too.
func (rules rulesVersion) hasHigherListingLimits() bool { return rules >= ReferenceBehaviour }

// keepsEndedFeedSilent reports whether listings and trading states stay off the feed after the
// day's last message.
func (rules rulesVersion) keepsEndedFeedSilent() bool { return rules >= ReferenceBehaviour }

// haltsWholeMarket reports whether a TradingAction for instrument 0 halts or resumes the whole
// market.
func (rules rulesVersion) haltsWholeMarket() bool { return rules >= ReferenceBehaviour }

// hasActionNotes reports whether the change record ActionNote can put any action of an operator
// into the audit log.
func (rules rulesVersion) hasActionNotes() bool { return rules >= ReferenceBehaviour }

// keepsLongAuditLog reports whether the audit log keeps actionsKept actions. In earlier versions,
// it keeps only fewActionsKept.
func (rules rulesVersion) keepsLongAuditLog() bool { return rules >= ReferenceBehaviour }

// hasGateways reports whether the command Gateway is applied, so that each replica can take orders
// (session_gateway.go).
func (rules rulesVersion) hasGateways() bool { return rules >= GatewayBehaviour }

// convertsRequestDecimals reports whether a Replace without an instrument may give its values with
// more decimals. The market then converts them to the decimals of the order's instrument.
func (rules rulesVersion) convertsRequestDecimals() bool { return rules >= ReferenceBehaviour }

// limitsOUCHReplaceQty reports whether the market checks an OUCH Replace against maxOUCHShares. In
// earlier versions, only the gateway makes that check.
func (rules rulesVersion) limitsOUCHReplaceQty() bool { return rules >= ReferenceBehaviour }

// -------------------------------------------------------------------------------------------------
// Version 13: phases, auctions and REST. Change records add calendars, price bands, limits, trade
// cancels, API keys and funds.

// hasPhases reports whether the commands SetPhase and CallTimer change an instrument's trading
// phase.
func (rules rulesVersion) hasPhases() bool { return rules >= VenueBehaviour }

// hasAuctionOrders reports whether an order may have a time in force that is only for an auction,
// such as OnOpen.
func (rules rulesVersion) hasAuctionOrders() bool { return rules >= VenueBehaviour }

// renewsInstrumentDays reports whether a new day resets positions, traded values and the centre of
// each static price band.
func (rules rulesVersion) renewsInstrumentDays() bool { return rules >= VenueBehaviour }

// keepsTrades reports whether the market keeps the day's newest trades, and updates positions and
// balances with each trade.
func (rules rulesVersion) keepsTrades() bool { return rules >= VenueBehaviour }

// hasTradeLog reports whether the replicas keep a log of the day's trades (trade_log.go).
func (rules rulesVersion) hasTradeLog() bool { return rules >= VenueBehaviour }

// hasTradeCapture reports whether FIX sessions can request trade capture reports.
func (rules rulesVersion) hasTradeCapture() bool { return rules >= VenueBehaviour }

// hasWebSessions reports whether the market has the rules for REST orders in session_web.go.
func (rules rulesVersion) hasWebSessions() bool { return rules >= VenueBehaviour }
