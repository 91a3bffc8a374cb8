import type { MarkdownRenderer } from "vitepress";
import { tabsMarkdownPlugin } from "vitepress-plugin-tabs";

const group = /^<!-- tabs -->$(.*?)^<!-- \/tabs -->$/gms;
const label = /(?<=\n\n)\*\*([^*\n]*[^*\n.:])\*\*(?=\n\n)/g; // a bold sentence is no label
const engine = /^== (FoundationDB|PostgreSQL|Embedded)$/m;

/**
 * Shows the text between `<!-- tabs -->` and `<!-- /tabs -->` as tabs, each of which starts at a bold label. That form
 * also reads well in the repository. The reader makes one choice for all engines, and another for all languages.
 */
export function tabs(md: MarkdownRenderer): void {
  md.use(tabsMarkdownPlugin);
  md.core.ruler.before("block", "plain-tabs", (state) => {
    state.src = state.src.replace(group, (_, text: string) => {
      const panels = text.replace(label, "== $1");
      return `:::tabs key:${engine.test(panels) ? "engine" : "language"}${panels}:::`;
    });
  });
}
