// The frame: which page is shown, keys, and what holds everywhere.
import { html, render, useEffect, useState } from "./preact.js";
import { live, useCall, useLive } from "./api.js";
import { here, link, StaleNotice, Time } from "./parts.js";
import { exact, zone } from "./words.js";
import { Find, Keys } from "./find.js";
import { Overview } from "./overview.js";
import { Topics } from "./topics.js";
import { Topic } from "./topic.js";
import { Groups } from "./groups.js";
import { Group } from "./group.js";
import { Nodes } from "./nodes.js";
import { History } from "./history.js";

// A page: its title, its key after g, its picture in the menu; without a picture it is below another one.
export const PAGES = {
  overview: { title: "Overview", key: "o", shows: Overview, icon: html`<path d="M2 10.5h2.5l2-6 3 8 2-5H14"/>` },
  topics: { title: "Topics", key: "t", shows: Topics, of: "topic", icon: html`<path d="M2 4h12M2 8h8M2 12h10"/>` },
  groups: {
    title: "Groups",
    key: "g",
    shows: Groups,
    of: "group",
    icon: html`<path d="M2 3.5 7 8l-5 4.5M7 8h3"/><circle cx="12" cy="8" r="2"/>`,
  },
  nodes: {
    title: "Nodes",
    key: "n",
    shows: Nodes,
    of: "node",
    icon: html`<rect x="2" y="2.5" width="12" height="4.5" rx="1"/><rect x="2" y="9" width="12" height="4.5" rx="1"/><path d="M4.5 4.75h.01M4.5 11.25h.01"/>`,
  },
  history: {
    title: "History",
    key: "h",
    shows: History,
    icon: html`<circle cx="8" cy="8" r="5.75"/><path d="M8 4.75V8l2.25 1.5"/>`,
  },
  topic: { under: "topics", shows: Topic },
  group: { under: "groups", shows: Group },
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

function turnTheme() {
  const root = document.documentElement,
    isDark =
      root.dataset.theme === "dark" || (!root.dataset.theme && matchMedia("(prefers-color-scheme: dark)").matches);
  root.dataset.theme = store("theme", isDark ? "light" : "dark");
  dispatchEvent(new Event("paint"));
}

const $ = (s, at = document) => at.querySelector(s);
const step = by => () => {
  const rows = [...document.querySelectorAll("main tbody tr")].map(row => $("a, button", row)).filter(Boolean);
  const at = rows.findIndex(each => each.closest("tr").contains(document.activeElement));
  rows[Math.max(0, Math.min(rows.length - 1, at + by))]?.focus();
};

// One list is the behaviour and the help.
const keys = open => [
  [
    "/",
    "Filter this page; where there is no filter, go to",
    () => ($("main [type=search]") ? $("main [type=search]").focus() : open("find")),
  ],
  ["j", "Next row", step(1)],
  ["k", "Row before", step(-1)],
  ["Enter", "Open the row"],
  ["l", "Live on or off", () => $("[data-live]")?.click()],
  ...Object.entries(PAGES)
    .filter(([, page]) => page.key)
    .map(([name, page]) => [
      "g " + page.key,
      page.title,
      () => {
        location.hash = link(name);
      },
    ]),
  ["Ctrl K", "Go to a topic, group, node or page"],
  ["Esc", "Leave the field, close the dialog"],
  ["?", "These keys", () => open("keys")],
];

let before = "";
function useKeys(open) {
  useEffect(() => {
    const list = keys(open);
    const act = e => {
      const isBusy = $("dialog[open]");
      if ((e.ctrlKey || e.metaKey) && e.key === "k" && !isBusy) {
        e.preventDefault();
        return open("find");
      }
      const isTyping = e.target.matches?.("input:not([type=checkbox], [type=radio]), select, textarea");
      if (isTyping && e.key === "Escape") e.target.blur();
      if (isTyping || e.ctrlKey || e.metaKey || e.altKey || isBusy || (store("keys") === "off" && e.key !== "?"))
        return;
      const hit = list.find(([key]) => key === before + e.key) || list.find(([key]) => key === e.key);
      before = e.key === "g" && !before ? "g " : "";
      if (hit?.[2] && !(before && hit[0] === "g")) {
        e.preventDefault();
        hit[2]();
      }
    };
    addEventListener("keydown", act);
    return () => removeEventListener("keydown", act);
  }, []);
}

function Menu({ at, findings }) {
  const ill = kind => findings.filter(each => each[kind] !== undefined);
  return html`<nav aria-label="Pages">${Object.entries(PAGES)
    .filter(([, page]) => page.icon)
    .map(([name, page]) => {
      const found = page.of ? ill(page.of) : [],
        isBroken = found.some(each => each.severity === "SEVERITY_BROKEN");
      return html`<a key=${name} href=${link(name)} aria-current=${name === at ? "page" : undefined}><svg class="i" viewBox="0 0 16 16" aria-hidden="true">${page.icon}</svg> ${page.title}
      ${found.length ? html`<span data-s=${isBroken ? "broken" : "degraded"} title="${found.length} to look at">${found.length}</span>` : ""}</a>`;
    })}</nav>`;
}

function Foot({ node, onOpen, onZone }) {
  return html`<div class="foot">
    <div role="status">${live.isOn ? html`<span data-s="well">Live</span><span class="opt">${node === undefined ? "" : `, from node ${node}`}</span>` : live.isWaiting ? html`<span data-s="idle">Every 5 s</span>: other windows are live` : html`<span data-s="unknown">Not live</span> since <${Time} ms=${live.sinceMs} as=${exact}/>`}</div>
    <div class="row"><button title="Light or dark" onClick=${turnTheme}>Theme</button> <button title=${zone.isLocal ? "Times are yours; press for UTC" : "Times are UTC; press for yours"} onClick=${onZone}>${zone.isLocal ? "Local" : "UTC"}</button> <button class="opt" aria-label="Keys" onClick=${() => onOpen("keys")}>?</button></div>
  </div>`;
}

function Console() {
  const [at, setAt] = useState(here),
    [dialog, open] = useState(),
    [, paint] = useState(0);
  const health = useCall("ExplainService/ExplainCluster");
  useEffect(() => {
    const moved = () => setAt(here());
    addEventListener("hashchange", moved);
    return () => removeEventListener("hashchange", moved);
  }, []);
  useLive(name => {
    if (name === "live" || name === "waits") paint(n => n + 1);
  });
  useKeys(open);
  const page = PAGES[at.page] || PAGES.overview,
    name = PAGES[at.page] ? at.page : "overview";
  const findings = health.data?.findings || [],
    toDo = findings.filter(each => each.actionRequired).length;
  const subject =
    name === "overview"
      ? health.error
        ? "No answer"
        : toDo
          ? `${toDo} ${toDo === 1 ? "needs" : "need"} you`
          : findings.length
            ? "Mends itself"
            : health.data?.status === "HEALTH_STATUS_HEALTHY"
              ? "All is well"
              : "Health unknown"
      : at.values.name || page.title;
  useEffect(() => {
    document.title = `${toDo && name !== "overview" ? `(${toDo}) ` : ""}${subject} · ${location.hostname} · Weir`;
  }, [subject, toDo]);
  useEffect(() => {
    $("#main").focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [at.page, at.values.name]);
  const turnZone = () => {
    zone.isLocal = !zone.isLocal;
    store("times", zone.isLocal ? "local" : "utc");
    dispatchEvent(new Event("paint"));
    paint(n => n + 1);
  };
  return html`
    <a class="skip" href="#main" onClick=${e => {
      e.preventDefault();
      $("#main").focus();
    }}>Skip to content</a>
    <header class="side">
      <a class="brand" href=${link("overview")}><svg viewBox="0 0 24 24" aria-hidden="true"><path d="M2 6h8c4.5 0 3 9 7.5 9H22M2 10h5.5c4.5 0 3 9 7.5 9h7"/></svg> <span>Weir <small>${location.hostname}</small></span></a>
      <button class="opt" data-find onClick=${() => open("find")}>Go to <kbd>Ctrl K</kbd></button>
      <${Menu} at=${page.under || name} findings=${findings}/>
      <${Foot} node=${health.data?.nodeId} onOpen=${open} onZone=${turnZone}/>
    </header>
    <main id="main" tabindex="-1">${name === "overview" ? "" : html`<${StaleNotice} health=${health}/>`}<${page.shows} key=${name + (at.values.name || "")} values=${at.values} health=${health}/></main>
    ${dialog === "keys" && html`<${Keys} all=${keys(open)} isOn=${store("keys") !== "off"} onTurn=${isOn => store("keys", isOn ? "on" : "off")} onClose=${() => open()}/>`}
    ${dialog === "find" && html`<${Find} pages=${PAGES} onClose=${() => open()}/>`}`;
}

document.body.replaceChildren();
render(html`<${Console}/>`, document.body);
