// The records tab of a topic: live records at the top, search results below, and the progress of the search.
import { html, useEffect, useRef, useState } from "./preact.js";
import { isDenied, useLive, watch } from "./api.js";
import { SearchInput, setParams, Time } from "./components.js";
import { listOffsets, Unavailable } from "./offsets.js";
import { idOf, RecordRow } from "./record.js";
import { RecordSearch, toMatch } from "./search.js";
import { Export } from "./export.js";
import { DeleteRecords } from "./purge.js";
import { Resend } from "./resend.js";
import { Send } from "./send.js";
import { OpenTransactions } from "./transactions.js";
import {
  count,
  exactTime,
  plural,
  size,
  OFFSET_FORMAT_HINT,
  parseOffset,
  parseTime,
  timeProblem,
  timeOrDate,
} from "./format.js";

const PAGE_SIZE = 50;
const MAX_LIVE_RECORDS = 200;
const TYPING_PAUSE_MS = 400;

// Returns where the list begins: { offset } or { timeMs }, both inclusive; {} for the newest record; or { problem }.
function parseStart(from, at) {
  if (from === "offset")
    return parseOffset(at) === undefined ? { problem: OFFSET_FORMAT_HINT } : { offset: parseOffset(at) };
  if (from === "time") return parseTime(at) === undefined ? { problem: timeProblem(at) } : { timeMs: parseTime(at) };
  return {};
}

async function createSearch(topic, partitions, filter, { offset, timeMs }, signal) {
  const { rows, failures } =
    timeMs !== undefined
      ? await listOffsets(topic, partitions, { timestampMs: String(timeMs + 1) }, signal)
      : { rows: offset === undefined ? [] : partitions.map(partition => ({ partition, offset: offset + 1n })) };
  const before = Object.fromEntries(rows.map(row => [row.partition, String(row.offset)]));
  return new RecordSearch({ topic, partitions, filter, before, failures });
}

// Searches for one page of matches, and starts over when an argument changes. `more` resumes a stopped search, or
// adds a page.
function useSearch(topic, numbers, filter, start, attempt) {
  const [, redraw] = useState();
  const current = useRef({ limit: PAGE_SIZE, isBusy: true });
  const run = async search => {
    const runId = (search.runId = {});
    search.isBusy = true;
    await search.finder.search(search.limit, () => redraw({}));
    if (search.runId === runId) search.isBusy = false;
    redraw({});
  };
  useEffect(() => {
    if (!numbers.length) return;
    const search = (current.current = { limit: PAGE_SIZE, isBusy: true });
    const controller = new AbortController();
    const begin = finder => {
      search.finder = finder;
      if (search.isBusy && !controller.signal.aborted) run(search);
    };
    const create = () => createSearch(topic, numbers, filter, start, controller.signal).then(begin, () => {});
    const timer = setTimeout(create, filter ? TYPING_PAUSE_MS : 0);
    redraw({});
    return () => {
      clearTimeout(timer);
      controller.abort();
      search.finder?.stop();
    };
  }, [JSON.stringify([topic, numbers, filter, String(start.offset), start.timeMs, attempt])]);
  const search = current.current;
  const { finder, limit, isBusy } = search;
  return {
    finder,
    isBusy,
    matches: finder?.matches(limit) ?? [],
    more: () => {
      if (finder.settled.length >= limit) search.limit += PAGE_SIZE;
      run(search);
    },
    stop: () => {
      finder?.stop();
      search.isBusy = false;
      redraw({});
    },
  };
}

const NO_ARRIVALS = { shown: [], waiting: [], dropped: 0, skipped: 0 };
const withWaitingShown = state => ({
  ...state,
  shown: [...state.waiting, ...state.shown].slice(0, MAX_LIVE_RECORDS),
  waiting: [],
});

