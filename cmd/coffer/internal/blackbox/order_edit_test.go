package blackbox

import (
	"strings"
	"testing"
)

func TestRepeatedCommitWarnsOfAHeldEdit(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, line := range []string{
		"campaign create B --currency BRL", "campaign fund B --amount 100 --key k",
		"order hold o --revision 1 --item a=50 --benefit c,budget=B,amount=5", "order commit o --revision 1 --payment P --payment-amount 45",
		"order hold o --revision 2 --item a=50 --item b=10 --benefit c,budget=B,amount=6",
	} {
		s.cli(t, strings.Fields(line)...)
	}
	_, _, stderr := coffer(t, "order", "commit", "o", "--payment", "P", "--revision", "1", "--payment-amount", "45", "--server", s.url)
	contains(t, stderr, `1.00 BRL of benefit "c" is still held`, "a new --payment and --revision 2")
	code, _, stderr := coffer(t, "order", "commit", "o", "--payment", "Q", "--revision", "2", "--payment-amount", "9", "--server", s.url)
	if code != 0 || strings.Contains(stderr, "still held") {
		t.Errorf("following the advice exits with %d: %s", code, stderr)
	}
}

func TestPaidCommitWarnsOfWhatIsMissing(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, line := range []string{
		"campaign create B --currency BRL --late-commit reject", "campaign fund B --amount 100 --key k",
		"order hold o --revision 1 --total 50 --benefit c,budget=B,amount=5", "order hold o --revision 2 --total 50 --benefit c,budget=B,amount=3",
	} {
		s.cli(t, strings.Fields(line)...)
	}
	code, stdout, stderr := coffer(t, "order", "commit", "o", "--paid", "--payment", "P", "--revision", "1", "--payment-amount", "45", "--json", "--server", s.url)
	note := decode[struct{ Note string }](t, stdout).Note
	if code != exitOK || note == "" || stderr != "warning: "+note+"\n" {
		t.Errorf("exit code %d, the note %q and the warning %q", code, note, stderr)
	}
}
