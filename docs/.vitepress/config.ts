// The site is built from the pages as they stand in the repository. Its navigation is the list in docs/README.md.
import { copyFileSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import { type DefaultTheme, defineConfig, type MarkdownRenderer, type SiteConfig } from "vitepress";
import { searchOptions } from "./search.js";
import { tabs } from "./tabs.js";

const repository = "https://github.com/coffer-ledger/coffer";
const base = process.env.DOCS_BASE ?? "/";
const docs = new URL("..", import.meta.url);

/** The files of the API reference, which nodes also serve, with their names on the site. */
const apiFiles: Record<string, string> = {
  "proto/gen/openapi/reference.html": "api.html",
  "proto/gen/openapi/openapi.yaml": "openapi.yaml",
  "proto/gen/openapi/everyday.yaml": "everyday.yaml",
};

function sidebar(): DefaultTheme.SidebarItem[] {
  const sections = readFileSync(new URL("README.md", docs), "utf8").split("\n## ").slice(1);
  return sections.map((section) => {
    const links = [...section.matchAll(/^(?:-|\d+\.) \[(.+?)\]\((\w.+?)\.md\)/gm)];
    const isPath = section.includes("\n1. ");
    return { text: section.split("\n")[0], collapsed: !isPath, items: links.map(([, text, page]) => ({ text, link: `/${page}` })) };
  });
}

/** Points the links that leave the manual at the API reference or at the repository. */
function resolveLinks(md: MarkdownRenderer): void {
  md.core.ruler.push("repository-links", (state) => {
    for (const token of state.tokens.flatMap((block) => block.children ?? [])) {
      const href = token.attrGet("href");
      if (!href || /^(#|\w+:)/.test(href)) {
        continue;
      }

      const path = posix.join("docs", posix.dirname(state.env.relativePath), href);
      const [file] = path.split("#");
      if (file in apiFiles) {
        token.attrSet("href", base + path.replace(file, apiFiles[file]));
        token.attrSet("target", "_self"); // leaves the site's router
      } else if (!path.startsWith("docs/")) {
        token.attrSet("href", `${repository}/blob/main/${path}`);
      } else if (path.startsWith("docs/README.md")) {
        token.attrSet("href", href.replace("README.md", "index.md"));
      }
    }
  });
}

/** Gives a heading the anchor that it has in the repository. */
function slugify(heading: string): string {
  return heading.toLowerCase().replace(/[^\w -]/g, "").replaceAll(" ", "-");
}

function copyApiFiles(site: SiteConfig): void {
  for (const [source, name] of Object.entries(apiFiles)) {
    copyFileSync(new URL(`../${source}`, docs), `${site.outDir}/${name}`);
  }
}

export default defineConfig({
  title: "Coffer",
  description: "A ledger for promotion budgets, coupons, gift cards and usage credits",
  base,
  rewrites: { "README.md": "index.md" },
  ignoreDeadLinks: "localhostLinks",
  markdown: { anchor: { slugify }, attrs: { disable: true }, config: (md) => md.use(resolveLinks).use(tabs) },
  themeConfig: {
    nav: [
      { text: "API reference", link: "/api.html", target: "_self" },
      { text: "OpenAPI", link: "/everyday.yaml", target: "_self" },
      { text: "Source", link: repository },
    ],
    aside: false,
    sidebar: sidebar(),
    search: { provider: "local", options: searchOptions },
  },
  buildEnd: copyApiFiles,
});
