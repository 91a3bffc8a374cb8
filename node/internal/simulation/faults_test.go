package simulation

import "time"

// startFaults disturbs the nodes while customers are active. Lost answers and duplicates are injected by [send], and
// unknown commits by [site.commitFaults].
func startFaults(a *agent) {
	var faults []func(*agent)
	for _, f := range []struct {
		name   string
		inject func(*agent)
	}{{"restarts", restart}, {"leader changes", changeLeader}, {"clock jumps", jumpClock}} {
		if a.has(f.name, 50) {
			faults = append(faults, f.inject)
		}
	}
	if a.has(cartFeature, 60) && a.has("crashes in a revision", 70) {
		faults = append(faults, crashInRevision, crashInRevision)
	}
	a.spawn("faults", a.home, roleOperator, func(a *agent) {
		for range len(faults) {
			a.pause(2*time.Second, arrivalPeriod/2)
			pick(a, faults...)(a.at(pick(a, a.sites...)))
		}
	})
	if a.has(standbyFeature, 25) {
		a.spawn("standby", a.home, roleOperator, standBy)
	}
	if !a.has("long pauses", 60) {
		return
	}
	a.spawn("pauses", a.home, roleOperator, func(a *agent) {
		for range 2 { // in total shorter than longHold
			a.pause(10*time.Second, arrivalPeriod*2/3)
			a.until("the right time", func() bool { return a.wallError.Load() == 0 })
			a.skip(time.Duration(a.between(100, 400)) * time.Second)
		}
	})
}

func restart(a *agent) {
	a.counts["restarts"]++
	a.shutDownNode(a.site.processes[len(a.site.processes)-1])
	a.pause(0, 8*time.Second)
	a.tell("", "a node of %s starts", a.site.name)
	a.site.boot()
}

// changeLeader starts a second node on the store. The first is fenced, but keeps serving its connections.
func changeLeader(a *agent) {
	a.counts["leader changes"]++
	old := a.site.processes[len(a.site.processes)-1]
	a.tell("", "a second node of %s takes the lead", a.site.name)
	a.site.boot()
	a.pause(time.Second, 8*time.Second)
	a.shutDownNode(old)
}

func (a *agent) shutDownNode(p *process) {
	if a.chance(70) {
		a.tell("", "a node of %s crashes", a.site.name)
		p.crash()
		return
	}
	a.tell("", "a node of %s drains", a.site.name)
	p.stop()
	a.wait(func() { <-p.done })
}

// jumpClock skews the wall clocks, and corrects them before the nodes follow the jump.
func jumpClock(a *agent) {
	a.counts["clock jumps"]++
	jump := time.Duration(a.between(-48, 48)) * time.Hour
	a.tell("", "the wall clock is wrong by %s", jump)
	a.wallError.Store(int64(jump))
	a.pause(time.Second, 8*time.Second)
	a.wallError.Store(0)
}
