// The records of a topic: new ones on top, older ones below, and how far the search has got.
import { html, useEffect, useRef, useState } from "./preact.js";
import { useLive, watch } from "./api.js";
import { Search, show, Time } from "./parts.js";
import { listOffsets, Unavailable } from "./offsets.js";
import { idOf, RecordRow } from "./record.js";
import { Finder, toMatch } from "./search.js";
import { Export } from "./export.js";
import { DeleteRecords } from "./purge.js";
import { Resend } from "./resend.js";
import { Send } from "./send.js";
import { count, exact, several, size, TIME_FORMS, toMs, when } from "./words.js";

const PAGE = 50;
const KEPT_MAX = 200;
const TYPING_PAUSE_MS = 400;

// Where the list begins: { offset } or { timeMs }, both inclusive; {} for the newest record; or { problem }.
function parseStart(from, at) {
  if (from === "offset") return /^\d{1,18}$/.test(at) ? { offset: BigInt(at) } : { problem: "An offset is a number." };
  if (from === "time") return toMs(at) === undefined ? { problem: TIME_FORMS } : { timeMs: toMs(at) };
  return {};
}

async function createFinder(topic, partitions, filter, { offset, timeMs }, signal) {
  const { rows, failures } =
    timeMs !== undefined
      ? await listOffsets(topic, partitions, { timestampMs: String(timeMs + 1) }, signal)
      : { rows: offset === undefined ? [] : partitions.map(partition => ({ partition, offset: offset + 1n })) };
  const before = Object.fromEntries(rows.map(row => [row.partition, String(row.offset)]));
  return new Finder({ topic, partitions, filter, before, failures });
}

