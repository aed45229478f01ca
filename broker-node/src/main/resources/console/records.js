// The records tab of a topic: live records at the top, search results below, and the progress of the search.
import { html, useEffect, useMemo, useRef, useState } from "./preact.js";
import { isDenied, useLive, watch } from "./api.js";
import { lazy, setParams, Time, useTimeOfInput } from "./components.js";
import { chosenDecoders, DecoderChoice } from "./decoders.js";
import { useDeadLetters } from "./letters.js";
import { Unavailable } from "./offsets.js";
import { ModeHint, parseQuery, QueryForm, queryKey } from "./query.js";
import { idOf, RecordRow } from "./record.js";
import { mergeMatches, RecordSearch, toMatch, UNDECODED_NOTE } from "./search.js";
import { OpenTransactions } from "./transactions.js";
import { addCounts, hasUnsearched, Unevaluated } from "./unevaluated.js";
import { count, exactTime, size, timeOrDate } from "./format.js";
import { ActionButton } from "./permissions.js";

const DeleteRecords = lazy(() => import("./purge.js"), "DeleteRecords");
const Export = lazy(() => import("./export.js"), "Export");
const Resend = lazy(() => import("./resend.js"), "Resend");
const ResendDeadLetters = lazy(() => import("./deadletters.js"), "ResendDeadLetters");
const Send = lazy(() => import("./send.js"), "Send");

const PAGE_SIZE = 50;
const MAX_LIVE_RECORDS = 200;
const TYPING_PAUSE_MS = 400;

// Longer than the interval between two events of the stream.
const BURST_END_MS = 1500;

// Searches for one page of matches, and starts over when an argument changes. `more` resumes a stopped search, or
// adds a page. `endAt` repeats the search so that it ends at the given offsets.
function useSearch(query, attempt) {
  const [, redraw] = useState();
  const search = useMemo(
    () => (query.partitions?.length ? { finder: new RecordSearch(query), limit: PAGE_SIZE, isBusy: true } : {}),
    [queryKey(query), attempt],
  );
  const run = async () => {
    const runId = (search.runId = {});
    search.isBusy = true;
    await search.finder.search(search.limit, () => redraw({}));
    if (search.runId === runId) Object.assign(search, { isBusy: false, previousMatches: undefined });
    redraw({});
  };
  useEffect(() => {
    const timer = setTimeout(() => search.isBusy && run(), query.filter ? TYPING_PAUSE_MS : 0);
    return () => {
      clearTimeout(timer);
      search.finder?.stop();
    };
  }, [search]);
  const { finder, limit, isBusy } = search;
  const matches = finder?.matches(limit) ?? [];
  return {
    finder,
    isBusy,
    // A repeated search does not empty the list while it runs.
    matches: search.previousMatches?.length > matches.length ? search.previousMatches : matches,
    endAt: endOffsets => {
      finder.stop();
      Object.assign(search, { finder: new RecordSearch(query, { endOffsets }), previousMatches: matches });
      run();
    },
    more: () => {
      if (finder.settled.length >= limit) search.limit += PAGE_SIZE;
      run();
    },
    stop: () => {
      finder?.stop();
      search.isBusy = false;
      redraw({});
    },
  };
}

const NO_ARRIVALS = { shown: [], waiting: [], dropped: 0, skipped: 0, filterCounts: {} };
const overflow = (newer, older) => Math.max(0, newer.length + older.length - MAX_LIVE_RECORDS);
const withWaitingShown = state => ({
  ...state,
  shown: [...state.waiting, ...state.shown].slice(0, MAX_LIVE_RECORDS),
  waiting: [],
  dropped: state.dropped + overflow(state.waiting, state.shown),
});

