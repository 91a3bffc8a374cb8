package reference

// writeOwnIDs lists the forms of IDs to which Coffer gives a meaning.
func writeOwnIDs(p *page) {
	p.paragraph("## IDs that Coffer uses")
	p.paragraph("You will see these IDs in entries and events. Do not use these exact forms for your own IDs, because Coffer gives them a meaning.")

	p.table("Field", "Form", "Marks")
	p.row("Payment or operation ID", "`revision 2`, also followed by `quote`, `#3`, `refund 1` or `undo 1`", "A commit without a payment ID")
	p.row("", "`fact:SOURCE/EVENT`, or `fact:` and 64 hex digits", "A commit or refund that a [fact](commands.md#coffer-fact-submit) has caused")
	p.row("", "`case:` and a case's ID", "A repair")
	p.row("", "`$revoked`", "The release of a hold whose gift card was revoked")
	p.row("", "`$withdrawn`", "A release after the hold had ended")
	p.row("Benefit key", "Another key of the order, `~` and a number", "A benefit that came back when you undid a refund, and whose key was in use by then")
	p.row("`correlation_id`", "A case's ID", "A repair that runs only while the case needs it")
	p.row("", "A saga's ID", "A hold that other sagas leave alone")
	p.row("", "`$free`", "Free credits. If you send this text, it becomes `caller:$free`")
	p.row("`idempotency_key`", "`opening:`, 24 hex digits and a colon", "An imported balance")
	p.row("`grant`", "`$card`", "All grants of a wallet")
}
