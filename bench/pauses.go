package bench

import (
	"fmt"
	"math"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
)

const (
	// checkoutPauses is how often the shopper of a checkout pauses: before the hold, the change of the cart and the
	// payment. A refund follows its payment at once.
	checkoutPauses = 3
	maxPause       = 10 * time.Minute
)

// maxPauses returns how often one task pauses at most.
func (c Config) maxPauses() int {
	if c.Workload == "storefront" {
		return storefrontPauses
	}
	return checkoutPauses
}

// timePaused returns the longest time that one task spends in pauses.
func (c Config) timePaused() time.Duration { return time.Duration(c.maxPauses()) * c.Pause }

// withRoomForPauses extends the warm-up until the first shoppers pay, and adds a caller for each shopper who pauses.
func (c Config) withRoomForPauses() Config {
	c.Warmup += c.timePaused()
	c.Callers += c.pausedShoppers()

	return c
}

// pausedShoppers returns how many shoppers pause at a time, on average, if each makes all pauses.
func (c Config) pausedShoppers() int { return int(math.Ceil(c.Rate * c.timePaused().Seconds())) }

// pauseErrors validates the settings of shoppers who pause. Some of the errors may be nil.
func (c Config) pauseErrors() []error {
	if c.Pause == 0 {
		return nil
	}

	mayPause := c.hasShoppers() && c.Workload != "flash-sale"
	return []error{
		bounds.Check("pause", c.Pause, 0, maxPause),
		bounds.Must(c.pausedShoppers() <= maxCallers, "pause", c.Pause, fmt.Sprintf("one in which up to %d tasks arrive", maxCallers/c.maxPauses())),
		bounds.Must(mayPause, "workload", c.Workload, "storefront, checkout, stacked, hold-cart, meter, shopping or member with --pause"),
		bounds.Must(c.Rate > 0, "rate", "not a number", "tasks per second with --pause"),
		bounds.Must(c.Archive == "", "archive", c.Archive, "none with --pause"),
		bounds.Must(c.Tasks == 0, "tasks", c.Tasks, "0 with --pause"),
	}
}