// Collects the records that arrive while the page is open. They are held back while the user has scrolled down or the
// focus is in the table. The result's `startOffsets` are the offsets, by partition number, at which the stream began.
// An event has only the first records of a burst, so `reload` is called to list the newest ones when the burst ends.
function useLiveRecords(query, partition, isLive, attempt, reload) {
  const { topic, mode, filter } = query;
  const [state, setState] = useState(NO_ARRIVALS);
  const table = useRef();
  const burstTimer = useRef();
  const isReading = () => scrollY > 60 || table.current?.contains(document.activeElement);
  const settle = () => setState(previous => (previous.waiting.length ? withWaitingShown(previous) : previous));
  useEffect(() => setState(NO_ARRIVALS), [queryKey(query), attempt]);
  useEffect(() => {
    // Switching the live view off keeps its records in the list.
    if (isLive) setState(NO_ARRIVALS);
    else settle();
    watch(isLive ? { topic, partition, mode, filter } : {});
    return () => {
      clearTimeout(burstTimer.current);
      watch();
    };
  }, [queryKey(query), isLive, attempt]);
  useLive((name, data) => {
    if (name === "positions") {
      // After a reconnection, the stream resumes where it stopped.
      setState(previous => ({ startOffsets: data, ...previous, error: undefined }));
    } else if (name === "waiting") {
      setState(previous => ({ ...previous, error: "Too many windows are live. Close one to see new records here" }));
    } else if (name === "refused") {
      setState(previous => ({ ...previous, error: isDenied(data) ? "Not permitted" : data.message }));
    } else if (name === "records") {
      const newestFirst = ({ partition, found }) =>
        (found.records || []).map(each => toMatch(partition, each)).reverse();
      const arrived = mergeMatches(data.partitions.map(newestFirst));
      const mustWait = isReading();
      if (data.more > 0) {
        clearTimeout(burstTimer.current);
        burstTimer.current = setTimeout(() => isReading() || reload(), BURST_END_MS);
      }
      setState(previous => {
        const waiting = [...arrived, ...previous.waiting].slice(0, MAX_LIVE_RECORDS);
        const next = {
          ...previous,
          waiting,
          dropped: previous.dropped + data.more + overflow(arrived, previous.waiting),
          skipped: previous.skipped + data.skipped,
          isUndecoded: previous.isUndecoded || data.undecoded,
          filterCounts: addCounts(previous.filterCounts, data.filterCounts),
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

// The search must end exactly where the live stream begins, or records would be missed or counted twice. The two start
// independently, so that the list does not depend on a stream. If their offsets differ, the search is repeated once.
function useCommonBoundary(search, startOffsets) {
  const applied = useRef();
  useEffect(() => {
    if (!startOffsets || applied.current === startOffsets) return;
    if (!search.finder || search.finder.endsAt(startOffsets)) return;
    applied.current = startOffsets;
    search.endAt(startOffsets);
  });
}

function LiveStatus({ arrivals, isLive, canBeLive, onReload, children }) {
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
      title=${canBeLive ? "" : "The live view needs a valid query that lists the newest records first."}
      onClick=${() => setParams({ live: isLive ? "off" : "" })}>Live</button>
    <span role="status">${error || status}${dropped ? `, ${count(dropped)} more not shown` : ""}
      ${skipped ? `, ${count(skipped)} not searched because the filter is too slow` : ""}</span>
    ${(dropped + skipped > 0 || !isLive) && html`<button class="link" onClick=${onReload}>Reload</button>`}
    ${children}
  </p>`;
}

// A failure that concerns the whole search rather than one partition.
const rejection = failures => failures.find(each => each.error.reason === "INVALID_REQUEST" || isDenied(each.error));

// Shows the progress of the search. It reports a total, or `emptyText`, only if every record has been searched and
// every match is listed.
function SearchStatus({ search, shown, hasGaps, emptyText }) {
  const { finder, isBusy } = search;
  const { query, failures, isEnded, reachedMs, searchedBytes } = finder;
  const isComplete = isEnded && !failures.length && !hasGaps;
  if (isComplete && !shown) return html`<p class="empty">${emptyText}</p>`;
  const depth =
    reachedMs === undefined
      ? ""
      : html` Searched ${query.isOldestFirst ? "forward" : "back"} to${" "}
        <b><${Time} ms=${reachedMs} as=${ms => timeOrDate(ms, exactTime)}/></b>, ${size(searchedBytes)}`;
  return html`
    <p class="note row">
      <span>${isComplete ? `${count(shown)} total` : html`${count(shown)} found${isEnded ? "" : " so far"}.${depth}`}
      </span>
      ${
        isBusy
          ? html`<button class="push" onClick=${search.stop}>Stop</button>`
          : !isEnded &&
            html`<button class="push" onClick=${search.more}>Load ${query.isOldestFirst ? "newer" : "older"}</button>`
      }
    </p>`;
}

// Returns why no records can be deleted from a topic with these configs, or undefined.
function deletionProblem(configs = []) {
  const policy = configs.find(each => each.name === "cleanup.policy")?.value ?? "delete";
  if (policy.includes("delete")) return undefined;
  return "Records cannot be deleted while the topic's cleanup.policy is compact. To delete a key, produce a tombstone.";
}

// `topic` is the API's TopicDescription, or undefined while it is loading.
export function Records({ name, topic, values }) {
  const partitions = topic?.partitions.length ?? 0;
  const { partition = "", from = "", at = "", open = "" } = values;
  const [dialog, setDialog] = useState();
  const [attempt, setAttempt] = useState(0);
  const reload = () => setAttempt(n => n + 1);
  const close = () => setDialog();
  const query = parseQuery(name, partitions, values, useTimeOfInput(at));
  const decoders = chosenDecoders(values);
  const search = useSearch(query, attempt);
  const { finder } = search;
  const rejected = finder && rejection(finder.failures)?.error;
  const problem = query.problem ?? rejected?.message;
  const isValid = !!finder && !problem;
  const canBeLive = !from && !query.isOldestFirst && !query.problem && (!rejected || isDenied(rejected));
  const isLive = canBeLive && values.live !== "off";
  const arrivals = useLiveRecords(query, partition, isLive && partitions > 0, attempt, reload);
  useCommonBoundary(search, arrivals.startOffsets);
  const filterCounts = addCounts(finder?.filterCounts, arrivals.filterCounts);
  const seen = new Set();
  const rows = [...arrivals.shown, ...search.matches].filter(each => !seen.has(idOf(each)) && seen.add(idOf(each)));
  const letters = useDeadLetters({ name, id: topic?.id }, rows);
  const loading = !topic && "The topic is still loading.";
  const queryProblem = problem || loading;
  // Until there are rows, it is unknown whether they are dead letters, which only their group may re-send.
  const resendProblem = queryProblem || (search.isBusy && !rows.length && "The search has not found a record yet.");
  const closeLetters = () => {
    close();
    letters.refresh();
  };
  const words = query.mode === "words" ? query.filter : "";
  const isLinkToRecord = from === "offset" && open === `${partition}:${at}` && !query.filter;
  const isSearched = isValid && !finder.failures.length && (rows.length > 0 || finder.isEnded);
  return html`<section class="panel">
    <${QueryForm} values=${values} partitionCount=${partitions}><${DecoderChoice} decoders=${decoders}/></>
    <${LiveStatus} arrivals=${arrivals} isLive=${isLive} canBeLive=${canBeLive} onReload=${reload}>
      <span class="row push">
        <${ActionButton} action="READ_RECORDS" problem=${queryProblem} onClick=${() => setDialog("export")}>Export…</>
        <${ActionButton} action="PRODUCE_RECORDS" onClick=${() => setDialog({})}>Produce…</>
        <${ActionButton} action="RESEND_RECORDS" problem=${resendProblem}
          onClick=${() => setDialog(letters.groups.length ? "letters" : "resend")}>Re-send…</>
        <${ActionButton} action="DELETE_RECORDS" problem=${loading || deletionProblem(topic.configs)}
          onClick=${() => setDialog("delete")}>Delete…</>
      </span>
    </>
    <${ModeHint} query=${query}/>
    ${
      problem
        ? html`<p class="note" data-status="broken" role="alert">${problem}</p>`
        : html`<${Unavailable} class="note" failures=${finder?.failures} effect="missing from this list">
        <button class="link" onClick=${reload}>Retry</button></>`
    }
    <${Unevaluated} class="note" counts=${filterCounts}/>
    ${
      (finder?.isUndecoded || arrivals.isUndecoded) &&
      html`<p class="note" data-status="unknown">${UNDECODED_NOTE}${" "}
        <button class="link" onClick=${reload}>Retry</button></p>`
    }
    ${
      isLinkToRecord &&
      isSearched &&
      !seen.has(open) &&
      html`<p class="note">Offset ${at} has no readable record. It may be unwritten, deleted, uncommitted or a
      ${" "}transaction marker.</p>`
    }
    <${OpenTransactions} partitions=${search.finder?.blockedPartitions}/>
    <table class="records" ref=${arrivals.table}>
      <thead><tr>
        <th>Time</th><th class="n wide-only">Partition</th><th class="n wide-only">Offset</th><th class="wide-only">Key</th>
        <th class="fill">Value</th>
      </tr></thead>
      <tbody key=${attempt}>${rows.map(
        match => html`<${RecordRow} key=${idOf(match)} topic=${name} match=${match} words=${words}
        decoders=${decoders} letter=${letters.letterOf(match)} isOpen=${open === idOf(match)} onSend=${setDialog}/>`,
      )}</tbody>
    </table>
    ${
      isValid &&
      html`<${SearchStatus} search=${search} shown=${rows.length}
      hasGaps=${hasUnsearched(filterCounts) || arrivals.dropped + arrivals.skipped + arrivals.waiting.length > 0}
      emptyText=${query.filter ? "No records match." : from ? "No records in this range." : "No records yet."}/>`
    }
    ${dialog === "export" && finder && html`<${Export} query=${query} decoders=${decoders} onClose=${close}/>`}
    ${dialog === "resend" && finder && html`<${Resend} query=${query} topicId=${topic.id} onClose=${close}/>`}
    ${
      dialog === "letters" &&
      html`<${ResendDeadLetters} groups=${letters.groups} onClose=${closeLetters}>
        <p>The filter and the range of the list do not apply.</p></>`
    }
    ${
      dialog === "delete" &&
      html`<${DeleteRecords} topic=${topic} partition=${partition} filter=${values.q}
      onDeleted=${reload} onClose=${close}/>`
    }
    ${
      typeof dialog === "object" &&
      html`<${Send} topic=${name} record=${dialog} partitions=${partitions} onClose=${close}/>`
    }
  </section>`;
}
