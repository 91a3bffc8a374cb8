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

test("every link has a target", () => {
  const pages = readdirSync(dist, { recursive: true }).filter((name) => name.endsWith(".html"));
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

test("the search and the navigation work in Chromium", { skip: !executablePath && "Chromium is not installed" }, async (t) => {
  const browser = await chromium.launch({ executablePath });
  t.after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.route("**", (route) => {
    const path = fileOf(route.request().url());
    return existsSync(path) ? route.fulfill({ path }) : route.abort();
  });

  await page.goto(origin);
  await page.waitForFunction(() => document.querySelector("#app").__vue_app__);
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
