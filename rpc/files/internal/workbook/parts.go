package workbook

import (
	"archive/zip"
	"bufio"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/htmlindex"
)

// Bounds on what is held in memory. All but the last are far beyond what a spreadsheet can save.
const (
	maxTokenBytes = 1 << 20 // of a tag or a cell's text
	maxDepth      = 64
	maxEntries    = 1 << 18 // of sheets, relationships, formats or styles
	// maxNameBytes limits the name of the main part, whose folder is repeated in each of its relationships.
	maxNameBytes = 128
	// maxIndexBytes limits each part other than the sheets and their strings.
	maxIndexBytes = 32 << 20
	// maxStringBytes limits the shared strings, each of which counts with stringOverhead.
	maxStringBytes = 96 << 20
	stringOverhead = 24
)

var errLongToken = fmt.Errorf("it has a cell or a tag of more than %d MiB", maxTokenBytes>>20)

// scanner reads the elements of a part. Package xml holds a whole token and all open elements, so it bounds both.
type scanner struct {
	in      *bufio.Reader
	decoder *xml.Decoder
	// open names the elements that enclose the next token, and tokenBytes counts what has been read of it.
	open       []string
	tokenBytes int
}

func (s *scanner) Read(p []byte) (int, error) {
	if s.tokenBytes > maxTokenBytes {
		return 0, errLongToken
	}

	n, err := s.in.Read(p)
	s.tokenBytes += n
	return n, err
}

func (s *scanner) token() (xml.Token, error) {
	s.tokenBytes = 0
	token, err := s.decoder.Token()

	switch t := token.(type) {
	case xml.StartElement:
		s.open = append(s.open, t.Name.Local)
	case xml.EndElement:
		s.open = s.open[:len(s.open)-1]
	}
	if len(s.open) > maxDepth {
		return nil, errors.New("its elements are nested too deeply")
	}
	return token, err
}

// parent names the element around the one that was opened last.
func (s *scanner) parent() string {
	if len(s.open) < 2 {
		return ""
	}
	return s.open[len(s.open)-2]
}

// text consumes the element that was opened last. It returns its text, without guides to pronunciation.
func (s *scanner) text() (string, error) {
	var text []byte
	for depth := len(s.open); len(s.open) >= depth; {
		token, err := s.token()
		if err != nil {
			return "", err
		}

		data, isData := token.(xml.CharData)
		if !isData {
			continue
		}
		if name := s.open[len(s.open)-1]; name == "v" || name == "f" || name == "t" && s.parent() != "rPh" {
			text = append(text, data...)
		}
		if len(text) > maxTokenBytes {
			return "", errLongToken
		}
	}
	return unescape(string(text)), nil
}

// escaped matches a character that XML cannot hold, such as _x000D_.
var escaped = regexp.MustCompile(`_x[0-9A-Fa-f]{4}_`)

func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escaped.ReplaceAllStringFunc(text, func(match string) string {
		code, _ := strconv.ParseUint(match[2:6], 16, 16)
		return string(rune(code))
	})
}

type element struct{ xml.StartElement }