// Collects the records that arrive while the page is open. They are held back while the user has scrolled down or the
// focus is in the table.
function useLiveRecords(topic, partition, filter, isLive, attempt) {
  const [state, setState] = useState(NO_ARRIVALS);
  const table = useRef();
  const isReading = () => scrollY > 60 || table.current?.contains(document.activeElement);
  const settle = () => setState(previous => (previous.waiting.length ? withWaitingShown(previous) : previous));
  useEffect(() => {
    setState(NO_ARRIVALS);
    watch(isLive ? { topic, partition, filter } : {});
    return () => watch();
  }, [topic, partition, filter, isLive, attempt]);
  useLive((name, data) => {
    if (name === "waiting") {
      setState(previous => ({ ...previous, error: "Too many windows are live. Close one to see new records here" }));
    } else if (name === "refused") {
      setState(previous => ({ ...previous, error: isDenied(data) ? "Not permitted" : data.message }));
    } else if (name === "records") {
      const arrived = data.partitions
        .flatMap(each => (each.found.records || []).map(found => toMatch(each.partition, found)))
        .reverse()
        .sort((a, b) => Number(b.record.timestampMs) - Number(a.record.timestampMs));
      const mustWait = isReading();
      setState(previous => {
        const waiting = [...arrived, ...previous.waiting].slice(0, MAX_LIVE_RECORDS);
        const next = {
          ...previous,
          waiting,
          dropped: previous.dropped + data.more,
          skipped: previous.skipped + data.skipped,
        };
        return mustWait ? next : withWaitingShown(next);
      });
    }
  });
  useEffect(() => {
    const onScroll = () => isReading() || settle();
    addEventListener("scroll", onScroll);
    return () => removeEventListener("scroll", onScroll);
  }, []);
  return { ...state, table, settle };
}

function LiveStatus({ arrivals, isLive, canBeLive, problem, children }) {
  const { error, waiting, dropped, skipped, settle } = arrivals;
  const showWaiting = () => {
    settle();
    scrollTo(0, 0);
  };
  const status = !isLive
    ? "Off: new records are not shown"
    : !waiting.length
      ? "New records appear here"
      : html`<button class="link" onClick=${showWaiting}>${waiting.length} new</button>. Scroll to the top
      ${" "}to show them.`;
  return html`<p class="note row">
    <button data-live aria-pressed=${String(isLive)} disabled=${!canBeLive}
      onClick=${() => setParams({ live: isLive ? "off" : "" })}>Live</button>
    <span role="status">${error || problem || status}${dropped ? `, ${count(dropped)} more not shown` : ""}
      ${skipped ? `, ${count(skipped)} not searched because the filter is too slow` : ""}</span>
    ${children}
  </p>`;
}

// A failure that concerns the whole search rather than one partition.
const rejection = failures => failures.find(each => each.error.reason === "INVALID_REQUEST" || isDenied(each.error));

// Lists the partitions and records that could not be searched.
function SearchGaps({ finder, onRetry }) {
  const { failures = [], skippedRecords } = finder ?? {};
  const rejected = rejection(failures);
  if (rejected) return html`<p class="note" data-status="broken" role="alert">${rejected.error.message}</p>`;
  return html`
    <${Unavailable} class="note" failures=${failures} effect="missing from this list">
      <button class="link" onClick=${onRetry}>Retry</button></>
    ${
      skippedRecords > 0 &&
      html`<p class="note" data-status="degraded">Too large for this filter and not searched:
      ${" "}${plural(skippedRecords, "record")}. Use a simpler filter.</p>`
    }`;
}

// Shows the progress of the search. It reports "no matches" only if every record has been searched.
function SearchStatus({ search, shown, filter }) {
  const { finder, isBusy } = search;
  const { failures = [], skippedRecords, isEnded, backToMs, searchedBytes } = finder ?? {};
  if (rejection(failures)) return "";
  const isComplete = isEnded && !failures.length && !skippedRecords;
  if (isComplete && !shown) return html`<p class="empty">${filter ? "No records match." : "No records yet."}</p>`;
  const depth =
    backToMs === undefined
      ? ""
      : html` Searched back to <b><${Time} ms=${backToMs} as=${ms => timeOrDate(ms, exactTime)}/></b>, ${size(searchedBytes)}`;
  return html`
    <p class="note row">
      <span>${isComplete ? `${count(shown)} total` : html`${count(shown)} found${isEnded ? "" : " so far"}.${depth}`}
      </span>
      ${
        isBusy
          ? html`<button class="push" onClick=${search.stop}>Stop</button>`
          : finder && !isEnded && html`<button class="push" onClick=${search.more}>Load older</button>`
      }
    </p>`;
}

