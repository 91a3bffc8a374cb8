package console_test

import "slices"

// formRow says how to try the form of an action. A step is an API call with its JSON, or a form's URL with its values. In
// both, $id is a name of the row's own, and $code_id and the like come from the latest response that had one.
type formRow struct {
	// given creates the subject.
	given []string
	// query is that of the form's URL, if it is not id=$id. values is what the user enters, beside a reason.
	query, values string
	// meanwhile changes the subject while the form is open. An action without a subject says why in noSubject.
	meanwhile, noSubject string
	// untouched says why the form acts although the user enters nothing, if it does.
	untouched string
}

// Why a form has no subject.
const (
	creates    = "it creates something new, and the API refuses a name that is taken"
	apiChecks  = "it applies in one state only, which the API checks"
	checksEach = "it lists its cases with their digests, and reports on each"
	sameAnyway = "it has the same result whatever has happened since"
)

// Why an untouched form acts.
const (
	confirms = "it asks only for a confirmation and a reason"
	proposes = "its values propose a transaction, and are no settings"
)

// awaitCases is the step that lets 20 days pass, and finds the case of the order $id.
const awaitCases = "await"

// runBatches is the step that generates the codes of new batches.
const runBatches = "generate"

const (
	freezeIt = `BudgetService/FreezeBudget {"budget":"$id","idempotency_key":"$id-freeze"}`
	closeIt  = `BudgetService/CloseBudget {"budget":"$id","idempotency_key":"$id-close"}`
	payIt    = `ReservationService/CommitOrder {"order_id":"$id","revision":1,"payment_id":"pi-$id","amount_minor":9000}`

	returnOne = `return?id=$id units_6c=1`
	benefit   = "id=$id&benefit=coupon&attempt=1"
	charge    = "id=$id&benefit=$job&attempt=1"
	ofCode    = "id=$code_id"
	ofCase    = "id=$case_id"
	ofRequest = "id=$approval_id"
)

func then(given []string, more ...string) []string { return slices.Concat(given, more) }

var (
	aCampaign = []string{
		`BudgetService/CreateBudget {"budget":"$id","currency":"BRL","buckets":2,"display_name":"Sale","discount":{"percent":10},` +
			`"end_time":"2040-01-02T03:04:05Z","alerts":{"spent_percent":80,"dry_within":"7200s"}}`,
		`BudgetService/FundBudget {"budget":"$id","currency":"BRL","amount_minor":9000,"idempotency_key":"$id"}`,
	}
	aLimit = []string{`LimitService/CreateLimit {"limit":{"limit":"$id","by":["customer"],"max":1,"alert_percents":[80]}}`}
	limits = then(aCampaign, aLimit[0], `LimitService/CreateLimit {"limit":{"limit":"$id-2","max":5}}`)
	aCode  = then(aCampaign, `CouponService/CreateCode {"budget":"$id","code":"$id","terms":{"uses":5,"payload":"{\"percent\":20}"}}`)

	aWallet = []string{
		`CreditService/CreateWallet {"wallet":"$id","currency":"BRL","policy":{"debt_cap_minor":50000,"alert_below_minor":100}}`,
		`CreditService/Grant {"wallet":"$id","currency":"BRL","amount_minor":5000,"idempotency_key":"$id"}`,
	}
	twoWallets = then(aWallet, `CreditService/CreateWallet {"wallet":"$id-2","currency":"BRL"}`)
	aCard      = []string{`CreditService/SellGiftCard {"idempotency_key":"$id","currency":"BRL","amount_minor":5000,"expire_time":"2040-01-02T03:04:05Z"}`}
	aCharge    = then(aWallet, `CreditService/Charge {"job_id":"$id","wallet":"$id","currency":"BRL","amount_minor":200}`)

	aCart = then(aCampaign, `ReservationService/HoldOrder {"order_id":"$id","revision":1,"currency":"BRL","ttl":"3600s","attributes":{"customer":"c-$id"},`+
		`"lines":[{"line_id":"l","quantity":4,"price_minor":10000}],"benefits":[{"benefit_key":"coupon","budget":"$id","amount_minor":1000}]}`)
	anOrder   = then(aCart, payIt)
	owing     = then(anOrder, `ReservationService/RefundOrder {"order_id":"$id","refund_id":"r","lines":[{"line_id":"l","quantity":1}]}`)
	anInvoice = then(aCart, `ReservationService/CommitOrder {"order_id":"$id","revision":1,"amount_minor":0,"collect_by_time":"$soon"}`)

	aHold = then(aCampaign,
		`ReservationService/Reserve {"order_id":"$id","benefit_key":"coupon","budget":"$id","currency":"BRL","amount_minor":1000,"ttl":"3600s"}`)
	commitIt = `ReservationService/Commit {"order_id":"$id","benefit_key":"coupon"}`

	aRepair = then(aCart, `LedgerService/Reconcile {"grace":"0s","orders":[{"order_id":"$id","state":"ORDER_STATE_CANCELLED"}]}`)

	aRequest = then(aCampaign, "fund?id=$id amount=500")
	aSink    = []string{`SinkService/CreateSink {"name":"$id","config":{"kafka":{"brokers":["127.0.0.1:9092"],"topic":"coffer","plaintext":true}}}`}
	aSaga    = []string{`SagaService/StartSaga {"saga_id":"$id","definition":"{\"name\":\"n\",\"steps\":[{\"name\":\"s\",\"queue\":\"q\"}]}"}`}
)

