//go:build planted

package consensus

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"exchange/internal/planted"
)

// plantedFor is the environment variable that names the bug for a child process of
// TestPlantedBugsAreFound.
const plantedFor = "CONSENSUS_PLANTED_BUG"

func init() { planted.Plant(os.Getenv(plantedFor)) }

// TestPlantedBugsAreFound switches on one deliberate bug at a time, and runs the test for that bug
// in a child process. The test must fail with the expected message. It is not enough that a
// scripted test's output differs from the stored output.
func TestPlantedBugsAreFound(t *testing.T) {
	if os.Getenv(plantedFor) != "" {
		t.Skip("this process has a bug")
	}
	for _, c := range []struct{ bug, test, says string }{
		{"commit word believed at once", "TestACommitWordOvertakesItsEntry", "was given"},
		{"number not at a majority", "TestStories/number_not_placed", "was given"},
		{"left out but counted", "TestStories/tails_of_a_majority", "was given"},
		{"request served twice", "TestStories/answer_lost", "was given"},
		{"answer checked when it failed", "TestAnAnswerThatArrivedIsNotRepeated", "was given"},
		{"waits for the silent", "TestAnAttemptDoesNotWaitForTheDead", "another leads"},
		{"joining number ignored", "TestAJoiningPeersNumberIsSurpassed", "fell from"},
		{"floor not moved with a state", "TestStories/log_begins_at_a_state", "behind=5"},
		{"skip record left out of the room check", "TestASkipRecordNeedsRoomToo", "not in the log"},
		{"learner admitted before all is decided", "TestALearnerIsAdmittedWhenAllIsDecided", "bytes undecided"},
		{"silence not adapted to delays", "TestABusyMachineDeposesNoLeader", "in 10,000 heartbeats"},
		{"own pause counts as the leader's", "TestAPauseOfAllIsNoStall", "the leader changed"},
		{"suspected by one voter", "TestOneVoterDeposesNoLeader", "the leader changed"},
		{"no back-off after a false alarm", "TestALongCommandDeposesFewLeaders", "one leader after another"},
		{"suspicion not adapted to delays", "TestSuspicionAdaptsToDelays", "the leader changed"},
		{"no limit on needless changes", "TestNeedlessChangesAreLimited", "needless changes"},
		{"entries of an unreachable leader count", "TestALeaderThatOnlyWritesIsReplaced", "another leader"},
		{"a returning voter deposes the leader", "TestAVoterThatWasCutOffDeposesNoLeader", "stepped down"},
		{"waits for a frozen successor", "TestAFrozenSuccessorIsSkipped", "replaced after"},
		{"a lagging voter leads", "TestALaggingVoterDoesNotLead", "3 leads"},
		{"an offer is used without a promise", "TestAnOfferBelowAVotersNumberIsNotUsed", "below the number"},
		{"a described tail is not compared", "TestAVotersLongerTailIsRead", "was given"},
		{"a forgotten grant counts", "TestAGrantThatARestartHasErasedDoesNotCount", "was given"},
		{"settling continues an old scan", "TestADescriptionShowsOverwrittenEntries", "was given"},
		{"an older READ replaces a description", "TestAnOlderREADDoesNotReplaceADescription", "stepped down"},
		{"contact lost unnoticed", "TestStories/cut_off_while_idle", "[1 2] lead, not [2]"},
		{"candidate does not check that it holds the log", "TestAnOutdatedPermissionIsNotUsed", "gave up its leadership"},
		{"one disk too few", "TestRandomDisks", "the disks had"},
		{"disk of an earlier start counts", "TestADiskCountsForOneStart", "only the disk of 1 has it"},
		{"non-voter counts", "TestANonVoterDecidesNothing", "decided without a majority"},
		{"non-voter's disk counts", "TestTheDiskOfANonVoterDoesNotCount", "is durable"},
		{"non-voter deposes the leader", "TestANonVotersRefusalDeposesNobody", "stepped down"},
		{"non-voter pins the log", "TestANonVoterDelaysNothing", "had to wait"},
		{"seats not compared", "TestOtherSeatsGiveNoSecondMajority", "lead at once"},
		{"durable index falls", "TestALateWordAboutDisks", "which knew of entry 2"},
		{"early commit with any majority", "TestTwoOfFiveCommitNothingEarly", "was given"},
		{"early commit at any follower", "TestANonVoterCommitsNothingEarly", "was given"},
		{"early commit in any order", "TestNoEarlyCommitIfWritesOvertake", "was given"},
		{"early commit of a change", "TestAChangeIsNotCommittedEarly", "the remaining voter commits"},
		{"early commit under any policy", "TestNoEarlyCommitUnlessAnswersWaitForAFollowersDisk", "with 1 disk copies"},
		{"early commit before the entry is sent", "TestAReadShowsWhatWasCommittedEarly", "before its entries"},
		{"early commits fill the queue", "TestEarlyCommitsUnderLoad", "places in the queue"},
		{"a read misses an early commit", "TestAReadShowsWhatWasCommittedEarly", "the read shows entry"},
		{"a read takes an early commit back", "TestAReadKeepsAnEarlyCommit", "2 applies the entry"},
	} {
		t.Run(strings.ReplaceAll(c.bug, " ", "_"), func(t *testing.T) {
			// A scripted test (TestStories) normally stops when its output differs from the stored
			// output. With -rewrite, it runs on and can report the bug itself. It then overwrites
			// the stored output, so it runs in a copy of testdata.
			run := exec.Command(os.Args[0], "-test.run", "^"+strings.ReplaceAll(c.test, "/", "$/^")+"$", "-rewrite")
			run.Dir = t.TempDir()
			if err := os.CopyFS(run.Dir+"/testdata", os.DirFS("testdata")); err != nil {
				t.Fatal(err)
			}
			run.Env = append(os.Environ(), plantedFor+"="+c.bug)
			out, err := run.CombinedOutput()
			if err == nil || !strings.Contains(string(out), c.says) {
				t.Errorf("%s: %v, want %q in\n%s", c.test, err, c.says, out)
			}
		})
	}
}

// With this planted bug, a follower grants a candidate write permission before it has scanned the
// entries that the old leader wrote to its log. The next leader then misses committed entries. The
// bug shows only if the follower was paused for more entries than a simulation's log holds, so it
// needs its own test.
func TestPlantedGrantWithoutSettling(t *testing.T) {
	planted.Plant("granted without settling")
	defer planted.Plant("")
	if decided, found := standstill(t); found >= decided {
		t.Errorf("not found: %d entries were decided, and the next leader found %d", decided, found)
	}
}
