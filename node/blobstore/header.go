package blobstore

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
)

// headerKey is the Parquet metadata key of the header.
const headerKey = "coffer.archive"

// format is the version of the row schema and the header. Adding an optional column does not change it.
const format = 1

// sharedFormat is the version of a file that wallets share, which releases up to 0.4.0 cannot read.
const sharedFormat = 2

// header is the JSON form of archive.Header; see that type for the meaning of the fields. Other tools also read this
// JSON.
type header struct {
	Format      int           `json:"format"`
	Tenant      string        `json:"tenant"`
	Funder      string        `json:"funder,omitempty"`
	Budget      string        `json:"budget"`
	Number      uint64        `json:"number"`
	Incarnation uint64        `json:"incarnation"`
	Currency    string        `json:"currency"`
	Planned     time.Time     `json:"planned"`
	Until       time.Time     `json:"until"`
	Cuts        []bucketRange `json:"cuts"`
	Shared      *sharedHeader `json:"shared,omitempty"`
}

// sharedHeader is the JSON form of archive.Shared.
type sharedHeader struct {
	Retention time.Duration `json:"retention_ns"`
	Wallets   uint64        `json:"wallets"`
	Entries   uint64        `json:"entries"`
}

// bucketRange is the range of one bucket's entries in a file.
type bucketRange struct {
	Bucket uint16     `json:"bucket"`
	From   uint64     `json:"from"`
	To     uint64     `json:"to"`
	Before chainState `json:"before"`
	After  chainState `json:"after"`
}

// chainState is a bucket's hash, time and balances at one end of a range.
type chainState struct {
	Hash     hash            `json:"hash"`
	Time     time.Time       `json:"time"`
	Balances ledger.Balances `json:"balances"`
}

type hash [32]byte

// MarshalText implements encoding.TextMarshaler.
func (h hash) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *hash) UnmarshalText(text []byte) error {
	raw, err := hex.DecodeString(string(text))
	if err != nil || len(raw) != len(h) {
		return fmt.Errorf("hash has %d digits (allowed: %d hexadecimal digits)", len(text), 2*len(h))
	}
	*h = hash(raw)
	return nil
}

func encodeHeader(h *archive.Header) (string, error) {
	out := header{
		Format: format, Tenant: h.Budget.Tenant, Funder: h.Budget.Funder, Budget: h.Budget.Key, Number: h.Number, Incarnation: h.Incarnation,
		Currency: h.Currency, Planned: h.Planned, Until: h.Until, Cuts: make([]bucketRange, len(h.Cuts)),
	}
	for i, c := range h.Cuts {
		out.Cuts[i] = bucketRange{c.Bucket, c.From, c.To, chainStateOf(c.Before), chainStateOf(c.After)}
	}
	if h.Shared != nil {
		out.Format, out.Shared = sharedFormat, (*sharedHeader)(h.Shared)
	}
	text, err := json.Marshal(out)
	return string(text), err
}

func chainStateOf(p archive.Point) chainState { return chainState{hash(p.Hash), p.Time, p.Balances} }

func (p chainState) point() archive.Point {
	return archive.Point{Hash: p.Hash, Time: p.Time, Balances: p.Balances}
}

func parseHeader(text string) (*archive.Header, error) {
	var in header
	if err := json.Unmarshal([]byte(text), &in); err != nil {
		return nil, err
	}
	if in.Format != format && in.Format != sharedFormat {
		return nil, fmt.Errorf("it has format %d, this version reads %d; use a newer version of coffer", in.Format, sharedFormat)
	}
	h := &archive.Header{
		Budget: ledger.BudgetID{Tenant: in.Tenant, Funder: in.Funder, Key: in.Budget}, Number: in.Number, Incarnation: in.Incarnation,
		Currency: in.Currency, Planned: in.Planned, Until: in.Until, Cuts: make([]archive.Cut, len(in.Cuts)),
		Shared: (*archive.Shared)(in.Shared),
	}
	for i, c := range in.Cuts {
		h.Cuts[i] = archive.Cut{Bucket: c.Bucket, From: c.From, To: c.To, Before: c.Before.point(), After: c.After.point()}
	}
	return h, nil
}
