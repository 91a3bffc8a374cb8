//go:build long

package behavior_test

import (
	"cmp"
	"maps"
	"strconv"
	"strings"
)

// upgrader changes the requests of a recorded session as the changelog's upgrade steps tell a program to. The program
// must then get its old results. Listing what differs without the steps would excuse every later call of the session.
//
// A new recording needs none of these steps, so delete them with the old one.
type upgrader struct {
	// cards holds the codes of the session's gift cards.
	cards map[string]bool
	// revisions holds the highest revision of each order, and dues what an order with a total has due.
	revisions map[string]int
	dues      map[string]string
}

func upgraded(calls []call) (changed []call) {
	u := upgrader{cards: map[string]bool{}, revisions: map[string]int{}, dues: map[string]string{}}
	for _, c := range calls {
		u.noteCards(c)
		c.Request = rewrite("", c.Request, func(path string, v any) any {
			if object, ok := v.(map[string]any); ok {
				v = u.upgrade(c, path, maps.Clone(object))
			}
			return v
		})
		changed = append(changed, c)
	}
	return changed
}

func (u upgrader) upgrade(c call, path string, object map[string]any) map[string]any {
	state := func(name string, value any) { object[name] = cmp.Or(object[name], value) }
	code, _ := object["code"].(string)
	order := c.Tenant + "/" + toJSON(object["orderId"])

	isReserve := strings.HasSuffix(path, ".reserve") || path == "" && strings.HasSuffix(c.Method, "/Reserve")
	addsCodes := strings.HasSuffix(c.Method, "/GenerateCodes") || strings.Contains(c.Method, "/Import")
	namesPayer := object["budget"] != nil || object["wallet"] != nil
	needsType := code != "" && (strings.Contains(path, ".holdOrder.benefits.") || isReserve && !namesPayer)

	switch {
	case path == "" && strings.HasSuffix(c.Method, "/CreateBudget"):
		state("policy", map[string]any{})
	case path == "policy" && strings.HasSuffix(c.Method, "/CreateBudget"):
		state("lateCommit", "LATE_COMMIT_REJECT")
	case path == "" && strings.HasSuffix(c.Method, "/HoldCart"):
		state("automatic", false)
	case path == "" && addsCodes:
		state("claimable", true)
	case strings.HasSuffix(path, ".balance") && strings.HasSuffix(c.Method, "/ImportRecords"):
		state("balanceMinor", "0")
	case strings.HasSuffix(path, ".settle"), strings.HasSuffix(path, ".charge"):
		state("amountMinor", "0")
	case strings.HasSuffix(path, ".holdOrder"):
		state("revision", u.noteHold(c, path, order))
	case strings.HasSuffix(path, ".commitOrder") && object["paid"] == true && object["revision"] == nil && u.dues[order] != "":
		state("revision", strconv.Itoa(u.revisions[order]))
		state("amountMinor", u.dues[order])
	case path == "limit" && strings.HasSuffix(c.Method, "/CreateLimit"):
		state("max", "0")
	case needsType && u.cards[plainCode(code)]:
		state("codeType", "CODE_TYPE_GIFT_CARD")
	case needsType:
		state("codeType", "CODE_TYPE_COUPON")
	}
	return object
}

// noteHold returns the number that the release gave to a hold, or the order's next one if it refused the hold.
func (u upgrader) noteHold(c call, path, order string) string {
	response, result := stringsOf(c.Response), strings.NewReplacer("command", "result", "holdOrder", "order").Replace(path)

	number, err := strconv.Atoi(response[result+".revision"])
	if err != nil {
		number = u.revisions[order] + 1
	}
	if !strings.HasSuffix(c.Method, "/Preview") {
		u.revisions[order] = max(u.revisions[order], number)
		u.dues[order] = response[result+".dueMinor"]
	}
	return strconv.Itoa(number)
}

func (u upgrader) noteCards(c call) {
	if !strings.HasSuffix(c.Method, "GiftCard") && !strings.Contains(toJSON(c.Response), "CODE_KIND_GIFT_CARD") {
		return
	}
	for path, text := range stringsOf(c.Response) {
		if path == "code" || strings.HasSuffix(path, ".code") {
			u.cards[plainCode(text)] = true
		}
	}
}

func plainCode(code string) string {
	return strings.ToUpper(strings.NewReplacer("-", "", " ", "").Replace(code))
}
