package blobstore

import "context"

// Names returns the names of all archive files, without opening them.
func (f *Files) Names(ctx context.Context) ([]string, error) { return f.list(ctx) }