// formRows has a row for each action.
var formRows = map[string]formRow{
	"create-campaign": {noSubject: creates, query: "offer=percent&via=shared&edit=1"},
	"create-wallet":   {noSubject: creates, query: "id="},
	"create-limit":    {noSubject: creates, query: "edit=1"},
	"create-key":      {noSubject: creates, query: "id="},
	"sell-card":       {noSubject: creates},

	"fund":            {given: aCampaign, values: "amount=5", meanwhile: "fund?id=$id amount=5"},
	"defund":          {given: aCampaign, values: "amount=5", meanwhile: "defund?id=$id amount=5"},
	"close":           {given: aCampaign, meanwhile: freezeIt, untouched: confirms},
	"freeze":          {given: aCampaign, meanwhile: freezeIt, untouched: confirms},
	"unfreeze":        {given: then(aCampaign, freezeIt), meanwhile: closeIt, untouched: confirms},
	"update":          {given: aCampaign, values: "name=Mine", meanwhile: "update?id=$id spent=50"},
	"end":             {given: aCampaign, meanwhile: freezeIt, untouched: confirms},
	"reshard":         {given: aCampaign, values: "buckets=3", meanwhile: "reshard?id=$id buckets=4"},
	"change-discount": {given: aCampaign, values: "minimum=50", meanwhile: "change-discount?id=$id percent=5"},
	"attach-limit":    {given: limits, values: "limit=$id", meanwhile: "attach-limit?id=$id limit=$id-2"},
	"detach-limit": {
		given: then(limits, "attach-limit?id=$id limit=$id"), query: "id=$id&limit=$id", meanwhile: "attach-limit?id=$id limit=$id-2", untouched: confirms,
	},
	"add-codes":  {given: aCampaign, values: "code=MINE", meanwhile: "change-discount?id=$id percent=90"},
	"issue-code": {given: aCampaign, query: "id=$id&customer=c", meanwhile: "change-discount?id=$id percent=90", untouched: proposes},

	"grant":           {given: aWallet, values: "amount=5", meanwhile: "grant?id=$id amount=5"},
	"goodwill":        {given: anOrder, query: "id=c-$id", values: "amount=5", meanwhile: "goodwill?id=c-$id amount=5"},
	"freeze-wallet":   {given: aWallet, meanwhile: freezeIt, untouched: confirms},
	"unfreeze-wallet": {given: then(aWallet, freezeIt), meanwhile: "unfreeze-wallet?id=$id", untouched: confirms},
	"merge-wallet":    {given: twoWallets, values: "into=$id-2", meanwhile: freezeIt},
	"move-credits":    {given: twoWallets, values: "into=$id-2&amount=5", meanwhile: freezeIt},
	"redeem-code": {
		given:  then(aWallet, `CouponService/CreateCode {"budget":"AUTUMN","code":"CREDITS"}`),
		values: "amount=5&code=CREDITS", meanwhile: freezeIt,
	},
	"take-back": {given: aWallet, query: "id=$id&grant=$id", values: "amount=5", meanwhile: "take-back?id=$id&grant=$id amount=5"},
	"undo-void": {
		given: then(aWallet, "take-back?id=$id&grant=$id amount=10"), values: "void=other&grant_name=$id&amount=5",
		meanwhile: "undo-void?id=$id void=other&grant_name=$id&amount=5",
	},
	"wallet-debt":  {given: aWallet, values: "amount=300&settle=the overdraft", meanwhile: "wallet-debt?id=$id amount=0&settle=the overdraft"},
	"wallet-alert": {given: aWallet, values: "amount=3", meanwhile: "wallet-alert?id=$id amount=0"},
	"replace-card": {given: aCard, query: "id=$wallet", meanwhile: "replace-card?id=$wallet", untouched: proposes},
	"extend-card":  {given: aCard, query: "id=$wallet", values: "until=2041-01-01", meanwhile: "extend-card?id=$wallet until=2042-01-01"},

	"change-limit":  {given: aLimit, values: "max=2", meanwhile: "change-limit?id=$id max=3"},
	"pause-limit":   {given: aLimit, meanwhile: "change-limit?id=$id max=3", untouched: confirms},
	"resume-limit":  {given: then(aLimit, "pause-limit?id=$id"), meanwhile: "change-limit?id=$id max=0", untouched: confirms},
	"limit-alerts":  {given: aLimit, values: "alerts=50,80", meanwhile: "limit-alerts?id=$id alerts=90"},
	"set-exception": {given: aLimit, values: "by.customer=c&max=2", meanwhile: "set-exception?id=$id by.customer=c&max=5"},
	"remove-exception": {
		given: then(aLimit, "set-exception?id=$id by.customer=c&max=2"), values: "by.customer=c", meanwhile: "set-exception?id=$id by.customer=c&max=5",
	},
	"extra-use": {given: aLimit, query: "id=$id&customer=c", meanwhile: "set-exception?id=$id by.customer=c&max=5", untouched: confirms},

	"change-code": {given: aCode, query: ofCode, values: "percent=25.0&uses=9", meanwhile: "change-code?id=$code_id uses=2"},
	"pause-code":  {given: aCode, query: ofCode, meanwhile: "revoke-code?id=$code_id", untouched: confirms},
	"resume-code": {given: then(aCode, "pause-code?id=$code_id"), query: ofCode, meanwhile: "revoke-code?id=$code_id", untouched: confirms},
	"revoke-code": {given: aCard, query: ofCode, meanwhile: "replace-card?id=$wallet", untouched: confirms},
	"change-batch": {
		given:  then(aCampaign, `CouponService/GenerateCodes {"budget":"$id","batch_id":"$id","count":2,"claimable":true}`, runBatches),
		values: "claims=excluded from claims", meanwhile: "change-batch?id=$id state=paused",
	},

	"return":        {given: anOrder, values: "units_6c=1", meanwhile: returnOne},
	"payout":        {given: owing, values: "payment=pi-$id&refund=re&amount=4", meanwhile: "store-credit?order=$id amount=4"},
	"store-credit":  {given: owing, query: "order=$id", values: "amount=4", meanwhile: "store-credit?order=$id amount=4", untouched: proposes},
	"undo-refund":   {given: owing, query: "id=$id&refund=r", meanwhile: "payout?id=$id payment=pi-$id&refund=re", untouched: confirms},
	"release-order": {given: aCart, meanwhile: payIt, untouched: confirms},
	"collect":       {given: anInvoice, values: "payment=mine&amount=4", meanwhile: "collect?id=$id payment=theirs&amount=4"},
	"collect-by":    {given: anInvoice, values: "until=$in5", meanwhile: "collect-by?id=$id until=$in9"},
	"undo-collection": {
		given: then(anInvoice, "collect?id=$id payment=p&amount=4"), query: "id=$id&payment=p", meanwhile: returnOne, untouched: confirms,
	},

	"refund":  {given: then(aHold, commitIt), query: benefit, values: "amount=1", meanwhile: "refund?" + benefit + " amount=1", untouched: proposes},
	"release": {given: aHold, query: benefit, meanwhile: commitIt, untouched: confirms},
	"reclaim": {given: then(aHold, "release?"+benefit), query: benefit, values: "amount=1", meanwhile: "reclaim?" + benefit + " amount=1", untouched: proposes},
	"resolve": {noSubject: "it lets a request stand that took effect, and voids any other", untouched: proposes},

	"refund-job":  {given: aCharge, query: charge, meanwhile: "refund-job?" + charge, untouched: confirms},
	"reclaim-job": {given: then(aCharge, "refund-job?"+charge), query: charge, meanwhile: "reclaim-job?" + charge, untouched: confirms},
	"release-job": {
		given: then(aWallet, `CreditService/Hold {"job_id":"$id","wallet":"$id","currency":"BRL","amount_minor":200,"ttl":"3600s"}`),
		query: charge, meanwhile: "release-job?" + charge, untouched: confirms,
	},

	"repair-case": {given: aRepair, query: ofCase, meanwhile: "close-case?id=$case_id", untouched: proposes},
	"close-case":  {given: aRepair, query: ofCase, meanwhile: "repair-case?id=$case_id", untouched: confirms},
	"write-off":   {given: then(anInvoice, awaitCases), query: ofCase, meanwhile: "collect?id=$id payment=p&amount=90", untouched: confirms},
	"accept-difference": {
		given: then(aCart, `ReservationService/CommitOrder {"order_id":"$id","revision":1,"payment_id":"pi-$id","amount_minor":8000,"paid":true}`, awaitCases),
		query: ofCase, meanwhile: "accept-difference?id=$case_id", untouched: confirms,
	},
	"settle-payment": {
		given: []string{
			`PaymentService/StartPayment {"payment_id":"$id","order_id":"$id","amount_minor":100,"currency":"BRL","channel":"acme"}`,
			`PaymentService/ReportPayment {"payment_id":"$id","result":"PAYMENT_RESULT_UNKNOWN"}`,
		},
		values: "result=failed", meanwhile: "settle-payment?id=$id result=succeeded",
	},

	"restore":      {noSubject: sameAnyway, untouched: confirms},
	"retry-fact":   {noSubject: sameAnyway, untouched: confirms},
	"resolve-fact": {noSubject: apiChecks, untouched: confirms},
	"close-cases":  {noSubject: checksEach, untouched: confirms},
	"repair-cases": {noSubject: checksEach, untouched: confirms},
	"retry-facts":  {noSubject: checksEach, untouched: confirms},

	"approve":  {given: aRequest, query: ofRequest, meanwhile: "withdraw?id=$approval_id", untouched: confirms},
	"reject":   {given: aRequest, query: ofRequest, meanwhile: "withdraw?id=$approval_id", untouched: confirms},
	"withdraw": {given: aRequest, query: ofRequest, meanwhile: "approve?id=$approval_id", untouched: confirms},

	"pause":  {given: aSink, meanwhile: "pause?id=$id", untouched: confirms},
	"resume": {given: then(aSink, `SinkService/PauseSink {"name":"$id","reason":"first"}`), meanwhile: "pause?id=$id", untouched: confirms},
	"rewind": {noSubject: sameAnyway, given: aSink},
	"retry":  {noSubject: sameAnyway, untouched: confirms},
	"skip":   {noSubject: "it names its event, which the API compares", untouched: confirms},

	"replay":  {noSubject: apiChecks, untouched: confirms},
	"discard": {noSubject: apiChecks, untouched: confirms},

	"compensate-saga": {given: aSaga, meanwhile: "stop-saga?id=$id", untouched: confirms},
	"stop-saga":       {given: aSaga, meanwhile: "compensate-saga?id=$id", untouched: confirms},
	"resume-saga":     {noSubject: apiChecks, untouched: confirms},
	"retry-saga":      {noSubject: sameAnyway, untouched: confirms},
	"settle-saga":     {noSubject: apiChecks, untouched: confirms},

	"rotate-key": {given: []string{`KeyService/CreateKey {"name":"$id","roles":["auditor"]}`}, meanwhile: "rotate-key?id=$id", untouched: proposes},
	"revoke-key": {noSubject: sameAnyway, untouched: confirms},

	"drain":          {noSubject: sameAnyway, untouched: confirms},
	"undrain":        {noSubject: sameAnyway, untouched: confirms},
	"drain-region":   {noSubject: sameAnyway, untouched: confirms},
	"undrain-region": {noSubject: sameAnyway, untouched: confirms},
	"live":           {noSubject: sameAnyway, untouched: confirms},
	"erase-customer": {noSubject: "it covers all that the customer has by then", untouched: proposes},
}
