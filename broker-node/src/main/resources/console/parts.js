// What the pages are made of.
import { html, useEffect, useRef, useState } from "./preact.js";
import { minute, when, exact } from "./words.js";

// Addresses: everything that a page shows is behind the #, so that it can be shared and gone back to.
export const link = (page, values = {}) =>
  "#" +
  page +
  ([...Object.entries(values)].some(([, v]) => v !== undefined && v !== "")
    ? "?" + new URLSearchParams(Object.entries(values).filter(([, v]) => v !== undefined && v !== ""))
    : "");
export function here() {
  const [page, query = ""] = location.hash.slice(1).split(/\?(.*)/s);
  return { page: page || "overview", values: Object.fromEntries(new URLSearchParams(query)) };
}
// Changes what this page shows; others in the address stay.
export function show(values, isStep = false) {
  const now = here();
  history[isStep ? "pushState" : "replaceState"](null, "", link(now.page, { ...now.values, ...values }));
  dispatchEvent(new Event("hashchange"));
}

export const State = ({ is, children }) => html`<span data-s=${is}>${children}</span>`;
export const Time = ({ ms, as = when }) =>
  html`<time title=${exact(ms) ? new Date(Number(ms)).toISOString() : undefined}>${as(ms) ?? String(ms)}</time>`;
export const Bar = ({ share, next = 0 }) =>
  html`<svg class="bar" aria-hidden="true">${next ? html`<rect class="next" width=${Math.min(100, next * 100) + "%"} height="100%"/>` : ""}<rect width=${Math.max(0, Math.min(100, share * 100)) + "%"} height="100%"/></svg>`;

export function Spark({ values, label }) {
  if (values.length < 2) return "";
  const most = Math.max(...values, 1),
    step = 60 / (values.length - 1);
  const path = values.map((v, i) => `${(i * step).toFixed(1)} ${(14 - (12 * v) / most).toFixed(1)}`).join(" ");
  return html`<svg class="spark" viewBox="0 0 60 16" role="img" aria-label=${label}><path d=${"M" + path}/></svg>`;
}

// A finding's sentence, with a link to what it is about.
function Sentence({ of }) {
  const name =
    of.topic ?? of.group ?? (of.node === undefined ? undefined : `[Nn]odes? ${of.node}(?: and \\d+|, \\d+)*`);
  if (name === undefined) return of.title;
  const pattern =
    of.node === undefined ? name.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&") + (of.topic ? "(?:-\\d+)?" : "") : name;
  const found = new RegExp(pattern).exec(of.title);
  const to =
    of.topic !== undefined
      ? link("topic", { name: of.topic })
      : of.group !== undefined
        ? link("group", { name: of.group })
        : link("nodes");
  if (!found) return html`<a href=${to}>${of.title}</a>`;
  return html`${of.title.slice(0, found.index)}<a href=${to}>${found[0]}</a>${of.title.slice(found.index + found[0].length)}`;
}
const severity = { SEVERITY_BROKEN: "broken", SEVERITY_DEGRADED: "degraded" };
export const Findings = ({ all = [], children }) =>
  all.length === 0
    ? ""
    : html`
  <section class="panel" aria-label="What needs a look"><ol class="find">${all.map(
    each => html`
    <li key=${each.title} data-s=${severity[each.severity] || "unknown"}>
      <div><h2><${Sentence} of=${each}/></h2><p>${each.detail}</p></div>
      <span class="push">${each.actionRequired ? html`<b>Needs you</b>` : "Mends itself"} ${Number(each.sinceMs) > 0 ? html`<small>since <${Time} ms=${each.sinceMs}/></small>` : ""}</span>
    </li>`,
  )}</ol>${children}</section>`;

// An error where its page is; what was there before stays below it.
export const Trouble = ({ of, atMs }) =>
  !of
    ? ""
    : html`
  <section class="panel" role="alert"><ol class="find"><li data-s="unknown">
    <div><h2>${of.message[0].toUpperCase() + of.message.slice(1)}</h2><p>${atMs ? html`What you see is as it was at <${Time} ms=${atMs} as=${exact}/>.` : "The page asks again by itself."}</p></div>
  </li></ol></section>`;

// Whether the node that serves this page cannot confirm that its metadata is current.
export const isStale = health =>
  !!health.data && (!health.data.quorum || health.data.status === "HEALTH_STATUS_UNKNOWN");
export const StaleNotice = ({ health }) =>
  !isStale(health)
    ? ""
    : html`
  <section class="panel" role="alert"><ol class="find"><li data-s="unknown">
    <div><h2>This page may be out of date</h2><p>${health.data.title} See the <a href=${link("overview")}>overview</a>.</p></div>
  </li></ol></section>`;

// Grey bars in the table's own shape, after a moment.
export function Waiting({ columns, rows = 3 }) {
  const [isShown, setShown] = useState(false);
  useEffect(() => {
    const t = setTimeout(() => setShown(true), 300);
    return () => clearTimeout(t);
  }, []);
  return isShown
    ? Array.from(
        { length: rows },
        (_, i) =>
          html`<tr key=${i} aria-busy="true">${Array.from({ length: columns }, () => html`<td><i class="wait"></i></td>`)}</tr>`,
      )
    : "";
}

