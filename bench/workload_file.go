package bench

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
)

// fileColumns are the columns of an order file, in any order. Without the optional budget column, all orders share
// one budget. Other columns are ignored.
var fileColumns = []string{"order_id", "benefit_key", "amount_minor", "budget"}

// maxFileBytes bounds an order file, which is held in memory.
const maxFileBytes = 128 << 20

// file reserves and commits the orders of a CSV file. At the end of the file it starts over with new order names.
type file struct {
	baseWorkload
	rows []ledger.Command
}

func newFile(cfg Config, round int) (workload, error) {
	f, err := os.Open(cfg.File)
	if err != nil {
		return nil, fmt.Errorf("open orders: %w", err)
	}
	defer f.Close() //nolint:errcheck // read only
	w := &file{baseWorkload: newBaseWorkload(cfg, round, 16, ledger.Policy{})}
	in := &io.LimitedReader{R: f, N: maxFileBytes + 1}
	if err = w.read(in); in.N == 0 {
		err = fmt.Errorf("it is larger than %d MiB", maxFileBytes>>20)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", cfg.File, err)
	}
	return w, nil
}

func (f *file) read(in io.Reader) error {
	r := csv.NewReader(in)
	r.ReuseRecord = true
	head, err := r.Read()
	if err != nil {
		return fmt.Errorf("header: %w", err)
	}
	var columns [4]int
	for i, name := range fileColumns {
		if columns[i] = slices.Index(head, name); columns[i] < 0 && name != "budget" {
			return fmt.Errorf("header has no column %s (allowed: order_id, benefit_key, amount_minor and, if there are several, budget)", name)
		}
	}
	template := f.specs[0]
	seen := map[string]bool{}
	f.specs = nil
	for {
		rec, err := r.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		line, _ := r.FieldPos(0)
		minor, err := strconv.ParseInt(rec[columns[2]], 10, 64)
		if err != nil || minor <= 0 || minor > ampleFunds/1024 {
			return fmt.Errorf("line %d: amount_minor is %.40q (allowed: whole minor units, 1 to %d)", line, rec[columns[2]], ampleFunds/1024)
		}
		name := "main"
		if columns[3] >= 0 {
			name = rec[columns[3]]
		}
		c := f.reserve(f.names.budget(name), rec[columns[0]], minor, holdTTL)
		c.Key.Benefit = rec[columns[1]]
		normalized := c.Normalize()
		normalized.Key.Order = f.names.order(0) + "-" + c.Key.Order
		if rej := normalized.Validate(); rej != nil {
			return fmt.Errorf("line %d: %w", line, rej)
		}
		if !seen[name] {
			seen[name] = true
			s := template
			s.id = c.Budget
			f.specs = append(f.specs, s)
		}
		f.rows = append(f.rows, c)
	}
	if len(f.rows) == 0 {
		return errors.New("the file contains no orders")
	}
	return nil
}

// task returns order i, cycling through the file. Each pass over the file uses new order IDs. Within a pass, a repeated
// row is sent as a duplicate request.
func (f *file) task(i uint64) task {
	n := uint64(len(f.rows))
	c := f.rows[i%n]
	c.Key.Order = f.names.order(i/n) + "-" + c.Key.Order
	return f.reserveAndCommit(c)
}
