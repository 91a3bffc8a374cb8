package faults

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
)

// Kind is the type of an injected fault.
type Kind string

// Fault kinds. The first four apply to calls, the others to events.
const (
	// RequestLost drops the connection before the call takes effect.
	RequestLost Kind = "request lost"
	// AnswerLost drops the connection after the call has taken effect.
	AnswerLost Kind = "answer lost"
	// AnswerLate delays the response by up to maxDelay.
	AnswerLate Kind = "answer late"
	// Refused responds with OVERLOADED and a retry delay.
	Refused Kind = "refused"
	// StreamCut breaks an event stream after an event.
	StreamCut Kind = "stream cut"
	// EventTwice delivers an event twice.
	EventTwice Kind = "event twice"
)

var (
	callKinds   = []Kind{RequestLost, AnswerLost, AnswerLate, Refused}
	streamKinds = []Kind{StreamCut, EventTwice}
	sinkKinds   = []Kind{EventTwice}
)

const (
	// maxFaultyAttempts is the number of attempts of one request that may get a fault. Later attempts run normally.
	maxFaultyAttempts = 3
	// maxDelay is the longest response delay. A rejection's retry delay is at most a tenth of it.
	maxDelay = 3 * time.Second
	// oneIn is the inverse probability of each kind of fault: a kind strikes one attempt in 16. Calls have four kinds,
	// so one call in four gets a fault.
	oneIn = 16
	// maxRequests limits the map of attempt counts, which is cleared when full.
	maxRequests = 1 << 20
	// maxListed is the number of faults that GET /faults lists. maxShownBytes is the size of the largest request that
	// the list shows in full, in bytes.
	maxListed     = 1000
	maxShownBytes = 4 << 10
)

// decide returns the fault for the nth attempt of a request, counting from 1, and a pseudorandom number for delays.
// It is a pure function.
func decide(seed, requestHash uint64, nth int, kinds []Kind) (k Kind, random uint64) {
	h := ledger.Hash64(seed, strconv.FormatUint(requestHash, 16), strconv.Itoa(nth))
	if i := h % oneIn; nth <= maxFaultyAttempts && i < uint64(len(kinds)) {
		k = kinds[i]
	}
	return k, h / oneIn
}

// Fault records an injected fault.
type Fault struct {
	Time time.Time `json:"time"`
	// Call is the affected method, such as Reserve. For an event it is Subscribe or the sink's name.
	Call string `json:"call"`
	Kind Kind   `json:"fault"`
	// Nth is the attempt number of the request.
	Nth int `json:"nth"`
	// DelayMS is the response delay or the suggested retry delay, in milliseconds.
	DelayMS int64 `json:"delay_ms,omitempty"`
	// Request is the request in the API's JSON form.
	Request json.RawMessage `json:"request"`
}

// Count is the number of faults of one kind injected into one method.
type Count struct {
	Call  string `json:"call"`
	Kind  Kind   `json:"fault"`
	Times int    `json:"times"`
}

// Faults chooses and records the injected faults of one node. It is safe for concurrent use.
type Faults struct {
	seed     uint64
	maxDelay time.Duration
	log      zerolog.Logger

	mu       sync.Mutex
	attempts capped.Map[uint64, int] // by request hash
	recent   []Fault                 // up to maxListed, oldest first
	counts   map[Count]int           // by call and kind; Times is 0 in the keys
}

// New returns a fault injector for seed that logs each fault.
func New(seed uint64, log zerolog.Logger) *Faults {
	return &Faults{seed: seed, maxDelay: maxDelay, log: log, counts: map[Count]int{}}
}

// choose counts an attempt of a request and returns its fault. The Kind is empty if there is none.
func (f *Faults) choose(tenant, call string, m proto.Message, kinds []Kind) Fault {
	request := canonicalJSON(m)
	f.mu.Lock()
	defer f.mu.Unlock()
	id := ledger.Hash64(0, tenant, call, string(request))
	f.attempts.Put(id, f.attempts[id]+1, maxRequests)
	kind, random := decide(f.seed, id, f.attempts[id], kinds)
	if kind == "" {
		return Fault{}
	}
	if len(request) > maxShownBytes {
		request = strconv.AppendQuote(nil, fmt.Sprint(len(request), " bytes"))
	}
	fault := Fault{Time: time.Now(), Call: call, Kind: kind, Nth: f.attempts[id], Request: request}
	switch limit := uint64(f.maxDelay.Milliseconds()); kind {
	case AnswerLate:
		fault.DelayMS = 1 + int64(random%limit)
	case Refused:
		fault.DelayMS = 1 + int64(random%limit)/10
	}
	if len(f.recent) == maxListed {
		f.recent = slices.Delete(f.recent, 0, 1)
	}
	f.recent = append(f.recent, fault)
	f.counts[Count{Call: call, Kind: kind}]++
	line := f.log.Info().Str("fault", string(kind)).Str("call", call).Int("nth", fault.Nth).RawJSON("request", request)
	if fault.DelayMS > 0 {
		line = line.Int64("delay_ms", fault.DelayMS)
	}
	line.Msg("fault injected")
	return fault
}

// volatileFields may differ between identical runs of a client: tokens issued by the ledger, and process and call
// identifiers.
var volatileFields = []protoreflect.Name{"correlation_id", "lease_token", "start", "worker"}

// canonicalJSON returns the request without volatile fields, in the API's JSON form.
func canonicalJSON(m proto.Message) json.RawMessage {
	m = proto.Clone(m)
	for _, name := range volatileFields {
		if field := m.ProtoReflect().Descriptor().Fields().ByName(name); field != nil {
			m.ProtoReflect().Clear(field)
		}
	}
	raw, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m)
	var out bytes.Buffer
	// Compact the JSON, because protojson varies its whitespace at random.
	if err != nil || json.Compact(&out, raw) != nil {
		return json.RawMessage("null") // the request holds a value that JSON cannot represent; the API will reject it
	}
	return out.Bytes()
}

// Counts returns the number of faults by method and kind.
func (f *Faults) Counts() []Count {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := make([]Count, 0, len(f.counts))
	for c, n := range f.counts {
		c.Times = n
		out = append(out, c)
	}
	slices.SortFunc(out, func(a, b Count) int { return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.Kind, b.Kind)) })
	return out
}

// ServeHTTP lists the most recent faults as JSON lines, oldest first.
func (f *Faults) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	f.mu.Lock()
	recent := slices.Clone(f.recent)
	f.mu.Unlock()
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	encoder := json.NewEncoder(w)
	for i := range recent {
		if encoder.Encode(&recent[i]) != nil {
			return // the client disconnected
		}
	}
}
