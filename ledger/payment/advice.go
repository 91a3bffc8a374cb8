package payment

import (
	"math"
	"time"
)

// MinSamples is the minimum number of historical samples needed to estimate a success rate.
const MinSamples = 20

// Past is a historical sample: the final outcome of a payment that had been unknown.
type Past struct {
	// Code is the reason code given when the payment became unknown. Band is the number of digits in its amount.
	Code string
	Band int
	// Age is how long the payment was unknown.
	Age       time.Duration
	Succeeded bool
}

// digitCount returns the number of digits in amount.
func digitCount(amount int64) int {
	n := 1
	for ; amount >= 10; amount /= 10 {
		n++
	}
	return n
}

// Past returns the payment as a historical sample. It returns false unless the payment's outcome was unknown for a time
// and the payment then succeeded or failed.
func (p *Payment) Past() (Past, bool) {
	if p.Lost.IsZero() || p.Settled.IsZero() || p.State == Closed {
		return Past{}, false
	}
	return Past{Code: p.Code, Band: digitCount(p.Amount), Age: p.Settled.Sub(p.Lost), Succeeded: p.State == Succeeded}, true
}

// Advice estimates the probability that an unknown payment succeeded. It is informational only.
type Advice struct {
	// Rate is the success rate, Low and High bound its 95% confidence interval, and Count is the sample size.
	Rate, Low, High float64
	Count           int
	// Like names the properties that the sampled payments have in common with this payment, such as "channel and code".
	Like string
}

// Advise estimates the probability that the payment described by target succeeded, from past payments that were unknown
// for at least as long. It prefers past payments with the same code and a similar amount, then those with the same
// code, and finally uses all of them. It takes the first of these groups that has at least MinSamples samples.
func Advise(past []Past, target Past) Advice {
	groups := []struct {
		label   string
		matches func(Past) bool
	}{
		{"channel, code and amount", func(p Past) bool { return p.Code == target.Code && p.Band == target.Band }},
		{"channel and code", func(p Past) bool { return p.Code == target.Code }},
		{"channel", func(Past) bool { return true }},
	}

	var a Advice
	for _, group := range groups {
		var count, succeeded int
		for _, p := range past {
			if p.Age >= target.Age && group.matches(p) {
				count++
				if p.Succeeded {
					succeeded++
				}
			}
		}

		a = wilsonInterval(succeeded, count)
		a.Like = group.label
		if count >= MinSamples {
			break
		}
	}
	return a
}

// wilsonInterval returns the 95% Wilson score interval (E. B. Wilson, Probable Inference, the Law of Succession, and
// Statistical Inference, 1927).
func wilsonInterval(succeeded, count int) Advice {
	if count == 0 {
		return Advice{High: 1}
	}

	const z = 1.96
	n := float64(count)
	p := float64(succeeded) / n

	mid := p + z*z/(2*n)
	half := z * math.Sqrt(p*(1-p)/n+z*z/(4*n*n))
	scale := 1 + z*z/n
	return Advice{Rate: p, Low: max(0, (mid-half)/scale), High: min(1, (mid+half)/scale), Count: count}
}

// Calibration measures the accuracy of Advise by predicting each past payment from the earlier ones.
type Calibration struct {
	// Count is the number of predictions.
	Count int
	// Brier is the mean squared error of the predictions (G. W. Brier, 1950). Plain is the baseline score, obtained by
	// always predicting the channel's overall success rate.
	Brier, Plain float64
}

// Calibrate backtests Advise on the given samples, which must be ordered oldest first.
func Calibrate(past []Past) Calibration {
	var c Calibration
	succeeded := 0
	for i := range past {
		if i >= MinSamples {
			target := past[i]
			target.Age = 0 // predict at the moment it became unknown
			adviceErr, baselineErr := Advise(past[:i], target).Rate, float64(succeeded)/float64(i)
			if past[i].Succeeded {
				adviceErr, baselineErr = 1-adviceErr, 1-baselineErr
			}
			c.Brier += adviceErr * adviceErr
			c.Plain += baselineErr * baselineErr
			c.Count++
		}
		if past[i].Succeeded {
			succeeded++
		}
	}
	if c.Count > 0 {
		c.Brier, c.Plain = c.Brier/float64(c.Count), c.Plain/float64(c.Count)
	}
	return c
}
