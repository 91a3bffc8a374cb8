import { inBrowser, type Theme, withBase } from "vitepress";
import DefaultTheme from "vitepress/theme";
import { enhanceAppWithTabs } from "vitepress-plugin-tabs/client";
import "./wide.css";

/** Has the browser load the API reference, which the site's router does not know. */
function leaveForReference(to: string): boolean {
  const reference = withBase("/api.html");
  const leaves = inBrowser && location.pathname !== reference && new URL(to, location.href).pathname === reference;
  if (leaves) {
    location.assign(to);
  }
  return !leaves;
}

export default {
  extends: DefaultTheme,
  enhanceApp({ app, router }) {
    enhanceAppWithTabs(app);
    router.onBeforeRouteChange = leaveForReference;
  },
} satisfies Theme;
