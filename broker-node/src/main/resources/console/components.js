// Routing helpers and the UI components that the pages share.
import { createContext, html, useEffect, useMemo, useRef, useState } from "./preact.js";
import { checkSession, isDenied } from "./api.js";
import { count, timeOrDate, exactTime, nodeTime } from "./format.js";
import { isExact } from "./measurement.js";

// Returns the URL of a page. All view state is in the fragment, so that links can be shared and the back button works.
export function link(page, values = {}) {
  const entries = Object.entries(values).filter(([, value]) => value !== undefined && value !== "");
  return entries.length ? `#${page}?${new URLSearchParams(entries)}` : `#${page}`;
}
// Returns the URL of the page for a GroupRow of the API.
export const groupLink = row => link(row.share ? "share-group" : "group", { name: row.group });
export function currentRoute() {
  const [page, query = ""] = location.hash.slice(1).split(/\?(.*)/s);
  return { page: page || "overview", values: Object.fromEntries(new URLSearchParams(query)) };
}
// Updates the given URL parameters and keeps the others. With `addToHistory`, adds a browser history entry.
export function setParams(values, addToHistory = false) {
  const route = currentRoute();
  history[addToHistory ? "pushState" : "replaceState"](null, "", link(route.page, { ...route.values, ...values }));
  dispatchEvent(new Event("hashchange"));
}

// Returns a component that loads its module when it is first shown, so that a page waits only for the code it needs.
export function lazy(importModule, exportName) {
  let component;
  return props => {
    const [state, setState] = useState({});
    useEffect(() => {
      if (component) return;
      importModule().then(
        module => {
          component = module[exportName];
          setState({});
        },
        () => {
          setState({ hasFailed: true });
          checkSession();
        },
      );
    }, []);
    if (component) return html`<${component} ...${props}/>`;
    // Browsers remember a failed import until the page is reloaded.
    return (
      state.hasFailed &&
      html`<div class="panel empty stack" role="alert"><p>This view could not be loaded from the node.</p>
        <button onClick=${() => location.reload()}>Reload</button></div>`
    );
  };
}

// Each guard is called before the console follows a change of the URL, and may undo that change.
export const navigation = { guards: new Set() };

const TYPING_PAUSE_MS = 300;

