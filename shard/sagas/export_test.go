package sagas

// Idle waits until no call is in flight.
func (r *Runner) Idle() { r.running.Wait() }

// Stopping is closed once the runner stops making new calls.
func (r *Runner) Stopping() <-chan struct{} { return r.ctx.Done() }

// Occupy acquires all of a tenant's HTTP call slots.
func (r *Runner) Occupy(tenant string) (free func()) {
	n := int(r.calls.Size() / 2)
	share, full := r.calls.Acquire(tenant, n)
	if full != nil {
		panic(full)
	}
	return func() { r.calls.Release(share, n) }
}
