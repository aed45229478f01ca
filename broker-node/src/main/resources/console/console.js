// The console's entry point: routing, navigation, keyboard shortcuts and preferences.
import { html, render, useEffect, useState } from "./preact.js";
import { checkSession, isDenied, live, session, signOut, useCall, useLive } from "./api.js";
import { currentRoute, HasController, lazy, link, navigation, StaleNotice, Time } from "./components.js";
import { exactTime, nodeTime, plural, zone } from "./format.js";
import { GoToDialog, ShortcutsDialog } from "./find.js";
import { Notice } from "./notice.js";
import { Overview } from "./overview.js";
import { PagePermissions } from "./permissions.js";

// The pages by route. `key` is the shortcut after "g", and `subject` is the kind of finding that the menu badge counts.
// A page without an icon has no menu entry and highlights its `parent` instead.
export const PAGES = {
  overview: { title: "Overview", key: "o", component: Overview, icon: html`<path d="M2 10.5h2.5l2-6 3 8 2-5H14"/>` },
  topics: {
    title: "Topics",
    key: "t",
    component: lazy(() => import("./topics.js"), "Topics"),
    subject: "topic",
    icon: html`<path d="M2 4h12M2 8h8M2 12h10"/>`,
  },
  groups: {
    title: "Groups",
    key: "g",
    component: lazy(() => import("./groups.js"), "Groups"),
    subject: "group",
    icon: html`<path d="M2 3.5 7 8l-5 4.5M7 8h3"/><circle cx="12" cy="8" r="2"/>`,
  },
  schemas: {
    title: "Schemas",
    key: "s",
    component: lazy(() => import("./subjects.js"), "Subjects"),
    icon: html`<path d="M6 2.5H4.5v4L2.5 8l2 1.5v4H6M10 2.5h1.5v4l2 1.5-2 1.5v4H10"/>`,
  },
  nodes: {
    title: "Nodes",
    key: "n",
    component: lazy(() => import("./nodes.js"), "Nodes"),
    subject: "node",
    icon: html`<rect x="2" y="2.5" width="12" height="4.5" rx="1"/><rect x="2" y="9" width="12" height="4.5" rx="1"/>
      <path d="M4.5 4.75h.01M4.5 11.25h.01"/>`,
  },
  reassignments: {
    title: "Reassignments",
    key: "r",
    component: lazy(() => import("./reassignments.js"), "Reassignments"),
    icon: html`<path d="M2 5.5h10M9.5 3 12 5.5 9.5 8M14 10.5H4M6.5 8 4 10.5 6.5 13"/>`,
  },
  history: {
    title: "History",
    key: "h",
    component: lazy(() => import("./history.js"), "History"),
    icon: html`<circle cx="8" cy="8" r="5.75"/><path d="M8 4.75V8l2.25 1.5"/>`,
  },
  access: {
    title: "Access",
    key: "a",
    component: lazy(() => import("./access.js"), "Access"),
    icon: html`<rect x="3" y="7" width="10" height="6.5" rx="1"/><path d="M5.25 7V5a2.75 2.75 0 0 1 5.5 0v2"/>`,
  },
  topic: { parent: "topics", component: lazy(() => import("./topic.js"), "Topic") },
  group: { parent: "groups", component: lazy(() => import("./group.js"), "Group") },
  "share-group": { parent: "groups", component: lazy(() => import("./share.js"), "ShareGroup") },
  subject: { parent: "schemas", title: "Subject", component: lazy(() => import("./subject.js"), "Subject") },
  schema: { parent: "schemas", title: "Schema", component: lazy(() => import("./subject.js"), "SchemaPage") },
  node: { parent: "nodes", title: "Node configuration", component: lazy(() => import("./node.js"), "NodePage") },
};

const store = (key, value) => {
  try {
    return value === undefined ? localStorage[key] : (localStorage[key] = value);
  } catch {
    return undefined;
  }
};
zone.isLocal = store("times") === "local";
if (store("theme")) document.documentElement.dataset.theme = store("theme");

function toggleTheme() {
  const root = document.documentElement,
    isDark =
      root.dataset.theme === "dark" || (!root.dataset.theme && matchMedia("(prefers-color-scheme: dark)").matches);
  root.dataset.theme = isDark ? "light" : "dark";
  store("theme", root.dataset.theme);
  dispatchEvent(new Event("redraw"));
}