// Searches for one page of matches, and starts over when an argument changes. `more` resumes a stopped search, or
// adds a page.
function useSearch(topic, numbers, filter, start, attempt) {
  const [, redraw] = useState();
  const current = useRef({ limit: PAGE, isBusy: true });
  const run = async search => {
    const turn = (search.turn = {});
    search.isBusy = true;
    await search.finder.search(search.limit, () => redraw({}));
    if (search.turn === turn) search.isBusy = false;
    redraw({});
  };
  useEffect(() => {
    if (!numbers.length) return;
    const search = (current.current = { limit: PAGE, isBusy: true });
    const control = new AbortController();
    const begin = finder => {
      search.finder = finder;
      if (search.isBusy && !control.signal.aborted) run(search);
    };
    const create = () => createFinder(topic, numbers, filter, start, control.signal).then(begin, () => {});
    const timer = setTimeout(create, filter ? TYPING_PAUSE_MS : 0);
    redraw({});
    return () => {
      clearTimeout(timer);
      control.abort();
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
      if (finder.settled.length >= limit) search.limit += PAGE;
      run(search);
    },
    stop: () => {
      finder?.stop();
      search.isBusy = false;
      redraw({});
    },
  };
}

const NO_ARRIVALS = { shown: [], waiting: [], passed: 0, skipped: 0 };
const withWaitingShown = state => ({
  ...state,
  shown: [...state.waiting, ...state.shown].slice(0, KEPT_MAX),
  waiting: [],
});

// Records that arrive while the page is open. They wait while the user has scrolled down or is inside the table.
function useArrivals(topic, partition, filter, isLive, attempt) {
  const [state, setState] = useState(NO_ARRIVALS);
  const table = useRef();
  const isReading = () => scrollY > 60 || table.current?.contains(document.activeElement);
  const settle = () => setState(now => (now.waiting.length ? withWaitingShown(now) : now));
  useEffect(() => {
    setState(NO_ARRIVALS);
    watch(isLive ? { topic, partition, filter } : {});
    return () => watch();
  }, [topic, partition, filter, isLive, attempt]);
  useLive((name, data) => {
    if (name === "waits") {
      setState(now => ({ ...now, error: "Other windows are live already: close one to see new ones here" }));
    } else if (name === "refused") {
      setState(now => ({ ...now, error: data.message }));
    } else if (name === "records") {
      const arrived = data.partitions
        .flatMap(each => (each.found.records || []).map(found => toMatch(each.partition, found)))
        .reverse()
        .sort((a, b) => Number(b.record.timestampMs) - Number(a.record.timestampMs));
      const mustWait = isReading();
      setState(now => {
        const waiting = [...arrived, ...now.waiting].slice(0, KEPT_MAX);
        const next = { ...now, waiting, passed: now.passed + data.more, skipped: now.skipped + data.skipped };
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
  const { error, waiting, passed, skipped, settle } = arrivals;
  const showWaiting = () => {
    settle();
    scrollTo(0, 0);
  };
  const status = !isLive
    ? "Off: the list stays as it is"
    : !waiting.length
      ? "New ones appear here"
      : html`<button class="link" onClick=${showWaiting}>${waiting.length} new</button>. They wait until you are
      ${" "}back on top.`;
  return html`<p class="edge row">
    <button data-live aria-pressed=${String(isLive)} disabled=${!canBeLive}
      onClick=${() => show({ live: isLive ? "off" : "" })}>Live</button>
    <span role="status">${error || problem || status}${passed ? `, ${count(passed)} more went by` : ""}
      ${skipped ? `, ${count(skipped)} not searched because the filter is too slow` : ""}</span>
    ${children}
  </p>`;
}

const invalidRequest = failures => failures.find(each => each.error.reason === "INVALID_REQUEST");

// What the search could not look at.
function SearchGaps({ finder, onRetry }) {
  const { failures = [], skippedRecords } = finder ?? {};
  const invalid = invalidRequest(failures);
  if (invalid) return html`<p class="edge" data-s="broken" role="alert">${invalid.error.message}</p>`;
  return html`
    <${Unavailable} class="edge" failures=${failures} effect="missing from this list">
      <button class="link" onClick=${onRetry}>Retry</button></>
    ${
      skippedRecords > 0 &&
      html`<p class="edge" data-s="degraded">Too large for this filter and not searched:
      ${" "}${several(skippedRecords, "record")}. Use a simpler filter.</p>`
    }`;
}

// What the search has covered. It says that nothing matches only when every record has been searched.
function SearchStatus({ search, shown, filter }) {
  const { finder, isBusy } = search;
  const { failures = [], skippedRecords, isEnded, backToMs, searchedBytes } = finder ?? {};
  if (invalidRequest(failures)) return "";
  const isComplete = isEnded && !failures.length && !skippedRecords;
  if (isComplete && !shown) return html`<p class="empty">${filter ? "Nothing matches." : "No records yet."}</p>`;
  const depth =
    backToMs === undefined
      ? ""
      : html` Searched back to <b><${Time} ms=${backToMs} as=${ms => when(ms, exact)}/></b>, ${size(searchedBytes)}`;
  return html`
    <p class="edge row">
      <span>${isComplete ? `${count(shown)} in all` : html`${count(shown)} found${isEnded ? "" : " so far"}.${depth}`}
      </span>
      ${
        isBusy
          ? html`<button class="push" onClick=${search.stop}>Stop</button>`
          : finder && !isEnded && html`<button class="push" onClick=${search.more}>Earlier</button>`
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
  const arrivals = useArrivals(name, partition, filter, isLive && partitions > 0, attempt);
  const seen = new Set();
  const rows = [...arrivals.shown, ...search.matches].filter(each => !seen.has(idOf(each)) && seen.add(idOf(each)));
  const words = /^\/.*\/$|[=<>]/.test(filter) ? "" : filter;
  const scope = { name, numbers, partitions, partition, filter, onClose: close };
  return html`<section class="panel">
    <search class="row">
      <${Search} mono value=${q} hint='Text, or value.status == "refused"' onInput=${text => show({ q: text })}
        label="Filter: text, or an expression over key, value and headers"/>
      <select aria-label="Partition" value=${partition} onChange=${e => show({ partition: e.target.value })}>
        <option value="">All partitions</option>
        ${all.map(i => html`<option value=${i}>Partition ${i}</option>`)}
      </select>
      <select aria-label="From" value=${from} onChange=${e => show({ from: e.target.value, at: "" })}>
        <option value="">Newest first</option>
        <option value="time">Back from a time</option>
        <option value="offset">Back from an offset</option>
      </select>
      ${
        from &&
        html`<input value=${at} size="18" aria-label=${from === "time" ? "Time, as on this page" : "Offset"}
        placeholder=${from === "time" ? "2026-12-20 14:00" : "0"} onInput=${e => show({ at: e.target.value })}/>`
      }
    </search>
    <${LiveStatus} arrivals=${arrivals} isLive=${isLive} canBeLive=${!from} problem=${start.problem}>
      <span class="row push opt">
        <button onClick=${() => setDialog("export")}>Export…</button>
        <button onClick=${() => setDialog({})}>Write…</button>
        <button disabled=${!!start.problem} onClick=${() => setDialog("resend")}>Re-send…</button>
        <button onClick=${() => setDialog("delete")}>Delete…</button>
      </span>
    </>
    <${SearchGaps} finder=${search.finder} onRetry=${reload}/>
    <table class="records" ref=${arrivals.table}>
      <thead><tr>
        <th>Time</th><th class="n opt">Partition</th><th class="n opt">Offset</th><th class="opt">Key</th>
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
