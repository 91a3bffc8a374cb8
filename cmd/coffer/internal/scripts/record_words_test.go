package scripts

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// follow lets the order index and the sums catch up. Until a script asks for that, reports replay the ledger.
func follow(n *node, _ []string) (err error) {
	for more := true; more && err == nil; {
		_, more, err = n.store.Lists.Follow(n.ctx)
	}
	return err
}

func runErasures(n *node, _ []string) (err error) {
	for found := true; found && err == nil; {
		found, err = n.store.Privacy.Advance(n.ctx)
	}
	return err
}

// keepReason stores a reason as the console does before it sends a command, and gives its reference a name.
func keepReason(n *node, args []string) error {
	if len(args) != 4 {
		return errors.New("usage: reason NAME ORDER AUTHOR 'TEXT'")
	}

	name := args[0]
	reason := &schema.Reason{Tenant: tenant, Order: args[1], Author: args[2], Text: args[3]}
	reason.ID = schema.RefundReasonID(reason.Order, "console "+name, false, "") // any ID of the right form

	n.values[name] = reason.Reference()
	return n.store.Privacy.KeepReason(n.ctx, reason)
}

// cutoff returns the time before which a retention has passed.
func (n *node) cutoff(retention []string) (time.Time, error) {
	d, err := bounds.ParseDuration(strings.Join(retention, " "))
	return n.now.Add(-d), err
}

func deleteCarts(n *node, args []string) error {
	cutoff, err := n.cutoff(args)
	for seen := 1; seen > 0 && err == nil; {
		seen, err = n.store.Archiver().DeleteCarts(n.ctx, cutoff)
	}
	return err
}

// archiveBudget moves a budget's entries and orders to one file. All nodes of a format share the files, so a script has
// only one story that archives, with format=newest.
func archiveBudget(n *node, args []string) error {
	if len(args) != 2 {
		return errors.New("usage: archive BUDGET DURATION")
	}
	cutoff, err := n.cutoff(args[1:])
	if err != nil {
		return err
	}

	n.script.reserveCompressors()

	a := n.store.Archiver()
	if err := a.Trim(n.ctx, cutoff, archiver.Followers{}); err != nil {
		return err
	}
	plan, err := a.Plan(n.ctx, ledger.ParseBudget(tenant, args[0]), cutoff, true)
	if err != nil {
		return err
	}

	for _, err = a.Start(n.ctx, plan); err == nil; {
		var f *schema.ArchiveFile
		if f, err = a.InProgress(n.ctx); f == nil {
			break
		}
		err = n.advanceFile(a, f)
	}
	return err
}

// compressors belongs to the script that uses Parquet's compressors. They are pooled for the whole process, and their
// channels work only in the synctest bubble that made them.
var compressors sync.Mutex

// reserveCompressors keeps them for the rest of the script, and then empties their pool.
func (s *script) reserveCompressors() {
	if s.hasCompressors {
		return
	}

	compressors.Lock()
	s.hasCompressors = true

	s.t.Cleanup(func() {
		// An idle item of a sync.Pool survives one collection.
		runtime.GC()
		runtime.GC()
		compressors.Unlock()
	})
}

func (n *node) advanceFile(a *archiver.Archiver, f *schema.ArchiveFile) error {
	unpaced := func(context.Context, int) error { return nil }

	switch f.Step {
	case schema.ArchivePlanned:
		return a.Write(n.ctx, f, unpaced)
	case schema.ArchiveWritten:
		replies := n.chain.Internal.DoAll(n.ctx, []ledger.Command{ledger.Checkpoint(f.Budget, f.Number, f.Name(), f.Digest)})
		if err := replies[0].Err; err != nil {
			return err
		}
		return a.Cut(n.ctx, f)
	default:
		return a.Clear(n.ctx, f, unpaced)
	}
}

func dropAttributes(n *node, args []string) error {
	cutoff, err := n.cutoff(args)
	if err != nil {
		return err
	}

	sweep, err := n.store.Privacy.Sweep(n.ctx, cutoff)
	for more := true; more && err == nil; {
		more, err = sweep.Step(n.ctx)
	}
	return err
}

// showExport prints the file of "coffer export", and leaves its period open.
func showExport(n *node, args []string) error {
	defer n.closePeriod()()

	file, x, err := n.capture(append([]string{"export"}, args...))
	if x.rejection != nil {
		return errors.Join(err, n.printResponse(x, []string{"field"}))
	}

	n.result += strings.ReplaceAll(file, "\r\n", "\n")
	return err
}

// capture returns what a command writes.
func (n *node) capture(args []string) (string, exchange, error) {
	var output strings.Builder
	n.output = &output
	defer func() { n.output = nil }()

	x, err := n.send(args)
	return output.String(), x, err
}

// showRecords prints the kinds of the records of "coffer customer export", and the ID, total, lines and payments of each order.
func showRecords(n *node, args []string) error {
	file, _, err := n.capture(append([]string{"customer", "export"}, args...))
	if err != nil && !strings.Contains(err.Error(), "has nothing about") {
		return err
	}

	var records []string
	for line := range strings.Lines(file) {
		r := &cofferv1.ExportCustomerResponse{}
		if err := protojson.Unmarshal([]byte(line), r); err != nil {
			return err
		}

		words := []string{r.GetKind()}
		if summary := r.GetOrderSummary(); r.GetKind() == "order" {
			words = append(words, r.GetId(), "of", strconv.FormatInt(summary.GetOrder().GetTotalMinor(), 10))
			for _, l := range summary.GetLines() {
				words = append(words, l.GetLine().GetLineId())
			}
			for _, p := range summary.GetPayments() {
				words = append(words, p.GetPaymentId())
			}
		}
		records = append(records, strings.Join(words, " "))
	}

	slices.Sort(records)
	n.printf("%s", list("records", records))
	return nil
}

// find prints the orders that the search finds by their own records.
func find(n *node, args []string) error {
	request := &cofferv1.FindReservationsRequest{Id: strings.Join(args, " ")}
	if name, value, isAttribute := strings.Cut(request.GetId(), "="); isAttribute {
		request.Attribute, request.Id = name, value
	}

	res, err := cofferv1connect.NewReservationServiceClient(n.client).FindReservations(n.ctx, request)
	n.printf("%s", list("found", res.GetOrderIds()))
	return err
}
