// VitePress indexes only Markdown pages. The calls of the API reference therefore enter the index as further sections
// of the front page, and get their true addresses there.
import { readFileSync } from "node:fs";
import type { DefaultTheme } from "vitepress";

const reference = new URL("../../proto/gen/openapi/reference.html", import.meta.url);
const entry = /<summary><b>(\w+)<\/b>.*<div id="(\w+)" class="call">\n(<p>.*<\/p>)/g;

function sectionsOfCalls(): string {
  const calls = [...readFileSync(reference, "utf8").matchAll(entry)];
  const sections = calls.map(([, name, id, lead]) => `<h2>${name}<a href="#api:${id}"></a></h2>${lead}`);
  return `<h1>API reference<a href="#api:top"></a></h1><p>How to call the API</p>${sections.join("")}`;
}

export const searchOptions: DefaultTheme.LocalSearchOptions = {
  detailedView: false, // excerpts exist only for Markdown pages
  _render: (source, env, md) => md.render(source, env) + (/^(README|index)\.md$/.test(env.relativePath) ? sectionsOfCalls() : ""),
  miniSearch: {
    options: {
      extractField: (section, field) => (field === "id" ? section.id.replace(/[^/]*#api:/, "api.html#") : section[field]),
    },
    searchOptions: {
      // The call Charge comes before the many sections that mention a charge.
      boostDocument: (id, term, section) => (id.includes("api.html#") && String(section?.title).toLowerCase() === term ? 3 : 1),
    },
  },
};
