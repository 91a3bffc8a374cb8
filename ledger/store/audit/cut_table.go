package audit

// cutsPerChunk is the number of cuts that a cutTable allocates at once.
const cutsPerChunk = 256

// cutTable holds the cuts of a round by bucketHash. Neither a cut nor the index has a pointer, so a million of them cost
// the garbage collector nothing.
type cutTable struct {
	index  map[uint64]int32
	chunks []*[cutsPerChunk]cut
}

// get returns a bucket's cut, or nil.
func (t *cutTable) get(hash uint64) *cut {
	i, ok := t.index[hash]
	if !ok {
		return nil
	}
	return &t.chunks[i/cutsPerChunk][i%cutsPerChunk]
}

// put stores a bucket's cut, and returns its lasting address.
func (t *cutTable) put(hash uint64, c cut) *cut {
	if t.get(hash) == nil {
		next := len(t.index)
		if next%cutsPerChunk == 0 {
			t.chunks = append(t.chunks, new([cutsPerChunk]cut))
		}
		t.index[hash] = int32(next)
	}

	stored := t.get(hash)
	*stored = c
	return stored
}

// ruleTable numbers the distinct rules of an audit, so that a cut needs no pointer to its own.
type ruleTable struct {
	list    []rules
	numbers map[rules]int32
}

func newRuleTable() ruleTable {
	return ruleTable{list: []rules{{}}, numbers: map[rules]int32{{}: 0}}
}

func (t *ruleTable) of(c *cut) rules { return t.list[c.rules] }

func (t *ruleTable) number(r rules) int32 {
	n, known := t.numbers[r]
	if !known {
		n = int32(len(t.list))
		t.list = append(t.list, r)
		t.numbers[r] = n
	}
	return n
}
