package model

import "strconv"

// setPlan starts a wallet's plan now, or changes it from the next period on.
func (s *State) setPlan(e Event) bool {
	p := &s.Wallets[e.Wallet].Plan
	p.Amount, p.Rollover, p.Free = e.Amount, e.Rollover, e.Free
	if !p.Running {
		p.Running = true
		s.issue(e.Wallet)
	}
	return true
}

func (s *State) endPlan(e Event) bool {
	s.Wallets[e.Wallet].Plan.Running = false
	return true
}

// issue grants a plan's period, whose lot is named after its day.
func (s *State) issue(wallet int) {
	p := &s.Wallets[wallet].Plan
	s.addLot(Lot{
		Terms: Terms{Ends: s.Today + 1, Free: p.Free}, Name: strconv.Itoa(s.Today),
		Granted: wallet, Owner: wallet, OfPlan: true, Unspent: p.Amount,
	})
}

func (s *State) passDay(Event) bool {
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
	return true
}

// renew is part of rule 7: a plan's lots pass into its next period, and the oldest credits beyond the cap expire.
func (s *State) renew(wallet int) {
	p := &s.Wallets[wallet].Plan
	room := p.Rollover
	for n := len(s.Lots); n > 0; n-- {
		l := s.lot(n)
		if !l.OfPlan || l.Granted != wallet {
			continue
		}

		kept := min(l.Unspent, max(0, room))
		room -= l.Unspent
		l.Expired += l.Unspent - kept
		l.Unspent, l.Ends = kept, s.Today+1
	}

	p.Room = append(p.Room, room)
	s.issue(wallet)
}
