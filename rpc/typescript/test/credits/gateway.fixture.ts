/** A gateway that starts ten calls, counts 40 for each, reports that on stdout, and then waits to be killed. */
import { Coffer, Meter } from "@coffer-ledger/client";

const [baseUrl = "", wallet = "", path = ""] = process.argv.slice(2);
const meter = new Meter(new Coffer({ baseUrl, token: process.env.COFFER_TOKEN, deadlineMs: 60_000 }), { unit: "CREDIT", journal: path });
let counted = 0;

for (let i = 0; i < 10; i++) {
  void meter.charge({ wallet, atMost: 100 }, (id) => {
    meter.add(id, 15);
    meter.add(id, 25);
    if (++counted === 10) {
      console.log("counted");
    }
    return new Promise(() => {});
  });
}
await meter.run();