export function Records({ name, partitions, values }) {
  const { q = "", partition = "", from = "", at = "", open = "" } = values;
  const [dialog, setDialog] = useState();
  const [attempt, setAttempt] = useState(0);
  const reload = () => setAttempt(n => n + 1);
  const close = () => setDialog();
  const filter = q.trim();
  const isLive = values.live !== "off" && !from;
  const start = parseStart(from, at);
  const all = Array.from({ length: partitions }, (_, i) => i);
  const numbers = partition === "" || !partitions ? all : [Number(partition)];
  const search = useSearch(name, numbers, filter, start, attempt);
  const arrivals = useLiveRecords(name, partition, filter, isLive && partitions > 0, attempt);
  const seen = new Set();
  const rows = [...arrivals.shown, ...search.matches].filter(each => !seen.has(idOf(each)) && seen.add(idOf(each)));
  const words = /^\/.*\/$|[=<>]/.test(filter) ? "" : filter;
  const scope = { name, numbers, partitions, partition, filter, onClose: close };
  return html`<section class="panel">
    <search class="row">
      <${SearchInput} mono value=${q} hint='Text, or value.status == "failed"' onInput=${text => setParams({ q: text })}
        label="Filter: text, or an expression over key, value and headers"/>
      <select aria-label="Partition" value=${partition} onChange=${e => setParams({ partition: e.target.value })}>
        <option value="">All partitions</option>
        ${all.map(i => html`<option value=${i}>Partition ${i}</option>`)}
      </select>
      <select aria-label="From" value=${from} onChange=${e => setParams({ from: e.target.value, at: "" })}>
        <option value="">Newest first</option>
        <option value="time">Back from a time</option>
        <option value="offset">Back from an offset</option>
      </select>
      ${
        from &&
        html`<input value=${at} size="18" aria-label=${from === "time" ? "Time, in the selected time zone" : "Offset"}
        placeholder=${from === "time" ? "2026-12-20 14:00" : "0"} onInput=${e => setParams({ at: e.target.value })}/>`
      }
    </search>
    <${LiveStatus} arrivals=${arrivals} isLive=${isLive} canBeLive=${!from} problem=${start.problem}>
      <span class="row push wide-only">
        <button onClick=${() => setDialog("export")}>Export…</button>
        <button onClick=${() => setDialog({})}>Produce…</button>
        <button disabled=${!!start.problem} onClick=${() => setDialog("resend")}>Re-send…</button>
        <button onClick=${() => setDialog("delete")}>Delete…</button>
      </span>
    </>
    <${SearchGaps} finder=${search.finder} onRetry=${reload}/>
    <${OpenTransactions} partitions=${search.finder?.blockedPartitions}/>
    <table class="records" ref=${arrivals.table}>
      <thead><tr>
        <th>Time</th><th class="n wide-only">Partition</th><th class="n wide-only">Offset</th><th class="wide-only">Key</th>
        <th class="fill">Value</th>
      </tr></thead>
      <tbody>${rows.map(
        match => html`<${RecordRow} key=${idOf(match)} topic=${name} match=${match} words=${words}
        isOpen=${open === idOf(match)} onSend=${setDialog}/>`,
      )}</tbody>
    </table>
    ${partitions > 0 && html`<${SearchStatus} search=${search} shown=${rows.length} filter=${filter}/>`}
    ${
      dialog === "export"
        ? html`<${Export} ...${scope}/>`
        : dialog === "resend"
          ? html`<${Resend} ...${scope} upTo=${start}/>`
          : dialog === "delete"
            ? html`<${DeleteRecords} ...${scope} onDeleted=${reload}/>`
            : dialog && html`<${Send} topic=${name} record=${dialog} partitions=${partitions} onClose=${close}/>`
    }
  </section>`;
}
