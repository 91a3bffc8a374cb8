"""Does what a platform does after an upgrade: it gets every webhook again, and settles the journal of its last process."""

import json
from datetime import timedelta
from pathlib import Path
from typing import Any

from coffer import Billing, Client, CofferError, Meter, Payment, Reversal

folder = Path("RELEASE")
coffer = Client("http://127.0.0.1:7420", deadline=60)


def payment_of(saved: dict[str, Any]) -> Payment:
    return Payment(
        saved["id"], saved["wallet"], saved["credits"], saved["price"], saved["currency"], saved["paid"],
        valid_for=timedelta(seconds=saved["validForSeconds"]) or None, reversals=[Reversal(**r) for r in saved["reversals"]],
        tax=saved["tax"], replaces=saved["replaces"], carry_up_to=saved["carryUpTo"],
    )


class Provider:
    payments = {saved["id"]: payment_of(saved) for saved in json.loads((folder / "payments.json").read_bytes())}

    def payment(self, payment_id: str) -> Payment:
        return self.payments[payment_id]


billing = Billing(coffer, Provider(), unit="CREDIT")
refused = 0
for payment_id in Provider.payments:
    try:
        billing.sync(payment_id)
    except CofferError as error:
        if error.reason != "UPGRADE_REQUIRED":
            raise
        refused += 1

print("synced:", len(Provider.payments) - refused)
print("refused:", refused)

charges = json.loads((folder / "charges.json").read_bytes())
with Meter(coffer, unit="CREDIT", journal=folder / "python.db") as meter:
    for name, cost in ("raised", 90), ("lowered", 50), ("kept", 80):
        meter.set_final_cost(charges[f"python-{name}"], cost)

    meter.flush()
    print("unsettled:", len(meter.unsettled()))
