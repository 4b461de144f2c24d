package peers

import (
	"testing"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
)

const (
	hour = int64(time.Hour)
	day  = 24 * hour
	year = 365 * day
)

// readingsOf returns the Readings of one voter. The arguments are the number of voters in the
// cluster, this voter's clock, and the clocks of the other voters that have answered.
func readingsOf(voters int, own int64, others ...int64) Readings {
	return Readings{Own: own, Voters: append(others, own), Majority: voters/2 + 1}
}

// stoppedAt returns the MarketTime of a market whose last command has the given time.
func stoppedAt(last int64) MarketTime {
	return MarketTime{HasState: true, Begun: true, Last: last}
}

func TestARunningMarketFollowsAMajorityOfClocks(t *testing.T) {
	const near, step = clocksAgree / 2, int64(5 * time.Minute)
	for name, c := range map[string]struct {
		clocks Readings
		market int64
		want   int64 // 0 if the time does not move
	}{
		"all agree":                            {readingsOf(3, near, 0, 1), 0, near},
		"this clock jumps ahead":               {readingsOf(3, day, 0, 1), 0, 0},
		"this clock jumps back":                {readingsOf(3, -day, 0, 1), 0, 0},
		"another one jumps":                    {readingsOf(3, near, day, 1), 0, near},
		"all take a small step":                {readingsOf(3, step, step+1, step+2), 0, step},
		"the others step: this clock is wrong": {readingsOf(3, 0, step, step+1), 0, step},
		"all jump ahead":                       {readingsOf(3, hour, hour+1, hour+2), 0, 0},
		"all jump back":                        {readingsOf(3, -hour, -hour+1, -hour+2), 0, 0},
		"the leader has confirmed the jump":    {readingsOf(3, day, day, day), day - clocksAgree, day},
		"one against one":                      {readingsOf(3, step, 0), 0, 0},
		"nobody has answered":                  {readingsOf(3, step), 0, 0},
		"two of five against two":              {readingsOf(5, step, step, 0, 0), 0, 0},
		"a single replica jumps":               {readingsOf(1, day), 0, 0},
	} {
		clock := NewClock(0)
		clock.Follow(readingsOf(1, 0), stoppedAt(0))
		clock.Follow(c.clocks, stoppedAt(c.market))
		if got := clock.Ahead(); got != c.want || !clock.Agreed() {
			t.Errorf("%s: the time is %v off", name, time.Duration(got-c.want))
		}
	}
}

// In every case of this test, the true time is 0.
func TestTheTimeAtAStart(t *testing.T) {
	withKept := readingsOf(3, day, day, day)
	withKept.Kept = []int64{0}
	for name, c := range map[string]struct {
		clocks Readings
		market MarketTime
		want   int64
		trust  trust
	}{
		"after a holiday":               {readingsOf(3, 0, 0), stoppedAt(-60 * day), 0, agreed},
		"this clock is a year ahead":    {readingsOf(3, year, 0, 0), stoppedAt(-hour), 0, agreed},
		"nobody has answered":           {readingsOf(3, year), stoppedAt(-hour), year, unknown},
		"one against one, ahead":        {readingsOf(3, day, 0), stoppedAt(-hour), 0, possible},
		"one against one, behind":       {readingsOf(3, -year, 0), stoppedAt(-clocksAgree), 0, possible},
		"one ahead, one behind":         {readingsOf(3, 50*day, -year), stoppedAt(-hour), -hour, doubted},
		"ahead, behind and right":       {readingsOf(3, 50*day, -year, 0), stoppedAt(-hour), 0, possible},
		"two against one, a year ahead": {readingsOf(3, year, year, 0), stoppedAt(-hour), 0, possible},
		"all are a year ahead":          {readingsOf(3, year, year, year), stoppedAt(-hour), -hour, tooFar},
		"a running voter keeps another": {withKept, stoppedAt(0), 0, agreed},
		"a replica without a state":     {readingsOf(3, year, year), MarketTime{}, year, unknown},
		"a new market":                  {readingsOf(3, year, 0), MarketTime{HasState: true}, 0, possible},
		"the market is a year ahead":    {readingsOf(1, 0), stoppedAt(year), 0, doubted},
	} {
		clock := NewClock(c.clocks.Own)
		clock.Follow(c.clocks, c.market)
		clock.Review(c.market, len(c.clocks.Voters) > 1)
		if got := trust(clock.trust.Load()); clock.Ahead() != c.want || got != c.trust {
			t.Errorf("%s: the time is %v off, with the trust %d", name, time.Duration(clock.Ahead()-c.want), got)
		}
	}
}

