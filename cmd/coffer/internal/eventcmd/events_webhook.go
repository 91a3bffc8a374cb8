package eventcmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// changeWebhook returns the configuration of a webhook, which may be nil, with a new URL unless that is empty. It generates
// a secret if that is asked for, or if the webhook has none.
func changeWebhook(w *cofferv1.WebhookSink, url string, newSecret bool) (_ *cofferv1.SinkConfig, secret string) {
	w = cmp.Or(w, &cofferv1.WebhookSink{})
	if url != "" {
		w.Url, w.Insecure = url, strings.HasPrefix(url, "http:")
	}
	if newSecret || len(w.GetKeys()) == 0 {
		secret = receiver.NewSecret()
		w.Keys = []*cofferv1.WebhookKey{{Id: cli.WebhookKeyID, Secret: secret}}
	}
	return &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Webhook{Webhook: w}}, secret
}

// showSink prints a created or updated sink, and its webhook key if secret is set. resp is the response to print with
// --json.
func showSink(c *cli.Context, resp proto.Message, sink *cofferv1.Sink, secret string) error {
	if warning := sink.GetWarning(); warning != "" {
		c.Notef("warning: %s\n", warning)
	}

	switch {
	case !c.JSON:
		sinkTable(c, []*cofferv1.Sink{sink})
	case secret == "":
		return c.PrintMessage(resp)
	default:
		if err := c.PrintMessageWith(resp, "webhook_key", map[string]string{"id": cli.WebhookKeyID, "secret": secret}); err != nil {
			return err
		}
	}
	if secret == "" {
		return nil
	}
	c.Notef("key id %s, secret %s: the receiver requires both; the secret is shown only once\n", cli.WebhookKeyID, secret)
	return nil
}

// explainConflict rewrites an idempotency conflict caused by --webhook. The flag generates a new secret each time, so
// repeating the command always conflicts.
func (s *sinkSettings) explainConflict(sink string, err error) error {
	var e *client.Error
	if s.Webhook == "" || !errors.As(err, &e) || e.Detail.GetReason() != string(ledger.IdempotencyConflict) {
		return err
	}
	difference := ""
	if fields := slices.DeleteFunc(slices.Clone(e.Detail.GetDifferingFields()), func(f string) bool { return f == "config" }); len(fields) > 0 {
		difference = fmt.Sprintf(" with different values for %s, which an update cannot change", strings.Join(fields, ", "))
	}
	return cli.Reworded(err, fmt.Sprintf("%s: sink %s exists%s; \"coffer events sinks update %s --webhook %s --new-secret\" sets this URL and generates a new secret", ledger.IdempotencyConflict, sink, difference, sink, s.Webhook))
}
