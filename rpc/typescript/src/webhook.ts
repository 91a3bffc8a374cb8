import { createHmac, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";

const toleranceSeconds = 300;

/**
 * Verifies the signature of a webhook request and returns the event's id. Throws if it is invalid.
 * `keys` maps key ids to secrets ("whsec_…"); during a rotation, pass both keys. `body` is the raw
 * request body. Events are delivered at least once, so deduplicate them by id.
 * After a restore, an event can come again under a new id, with `data.resent`; recognize it by your own ids.
 */
export function verifyWebhook(headers: IncomingHttpHeaders, body: string | Buffer, keys: Record<string, string>, now = new Date()): string {
  const header = (name: string) => String(headers[`webhook-${name}`] ?? "");
  const id = header("id");
  const time = header("timestamp");
  const given: Buffer[] = header("signature").split(" ").filter((s) => s.startsWith("v1,")).map((s) => Buffer.from(s.slice("v1,".length), "base64"));
  // During a rotation there are several signatures, and the header names the key of the first.
  const secrets: string[] = Object.entries(keys)
    .filter(([name, secret]) => (name === header("key-id") || given.length > 1) && secret?.startsWith("whsec_"))
    .map(([, secret]) => secret);
  if (!id || secrets.length === 0) {
    throw new Error(`webhook-key-id is ${JSON.stringify(header("key-id"))}, which is not an active key`);
  }
  const valid: boolean = secrets.some((secret) => {
    const wanted = createHmac("sha256", Buffer.from(secret.slice("whsec_".length), "base64")).update(`${id}.${time}.`).update(body).digest();
    return given.some((mac) => mac.length === wanted.length && timingSafeEqual(mac, wanted));
  });
  if (!valid) {
    throw new Error(`webhook-signature does not verify with key ${JSON.stringify(header("key-id"))}`);
  }
  if (!(Math.abs(now.getTime() / 1000 - Number(time)) <= toleranceSeconds)) {
    throw new Error(`webhook-timestamp is ${time}, more than ${toleranceSeconds} seconds from now`);
  }
  return id;
}
