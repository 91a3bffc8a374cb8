// Package capped bounds the size of caches whose entries are cheap to rebuild.
package capped

// Map is a map that forgets all its entries when it is full, which needs no bookkeeping on reads. Write it with Put, and
// otherwise use it as any map. The zero value is empty. It is not safe for concurrent use.
type Map[K comparable, V any] map[K]V

// Put sets the value of key. If key is new and the map already has limit entries, Put clears the map first.
func (m *Map[K, V]) Put(key K, value V, limit int) {
	if *m == nil {
		*m = Map[K, V]{}
	}
	if len(*m) >= limit {
		if _, known := (*m)[key]; !known {
			clear(*m)
		}
	}
	(*m)[key] = value
}