export const Search = ({ value, hint, label, onInput, mono }) => html`
  <input type="search" class=${mono ? "mono" : ""} value=${value || ""} placeholder=${hint} aria-label=${label} onInput=${e => onInput(e.target.value)}/><kbd>/</kbd>`;
export const Choice = ({ all, is, onChoose }) =>
  html`<span class="row">${all.map(
    ([value, name, n]) => html`
  <button key=${value} aria-pressed=${String(value === is)} onClick=${() => onChoose(value)}>${name} ${n === undefined ? "" : html`<small>${n}</small>`}</button>`,
  )}</span>`;
// A column's head that sorts.
export const By = ({ order, is, isUp, onSort, children, ...rest }) => html`
  <th ...${rest} aria-sort=${order !== is ? undefined : isUp ? "ascending" : "descending"}><button onClick=${() => onSort(order, order === is ? !isUp : false)}>${children}</button></th>`;

// What a dialog's `run` gives that has something to say afterwards.
export const STAYS = Symbol("stays");

// Asks, does it, and says what was refused. Where much hangs on it the focus is on the way out.
// While `onStop` is set, work is under way: a Stop button replaces the one that closes, and Escape stops too.
export function Dialog({
  title,
  action,
  isHarm,
  isReady = true,
  isGrave = isHarm,
  isDone,
  command,
  run,
  onStop,
  onClose,
  close = "Cancel",
  children,
}) {
  const box = useRef(),
    [state, setState] = useState({});
  useEffect(() => {
    box.current.showModal();
    if (isGrave) box.current.querySelector(".push[type=button]").focus();
  }, []);
  const act = async e => {
    e.preventDefault();
    if (!isReady || state.isBusy) return;
    setState({ isBusy: true });
    try {
      if ((await run()) === STAYS) setState({});
      else box.current?.close();
    } catch (error) {
      setState({ error });
    }
  };
  const stop =
    onStop &&
    (e => {
      e.preventDefault();
      onStop();
    });
  return html`<dialog ref=${box} aria-label=${title} onClose=${onClose} onCancel=${stop}
      onClick=${e => e.stopPropagation()}>
    <form class="stack" onSubmit=${act} onInput=${() => state.error && setState({})}>
    <h2>${title}</h2>
    ${children}
    ${state.error && html`<p data-s="broken" role="alert">${state.error.message}</p>`}
    ${command && html`<code class="cmd">${command}</code>`}
    <div class="row">
      <button type="button" class="push" onClick=${stop || (() => box.current.close())}>${stop ? "Stop" : close}</button>
      ${action && html`<button class=${isHarm ? "harm" : isDone ? "" : "go"} disabled=${!isReady || state.isBusy}>${state.isBusy ? "…" : action}</button>`}</div>
  </form></dialog>`;
}

// A panel whose content may scroll, which keyboard users can then reach.
export const Scroller = ({ label, children }) =>
  html`<div class="panel" tabindex="0" role="region" aria-label=${label}>${children}</div>`;

// Saves a text or bytes as a file.
export function download(name, content) {
  const href = URL.createObjectURL(new Blob([content]));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 1000);
}

export const Pages = ({ skip, max, shown, matches, onSkip }) =>
  !matches && !skip
    ? ""
    : html`
  <footer class="row edge"><span>${matches === 0 ? "" : shown === matches ? `${matches.toLocaleString("en")} in all` : `${(skip + 1).toLocaleString("en")} to ${(skip + shown).toLocaleString("en")} of ${matches.toLocaleString("en")}`}</span>
    ${matches > max || skip > 0 ? html`<button class="push" disabled=${skip === 0} onClick=${() => onSkip(Math.max(0, skip - max))}>Before</button> <button disabled=${skip + shown >= matches} onClick=${() => onSkip(skip + max)}>Next</button>` : ""}</footer>`;

// Rows keep their places while nobody asks for another order: none slides under the pointer.
export function useSteady(rows, name, order) {
  const last = useRef({ order: undefined, names: [] });
  if (!rows) return rows;
  if (last.current.order !== order) last.current = { order, names: [] };
  const place = new Map(last.current.names.map((n, i) => [n, i]));
  const steady = rows
    .map((row, i) => [place.get(row[name]) ?? 1e6 + i, row])
    .sort((a, b) => a[0] - b[0])
    .map(([, row]) => row);
  last.current.names = steady.map(row => row[name]);
  return steady;
}

export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    /* over plain HTTP there is no clipboard */
  }
  const field = document.createElement("textarea");
  field.value = text;
  (document.querySelector("dialog[open]") || document.body).append(field);
  field.select();
  const isDone = document.execCommand("copy");
  field.remove();
  return isDone;
}
export const Copy = ({ text, children = "Copy" }) => {
  const [said, setSaid] = useState("");
  return html`<button type="button" onClick=${async () => {
    setSaid((await copy(text())) ? "Copied" : "The browser refuses");
    setTimeout(() => setSaid(""), 1500);
  }}>${said || children}</button>`;
};
export { minute };
