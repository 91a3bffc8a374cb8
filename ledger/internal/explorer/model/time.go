package model

import (
	"slices"
	"strconv"
	"strings"
)

// setPlan starts a wallet's plan now, or changes it from the next period on, which an immediate change begins now. Neither
// a slightly later anchor nor another time zone adds a period.
func (s *State) setPlan(e Event) bool {
	p := &s.Wallets[e.Wallet].Plan
	p.Amount, p.Rollover, p.Free, p.Moment = e.Amount, e.Rollover, e.Free, 0
	p.Price = e.Price
	if e.Late {
		p.Moment = 1
	}

	switch {
	case !p.Running:
		p.Running = true
		s.issue(e.Wallet)
	case e.Immediate:
		s.renew(e.Wallet)
	}
	return true
}

func (s *State) endPlan(e Event) bool {
	s.Wallets[e.Wallet].Plan.Running = false
	return true
}

// issue grants a plan's period, whose lot is named after its day. Further lots of that day get a number.
func (s *State) issue(wallet int) {
	name, number := strconv.Itoa(s.Today), 1
	for _, l := range s.Lots {
		if day, _, _ := strings.Cut(l.Name, "."); l.OfPlan && l.Granted == wallet && day == name {
			number++
		}
	}
	if number > 1 {
		name += "." + strconv.Itoa(number)
	}

	p := &s.Wallets[wallet].Plan
	n := s.addLot(Lot{
		Terms: Terms{Ends: s.Today + 1, Free: p.Free}, Moment: p.Moment, Name: name,
		Granted: wallet, Owner: wallet, OfPlan: true, Unspent: p.Amount, Sale: Sale{p.Amount, p.Price},
	})
	s.join(s.lot(n))
}

// join notes that a lot has credits in the current period, if it belongs to a plan.
func (s *State) join(l *Lot) {
	if l.OfPlan {
		l.Period, l.Listed = len(s.Wallets[l.Granted].Plan.Room), [2]int{l.Ends, l.Moment}
	}
}

func (s *State) passDay(Event) bool {
	startedBefore := len(s.Lots)
	s.startScheduled()
	yesterday := slices.Clone(s.Lots)

	s.Today++
	for wallet := range s.Wallets {
		if s.Wallets[wallet].Plan.Running {
			s.renew(wallet)
		}
	}

	for i := range s.Lots {
		if l := &s.Lots[i]; l.Ends <= s.Today {
			l.Expired += l.Unspent
			l.Unspent = 0
		}
	}

	for i := range yesterday { // rule 13
		// A scheduled grant without a price is sold when its start is recorded, which is after midnight. So the day's close
		// has not deferred it.
		soldAfterClose := i >= startedBefore && s.Lots[i].Sale.Price == 0
		if !soldAfterClose {
			s.Lots[i].Lapsed = s.Lots[i].Expired - yesterday[i].Expired
		}
	}
	return true
}

// renew is part of rule 7: a plan's lots pass into its next period, and the oldest credits beyond the cap expire.
func (s *State) renew(wallet int) {
	p := &s.Wallets[wallet].Plan
	room := p.Rollover

	var staying []*Lot
	for n := len(s.Lots); n > 0; n-- {
		l := s.lot(n)
		if !l.OfPlan || l.Granted != wallet {
			continue
		}

		kept := min(l.Unspent, max(0, room))
		room -= l.Unspent
		l.Expired += l.Unspent - kept
		l.Unspent, l.Ends, l.Moment = kept, s.Today+1, p.Moment
		if kept > 0 {
			staying = append(staying, l)
		}
	}

	p.Room = append(p.Room, room)
	for _, l := range staying {
		s.join(l)
	}
	s.issue(wallet)
}
