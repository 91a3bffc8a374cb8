// Package console serves a node's web UI for support staff, promotion managers, operators and finance. It calls the
// rpc services in process, with the user's token, roles and tenant. It has no business logic and stores nothing. A page shows
// a state and computes none; TestConsoleUsesOnlyTheAPI lists the few things that it does not get from the API.
//
//	browser ──▶ Console ── authenticate ──▶ rpc.Server.Person (session and current token)
//	               ├─ GET a page     ──▶ calls    ──▶ html/template
//	               ├─ GET an action  ──▶ Preview  ──▶ confirmation page
//	               └─ POST an action ──▶ check of its subject ──▶ one call ──▶ redirect
//
// Design decisions:
//
//   - URLs are flat, such as /order?id=o-1001, because ids may contain slashes and dots that proxies rewrite. All
//     links are relative and the cookie has no path, so the console works behind any path prefix without
//     configuration.
//   - A URL holds the whole page state, including the tenant, so it can be shared. Recipients see only what their
//     roles allow.
//   - Each action has its own page, which works without JavaScript. The ledger computes the preview from the exact
//     command that will be sent. An action needs the same permission as its RPC.
//   - A form carries its idempotency key and an HMAC of that key under the cookie's secret. Nodes keep no form state,
//     so any node accepts any form, even after a restart. Submitting twice takes effect once. The exception is
//     a key's new token, which the node remembers for half a minute, so that a double click does not lose it.
//   - A form opens with its subject's current values, and carries a fingerprint of the facts that its decision rests on.
//     Its preview and its submission read the subject again, and do nothing if it has changed. The request then has the
//     version or expected value of that read, where the API takes one. A subject that already has the form's effect lets
//     the form pass, so that a retry is reported as done. A form that would change nothing says so.
//   - A reason, and the customer of a new goodwill wallet, may be personal data. They go straight to package privacy,
//     and the command carries only a reference.
//   - Cookies are SameSite=Strict, so a cross-site link arrives without one. The response is a page that redirects to
//     /login. The browser's request for /login is same-site, so it carries the cookie.
//   - A visible page is polled every few seconds, and its main part is replaced as a whole. If that is too costly, fails or
//     would disturb the user, the page says that it is old. Pages are not streamed, because one stream per tab would
//     exhaust the browser's six HTTP/1.1 connections per server.
//   - A campaign is a budget with its limits and codes; the server has no such object. Launching one takes several
//     idempotent calls, with the funding last, so submitting the form again completes an interrupted launch.
//   - The user's time zone is stored in a separate cookie. Forms with dates carry their zone, so a shared URL means
//     the same to all users.
//   - The menu omits a feature whose list is empty. A node remembers each feature that it has seen in use, so a page pays
//     only for reading the empty lists, all at once.
//   - Downloads are streamed. One that fails midway aborts the connection, so the browser keeps no partial file.
//   - Amounts are formatted on the server, and scripts never parse them.
//   - Without tokens there is no access control, so the console serves only loopback connections with a loopback Host
//     header and no header of a proxy. This also prevents DNS rebinding.
//
// # Bounds of pages
//
//   - A campaign's redemptions are counted by its total limit or by up to 100 codes, and are otherwise not shown. Its
//     top codes come from the first 100, starting with the shared ones.
//   - A customer's page shows up to 40 limits that count by customer alone, and the wallets that have the customer's ID
//     or appear in their latest orders and gift cards.
//   - A form offers the units of 50 campaigns, 10 orders, 10 wallets and today's sums of all wallets, and asks about any other.
//   - A page looks for its pending requests among the 200 open ones that expire first, and says so if there are more.
//   - The form that undoes a void lists the voids of up to 16 grants, from the wallet's own list and its latest 500 entries.
//   - Refusals come from the best-effort log of shard/record, which omits those of sagas. Only the console and the API
//     list them.
//   - A new campaign needs an amount above 0. One with only zero-cost benefits and no funds is shown as not funded.
package console
