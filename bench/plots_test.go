//go:build long

package bench

import (
	"bytes"
	"html"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	hdr "github.com/HdrHistogram/hdrhistogram-go"
)

// box is a rectangle in a plot, in SVG units.
type box struct{ left, top, right, bottom float64 }

func (b box) holds(x, y float64) bool {
	return x >= b.left && x <= b.right && y >= b.top && y <= b.bottom
}

var (
	canvas = regexp.MustCompile(`(?s)<svg [^>]*viewBox="0 0 (\S+) ([^"]+)".*?</svg>`)
	texts  = regexp.MustCompile(`<text x="([^"]+)" y="([^"]+)" text-anchor="(\w+)"( transform="rotate\(-90\)")?>([^<]+)</text>`)
	curves = regexp.MustCompile(`<path d="M([^"]+)"[^>]* stroke-width="(?:1.5|20)"`)
)

func numeric(t *testing.T, s string) float64 {
	t.Helper()
	v, err := strconv.ParseFloat(s, 64)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// textBoxes returns the bounds of a plot's labels, assuming that every character is 10% wider than a digit of Arial.
func textBoxes(t *testing.T, svg string) map[string]box {
	t.Helper()
	out := map[string]box{}
	for _, m := range texts.FindAllStringSubmatch(svg, -1) {
		text := html.UnescapeString(m[5])
		width := 1.1 * 0.556 * plotText * float64(len(text))
		x, y := numeric(t, m[1])-width*map[string]float64{"middle": 0.5, "end": 1}[m[3]], numeric(t, m[2])
		b := box{x, y - 0.7*plotText, x + width, y}
		if m[4] != "" { // rotated text
			b = box{b.top, -b.right, b.bottom, -b.left}
		}
		out[text] = b
	}
	return out
}

// Labels and curves stay inside their plots and do not overlap, and wide tables scroll.
func TestReportIsReadable(t *testing.T) {
	r := &Result{
		Config: Config{Workload: "lifecycle", Target: "executor", Warmup: time.Second},
		Audit:  &Audit{OK: true}, IntervalSeconds: 0.1, hist: hdr.New(1, 60_000_000, 3),
		Batches: &Batches{Sizes: []BatchSize{{1, 900}, {2, 1400}, {4, 2417}, {8, 100}, {16, 20}, {32, 10}, {64, 10}, {128, 3}}},
	}
	for i := range 10_000 {
		if err := r.hist.RecordValue(int64(300 + i)); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 40 {
		r.Timeline = append(r.Timeline, Point{At: float64(i+1) / 10, Commands: uint64(1900 + i%5*40), Refused: uint64(i % 3)})
	}
	r.Timeline[37].Commands = 2617
	var out bytes.Buffer
	if err := WriteReport(&out, r); err != nil {
		t.Fatal(err)
	}
	page := out.String()
	if n := strings.Count(page, "<table"); n == 0 || strings.Count(page, `<div class="scroll"><table`) != n || !strings.Contains(page, `<meta name="viewport"`) {
		t.Errorf("not all of %d tables can be moved on a page that is as wide as the screen", n)
	}
	plots := canvas.FindAllStringSubmatch(page, -1)
	if len(plots) != 3 {
		t.Fatalf("%d plots, want 3", len(plots))
	}
	drawn := 0
	for _, p := range plots {
		inside := box{1, 1, numeric(t, p[1]) - 1, numeric(t, p[2]) - 1}
		boxes := textBoxes(t, p[0])
		if len(boxes) < 8 {
			t.Errorf("only %d texts: %v", len(boxes), boxes)
		}
		for text, b := range boxes {
			if !inside.holds(b.left, b.bottom) || !inside.holds(b.right, b.top) {
				t.Errorf("%q is cut: it is at %.1f, the picture at %.1f", text, b, inside)
			}
		}
		for _, c := range curves.FindAllStringSubmatch(p[0], -1) {
			checkCurve(t, c[1], inside, boxes)
			drawn++
		}
	}
	if want := 3 + 1 + len(r.Batches.Sizes); drawn != want {
		t.Errorf("%d curves and bars, want %d", drawn, want)
	}
}

// checkCurve checks that a curve stays within bounds and avoids the labels.
func checkCurve(t *testing.T, points string, inside box, boxes map[string]box) {
	t.Helper()
	var x, y float64
	crossed := map[string]bool{}
	for i, p := range strings.Split(points, "L") {
		px, py, _ := strings.Cut(p, ",")
		toX, toY := numeric(t, px), numeric(t, py)
		if !inside.holds(toX, toY) {
			t.Errorf("a curve is cut at %.1f, %.1f; the picture is at %.1f", toX, toY, inside)
		}
		for part := 0.0; i > 0 && part <= 1; part += 0.02 {
			for text, b := range boxes {
				if b.holds(x+part*(toX-x), y+part*(toY-y)) && !crossed[text] {
					crossed[text] = true
					t.Errorf("a curve crosses %q", text)
				}
			}
		}
		x, y = toX, toY
	}
}