func (e element) attr(name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

func (e element) is(name string) bool { return e.attr(name) == "1" || e.attr(name) == "true" }

// number returns 0 if the attribute is absent.
func (e element) number(name string) int {
	n, _ := strconv.Atoi(e.attr(name))
	return n
}

// scan calls visit for each element of a part that visit does not consume itself.
func scan(part *zip.File, visit func(*scanner, element) error) error {
	in, err := part.Open()
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only

	s := &scanner{in: bufio.NewReader(in)}
	s.decoder = xml.NewDecoder(s)
	s.decoder.CharsetReader = func(name string, raw io.Reader) (io.Reader, error) {
		encoding, err := htmlindex.Get(name)
		if err != nil {
			return nil, err
		}
		return encoding.NewDecoder().Reader(raw), nil
	}

	for {
		token, err := s.token()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if start, ok := token.(xml.StartElement); ok {
			err = visit(s, element{start})
		}
		if err != nil {
			return err
		}
	}
}

// book is what the sheets of a workbook share.
type book struct {
	parts   map[string]*zip.File
	sheets  []sheet
	strings []string
	formats *formats
	// recalculates is set if the writer leaves it to the next spreadsheet to calculate the formulas.
	recalculates bool
}

func partKey(name string) string {
	return strings.ToLower(strings.TrimPrefix(strings.ReplaceAll(name, `\`, "/"), "/"))
}

func openBook(archive *zip.Reader) (*book, error) {
	b := &book{parts: map[string]*zip.File{}, formats: newFormats()}
	for _, part := range archive.File {
		b.parts[partKey(part.Name)] = part
	}

	root, err := b.relationships("")
	if err != nil {
		return nil, err
	}
	main := cmp.Or(root["officeDocument"], "xl/workbook.xml")
	if len(main) > maxNameBytes {
		return nil, fmt.Errorf("the name of its main part has more than %d bytes", maxNameBytes)
	}

	targets, err := b.relationships(main)
	if err != nil {
		return nil, err
	}
	if err := b.readSheetList(main, targets); err != nil {
		return nil, err
	}
	if err := b.scanIndex(cmp.Or(targets["styles"], "xl/styles.xml"), b.formats.read); err != nil {
		return nil, err
	}
	return b, b.readStrings(cmp.Or(targets["sharedStrings"], "xl/sharedstrings.xml"))
}

// scanIndex scans a part, which may be absent, unless it is too large.
func (b *book) scanIndex(name string, visit func(*scanner, element) error) error {
	part := b.parts[name]
	switch {
	case part == nil:
		return nil
	case part.UncompressedSize64 > maxIndexBytes:
		return fmt.Errorf("its part %.80s has more than %d MiB", name, maxIndexBytes>>20)
	}
	return scan(part, visit)
}

func checkEntries(n int, what string) error {
	if n > maxEntries {
		return fmt.Errorf("it has more than %d %s", maxEntries, what)
	}
	return nil
}

// relationships returns the parts that a part refers to, both by ID and by type.
func (b *book) relationships(source string) (map[string]string, error) {
	folder, name := path.Split(source)
	targets := map[string]string{}

	return targets, b.scanIndex(folder+"_rels/"+name+".rels", func(_ *scanner, e element) error {
		target := e.attr("Target")
		if !strings.HasPrefix(target, "/") {
			target = path.Join(folder, target)
		}

		targets[e.attr("Id")] = partKey(target)
		targets[path.Base(e.attr("Type"))] = partKey(target)
		return checkEntries(len(targets), "relationships")
	})
}

func (b *book) readSheetList(main string, targets map[string]string) error {
	return b.scanIndex(main, func(_ *scanner, e element) error {
		switch e.Name.Local {
		case "workbookPr":
			b.formats.from1904 = b.formats.from1904 || e.is("date1904")
		case "calcPr":
			b.recalculates = e.is("fullCalcOnLoad")
		case "sheet":
			s := sheet{book: b, name: e.attr("name"), part: b.parts[targets[e.attr("id")]]}
			s.hidden = e.attr("state") != "" && e.attr("state") != "visible"
			b.sheets = append(b.sheets, s)
		}
		return checkEntries(len(b.sheets), "sheets")
	})
}

func (b *book) readStrings(name string) error {
	part, size := b.parts[name], 0
	if part == nil {
		return nil
	}

	return scan(part, func(s *scanner, e element) error {
		if e.Name.Local != "si" {
			return nil
		}

		text, err := s.text()
		b.strings = append(b.strings, text)

		size += len(text) + stringOverhead
		if size > maxStringBytes {
			return fmt.Errorf("it has more than %d MiB of text", maxStringBytes>>20)
		}
		return err
	})
}
