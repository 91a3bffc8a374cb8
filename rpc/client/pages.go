package client

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// PageRequest is the request of a call that has pages.
type PageRequest interface {
	proto.Message
	GetPageToken() string
}

// Page is the response of a call that has pages.
type Page interface {
	GetNextPageToken() string
}

// Pages yields each page of a call, such as [Client.Statement] or [Client.ListWallets]. It starts at the page token of
// req, which it does not change, and reads the next page only when the loop asks for it. An error ends the sequence.
func Pages[Req PageRequest, Res Page](ctx context.Context, read func(context.Context, Req) (Res, error), req Req) iter.Seq2[Res, error] {
	return func(yield func(Res, error) bool) {
		for token := req.GetPageToken(); ; {
			page, err := read(ctx, withPageToken(req, token))
			if err != nil {
				yield(page, err)
				return
			}

			token = page.GetNextPageToken()
			if !yield(page, nil) || token == "" {
				return
			}
		}
	}
}

// withPageToken returns a copy of req, which may be nil, for another page.
func withPageToken[Req PageRequest](req Req, token string) Req {
	message := req.ProtoReflect().New()
	copied, _ := message.Interface().(Req)
	proto.Merge(copied, req)

	message.Set(message.Descriptor().Fields().ByName("page_token"), protoreflect.ValueOfString(token))
	return copied
}