// Returns `text` once the user has stopped typing, so that not every keystroke causes a call.
export function useSettled(text) {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

// Returns the node's time at which `text` was entered, so that a relative time such as "-10m" does not drift.
export const useTimeOfInput = text => useMemo(() => nodeTime(), [text]);

export const Status = ({ kind, children }) => html`<span data-status=${kind}>${children}</span>`;
export const Time = ({ ms, as = timeOrDate }) =>
  html`<time title=${exactTime(ms) ? new Date(Number(ms)).toISOString() : undefined}>${as(ms) ?? String(ms)}</time>`;
export const Bar = ({ share, next = 0 }) =>
  html`<svg class="bar" aria-hidden="true">
    ${next ? html`<rect class="next" width=${Math.min(100, next * 100) + "%"} height="100%"/>` : ""}
    <rect width=${Math.max(0, Math.min(100, share * 100)) + "%"} height="100%"/></svg>`;

// A null value leaves a gap.
export function Sparkline({ values, label }) {
  if (values.length < 2) return "";
  const max = Math.max(...values, 1),
    step = 60 / (values.length - 1);
  const point = (v, i) => `${(i * step).toFixed(1)} ${(14 - (12 * v) / max).toFixed(1)}`;
  const path = values.map((v, i) => (v === null ? "" : (i && values[i - 1] !== null ? "L" : "M") + point(v, i)));
  return html`<svg class="spark" viewBox="0 0 60 16" role="img" aria-label=${label}><path d=${path.join("")}/></svg>`;
}

// A finding's title, with a link to the topic, group or node that it concerns.
function FindingTitle({ finding }) {
  const name =
    finding.topic ??
    finding.group ??
    (finding.node === undefined ? undefined : `[Nn]odes? ${finding.node}(?: and \\d+|, \\d+)*`);
  if (name === undefined) return finding.title;
  const pattern =
    finding.node === undefined
      ? name.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&") + (finding.topic ? "(?:-\\d+)?" : "")
      : name;
  const match = new RegExp(`(?<![\\w-])${pattern}(?![\\w-])`).exec(finding.title);
  const href =
    finding.topic !== undefined
      ? link("topic", { name: finding.topic })
      : finding.group !== undefined
        ? link("group", { name: finding.group })
        : link("nodes");
  if (!match) return html`<a href=${href}>${finding.title}</a>`;
  return html`${finding.title.slice(0, match.index)}<a href=${href}>${match[0]}</a>
    ${finding.title.slice(match.index + match[0].length)}`;
}
const severity = { SEVERITY_BROKEN: "broken", SEVERITY_DEGRADED: "degraded" };
export const Findings = ({ findings = [], children }) =>
  findings.length === 0
    ? ""
    : html`
  <section class="panel" aria-label="Findings"><ol class="findings">${findings.map(
    each => html`
    <li key=${each.title} data-status=${severity[each.severity] || "unknown"}>
      <div><h2><${FindingTitle} finding=${each}/></h2><p>${each.detail}</p></div>
      <span class="push">${each.actionRequired ? html`<b>Action required</b>` : "Resolves automatically"}${" "}
        ${Number(each.sinceMs) > 0 ? html`<small>since <${Time} ms=${each.sinceMs}/></small>` : ""}</span>
    </li>`,
  )}</ol>${children}</section>`;

const capitalize = text => text[0].toUpperCase() + text.slice(1);

// Names the permission that is missing for `subject`, a part of a page. Renders nothing unless `error` is a denial.
export const DeniedNote = ({ error, subject }) =>
  isDenied(error) && html`<p class="note" data-status="idle">You cannot see ${subject}: ${error.message}.</p>`;

// Says that a part of a page is unknown because its call failed. Renders nothing without an `error`.
export const FailureNote = ({ error, subject }) =>
  error && html`<p class="note" data-status="unknown">Cannot load ${subject}: ${error.message}</p>`;

// Renders nothing unless `data`, a response of SearchGroups, may lack groups.
export const MissingGroupsNote = ({ data }) =>
  data &&
  !isExact(data.measuredMatches) &&
  html`<p class="note" data-status="unknown">Groups may be missing: not every coordinator has reported its groups.</p>`;

// Stands in for a page whose call was denied.
export const DeniedPage = ({ title, error }) =>
  html`<div class="page-header"><div><h1>${title}</h1></div></div><${ErrorBanner} error=${error}/>`;

const Banner = ({ kind, title, children }) => html`
  <section class="panel" role="alert"><ol class="findings"><li data-status=${kind}>
    <div><h2>${title}</h2><p>${children}</p></div>
  </li></ol></section>`;

// An error banner. The page keeps showing its last data, from the time `atMs`, below it.
export function ErrorBanner({ error, atMs }) {
  if (!error) return "";
  const title = capitalize(error.message);
  if (isDenied(error))
    return html`<${Banner} kind="idle" title=${title}>
      Ask an administrator for this permission, then reload the page.</>`;
  return html`<${Banner} kind="unknown" title=${title}>
    ${atMs ? html`Showing data from <${Time} ms=${atMs} as=${exactTime}/>.` : "Retrying automatically."}</>`;
}

// False while the node that serves this page reports that it cannot reach an active controller.
export const HasController = createContext(true);

// Whether the node that serves this page cannot confirm that its metadata is current.
export const isStale = health =>
  !!health.data && (!health.data.quorum || health.data.status === "HEALTH_STATUS_UNKNOWN");
export const StaleNotice = ({ health }) =>
  isStale(health) &&
  html`<${Banner} kind="unknown" title="This page may be out of date">
    ${health.data.title} See the <a href=${link("overview")}>overview</a>.</>`;

// Skeleton table rows, shown if loading takes longer than 300 ms.
export function SkeletonRows({ columns, rows = 3 }) {
  const [isShown, setShown] = useState(false);
  useEffect(() => {
    const t = setTimeout(() => setShown(true), 300);
    return () => clearTimeout(t);
  }, []);
  return isShown
    ? Array.from(
        { length: rows },
        (_, i) =>
          html`<tr key=${i} aria-busy="true">
            ${Array.from({ length: columns }, () => html`<td><i class="skeleton"></i></td>`)}</tr>`,
      )
    : "";
}

export const SearchInput = ({ value, hint, label, onInput, mono }) => html`
  <input type="search" class=${mono ? "mono" : ""} value=${value || ""} placeholder=${hint} aria-label=${label}
    onInput=${e => onInput(e.target.value)}/><kbd>/</kbd>`;
export const FilterButtons = ({ options, selected, onChoose }) =>
  html`<span class="row">${options.map(
    ([value, name, n]) => html`
  <button key=${value} aria-pressed=${String(value === selected)} onClick=${() => onChoose(value)}>${name}${" "}
    ${n === undefined ? "" : html`<small>${n}</small>`}</button>`,
  )}</span>`;
// A column header that sorts the table when clicked.
export const SortHeader = ({ order, currentOrder, isAscending, onSort, children, ...rest }) => html`
  <th ...${rest} aria-sort=${order !== currentOrder ? undefined : isAscending ? "ascending" : "descending"}>
    <button onClick=${() => onSort(order, order === currentOrder ? !isAscending : false)}>${children}</button></th>`;

// A scrollable panel that is reachable by keyboard.
export const Scroller = ({ label, children }) =>
  html`<div class="panel" tabindex="0" role="region" aria-label=${label}>${children}</div>`;

// Downloads text or bytes as a file.
export function download(name, content) {
  const href = URL.createObjectURL(new Blob([content]));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 1000);
}