const $ = (s, root = document) => root.querySelector(s);
const moveFocus = delta => () => {
  const rows = [...document.querySelectorAll("main tbody tr")].map(row => $("a, button", row)).filter(Boolean);
  const index = rows.findIndex(each => each.closest("tr").contains(document.activeElement));
  rows[Math.max(0, Math.min(rows.length - 1, index + delta))]?.focus();
};

// Defines both the keyboard shortcuts and their help text.
const shortcuts = open => [
  [
    "/",
    "Filter this page, or open “Go to” if it has no filter",
    () => ($("main [type=search]") ? $("main [type=search]").focus() : open("find")),
  ],
  ["j", "Next row", moveFocus(1)],
  ["k", "Previous row", moveFocus(-1)],
  ["Enter", "Open the row"],
  ["l", "Turn live records on or off", () => $("[data-live]")?.click()],
  ...Object.entries(PAGES)
    .filter(([, page]) => page.key)
    .map(([name, page]) => [
      "g " + page.key,
      page.title,
      () => {
        location.hash = link(name);
      },
    ]),
  ["Ctrl K", "Go to a topic, group or page"],
  ["Esc", "Leave the field or close the dialog"],
  ["?", "Show keyboard shortcuts", () => open("keys")],
];

let keyPrefix = "";
function useShortcuts(open) {
  useEffect(() => {
    const list = shortcuts(open);
    const onKeyDown = e => {
      const isDialogOpen = $("dialog[open]");
      if ((e.ctrlKey || e.metaKey) && e.key === "k" && !isDialogOpen) {
        e.preventDefault();
        return open("find");
      }
      const isTyping = e.target.matches?.("input:not([type=checkbox], [type=radio]), select, textarea");
      if (isTyping && e.key === "Escape") e.target.blur();
      if (isTyping || e.ctrlKey || e.metaKey || e.altKey || isDialogOpen || (store("keys") === "off" && e.key !== "?"))
        return;
      const shortcut = list.find(([key]) => key === keyPrefix + e.key) || list.find(([key]) => key === e.key);
      keyPrefix = e.key === "g" && !keyPrefix ? "g " : "";
      if (shortcut?.[2] && !(keyPrefix && shortcut[0] === "g")) {
        e.preventDefault();
        shortcut[2]();
      }
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, []);
}

function Menu({ current, findings }) {
  const findingsFor = kind => findings.filter(each => each[kind] !== undefined);
  return html`<nav aria-label="Pages">${Object.entries(PAGES)
    .filter(([, page]) => page.icon)
    .map(([name, page]) => {
      const found = page.subject ? findingsFor(page.subject) : [],
        isBroken = found.some(each => each.severity === "SEVERITY_BROKEN");
      return html`<a key=${name} href=${link(name)} aria-current=${name === current ? "page" : undefined}>
        <svg class="i" viewBox="0 0 16 16" aria-hidden="true">${page.icon}</svg>
        <span class="clip">${page.title}</span>
      ${
        found.length
          ? html`<span data-status=${isBroken ? "broken" : "degraded"} title=${plural(found.length, "finding")}>
            ${found.length}</span>`
          : ""
      }</a>`;
    })}</nav>`;
}

function Account() {
  const [error, setError] = useState();
  return (
    session.name !== undefined &&
    html`<div class="account"><b title=${`Signed in as ${session.name}${session.isSuperUser ? ", a super user" : ""}`}>
      ${session.name}</b>
      ${session.canSignOut && html`<button onClick=${() => signOut().catch(setError)}>Sign out</button>`}</div>
    ${error && html`<p data-status="broken" role="alert">Still signed in: ${error.message}</p>`}`
  );
}

function Footer({ node, onOpen, onZone }) {
  return html`<div class="footer"><${Account}/>
    <div role="status">${
      live.isOn
        ? html`<span data-status="healthy">Live</span>
          <span class="wide-only">${node === undefined ? "" : `, from node ${node}`}</span>`
        : live.isWaiting
          ? html`<span data-status="idle">Polling every 5 s</span>: other windows use the live connections`
          : html`<span data-status="unknown">Not live</span> since <${Time} ms=${nodeTime(live.sinceMs)} as=${exactTime}/>`
    }</div>
    <div class="row"><button title="Switch between light and dark" onClick=${toggleTheme}>Theme</button>${" "}
      <button title=${zone.isLocal ? "Showing local time. Switch to UTC" : "Showing UTC. Switch to local time"}
      onClick=${onZone}>${zone.isLocal ? "Local" : "UTC"}</button>${" "}
      <button class="wide-only" aria-label="Keyboard shortcuts" onClick=${() => onOpen("keys")}>?</button></div>
  </div>`;
}

function healthTitle({ data, error }, actionCount) {
  if (error) return "No response";
  if (actionCount) return `${plural(actionCount, "problem requires", "problems require")} action`;
  if (!data || data.status === "HEALTH_STATUS_UNKNOWN") return "Health unknown";
  if (data.findings?.length) return "Recovering";
  return data.status === "HEALTH_STATUS_HEALTHY" ? "Healthy" : "Health unknown";
}

function Console() {
  const [route, setRoute] = useState(currentRoute),
    [dialog, open] = useState(),
    [, rerender] = useState(0);
  const health = useCall("ExplainService/ExplainCluster");
  useEffect(() => {
    const onHashChange = () => {
      navigation.guards.forEach(guard => guard());
      setRoute(currentRoute());
    };
    addEventListener("hashchange", onHashChange);
    return () => removeEventListener("hashchange", onHashChange);
  }, []);
  useLive(name => {
    if (name === "live" || name === "waiting" || name === "session") rerender(n => n + 1);
  });
  useShortcuts(open);
  const name = Object.hasOwn(PAGES, route.page) ? route.page : "overview",
    page = PAGES[name];
  const findings = health.data?.findings || [],
    actionCount = findings.filter(each => each.actionRequired).length;
  const subject =
    name === "overview" && !isDenied(health.error) ? healthTitle(health, actionCount) : route.values.name || page.title;
  useEffect(() => {
    const badge = actionCount && name !== "overview" ? `(${actionCount}) ` : "";
    document.title = `${badge}${subject} · ${location.hostname} · Weir`;
  }, [subject, actionCount]);
  useEffect(() => {
    $("#main").focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [route.page, route.values.name]);
  const toggleZone = () => {
    zone.isLocal = !zone.isLocal;
    store("times", zone.isLocal ? "local" : "utc");
    dispatchEvent(new Event("redraw"));
    rerender(n => n + 1);
  };
  return html`
    <a class="skip" href="#main" onClick=${e => {
      e.preventDefault();
      $("#main").focus();
    }}>Skip to content</a>
    <header class="sidebar">
      <a class="brand" href=${link("overview")}><svg viewBox="0 0 24 24" aria-hidden="true">
        <path d="M2 6h8c4.5 0 3 9 7.5 9H22M2 10h5.5c4.5 0 3 9 7.5 9h7"/></svg>${" "}
        <span>Weir <small>${location.hostname}</small></span></a>
      <button class="wide-only" data-find onClick=${() => open("find")}>Go to <kbd>Ctrl K</kbd></button>
      <${Menu} current=${page.parent || name} findings=${findings}/>
      <${Footer} node=${health.data?.nodeId} onOpen=${open} onZone=${toggleZone}/>
    </header>
    <main id="main" tabindex="-1">${name === "overview" ? "" : html`<${StaleNotice} health=${health}/>`}
      <${PagePermissions} topic=${name === "topic" ? route.values.name : ""}
        group=${page.parent === "groups" ? route.values.name : ""}>
        <${HasController.Provider} value=${!health.current || !!health.current.quorum}>
          <${page.component} key=${name + (route.values.name || "")} values=${route.values} health=${health}/>
        </>
      </>
    </main>
    <${Notice} route=${route}/>
    ${
      dialog === "keys" &&
      html`<${ShortcutsDialog} shortcuts=${shortcuts(open)} isOn=${store("keys") !== "off"}
        onToggle=${isOn => store("keys", isOn ? "on" : "off")} onClose=${() => open()}/>`
    }
    ${dialog === "find" && html`<${GoToDialog} pages=${PAGES} onClose=${() => open()}/>`}`;
}

checkSession();
// The login page starts the console in its own document.
document.body.className = "";
document.body.replaceChildren();
render(html`<${Console}/>`, document.body);
