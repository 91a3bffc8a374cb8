package heap

/*
#include <stdlib.h>

#ifdef __GLIBC__
#include <malloc.h>

// glibc gives threads arenas of their own, and one cannot reuse what another has freed. Goroutines change threads, so
// the engine's cache would take about twice its size. This must run before the first thread starts.
__attribute__((constructor)) static void useOneArena(void) {
	if (getenv("MALLOC_ARENA_MAX") == NULL) {
		mallopt(M_ARENA_MAX, 1);
	}
}
#endif
*/
import "C"

// nonGoMemory estimates the memory that the Go runtime does not track: the engine's cache and write buffers, and
// socket buffers.
const nonGoMemory = 512 << 20