// The true time is 0, and the market has stopped two days before.
func TestWhenTheTimeIsInDoubt(t *testing.T) {
	const stop, minute = -2 * day, int64(time.Minute)
	for name, c := range map[string]struct {
		clocks Readings
		want   bool
	}{
		"one of two is lost":               {readingsOf(3, 0, -year), true},
		"one of two goes on from the stop": {readingsOf(3, stop, 0), true},
		"one of two is an hour behind":     {readingsOf(3, 0, -hour), true},
		"two of three are lost":            {readingsOf(3, 0, -year, -year), true},
		"the only one is lost":             {readingsOf(1, -year), true},
		"the earliest of three is wrong":   {readingsOf(3, -day, 0, minute), true},
		"the latest of three is wrong":     {readingsOf(3, day, 0, minute), false},
		"one of three is lost":             {readingsOf(3, -year, 0, 0), false},
		"one of two is a year ahead":       {readingsOf(3, year, 0), false},
		"two have drifted":                 {readingsOf(3, 0, minute), false},
	} {
		clock, market := NewClock(c.clocks.Own), stoppedAt(stop)
		clock.Follow(c.clocks, market)
		clock.Review(market, true)
		if clock.InDoubt(market) != c.want {
			t.Errorf("%s: in doubt is %t", name, !c.want)
		}
		clock.Follow(readingsOf(3, 0, 0), market)
		if clock.InDoubt(market) || clock.Ahead() != 0 {
			t.Errorf("%s: right clocks do not end the doubt", name)
		}
	}
}

func TestClocksThatDisagreeWaitForTheOthers(t *testing.T) {
	clock := NewClock(50 * day)
	clock.Follow(readingsOf(3, 50*day, 40*day), stoppedAt(-hour))
	if clock.Known() {
		t.Errorf("two wrong clocks have made the time %v", time.Duration(clock.Ahead()))
	}
	clock.Follow(readingsOf(3, 50*day, 40*day, 0), stoppedAt(-hour))
	if !clock.Known() || clock.Ahead() != 0 {
		t.Errorf("with the right clock the time is %v off", time.Duration(clock.Ahead()))
	}
}

func TestAStartWithWrongClocksIsDecidedAgain(t *testing.T) {
	for name, c := range map[string]struct {
		first, then Readings
		want        int64
	}{
		"all are behind, and are corrected": {readingsOf(3, -year, -year), readingsOf(3, 0, 0), 0},
		"the right clock comes late":        {readingsOf(3, 50*day, -year), readingsOf(3, 50*day, -year, 0), 0},
		"they are corrected too far":        {readingsOf(3, day, -year), readingsOf(3, year, year), -8 * hour},
	} {
		clock := NewClock(c.first.Own)
		clock.Follow(c.first, stoppedAt(-8*hour))
		clock.Review(stoppedAt(-8*hour), true)
		clock.Follow(c.then, stoppedAt(-8*hour))
		if clock.Ahead() != c.want || !clock.Known() {
			t.Errorf("%s: the time is %v off", name, time.Duration(clock.Ahead()-c.want))
		}
	}
}

func TestANewLeaderKeepsTheTimeThatWasSet(t *testing.T) {
	const wrong = 20 * day
	clock := NewClock(wrong)
	clock.Follow(readingsOf(3, wrong, wrong, wrong), stoppedAt(0)) // the last reading is from the start
	clock.TimeWasSet(stoppedAt(wrong), 0)
	clock.Review(stoppedAt(0), false)
	if clock.Ahead() != 0 || !clock.Agreed() {
		t.Errorf("the new leader is %v ahead", time.Duration(clock.Ahead()))
	}

	clock.Follow(readingsOf(3, 0, 0), stoppedAt(-day))
	clock.TimeWasSet(stoppedAt(-day), -2*day)
	if clock.Ahead() != 0 {
		t.Errorf("an old command moves a replica that catches up by %v", time.Duration(clock.Ahead()))
	}
}

func TestAnOperatorConfirmsOnlyAMajority(t *testing.T) {
	clock := NewClock(year)
	clock.Follow(readingsOf(3, year, 2*year), stoppedAt(0))
	if err := clock.Confirm(); err == nil || clock.Known() {
		t.Error("one clock is confirmed")
	}
	clock.Follow(readingsOf(3, year, year), stoppedAt(0))
	if err := clock.Confirm(); err != nil || !clock.Agreed() || clock.Ahead() != year {
		t.Errorf("after the confirmation the time is %v: %v", time.Duration(clock.Ahead()), err)
	}
}

// If no majority of the clocks agrees, a day begins only when a majority of them has reached its
// start time.
func TestATimeIsReachedByAMajorityOfClocks(t *testing.T) {
	cfg := config.Default()
	s := monitorOf(&cfg, nil)
	evening := time.Date(2026, 12, 1, 22, 0, 0, 0, time.UTC).UnixNano()
	s.ahead[2] = evening - 10*hour - replica.Now()
	if s.ClocksReached(evening) {
		t.Error("a day begins by the leader's clock alone")
	}
	s.ahead[2] = evening + 5*clocksAgree - replica.Now()
	if !s.ClocksReached(evening) {
		t.Error("no day begins although two clocks, some seconds apart, are past its time")
	}
}
