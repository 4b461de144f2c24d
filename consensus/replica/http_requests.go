package replica

import (
	"io"
	"net/url"
	"strconv"
)

// membersPath is the path of all requests about members, epochs and recovery. Each request is a
// GET, and a key in its query says which request it is.
const membersPath = "/v1/state/members"

// These are the keys of the requests at membersPath. Each comment says what the request asks for,
// and what the member answers. Answers are JSON. Replicas of different releases send these keys to
// each other, so a key must never change.
const (
	// A member sends an epoch.Message, and gets the epoch.Messages that reply to it.
	queryEpochMessage = "message"
	// A member, a joining host or a command-line tool asks for the list of members, and gets a
	// listAnswer.
	queryList = "list"
	// Replica.MemberProgress asks how far a member has caught up, and gets a MemberProgress.
	queryProgress = "progress"
	// A member asks for another member's durability policy and epoch, and gets a durabilityAnswer.
	queryDurability = "durability"
	// A command-line tool or another member asks about a member's journal and status. The answer
	// has the type Standing.
	queryStanding = "standing"
	// A command-line tool asks for the folders in which a member has saved the entries that the
	// cluster continued without. It gets []journal.Aside.
	queryAsideFolders = "aside"
	// The sender asks which commands in the log are skipped because they crash the replicas. It
	// gets []Poison.
	queryDecisions = "decisions"
	// SetCommandAside asks a member to skip a command that crashes the replicas. The answer is the
	// Poison value that describes this command.
	querySetAside = "set_aside"
	// Survivors.TakeOver asks a member to replace the lost voters (a takeover). The answer is
	// empty.
	queryTakeOver = "take_over"
	// Survivors.TakeOver withdraws its request for a takeover after a failure. The answer has the
	// type Standing.
	queryWithdraw = "withdraw"
	// Survivors.TakeOver confirms the takeover with the given time. The answer is empty.
	queryConfirm = "confirm"
	// ContinueFrom tells a member to continue the cluster from its journal. The answer is empty.
	queryContinue = "continue"
	// RequestFounding permits an empty member to begin a cluster. The answer is empty.
	queryFound = "found"
	// A starting member asks for the receiver's id, and whether the cluster has begun. The method
	// answerAsks builds the answer.
	queryAsks = "asks"
)

// membersRequest returns the path and query of a request at membersPath.
func membersRequest(query string) string { return membersPath + "?" + query }

// answerMembersRequest answers a request at membersPath. If a query has several keys, the first
// matching case below counts. Admits relies on this order: it lets an unlisted host ask with
// queryList, and assumes that only queryEpochMessage could take precedence over that key.
//
// A query without a known key is answered like queryAsks. So a release gives that answer to the
// requests of later releases that it does not know, and their senders must expect it.
func (r *Replica) answerMembersRequest(q url.Values) (io.WriterTo, error) {
	switch {
	case q.Has(queryEpochMessage):
		return r.takeMessage(q.Get("cluster"), q.Get(queryEpochMessage))
	case q.Has(queryList):
		return r.answerList(q)
	case q.Has(queryProgress):
		return r.ownProgress()
	case q.Has(queryDurability):
		return r.answerDurability()
	case q.Has(queryStanding):
		return r.standing()
	case q.Has(queryAsideFolders):
		return r.asideList()
	case q.Has(queryDecisions):
		return r.decisions()
	case q.Has(querySetAside):
		return r.takeDecision(q)
	case q.Has(queryTakeOver):
		return r.answerTakeOver(q)
	case q.Has(queryWithdraw):
		return r.answerWithdrawal()
	case q.Has(queryConfirm):
		return r.answerConfirmation(q.Get(queryConfirm))
	case q.Has(queryFound):
		return r.takeFoundingRequest()
	case q.Has(queryContinue):
		return r.takeOrder(q.Get(queryContinue))
	}
	sender, _ := strconv.Atoi(q.Get(queryAsks))
	return r.answerAsks(sender)
}
