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
    await sale.returnSome();
  },
  async returned(sale) {
    await sale.pay();
    await sale.returnAll();
  },
  async "returned-in-parts"(sale) {
    await sale.pay();
    await sale.returnSome();
    await sale.returnAll();
  },
  async exchanged(sale) {
    await sale.pay();
    await sale.refund(1);
    await sale.addHats(sale.between(1, 2));
    await sale.pay();
  },
  async "refund-failed"(sale) {
    await sale.pay();
    await sale.refund(sale.between(1, sale.quantity));
    await sale.failRefund();
  },
  async "refund-resent"(sale) {
    const socks = sale.between(1, sale.quantity);
    await sale.pay();
    await sale.refund(socks);
    await sale.failRefund();
    await sale.refund(socks);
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
    await sale.returnSome();
    await sale.dispute("lost");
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
