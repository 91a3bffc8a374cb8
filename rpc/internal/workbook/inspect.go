package workbook

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

const (
	sheetFolder = "xl/worksheets/"
	stringsPart = "xl/sharedStrings.xml"
)

var (
	// longNumber has more digits than a spreadsheet keeps.
	longNumber = regexp.MustCompile(`^(\d{16,}|\d(\.\d+)?[eE]\+?0?(1[5-9]|[2-9]\d))$`)
	// longFraction has more decimals than anybody types. They are the error of binary arithmetic, as in 100.1 - 100.
	longFraction = regexp.MustCompile(`^-?(\d+\.\d{8,}|[\d.]+[eE]-\d+)$`)
)

// shape is what the library's row reader does not tell about the sheets.
type shape struct {
	width int
	// inexact has the columns in which some number is not stored as it was meant.
	inexact map[int]bool
}

// inspect parses the sheets and their strings. The row reader would take malformed XML for the end of the table.
func inspect(archive *zip.Reader) (*shape, error) {
	s := &shape{inexact: map[int]bool{}}
	for _, part := range archive.File {
		isSheet := strings.HasPrefix(part.Name, sheetFolder) && strings.HasSuffix(part.Name, ".xml")
		if !isSheet && part.Name != stringsPart {
			continue
		}

		if err := s.inspectPart(part); err != nil {
			return nil, damaged(err)
		}
	}
	return s, nil
}

// cell is the element c of a sheet.
type cell struct {
	Name    string    `xml:"r,attr"`
	Type    string    `xml:"t,attr"`
	Value   string    `xml:"v"`
	Formula *struct{} `xml:"f"`
	Text    *struct{} `xml:"is"`
}

func (s *shape) inspectPart(part *zip.File) error {
	in, err := part.Open()
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only

	d, column := xml.NewDecoder(in), 0
	for err == nil {
		var token xml.Token
		token, err = d.Token()

		switch start, _ := token.(xml.StartElement); start.Name.Local {
		case "row":
			column = 0
		case "c":
			column, err = s.inspectCell(d, &start, column+1)
		}
	}

	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// inspectCell returns the cell's column, counted from 1. It is the given one unless the cell names its own.
func (s *shape) inspectCell(d *xml.Decoder, start *xml.StartElement, column int) (int, error) {
	var c cell
	err := d.DecodeElement(&c, start)
	if err == nil && c.Name != "" {
		column, _, err = excelize.CellNameToCoordinates(c.Name)
	}
	if err != nil {
		return 0, err
	}

	isNumber := c.Type == "" || c.Type == "n"
	if isNumber && c.Formula != nil && c.Value == "" {
		return 0, fmt.Errorf("the formula in cell %s was never calculated", c.Name)
	}

	if c.Value != "" || c.Text != nil {
		s.width = max(s.width, column)
	}
	if isNumber && (longNumber.MatchString(c.Value) || longFraction.MatchString(c.Value)) {
		s.inexact[column-1] = true
	}
	return column, nil
}

// displayed completes the formatting of a cell. A long number gets an exponent, by which readers know a damaged ID.
func (s *shape) displayed(column int, text string) string {
	if !s.inexact[column] {
		return text
	}

	number, _ := strconv.ParseFloat(text, 64)
	switch {
	case longNumber.MatchString(text):
		return strconv.FormatFloat(number, 'E', -1, 64)
	case longFraction.MatchString(text):
		const millionths = 1e6
		return strconv.FormatFloat(math.Round(number*millionths)/millionths, 'f', -1, 64)
	}
	return text
}
