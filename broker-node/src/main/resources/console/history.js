// The history page: metadata changes, with their authors.
import { html, useEffect, useState } from "./preact.js";
import { isDenied, poll, useLive } from "./api.js";
import { DeniedPage, FilterButtons, SearchInput, setParams, Time, ErrorBanner } from "./components.js";
import { count, day, parseTime, second, timeProblem } from "./format.js";

const PAGE_SIZE = 50;

// Consecutive changes of the same kind are merged into one line, with a partition count. The pattern must match the
// texts of PartitionChangeSummary.java.
const PARTITION_CHANGE = /^(.+ (?:now leads?|joined the ISR of|left the ISR of)) (\S+-\d+)$/;
export function mergePartitionChanges(changes) {
  const lines = [];
  for (const each of changes) {
    const match = !each.author && PARTITION_CHANGE.exec(each.text),
      last = lines.at(-1),
      key = match && match[1];
    if (key && last?.key === key) {
      last.partitions.push(match[2]);
      last.text = `${match[1]} ${last.partitions.length} partitions`;
      last.detail = last.partitions.join(", ");
    } else lines.push({ ...each, key, partitions: match ? [match[2]] : [] });
  }
  return lines;
}

// The text of a change, with its topic name in bold.
function ChangeText({ change }) {
  const name = (change.topics || []).find(each => change.text.includes(each)),
    index = name ? change.text.indexOf(name) : -1;
  return index < 0
    ? change.text
    : html`${change.text.slice(0, index)}<b>${name}</b>${change.text.slice(index + name.length)}`;
}

function useChanges({ text, userInitiatedOnly, untilMs }) {
  const [state, setState] = useState({}),
    key = JSON.stringify([text, userInitiatedOnly, untilMs]);
  const fetchPage = async (beforeOffset, signal) =>
    poll(
      "ClusterStatusService/ListChanges",
      { text, userInitiatedOnly, untilMs, beforeOffset, max: PAGE_SIZE },
      signal,
    );
  const load = signal =>
    fetchPage(undefined, signal).then(
      data => setState({ all: data.changes || [], isEnded: (data.changes || []).length < PAGE_SIZE }),
      error => error.name === "AbortError" || setState(previous => ({ ...previous, error })),
    );
  useEffect(() => {
    const controller = new AbortController(),
      timer = setTimeout(() => load(controller.signal), state.all ? 250 : 0);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [key]);
  // Do not reload while the user has scrolled down or loaded older entries.
  useLive(name => {
    if (name === "change" && !isDenied(state.error) && scrollY < 60 && (state.all || []).length <= PAGE_SIZE) load();
  });
  const loadOlder = () =>
    fetchPage(state.all.at(-1).metadataOffset).then(
      data =>
        setState(previous => ({
          all: [...previous.all, ...(data.changes || [])],
          isEnded: (data.changes || []).length < PAGE_SIZE,
        })),
      error => setState(previous => ({ ...previous, error })),
    );
  return { ...state, loadOlder };
}

function Entry({ change, isOpen, onOpen }) {
  const author = change.author;
  return html`<li class=${author ? "" : "auto"}><${Time} ms=${change.timeMs} as=${second}/><div>
    <p><button class="link" aria-expanded=${String(isOpen)} onClick=${onOpen}><${ChangeText} change=${change}/></button></p>
    ${
      isOpen
        ? html`<dl>${author ? html`<dt>Author</dt><dd>${author.principal}${author.host ? `, from ${author.host}` : ""}${author.protocol ? `, via ${author.protocol}` : ""}</dd>` : html`<dt>Author</dt><dd>the cluster (automatic)</dd>`}
      ${change.detail ? html`<dt>${change.partitions.length ? "Partitions" : "Details"}</dt><dd>${change.detail}</dd>` : ""}<dt>Previous metadata</dt><dd><code>weir cluster metadata --at ${String(BigInt(change.metadataOffset) - 1n)}</code></dd></dl>`
        : ""
    }
  </div><small class="wide-only">${count(change.metadataOffset)}</small></li>`;
}

export function History({ values }) {
  const { q = "", who = "", until = "", open } = values,
    problem = until && timeProblem(until),
    end = until && parseTime(until),
    untilMs =
      end === undefined || end === ""
        ? undefined
        : String(end + (/^\d{4}-\d\d?-\d\d?$/.test(until.trim()) ? 86399999 : 0));
  const changes = useChanges({
    text: q.trim(),
    userInitiatedOnly: who === "people",
    untilMs,
  });
  const { all, isEnded, error, loadOlder } = problem ? {} : changes;
  if (isDenied(error)) return html`<${DeniedPage} title="History" error=${error}/>`;
  let previousDate;
  return html`
    <div class="page-header"><div><h1>History</h1><p>Changes to topics, leaders, nodes, configs, users, ACLs and quotas, with their authors and previous values</p></div></div>
    <${ErrorBanner} error=${error}/>
    <section class="panel"><search class="row"><${SearchInput} value=${q} hint="Topic, node or user" label="Filter by topic, node or user" onInput=${text => setParams({ q: text })}/>
      <${FilterButtons} selected=${who} onChoose=${next => setParams({ who: next })} options=${[
        ["", "All"],
        ["people", "User-initiated"],
      ]}/>
      <input value=${until} size="16" aria-label="Until a date or time" placeholder="until 2026-12-20" onInput=${e => setParams({ until: e.target.value })}/></search>
      ${problem && html`<p class="note" data-status="degraded" role="alert">${problem}</p>`}
      <ol class="timeline">${mergePartitionChanges(all || []).map(each => {
        const date = day(each.timeMs),
          isNew = date !== previousDate;
        previousDate = date;
        return html`${isNew ? html`<li key=${date} class="note"><b>${date}</b></li>` : ""}<${Entry} key=${each.metadataOffset} change=${each} isOpen=${open === each.metadataOffset} onOpen=${() => setParams({ open: open === each.metadataOffset ? "" : each.metadataOffset })}/>`;
      })}</ol>
      ${all && !all.length ? html`<p class="empty">No changes match.</p>` : ""}
      <footer class="row note"><span>${all ? `${all.length} shown` : ""}</span> ${isEnded || !all ? "" : html`<button class="push" onClick=${loadOlder}>Load older</button>`}</footer>
    </section>`;
}
