package book

// keepsLocalTimes reports whether the market stores the local times of the last rollover and of the
// calendars' last changes of phase (day_local_time.go).
func (v clusterVersion) keepsLocalTimes() bool { return v >= EquityVersion }
