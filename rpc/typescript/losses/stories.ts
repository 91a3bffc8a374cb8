/** What happens to the shop's orders once their carts are full, and which of their events are lost. */
import { draw, type Plan, type Sale } from "./sale.js";

type Story = (sale: Sale) => Promise<void>;

const stories: Record<string, Story> = {
  async paid(sale) {
    await sale.pay();
  },
  async changed(sale) {
    await sale.fillCart();
    await sale.decline();
    await sale.fillCart();
    await sale.pay();
  },
  async cancelled(sale) {
    await sale.cancel();
  },
  async voided(sale) {
    await sale.authorize();
    await sale.cancel();
  },
  async "partly-returned"(sale) {
    await sale.pay();
    await sale.takeBack(sale.someSocks());
    await sale.refundInDashboard();
  },
  async returned(sale) {
    await sale.pay();
    await sale.takeBack(sale.everything());
    await sale.refundInDashboard();
  },
  async "refunded-ahead"(sale) {
    await sale.pay();
    await sale.refundAhead(sale.everything());
  },
  async "returned-in-parts"(sale) {
    await sale.pay();
    await sale.takeBack(sale.someSocks(), sale.between(1, 150));
    await sale.payOut();
    await sale.takeBack(sale.allGoods());
    await sale.payOut();
  },
  async exchanged(sale) {
    await sale.pay();
    await sale.takeBack({ socks: 1 });
    await sale.payOut();
    await sale.addHats(sale.between(1, 2));
    await sale.pay();
  },
  async "refund-failed"(sale) {
    await sale.pay();
    await sale.takeBack({ socks: sale.between(1, sale.quantity) });
    await sale.payOut();
    await sale.failRefund();
  },
  async "refund-resent"(sale) {
    await sale.pay();
    await sale.takeBack(sale.allGoods());
    await sale.payOut();
    await sale.failRefund();
    await sale.payOut();
  },
  async credited(sale) {
    await sale.pay();
    await sale.takeBack(sale.allGoods());
    await sale.giveCredit();
  },
  async "dispute-lost"(sale) {
    await sale.pay();
    await sale.dispute("lost");
  },
  async "dispute-won"(sale) {
    await sale.pay();
    await sale.dispute("won");
  },
};

/** These happen only to orders with both benefits. */
const rareStories: Record<string, Story> = {
  async captured(sale) {
    await sale.authorize();
    await sale.pay();
  },
  async "rest-disputed"(sale) {
    await sale.pay();
    await sale.takeBack(sale.someSocks());
    await sale.payOut();
    await sale.dispute("lost");
  },
  async "partly-refunded-ahead"(sale) {
    await sale.pay();
    await sale.refundAhead(sale.someSocks());
  },
  async "returned-for-a-fee"(sale) {
    await sale.pay();
    await sale.takeBack(sale.everything(), sale.between(1, 150));
    await sale.refundInDashboard();
  },
  async "half-credited"(sale) {
    await sale.pay();
    await sale.takeBack(sale.allGoods(), sale.between(1, 150));
    await sale.giveCredit(0.5);
    await sale.payOut();
  },
  async "failed-then-credited"(sale) {
    await sale.pay();
    await sale.takeBack(sale.everything());
    await sale.payOut();
    await sale.failRefund();
    await sale.giveCredit();
  },
  async "returned-after-dispute"(sale) {
    await sale.pay();
    await sale.dispute("won");
    await sale.takeBack(sale.allGoods());
    await sale.payOut();
  },
  async "exchanged-for-debt"(sale) {
    await sale.pay();
    await sale.takeBack({ socks: 1 });
    await sale.addHats(3);
    await sale.pay();
  },
  async "exchange-returned"(sale) {
    await sale.pay();
    await sale.takeBack({ socks: 1 }, 25);
    await sale.addHats(3);
    await sale.pay();
    await sale.takeBack(sale.everything());
    await sale.payOut();
  },
};

const mixes = {
  plain: { coupon: false, giftCard: false },
  coupon: { coupon: true, giftCard: false },
  gift: { coupon: false, giftCard: true },
  both: { coupon: true, giftCard: true },
};

const groupSize = 20;

export type PlannedOrder = Plan & { id: string; story: Story };

export const plannedOrders: PlannedOrder[] = [...groups(stories, mixes), ...groups(rareStories, { both: mixes.both })];

/**
 * Yields twenty orders for each story and mix of benefits. Each event of the story is lost for one of the twenty, which the
 * seed picks, so every seed has every kind of loss.
 */
function* groups(told: Record<string, Story>, benefits: Partial<typeof mixes>): Generator<PlannedOrder> {
  for (const [title, story] of Object.entries(told)) {
    for (const [name, mix] of Object.entries(benefits)) {
      for (let i = 0; i < groupSize; i++) {
        yield { ...mix, id: `${title}-${name}-${i}`, story, loses: (nth) => draw(groupSize, title, name, nth) === i };
      }
    }
  }
}
