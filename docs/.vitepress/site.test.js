// Checks the output of "npm run build".
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import test from "node:test";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

const dist = fileURLToPath(new URL("dist", import.meta.url));
const origin = "http://127.0.0.1";
const fileOf = (url) => join(dist, new URL(url).pathname.replace(/\/$/, "/index.html"));
const pages = readdirSync(dist, { recursive: true }).filter((name) => name.endsWith(".html"));

test("every link has a target", () => {
  const html = new Map(pages.map((page) => [join(dist, page), readFileSync(join(dist, page), "utf8")]));
  assert.ok(pages.length > 40, `only ${pages.length} pages`);

  const broken = [];
  for (const page of pages) {
    for (const [, link] of html.get(join(dist, page)).matchAll(/ (?:href|src)="([^":]+)"/g)) {
      const url = new URL(link, `${origin}/${page}`);
      const found = url.hash ? html.get(fileOf(url))?.includes(` id="${url.hash.slice(1)}"`) : existsSync(fileOf(url));
      if (!found) {
        broken.push(`${page}: ${link}`);
      }
    }
  }
  assert.deepEqual(broken, []);
});

const executablePath = process.env.PATH.split(delimiter)
  .flatMap((directory) => ["chromium-headless-shell", "chromium"].map((name) => join(directory, name)))
  .find(existsSync);

const inChromium = { skip: !executablePath && "Chromium is not installed" };

async function newPage(t) {
  const browser = await chromium.launch({ executablePath });
  t.after(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 1360, height: 800 } });
  page.setDefaultTimeout(120_000);
  await page.route("**", (route) => {
    const path = fileOf(route.request().url());
    return existsSync(path) ? route.fulfill({ path }) : route.abort();
  });
  return page;
}

/** Loads a page, and waits until it reacts to input. */
async function visit(page, name) {
  await page.goto(`${origin}/${name}`);
  await page.waitForFunction(() => !document.querySelector("#app") || document.querySelector("#app").__vue_app__);
}

test("the search and the navigation work in Chromium", inChromium, async (t) => {
  const page = await newPage(t);
  await visit(page, "");
  await page.getByRole("button", { name: "Search" }).click();
  await page.locator("#localsearch-input").fill("CofferDiskFilling");
  await page.locator("a.result").first().click();
  await page.locator("#cofferdiskfilling").waitFor();
  assert.equal(page.url(), `${origin}/operate/alerts.html#cofferdiskfilling`);

  await page.locator('aside a[href="/recipes/checkout.html"]').click();
  await page.getByRole("heading", { level: 1, name: "checkout" }).waitFor();

  await page.locator("header").getByRole("link", { name: "API reference" }).click();
  await page.getByRole("searchbox").fill("verdict_revision");
  assert.match(await page.getByRole("status").textContent(), /^[1-9]\d* match/);
});

test("the search leads to a call's entry in the API reference", inChromium, async (t) => {
  const page = await newPage(t);
  for (const [service, call] of [["Reservation", "HoldCart"], ["Reservation", "RefundOrder"], ["Credit", "Charge"]]) {
    await visit(page, "recipes/checkout.html");
    await page.evaluate(() => sessionStorage.clear()); // forgets the last query
    await page.getByRole("button", { name: "Search" }).click();
    await page.locator("#localsearch-input").fill(call);

    const first = page.locator("a.result").first();
    assert.equal(await first.getAttribute("href"), `/api.html#${service}${call}`);
    await (call === "Charge" ? page.keyboard.press("Enter") : first.click());
    await page.locator(`details[open] > #${service}${call}:target`).waitFor();
  }
});

test("a tab is chosen by keyboard, for all groups and pages", inChromium, async (t) => {
  const page = await newPage(t);
  const tabs = (name, selected) => page.getByRole("tab", { name, selected, exact: true });

  await visit(page, "recipes/checkout.html");
  await tabs("TypeScript").first().click();
  await page.keyboard.press("ArrowRight");
  await tabs("Python", true).nth(1).waitFor();
  assert.equal(await tabs("Python", false).count(), 0);
  assert.equal(await page.locator(":focus").innerText(), "Python");
  assert.equal(await page.locator("[role=tabpanel] .language-ts:visible").count(), 0);

  await visit(page, "recipes/refunds.html");
  await tabs("Python", true).first().waitFor();
});

/** Runs in the browser. Lists the code and tables that are cut off, and the manual's blocks that would wrap 120 columns. */
function findCutOff() {
  for (const details of document.querySelectorAll("main details")) {
    details.open = true;
  }
  const visible = (selector) => [...document.querySelectorAll(selector)].filter((element) => element.checkVisibility());
  const cut = visible("html, pre, table").filter((element) => element.scrollWidth > element.clientWidth);

  const ruler = document.createElement("canvas").getContext("2d");
  const narrow = visible(".vp-doc pre code:not(li *)").filter((code) => {
    const style = getComputedStyle(code);
    ruler.font = `${style.fontSize} ${style.fontFamily}`;
    return ruler.measureText("0".repeat(120)).width > code.clientWidth - 2 * Number.parseFloat(style.paddingLeft);
  });
  return [...cut, ...narrow].map((element) => `${location.pathname}: ${element.tagName} ${element.textContent.slice(0, 60)}`);
}

test("no code is cut off at 1,360 px", inChromium, async (t) => {
  const page = await newPage(t);
  const cut = [];
  for (const name of pages) {
    await visit(page, name);
    cut.push(...(await page.evaluate(findCutOff)));

    for (const label of new Set(await page.getByRole("tab").allInnerTexts())) {
      await page.getByRole("tab", { name: label, exact: true }).first().click();
      cut.push(...(await page.evaluate(findCutOff)));
    }
  }
  assert.deepEqual(cut, []);
});
