package console

import (
	"cmp"
	"regexp"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// operationVerbs has the operations whose names are not the words of staff. A campaign, a wallet or an order follows each verb.
var operationVerbs = map[cofferv1.ApprovalOperation]string{
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_FUND:             "Add funds to",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_DEFUND:           "Withdraw funds from",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_UPDATE:           "Change",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_RESHARD:          "Change the buckets of",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_ACKNOWLEDGE:      "Accept an inconsistency in the ledger of",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_LIMIT:            "Change the limit",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_CHANNEL:          "Change the payment channel",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_SETTLE_PAYMENT:   "Record the outcome of payment",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_COMMIT:           "Spend the hold of",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_RECLAIM:          "Spend the ended hold of",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_UNDO_REFUND:      "Undo a refund of",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_JOB_REFUND:       "Refund charge",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_JOB_RECLAIM:      "Charge again for",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_VOID_GRANT:       "Take back credits from",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_UPDATE_GRANT:     "Change the end of credits in",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_SET_PLAN:         "Set a plan for",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_CREATE_WALLET:    "Create the wallet",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_TRANSFER_CREDITS: "Transfer credits from",
	cofferv1.ApprovalOperation_APPROVAL_OPERATION_UNDO_VOID:        "Give credits back to",
}

func operationVerb(op cofferv1.ApprovalOperation) string {
	return cmp.Or(operationVerbs[op], capitalize(enumLabel(op)))
}

// requestedChanges describes the ledger's commands, by which the case of a request names it. Any other is "a change".
var requestedChanges = map[string]string{
	"FUND": "more funds", "DEFUND": "a withdrawal", "CLOSE": "a campaign's closing", "UNFREEZE": "the end of a freeze",
	"CREATE": "a new wallet", "SET_PLAN": "a plan", "TRANSFER_CREDITS": "a transfer of credits",
	"VOID_GRANT": "taking back credits", "UNDO_VOID": "giving credits back", "UPDATE_GRANT": "another end for credits",
	"REVERSE": "a refund", "REFUND": "a refund", "REFUND_ORDER": "a refund",
	"REINSTATE": "undoing a refund", "UNDO_REFUND": "undoing a refund",
	"COMMIT": "spending a hold", "RECLAIM": "spending an ended hold", "RECLAIM_CHARGE": "charging again",
	"RELEASE": "releasing a hold", "RELEASE_ORDER": "releasing an order's holds",
	"COMMIT_ORDER": "recording a payment", "SETTLE_PAYMENT": "recording a payment's outcome",
	"LIMIT": "a change of a limit or a code", "CHANNEL": "a change of a payment channel",
	"WAIVE": "giving up what an order has not paid",
}

// approvalEvidence matches the evidence of an APPROVAL_ASKED case, with the name and any ID of its command.
var approvalEvidence = regexp.MustCompile(`^(.+?) requested ([A-Z_]+) (?:.* )?\(approvals required`)

// caseEvidence returns a case's evidence as a sentence. For an approval request, it leaves the requester's name
// uncapitalized, and puts the command into words.
func caseEvidence(c *cofferv1.Case) string {
	m := approvalEvidence.FindStringSubmatch(c.GetEvidence())
	if c.GetKind() != "APPROVAL_ASKED" || m == nil {
		return capitalize(c.GetEvidence())
	}

	change := cmp.Or(requestedChanges[m[2]], "a change")
	return strings.Replace(c.GetEvidence(), m[0], "Requested by "+m[1]+": "+change+" (approvals required", 1)
}