// With `isPartial`, `matches` is only a lower bound.
export function Pagination({ skip, max, shown, matches, isPartial, onSkip }) {
  if (!matches && !skip) return "";
  const total = (isPartial ? "at least " : "") + count(matches);
  const range = shown === matches ? `${total} total` : `${count(skip + 1)} to ${count(skip + shown)} of ${total}`;
  const buttons = html`
    <button class="push" disabled=${skip === 0} onClick=${() => onSkip(Math.max(0, skip - max))}>Previous</button>
    <button disabled=${skip + shown >= matches} onClick=${() => onSkip(skip + max)}>Next</button>`;
  return html`<footer class="row note">
    <span>${shown > 0 && range}</span>${(matches > max || skip > 0) && buttons}</footer>`;
}

// Keeps rows in their previous order, so that a refresh does not move a row under the pointer. A new row or another
// `order` restores the order of `rows`.
export function useStableOrder(rows, name, order) {
  const last = useRef({ positions: new Map() });
  if (!rows) return rows;
  if (last.current.order !== order || rows.some(row => !last.current.positions.has(row[name])))
    last.current = { order, positions: new Map(rows.map((row, i) => [row[name], i])) };
  const { positions } = last.current;
  return rows.toSorted((a, b) => positions.get(a[name]) - positions.get(b[name]));
}

export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // The Clipboard API is unavailable over plain HTTP.
  }
  const field = document.createElement("textarea");
  field.value = text;
  (document.querySelector("dialog[open]") || document.body).append(field);
  field.select();
  const isDone = document.execCommand("copy");
  field.remove();
  return isDone;
}
export const CopyButton = ({ text, children = "Copy" }) => {
  const [feedback, setFeedback] = useState("");
  return html`<button type="button" onClick=${async () => {
    setFeedback((await copy(text())) ? "Copied" : "Copy failed");
    setTimeout(() => setFeedback(""), 1500);
  }}>${feedback || children}</button>`;
};
