package table

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
)

// EncodingAdvice is the hint appended to errors about text that is not UTF-8.
const EncodingAdvice = "specify the file's character set with --encoding, such as windows-1252, gbk or shift_jis"

var xmlEncoding = regexp.MustCompile(`^\s*<\?xml[^>]*\sencoding\s*=\s*["']([^"']+)`)

// Decode returns the content as UTF-8 without a byte order mark. If the encoding is unknown, bytes pass through
// unchanged, so invalid bytes matter only in cells that are used.
func (f Format) Decode(r io.Reader) (*bufio.Reader, error) {
	in := bufio.NewReaderSize(r, sniffBytes)
	head, err := peek(in, sniffBytes)
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(head, []byte("\ufeff")) {
		_, err = in.Discard(len("\ufeff"))
		return in, err
	}
	enc, err := f.encodingOf(head)
	if err != nil || enc == nil {
		return in, err
	}
	return bufio.NewReaderSize(enc.NewDecoder().Reader(in), sniffBytes), nil
}

// Text is like Decode for a small file in memory.
func (f Format) Text(raw []byte) (string, error) {
	in, err := f.Decode(bytes.NewReader(raw))
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(in)
	return string(text), err
}

// encodingOf returns the encoding of a file that begins with head, or nil for UTF-8.
func (f Format) encodingOf(head []byte) (encoding.Encoding, error) {
	// looksUTF16 reports whether head starts with two ASCII characters in UTF-16. zeroIndex is the position of the zero
	// byte in such a character: 0 for big-endian, 1 for little-endian.
	looksUTF16 := func(zeroIndex int) bool {
		return len(head) >= 4 && head[zeroIndex] == 0 && head[zeroIndex+2] == 0 && head[1-zeroIndex] != 0 && head[3-zeroIndex] != 0
	}
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(head, []byte("\x00\x00\xfe\xff")):
		return nil, errors.New("it is UTF-32; save it as UTF-8")
	case bytes.HasPrefix(head, []byte("\xff\xfe")), looksUTF16(1):
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), nil
	case bytes.HasPrefix(head, []byte("\xfe\xff")), looksUTF16(0):
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM), nil
	}
	fallback := f.DefaultEncoding
	if m := xmlEncoding.FindSubmatch(head[:min(len(head), 256)]); m != nil {
		fallback = string(m[1])
	}
	// An editor may have saved the file as UTF-8 without updating the encoding that the file declares.
	if looksUTF8(head) || strings.HasPrefix(strings.ToLower(fallback), "utf-16") {
		fallback = ""
	}
	name := cmp.Or(f.Encoding, fallback, "utf-8")
	enc, err := htmlindex.Get(strings.NewReplacer("latin-", "latin", "cp936", "gbk", "cp932", "shift_jis", "cp949", "euc-kr").Replace(strings.ToLower(name)))
	switch {
	case err != nil:
		return nil, fmt.Errorf("encoding %.40q is unknown; %s", name, EncodingAdvice)
	case enc == unicode.UTF8:
		return nil, nil
	}
	return enc, nil
}

// looksUTF8 reports whether head is valid UTF-8 and contains non-ASCII characters.
func looksUTF8(head []byte) bool {
	if len(head) == sniffBytes { // head may end inside a character, so cut it after its last ASCII byte
		head = head[:bytes.LastIndexFunc(head, func(r rune) bool { return r < utf8.RuneSelf })+1]
	}
	return utf8.Valid(head) && utf8.RuneCount(head) < len(head)
}
