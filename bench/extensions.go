package bench

// These interfaces are asserted at run time, so a changed signature would otherwise go unnoticed.
var (
	_ driver          = (*tigerbeetle)(nil)
	_ resetter        = (*postgres)(nil)
	_ bulkTarget      = (*remote)(nil)
	_ checkoutTarget  = (*postgres)(nil)
	_ checkoutTarget  = (*remote)(nil)
	_ checkoutTarget  = (*executor)(nil)
	_ cartTarget      = (*postgres)(nil)
	_ codeTarget      = (*remote)(nil)
	_ codeTarget      = (*executor)(nil)
	_ stockTarget     = (*remote)(nil)
	_ stockTarget     = (*executor)(nil)
	_ retryingTarget  = (*remote)(nil)
	_ retryingTarget  = (*nodeGroup)(nil)
	_ preloader       = (*flashSale)(nil)
	_ monitoredTarget = (*remote)(nil)
	_ monitoredTarget = (*nodeGroup)(nil)
	_ startedNodes    = (*httpTarget)(nil)
	_ preloader       = shopping{}
	_ preloader       = storefront{}
	_ sinkTarget      = (*remote)(nil)
	_ phasedWorkload  = (*storm)(nil)
	_ preloader       = (*checkout)(nil)
	_ preloader       = (*claims)(nil)
	_ preloader       = (*exhaust)(nil)
	_ preloader       = (*grown)(nil)
	_ preloader       = (*redemptions)(nil)
	_ preloader       = (*storm)(nil)
)
