package blackbox

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A card of 50.00 pays an order after the backup. The restored store keeps the card for that order.
func TestRestoredStoreWaits(t *testing.T) {
	t.Parallel()
	file, tokens := filepath.Join(t.TempDir(), "tokens.yaml"), map[string]string{}
	for id, roles := range map[string]string{
		"ops": "operator", "shop": "service", "again": "service,resender", "ana": "proposer", "ben": "approver",
	} {
		tokens[id] = strings.TrimSpace(must(t, "token", "new", "--id", id, "--person", id, "--tenant", "*", "--role", roles, "--file", file))
	}

	dir := filepath.Join(t.TempDir(), "store")
	s := serve(t, dir, "--tokens", file)
	send := func(who, command string, succeeds bool, want ...string) string {
		t.Helper()
		code, out, errs := cofferEnv(t, []string{"COFFER_TOKEN=" + tokens[who], "COFFER_SERVER=" + s.url}, words(command)...)
		if (code == exitOK) != succeeds {
			t.Errorf("%s: exit code %d: %s%s", command, code, out, errs)
		}
		contains(t, out+errs, want...)
		return strings.TrimSpace(out)
	}

	for _, wallet := range []string{"card", "other"} {
		send("shop", "wallet create "+wallet+" --currency USD", true)
		send("shop", "wallet grant "+wallet+" --amount 50 --key "+wallet, true)
	}
	send("shop", "order hold paid --revision 1 --total 80.00 --benefit gift,wallet=other,amount=10", true)
	send("shop", "order hold cancelled --revision 1 --total 80.00 --benefit gift,wallet=other,amount=10", true)
	send("ana", "wallet void card card --key void", false, "approval")
	approval := regexp.MustCompile(`[0-9a-f]{16}`).FindString(send("ben", "approval list", true))
	snapshot, _, _ := strings.Cut(send("ops", "store snapshot", true), "\n")

	const lost = "order hold lost --revision 1 --total 80.00 --benefit gift,wallet=card,amount=50"
	send("shop", lost, true)
	s.end(t)
	must(t, "store", "restore", snapshot, dir+"-restored")
	s = serve(t, dir+"-restored", "--tokens", file)

	for procedure, request := range map[string]string{
		"ReservationService/HoldCart":   `"orderId":"new","currency":"USD"`,
		"ReservationService/HoldOrder":  `"orderId":"new","revision":1,"ttl":"60s","currency":"USD","totalMinor":1,"benefits":[{"benefitKey":"gift","wallet":"card","amountMinor":1}]`,
		"CreditService/Charge":          `"jobId":"j","wallet":"card","amountMinor":1,"currency":"USD"`,
		"CreditService/Hold":            `"jobId":"j","wallet":"card","amountMinor":1,"currency":"USD","ttl":"60s"`,
		"CreditService/MergeWallets":    `"wallet":"card","into":"other","idempotencyKey":"k"`,
		"CreditService/TransferCredits": `"wallet":"card","into":"other","idempotencyKey":"k","amountMinor":1,"currency":"USD"`,
		"CreditService/VoidGrant":       `"wallet":"card","grant":"card","idempotencyKey":"k"`,
		"SagaService/StartSaga":         ``,
		"CouponService/ClaimCode":       `"budget":"SPRING","customer":"c","idempotencyKey":"k"`,
	} {
		contains(t, postOnce(t, s.url+"/coffer.v1."+procedure, tokens["again"], "{"+request+"}"), `"unavailable"`, "refuses new spending")
	}
	approve := `{"approvalId":"` + approval + `","version":1}`
	contains(t, postOnce(t, s.url+"/coffer.v1.ApprovalService/Approve", tokens["ben"], approve), "refuses new spending")
	send("ops", "cluster status", true, "new spending is refused")

	send("shop", "wallet get card", true, "50.00")
	send("shop", "order commit paid --revision 1 --paid --payment p-1 --payment-amount 70.00", true, "COMMITTED")
	send("shop", "order release cancelled", true, "holds nothing")
	send("shop", "order hold full-price --revision 2 --item shoes=80 --currency USD --empty", true)

	send("shop", lost+" --resent", false, "may not mark a call as resent")
	send("again", "order cart lost --currency USD --item shoes=50 --resent --timeout 2s", false, "a cart cannot be resent", "HoldOrder")
	send("again", lost+" --resent", true)

	// A lost saga's charge is resent by itself, and the saga does not repeat it.
	saga := filepath.Join(t.TempDir(), "saga.yaml")
	os.WriteFile(saga, []byte("{name: s, steps: [{name: b, command: charge, with: {wallet: other, currency: USD, amount_minor: 500}}]}"), 0o600)
	send("again", "charge create saga-1 --wallet other --amount 5 --resent", true)
	send("again", "saga start "+saga+" --id saga-1 --resent", true)

	send("ops", "cluster live", true)
	until(t, "the saga", func() bool { return strings.Contains(send("shop", "saga get saga-1", true), "COMPLETED") })
	send("shop", "order hold second --revision 1 --total 80.00 --benefit gift,wallet=card,amount=50", false, "INSUFFICIENT")
	send("shop", "order hold new --revision 1 --total 80.00 --benefit gift,wallet=other,amount=35", true)
	checkAudit(t, send("ops", "audit", true)+"\n")
}

// A card of 80.00 is spent after the snapshot, and so is full in the restored store.
func TestRestoredCardPaysAgainOnlyWithoutTheWait(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "store")
	s := serve(t, dir)
	s.cli(t, words("card sell --amount 80.00 --currency BRL --key sale-1 --wallet card-1")...)
	snapshot, _, _ := strings.Cut(s.cli(t, "store", "snapshot"), "\n")
	s.cli(t, words("order hold o-1 --revision 1 --total 80.00 --benefit gift,wallet=card-1,amount=80.00")...)
	s.cli(t, words("order commit o-1 --revision 1 --payment-amount 0")...)
	s.end(t)
	must(t, "store", "restore", snapshot, dir, "--replace")

	holdAgain := func() string {
		const hold = `{"orderId":"o-2","revision":1,"ttl":"60s","currency":"BRL","totalMinor":8000,"benefits":[{"benefitKey":"gift","wallet":"card-1","amountMinor":8000}]}`
		return postOnce(t, s.url+"/coffer.v1.ReservationService/HoldOrder", "", hold)
	}

	s = serve(t, dir)
	contains(t, holdAgain(), `"unavailable"`, "resend the calls that the backup lacks", "coffer cluster live")
	contains(t, s.log.String(), "refuses new spending")
	s.end(t)

	s = serveEnv(t, dir, []string{"COFFER_RESTORE_WAIT=false"})
	contains(t, holdAgain(), `"held_minor":"8000"`)
}

// postOnce makes one attempt of a call, and returns the response's body.
func postOnce(t *testing.T, url, token, body string) string {
	t.Helper()
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body))
	req.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	req.Close = true

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	return string(text)
}
