/**
 * An OpenID provider on loopback, for the tests of logins. Its argument is the redirect URI. It prints its issuer,
 * and runs until its input is closed.
 */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

import Provider from "oidc-provider";

const groups: Record<string, string[]> = { ana: ["promotions", "managers"], ben: ["managers"], eve: ["canteen"] };

const server = createServer();
await once(server.listen(0, "127.0.0.1"), "listening");
// To a browser, localhost is another site than the console's 127.0.0.1.
const issuer = `http://localhost:${(server.address() as AddressInfo).port}`;
const provider = new Provider(issuer, {
  clients: [
    { client_id: "coffer", client_secret: "secret", redirect_uris: [process.argv[2]!], grant_types: ["authorization_code", "refresh_token"] },
  ],
  // By default, the claims of these scopes are only in userinfo.
  claims: { email: ["email", "email_verified"], groups: ["groups"] },
  pkce: { required: () => true },
  features: { devInteractions: { enabled: false }, revocation: { enabled: true } },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: `${sub}@shop.example`, email_verified: true, groups: groups[sub] }) }),
});

/** Asks for a name, and logs that person in. */
async function logIn(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const accountId = new URL(request.url!, issuer).searchParams.get("name");
  if (!accountId) {
    response.setHeader("Content-Type", "text/html").end('<form><input id="account" name="name"></form>');
    return;
  }
  const grant = new provider.Grant({ accountId, clientId: "coffer" });
  grant.addOIDCScope("openid email groups offline_access");
  await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

const serve = provider.callback();
server.on("request", (request, response) => {
  // Forget the provider's own session, so that one browser can be several people in turn.
  request.headers.cookie = request.headers.cookie?.replace(/\b_session[^;]*;?/g, "") ?? "";
  void (request.url?.startsWith("/interaction/") ? logIn : serve)(request, response);
});
console.log(`issuer ${issuer}`);
process.stdin.resume().on("end", () => process.exit());
