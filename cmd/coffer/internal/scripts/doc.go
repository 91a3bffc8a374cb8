// Package scripts runs the text files that specify the money rules. It has only tests; CONTRIBUTING.md shows how to
// add a script.
//
// A script is a sequence of steps in the format of github.com/cockroachdb/datadriven: command lines, "----", the
// expected result, and a blank line. The lines go through the real command line to the real API, on a store in memory.
// Time starts at 2030-01-01T00:00:00Z, and passes only when the script says so. The caller is anonymous, unless
// a line names a person. A line with --resent stands for a call of an older release too, which may leave out more fields.
//
// # Results
//
// A result has the response to each command, each balance that has changed, and each case that has opened or closed.
// What a script does not mention must therefore not happen. Rejections, whole orders, their refunds, payments, facts and
// checks of codes print a line, with the verdict if the order has a total. So do the marks "replayed", "deferred",
// "note" and "warning". To see other fields, name them as --json does:
//
//	wallet get ann | wallet.free_minor wallet.grants.0.amount_minor
//	case list | id=cases.0.case_id
//
// A rejection has the fields of ErrorDetail. The second form prints nothing, and later lines use its value as {id}.
//
// # Words
//
// Scripts have these words beside the commands of coffer:
//
//	story TITLE                   returns to the state before the first story, and is otherwise like given
//	given                         starts a step that prints only rejections, named fields and cases
//	replay                        starts a step that prints only what it asks for, as explorers write it
//	quote FILE LINE=MINOR[/UNITS] writes a quote with any number of lines
//	file FILE 'TEXT'              writes any other file
//	as ana|ben|cy COMMAND         runs a command as an operator and approver, as approvals require
//	as pat COMMAND                runs a command as a proposer
//	as fay COMMAND                runs a command with the role finance
//	repeat N COMMAND              runs a command with {n} from 1 to N
//	meanwhile COMMAND             runs a command after the first transaction of the line above, or before its UpdateCode
//	apart                         lets no two campaigns share a transaction, so that meanwhile meets a pending change
//	wait DURATION                 is like "clock advance", but no scanner runs
//	expire [ORDER BENEFIT]        runs the expiry scanner once, or expires one hold
//	outcome                       prints whether the last command was accepted
//	balances [NAME...]            prints balances
//	cases                         prints the open cases
//	events ORDER [verdicts]       prints the events of a whole order, and perhaps their verdicts
//	lines ORDER                   prints who has paid for its priced lines, in minor units
//	resend ORDER                  resends the hold of the last cart for an order, as after a restore
//
// # Records
//
// These words do the background work that searches, sales and retention need, and show its results:
//
//	follow                   brings the order index and the sums up to date
//	archive BUDGET DURATION  archives what is older than that, in one story of a file, which has format=newest
//	delete-carts DURATION    deletes the carts that are abandoned under that retention
//	drop-attributes DURATION drops the attributes that are older than that
//	erasures                 runs the erasures that "customer erase --no-wait" has started
//	export DATASET FLAGS     is like "coffer export", and prints the file
//	find ID|NAME=VALUE       prints the orders that the search finds without a benefit
//	records CUSTOMER         prints the kinds of the records of "coffer customer export", and sums up the orders
//
// The console stores a reason before it sends a command, whose correlation ID or key refers to the reason. After this line,
// {NAME} is such a reference:
//
//	reason NAME ORDER AUTHOR 'TEXT'
//
// # Reconciliation
//
// These words take further flags of their commands:
//
//	stripe TYPE,AMOUNT,SOURCE,PAYMENT[,ORDER]...  imports rows of Stripe's balance report, dated today
//	compare ORDER,STATE,PAID,REFUNDED,DISCOUNT... compares lines of an order file
//	repair KIND                                   repairs the oldest open case of a kind, or prints that it has no repair
//
// # Wallets
//
// The words revenue and ended fail unless the sums and a replay of the ledger agree.
//
// A void or its undo prints the minor units that it has moved, and a refund or release those that have expired at once. These
// words show more:
//
//	credits WALLET        prints the unspent grants in spending order, the plain credits and the debt
//	origins [YYYY-MM]     prints the report of all wallets by origin, in minor units, so far or for a month
//	revenue [YYYY-MM]     prints the revenue report in minor units, for each month so far or for one
//	ended YYYY-MM [ZONE]  prints how much of a month's deferred revenue ended with it
//	sold                  prints the rows of "export revenue-details" so far
//	journal YYYY-MM       prints each movement of a month's journal, from the debited account to the credited one
//	entries WALLET FIRST  prints the entries from the number FIRST on, in minor units
//	notices WALLET        prints the grants that have announced their expiry
//	alerts WALLET         prints what caused each alert on a low balance, its threshold, and the balance in minor units
//	holdings WALLET...    is like credits, in the terms of the wallet explorer's model
//	funds                 is like origins, in those terms
//	scan WALLET           writes off and renews what is due in one wallet
//	audit                 runs the audit at once
//
// # Saved stores
//
// A story can begin with a store that was written in an older format, in place of the state before the first story:
//
//	story a paid order knows its payment store=format-3-orders-1
//
// The runner loads stores/format-3-orders-1.gz from the script's directory, migrates it, and raises its format. Time
// continues from the moment at which the store was saved. Comments give the commands that have written the store, and
// after "=>" the rejections and cases that they printed. The code that wrote these formats is gone, so never
// change the files. storetest.Saved describes their layout.
//
// # Variants
//
// TestScripts is a quick test. It runs each story on one node, which has the newest store format.
// TestScriptsInAllVariants belongs to the long tier. The flag "-run TestScripts/order/refund" selects both.
//
// In the long tier, each step runs on more nodes, which must all give the result of the first:
//
//   - On one, campaigns never share a transaction, so that orders go through their phases.
//   - One gets a correlation ID with each request.
//   - One has the store format of the last release, until it answers UPGRADE_REQUIRED. Before each step, a copy of it is
//     raised to the newest format, and runs the rest of the story. A story with a saved store has no such node.
//
// After "story", "given" or "replay", format=newest keeps only the first node. That is for a story that is large, or
// whose results differ before the raise. The cost of a story grows with the square of its steps, so put its lead-up into
// one step.
//
// The checks of checks_test.go run on every node after every step, and the audit at the end of each story.
package scripts
