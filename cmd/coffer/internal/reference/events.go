package reference

import (
	"os"
	"path"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"
)

// schema is the part of a JSON Schema that the page shows. Properties is a yaml.Node, which preserves the
// order of the properties.
type schema struct {
	Ref                      string `yaml:"$ref"`
	Type, Const, Description string
	Required                 []string
	OneOf                    []schema `yaml:"oneOf"`
	Properties               yaml.Node
}

// asyncAPI is the AsyncAPI document that describes the events. Tests in ledger/event check it
// against the code.
type asyncAPI struct {
	Info       struct{ Description string }
	Channels   struct{ Webhook struct{ Description string } }
	Components struct {
		Messages map[string]struct{ Headers schema }
		Schemas  map[string]schema
	}
}

func writeEvents(p *page, root string) {
	var doc asyncAPI
	raw, err := os.ReadFile(filepath.Join(root, "proto", "events.asyncapi.yaml"))
	if err == nil {
		err = yaml.Unmarshal(raw, &doc)
	}
	if err != nil {
		p.fail(err)
		return
	}
	schemas := doc.Components.Schemas
	p.paragraph("# Events")
	p.paragraph(doc.Info.Description)
	p.paragraph("[events.asyncapi.yaml](../../proto/events.asyncapi.yaml) is the machine-readable form. It also has the headers of NATS and Kafka messages.")
	p.paragraph("## Types")
	p.paragraph(schemas["Type"].Description)
	p.table("Type", "Meaning")
	for _, t := range schemas["Type"].OneOf {
		p.row(code(t.Const), p.describe(t.Const, t.Description))
	}
	writeCodeNotes(p)
	for _, name := range []string{"Event", "Data", "Balances", "Order", "Peer", "Milestone", "Benefit", "LimitAlert"} {
		p.paragraph("## " + name)
		p.paragraph(schemas[name].Description)
		writeFields(p, schemas[name])
	}
	p.paragraph("## Webhook headers")
	p.paragraph(doc.Channels.Webhook.Description)
	writeFields(p, doc.Components.Messages["Webhook"].Headers)
}

func writeCodeNotes(p *page) {
	p.paragraph("## Notes of coupon codes")
	p.paragraph("In these `coffer.budget.noted.v1` events, `correlation_id` is the batch's ID, " +
		"or the code's. A sink that gets order attributes also gets the code's holder, as the attribute `customer`.")
	p.table("`note`", "Published")
	p.row(code("code.created", "code.revoked"), "For `code create` and `code revoke`")
	p.row(code("code.updated", "code.paused", "code.resumed"), "For `code update`, `pause` and `resume`, in each region")
	p.row(code("code_batch.updated"), "Once a batch's pause or other change has reached all its codes")
	p.row(code("code.expiring"), "`--notice` before the end, unless the code is in stock or used up")
	p.row(code("code.expired"), "For a code with uses left; in a batch only with `--events`")
	p.row(code("code.claimed", "code.issued", "code.revoked"),
		"For the held codes of a batch with `--events`, at the cost of a ledger entry each")
	p.row(code("code_batch.completed", "code_batch.cancelled", "code_batch.failed"), "When a batch ends")

	p.paragraph("## Notes of wallets")
	p.paragraph("The note `grant.expiring` is published `--notice` before a grant or gift card ends, if it has unspent credits, " +
		"and again after an extension. Its `correlation_id` is the grant's name.")
}

func writeFields(p *page, s schema) {
	p.table("Name", "Type", "Description")
	// The content of a YAML mapping alternates between keys and values.
	for pair := range slices.Chunk(s.Properties.Content, 2) {
		var field schema
		p.fail(pair[1].Decode(&field))
		name, kind := pair[0].Value, field.Type
		if field.Ref != "" {
			kind = path.Base(field.Ref)
		}
		if !slices.Contains(s.Required, name) {
			kind += ", optional"
		}
		p.row(code(name), kind, p.describe("the field "+name, field.Description))
	}
}
