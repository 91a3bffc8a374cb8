package reference

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Command is the shell command that regenerates the pages.
const Command = "COFFER_TEST_REFERENCE=write go test ./cmd/coffer/internal/blackbox -run TestReference"

// Pages returns the pages by file name. root is the repository's directory, and scratch is an empty directory for
// the store of a temporary node, which listens on a loopback address.
func Pages(ctx context.Context, root, scratch string) (map[string]string, error) {
	pages := map[string]string{}
	var errs []error
	for name, write := range map[string]func(*page){
		"commands.md": writeCommands,
		"settings.md": writeSettings,
		"errors.md":   writeErrors,
		"metrics.md":  func(p *page) { writeMetrics(ctx, p, scratch) },
		"events.md":   func(p *page) { writeEvents(p, root) },
		"roles.md":    writeRoles,
		"limits.md":   func(p *page) { writeLimits(p, root) },
	} {
		var p page
		p.paragraph("<!-- Generated; do not edit. To regenerate: " + Command + " -->")
		write(&p)
		if p.err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, p.err))
		}
		pages[name] = strings.TrimLeft(p.text.String(), "\n")
	}
	return pages, errors.Join(errs...)
}

// page accumulates a Markdown page and the errors found while writing it.
type page struct {
	text strings.Builder
	err  error
}

// fail records err on the page. A nil error is ignored.
func (p *page) fail(err error) { p.err = errors.Join(p.err, err) }

// paragraph writes a block of Markdown, unless it is empty.
func (p *page) paragraph(text string) {
	if text = strings.TrimSpace(text); text != "" {
		p.text.WriteString("\n" + text + "\n")
	}
}

// table starts a table.
func (p *page) table(columns ...string) {
	p.text.WriteString("\n")
	p.row(columns...)
	p.text.WriteString(strings.Repeat("|---", len(columns)) + "|\n")
}

// row adds a row to the current table.
func (p *page) row(cells ...string) {
	for _, cell := range cells {
		p.text.WriteString("| " + strings.ReplaceAll(strings.Join(strings.Fields(cell), " "), "|", `\|`) + " ")
	}
	p.text.WriteString("|\n")
}

// describe converts the plain-text description of an item to Markdown. If the description is empty, it records an error
// on the page.
func (p *page) describe(item, description string) string {
	if strings.TrimSpace(description) == "" {
		p.fail(fmt.Errorf("%s has no description", item))
	}
	return escape(description)
}

// escape escapes the characters of plain text that Markdown would interpret.
var escape = strings.NewReplacer("<", "&lt;", "*", `\*`).Replace

// code formats the non-empty names as a comma-separated list of inline code.
func code(names ...string) string {
	var formatted []string
	for _, name := range names {
		if name != "" {
			formatted = append(formatted, "`"+name+"`")
		}
	}
	return strings.Join(formatted, ", ")
}

// methods returns the methods of the client API by their paths.
func methods() map[string]protoreflect.MethodDescriptor {
	byPath := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage("coffer.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			s := f.Services().Get(i)
			for j := 0; s.Name() != "ClusterService" && j < s.Methods().Len(); j++ {
				m := s.Methods().Get(j)
				byPath["/"+string(s.FullName())+"/"+string(m.Name())] = m
			}
		}
		return true
	})
	return byPath
}
