package ledger

// changeFunds decides a FUND or a DEFUND.
func changeFunds(v *BudgetView, c *Command) BudgetDecision {
	if r := v.Budget.checkCurrency(c); r != nil {
		return BudgetDecision{Rejection: r}
	}
	if r := v.Budget.checkTransfer(c); r != nil {
		return BudgetDecision{Rejection: r}
	}

	if c.Op == OpFund {
		return fund(v, c)
	}
	return defund(v, c)
}

// fund spreads the amount evenly over the buckets, giving the remainder to the first ones. A transfer from another
// region is accepted even by a closed budget, because the money has already left the sender.
func fund(v *BudgetView, c *Command) BudgetDecision {
	_, isTransfer := TransferOf(c.ID)
	if v.Budget.State == BudgetClosed && !isTransfer {
		return illegalBudgetState(v.Budget, c, "OPEN or FROZEN")
	}
	if c.hasGrantTerms() || c.Price.Stated() || v.Budget.Kind == KindWallet {
		return grant(v, c)
	}

	n := int64(v.Budget.Buckets())
	shares := make([]int64, len(v.Buckets))
	for i := range n {
		shares[i] = c.Amount / n
		if i < c.Amount%n {
			shares[i]++
		}
	}
	return applyShares(v, c, EntryFund, shares, 1)
}

// defund takes the amount from the buckets in proportion to their available funds, so none goes below zero.
func defund(v *BudgetView, c *Command) BudgetDecision {
	if c.terms().Forfeit && v.Budget.Kind != KindWallet {
		return BudgetDecision{Rejection: Invalid("forfeit", "true", "with a wallet", "does not apply to a campaign")}
	}

	available := make([]int64, len(v.Buckets))
	total := int64(0)
	for i, b := range v.Buckets {
		available[i] = b.Available
		total += available[i] // cannot overflow; see MaxSum
	}

	if c.Amount > total {
		return BudgetDecision{Rejection: &Rejection{
			Code: InsufficientBudget, Field: "amount_minor", Value: itoa(c.Amount), Limit: itoa(max(0, total)),
			Requested: c.Amount, Available: total, Message: "exceeds what " + v.Budget.label() + " has available",
		}}
	}

	if v.Budget.Kind == KindWallet {
		return defundCredits(v, c)
	}
	return applyShares(v, c, EntryDefund, Apportion(c.Amount, available), -1)
}

// applyShares writes an entry for each bucket that has a nonzero share. It adds the shares to the buckets if sign is 1,
// and subtracts them if sign is -1.
func applyShares(v *BudgetView, c *Command, t EntryType, shares []int64, sign int64) BudgetDecision {
	var d BudgetDecision
	var totals Balances
	for i, b := range v.Buckets {
		after := b.Balances
		if shares[i] != 0 {
			en, r := shareEntry(v, c, t, b, shares[i]*sign)
			if r != nil {
				return BudgetDecision{Rejection: r}
			}
			d.Entries = append(d.Entries, BucketEntry{Bucket: b.ID, Entry: en})
			after = en.After
		}

		sum, ok := totals.Add(after)
		if !ok {
			return BudgetDecision{Rejection: &Rejection{
				Code: AmountOverflow, Field: "amount_minor", Value: itoa(c.Amount),
				Limit: "9223372036854775807 minor units in total", Message: "makes the total of " + v.Budget.label() + " overflow",
			}}
		}
		totals = sum
	}

	d.finish(v, c, v.Budget, totals)
	return d
}

// shareEntry returns the entry that changes the funds of one bucket by amount.
func shareEntry(v *BudgetView, c *Command, t EntryType, b *Bucket, amount int64) (Entry, *Rejection) {
	delta := Balances{Funded: amount, Available: amount}
	after, r := apply(b, delta, v.Budget.Policy.Floor())
	if r != nil && r.Code == AmountOverflow {
		r.Value = itoa(c.Amount) // report the requested amount, not the bucket's share
	}

	return Entry{Seq: b.Seq + 1, Type: t, Delta: delta, After: after, Cause: c.ID, Correlation: fundsCorrelation(c.Correlation, false)}, r
}
