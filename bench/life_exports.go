package bench

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// acknowledgements records which tasks the nodes have accepted. Its method add is safe for concurrent use.
type acknowledgements struct {
	tasks, reservations atomic.Int64

	mu sync.Mutex
	// held and paid have the number of acknowledged benefits of each task that was sent.
	held, paid []uint8
}

// add records the response to a step of a task with a UUID.
func (a *acknowledgements) add(s *step, accepted bool) {
	i, _ := taskOfUUID(s.commands[0].Key.Order)
	benefits := uint8(len(s.effects))

	a.mu.Lock()
	defer a.mu.Unlock()

	for uint64(len(a.held)) <= i {
		a.held, a.paid = append(a.held, 0), append(a.paid, 0)
	}

	switch {
	case !accepted || benefits == 0:
	case s.settles:
		a.paid[i] = benefits
	case a.held[i] == 0:
		a.held[i] = benefits
		a.tasks.Add(1)
		a.reservations.Add(int64(benefits))
	}
}

// exportCheck expects one row for each acknowledged benefit, among the rows of a dataset that counts selects by a column.
type exportCheck struct {
	name         string
	dataset      cofferv1.ExportDataset
	column       string
	counts       func(value string) bool
	acknowledged []uint8
}

// isFirst leaves out the second attempts of a cart that was revised after its holds had expired.
func isFirst(attempt string) bool { return attempt == "1" }

func isNonzero(amount string) bool { return amount != "0" }

func (a *acknowledgements) checkExports(ctx context.Context, c *client.Client) []Check {
	orders := exportCheck{"the export of orders has each task once", cofferv1.ExportDataset_EXPORT_DATASET_ORDERS, "attempt", isFirst, a.held}
	entries := exportCheck{
		"the export of entries has each payment once", cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES, "committed_minor", isNonzero, a.paid,
	}

	checks := make([]Check, 2)
	var exports sync.WaitGroup
	exports.Go(func() { checks[0] = orders.run(ctx, c) })
	exports.Go(func() { checks[1] = entries.run(ctx, c) })
	exports.Wait()

	return checks
}

func (x exportCheck) run(ctx context.Context, c *client.Client) Check {
	file, download := io.Pipe()

	var exporting sync.WaitGroup
	defer exporting.Wait()
	exporting.Go(func() {
		_, err := c.Export(ctx, &cofferv1.ExportRequest{Dataset: x.dataset}, download)
		download.CloseWithError(err)
	})

	found, surplus, err := x.read(file)
	file.CloseWithError(err)
	if err != nil {
		return checkf(x.name, false, "%v", err)
	}

	// A call without an acknowledgement may have taken effect, so its row is optional.
	expected, missing := 0, 0
	for i, benefits := range x.acknowledged {
		for _, ok := range found[i][:benefits] {
			expected++
			if !ok {
				missing++
			}
		}
	}
	return checkf(x.name, missing+surplus == 0, "%d rows expected, %d missing, %d surplus", expected, missing, surplus)
}

// read marks the benefits of each task that a CSV file has. It counts repeated rows, and those of no task, as surplus.
func (x exportCheck) read(file io.Reader) (found [][2]bool, surplus int, err error) {
	rows := csv.NewReader(file)
	rows.ReuseRecord = true

	header, err := rows.Read()
	if err != nil {
		return nil, 0, err
	}
	order, key, filter := slices.Index(header, "order_id"), slices.Index(header, "benefit_key"), slices.Index(header, x.column)
	if min(order, key, filter) < 0 {
		return nil, 0, fmt.Errorf("the export lacks a column: %v", header)
	}

	found = make([][2]bool, len(x.acknowledged))
	for {
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			return found, surplus, nil
		}
		if err != nil {
			return nil, 0, err
		}
		if !x.counts(row[filter]) {
			continue
		}

		nth := 0
		if row[key] == creditBenefit {
			nth = 1
		}

		i, ok := taskOfUUID(row[order])
		if !ok || i >= uint64(len(found)) || found[i][nth] {
			surplus++
			continue
		}
		found[i][nth] = true
	}
}
