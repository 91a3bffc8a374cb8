package importer

import (
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

const (
	inStock = cofferv1.CodeState_CODE_STATE_IN_STOCK
	active  = cofferv1.CodeState_CODE_STATE_ACTIVE
	used    = cofferv1.CodeState_CODE_STATE_USED
	expired = cofferv1.CodeState_CODE_STATE_EXPIRED
	revoked = cofferv1.CodeState_CODE_STATE_REVOKED
	paused  = cofferv1.CodeState_CODE_STATE_PAUSED
	// unused does not say whether a customer has the code.
	unused = cofferv1.CodeState_CODE_STATE_UNSPECIFIED
	// disabled is a pause during which a gift card has no funds, because its issuer no longer counts it as owed.
	disabled cofferv1.CodeState = -1
)

// handedOutWords lists the states which say that a customer has the code.
const handedOutWords = `issued assigned sent partiallyused partiallyredeemed`

// stateWords maps folded words to states.
var stateWords = wordsOf(map[cofferv1.CodeState]string{
	inStock: `instock`,
	unused:  `unassigned available unused new verfügbar disponible disponível 未使用`,
	active: `active enabled valid open publish published scheduled unredeemed ` + handedOutWords + `
		aktiv gültig offen ativo ativa activo activa válido válida vigente actif valide attivo attiva valido actief geldig aktywny aktywna 有效 正常 有効`,
	used: `used usedup redeemed fullyredeemed spent consumed depleted exhausted eingelöst verbraucht verwendet usado usada utilizado
		utilizada resgatado canjeado canjeada utilisé utilisée usato usata utilizzato gebruikt wykorzystany 已使用 已核销 使用済み`,
	paused: `paused draft inactive notactive suspended onhold frozen inaktiv pausiert inativo inativa inactivo inactiva pausado
		suspendido inactif suspendu inattivo inattiva sospeso inactief nieaktywny nieaktywna 已冻结 暂停`,
	disabled: `disabled deactivated blocked locked deaktiviert gesperrt desativado desactivado bloqueado bloqueada désactivé désactivée
		bloqué bloquée disattivato bloccato bloccata geblokkeerd zablokowany zablokowana spärrad 已停用 停用 無効`,
	expired: `expired ended lapsed abgelaufen verfallen expirado expirada vencido vencida caducado caducada expiré expirée périmé scaduto
		scaduta verlopen wygasły 已过期 期限切れ`,
	revoked: `revoked invalid cancelled canceled void voided deleted archived trash closed storniert ungültig gelöscht cancelado cancelada
		anulado anulada annulé annulée annullato annullata geannuleerd anulowany anulowana 已作废 作废 已取消`,
})

// orderWords says for folded states of an order whether its uses count.
var orderWords = wordsOf(map[bool]string{
	true: `paid partiallypaid partiallyrefunded authorized pending processing onhold complete completed fulfilled shipped delivered
		success succeeded used redeemed bezahlt abgeschlossen pago pagado concluído completado payé pagato betaald`,
	false: `refunded cancelled canceled void voided failed failure expired returned reversed rolledback rollback redemptionrollback
		reversal erstattet storniert estornado reembolsado cancelado anulado remboursé annulé rimborsato annullato terugbetaald geannuleerd`,
})

func wordsOf[T comparable](lists map[T]string) map[string]T {
	words := map[string]T{}
	for meaning, list := range lists {
		for word := range strings.FieldsSeq(list) {
			words[word] = meaning
		}
	}
	return words
}

// state combines the columns that give a state. The most final one wins.
func (r *row) state() cofferv1.CodeState {
	named := r.namedState()
	if r.has("active") && r.text("active") == "" {
		r.failf("%s is empty (allowed: yes or no)", r.heading("active"))
	}

	isOff := r.has("active") && !r.flag("active")
	isDisabled, isExpired := r.flag("disabled"), r.flag("expired")
	switch {
	case named == revoked, isDisabled && r.headingSays("disabled", "revoked", "deleted"):
		return revoked
	case named == expired, isExpired:
		return expired
	case named == used && r.opt.Kind == Codes: // resuming it must not give it a use
		return used
	case named == disabled, isDisabled, isOff && named == used, isOff && r.headingSays("active", "enabled"):
		return disabled
	case isOff:
		return paused
	}
	return named
}

func (r *row) headingSays(field string, words ...string) bool {
	heading := table.Fold(r.heading(field))
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(heading, word) })
}

// namedState reads the column of states.
func (r *row) namedState() cofferv1.CodeState {
	text := r.text("state")
	state, known := stateWords[table.Fold(text)]
	if table.Among(text, r.layout.Paused) {
		state, known = paused, true
	}

	if text != "" && !known {
		r.failf("%s %.40q is not a state (allowed: active, in_stock, inactive, disabled, used, expired, revoked); replace it with one, "+
			"map a column in which yes means valid with --column active=NAME, or pass --ignore-column %[1]q if every row is valid", r.heading("state"), text)
	}
	return state
}

// offerToClaims lets a claimable import put a code into the stock if its state says only that it is valid.
func (r *row) offerToClaims(c *cofferv1.CodeRecord) {
	state := r.text("state")
	r.listsStock = r.listsStock || state != "" && (c.State == inStock || c.State == unused)

	isHandedOut := c.Customer != "" || c.Used > 0 || table.Among(state, strings.Fields(handedOutWords))
	if c.State != active || isHandedOut || c.Kind == cofferv1.CodeKind_CODE_KIND_SHARED {
		return
	}

	// A later update can put a code into the stock only if this term has kept it out.
	if !r.opt.Claimable {
		c.Terms.NoClaims = c.Terms.NoClaims || c.Kind == cofferv1.CodeKind_CODE_KIND_UNSPECIFIED
		return
	}

	if r.listsStock {
		r.failf("%s %.40q may mean that a customer has the code, because other rows call theirs unused or in stock; "+
			"replace it with issued or with unused", r.heading("state"), state)
	}
	c.State = unused
}

// codeState returns the state that a row's code gets.
func codeState(state cofferv1.CodeState) cofferv1.CodeState {
	if state == disabled {
		return paused
	}
	return state
}

// isRedeemable reports whether a state, which may be unspecified, lets a code be redeemed.
func isRedeemable(state cofferv1.CodeState) bool {
	return state == unused || state == inStock || state == active
}
