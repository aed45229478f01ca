// The history page: metadata changes, with their authors.
import { html, useMemo, useState } from "./preact.js";
import { call, isDenied, useCall } from "./api.js";
import { mergePartitionChanges } from "./changes.js";
import {
  DeniedPage,
  FilterButtons,
  SearchInput,
  setParams,
  Time,
  ErrorBanner,
  useSettled,
  useTimeOfInput,
} from "./components.js";
import { count, day, second } from "./format.js";
import { parseTime } from "./parse.js";

const METHOD = "ClusterStatusService/ListChanges";
const PAGE_SIZE = 50;

// The text of a change, with its topic name in bold.
function ChangeText({ change }) {
  const name = (change.topics || []).find(each => change.text.includes(each)),
    index = name ? change.text.indexOf(name) : -1;
  return index < 0
    ? change.text
    : html`${change.text.slice(0, index)}<b>${name}</b>${change.text.slice(index + name.length)}`;
}

// Follows the newest changes until the user scrolls down or loads older ones. The list then stays as it is.
function useChanges(filter) {
  const request = { ...filter, max: PAGE_SIZE };
  const newest = useCall(METHOD, request, 0);
  const [, redraw] = useState();
  const list = useMemo(() => ({}), [newest.key]);
  const append = (newer, { changes = [] }) =>
    Object.assign(list, { all: [...newer, ...changes], isEnded: changes.length < PAGE_SIZE });
  if (newest.data && (!list.all || (scrollY < 60 && !list.isExtended))) append([], newest.data);
  const loadOlder = async () => {
    if (newest.isOld) return;
    const { all } = Object.assign(list, { isExtended: true, error: undefined });
    await call(METHOD, { ...request, beforeOffset: all.at(-1).metadataOffset }).then(
      data => append(all, data),
      error => (list.error = error),
    );
    redraw({});
  };
  return { ...list, error: newest.error ?? list.error, atMs: newest.atMs, loadOlder };
}

function Entry({ change, isOpen, onOpen }) {
  const author = change.author;
  return html`<li class=${author ? "" : "auto"}><${Time} ms=${change.timeMs} as=${second}/><div>
    <p><button class="link" aria-expanded=${String(isOpen)} onClick=${onOpen}>
      <${ChangeText} change=${change}/></button></p>
    ${
      isOpen
        ? html`<dl>${
            author
              ? html`<dt>Author</dt><dd>${author.principal}${author.host ? `, from ${author.host}` : ""}
                ${author.protocol ? `, via ${author.protocol}` : ""}</dd>`
              : html`<dt>Author</dt><dd>the cluster (automatic)</dd>`
          }
      ${
        change.detail
          ? html`<dt>${change.partitions.length ? "Partitions" : "Details"}</dt><dd>${change.detail}</dd>`
          : ""
      }<dt>Previous metadata</dt>
        <dd><code>weir cluster metadata --at ${String(BigInt(change.metadataOffset) - 1n)}</code></dd></dl>`
        : ""
    }
  </div><small class="wide-only">${count(change.metadataOffset)}</small></li>`;
}

export function History({ values }) {
  const { q = "", who = "", until = "", open } = values,
    nowMs = useTimeOfInput(until),
    { value: end, problem } = until ? parseTime(until, nowMs) : {},
    untilMs = end === undefined ? undefined : String(end + (/^\d{4}-\d\d?-\d\d?$/.test(until.trim()) ? 86399999 : 0));
  const changes = useChanges({
    text: useSettled(q.trim()),
    userInitiatedOnly: who === "people",
    untilMs,
  });
  const { all, isEnded, error, atMs, loadOlder } = problem ? {} : changes;
  if (isDenied(error)) return html`<${DeniedPage} title="History" error=${error}/>`;
  let previousDate;
  return html`
    <div class="page-header">
      <div><h1>History</h1>
      <p>Changes to topics, leaders, nodes, configs, users, ACLs and quotas, with their authors and previous values</p>
      </div></div>
    <${ErrorBanner} error=${error} atMs=${atMs}/>
    <section class="panel">
      <search class="row">
      <${SearchInput} value=${q} hint="Topic, node, user or any other text" label="Filter the history"
      onInput=${text => setParams({ q: text })}/>
      <${FilterButtons} selected=${who} onChoose=${next => setParams({ who: next })} options=${[
        ["", "All"],
        ["people", "User-initiated"],
      ]}/>
      <input value=${until} size="16" aria-label="Until a date or time" placeholder="until 2026-12-20"
        onInput=${e => setParams({ until: e.target.value })}/></search>
      ${problem && html`<p class="note" data-status="degraded" role="alert">${problem}</p>`}
      <ol class="timeline">${mergePartitionChanges(all || []).map(each => {
        const date = day(each.timeMs),
          isNew = date !== previousDate;
        previousDate = date;
        return html`${isNew ? html`<li key=${date} class="note"><b>${date}</b></li>` : ""}
          <${Entry} key=${each.metadataOffset} change=${each} isOpen=${open === each.metadataOffset}
          onOpen=${() => setParams({ open: open === each.metadataOffset ? "" : each.metadataOffset })}/>`;
      })}</ol>
      ${all && !all.length ? html`<p class="empty">No changes match.</p>` : ""}
      <footer class="row note"><span>${all ? `${all.length} shown` : ""}</span>${" "}
        ${isEnded || !all ? "" : html`<button class="push" onClick=${loadOlder}>Load older</button>`}</footer>
    </section>`;
}
