// The query of the Records tab: which records it selects, and in which order. The query is parsed from the URL once,
// and the list, the export and the re-send all receive that object, so that they cannot select different records.
import { html } from "./preact.js";
import { SearchInput, setParams } from "./components.js";
import { plural } from "./format.js";
import { parseOffset, parseTime } from "./parse.js";

// The filter modes by their field name in the API's RecordFilter. `option` is the equivalent command-line option.
export const MODES = new Map([
  ["words", { label: "Words", option: "--words", example: 'timeout "two words"' }],
  ["regex", { label: "Regular expression", option: "--regex", example: "A-77\\d+" }],
  ["expression", { label: "Expression", option: "--filter", example: 'value.status != "paid" && value.total > 100' }],
]);

const invalidParameter = (name, value, allowed) => ({ problem: `The URL has ${name}=${value}. Use ${allowed}.` });

function parseStart(from, at, isOldestFirst, nowMs) {
  if (from === "offset") {
    const { value: offset, problem } = parseOffset(at);
    if (problem) return { problem };
    return isOldestFirst ? { fromOffset: offset } : { beforeOffset: offset + 1n };
  }
  if (from === "time") {
    const { value: ms, problem } = parseTime(at, nowMs);
    if (problem) return { problem };
    return isOldestFirst ? { sinceMs: ms } : { untilMs: ms };
  }
  return from ? invalidParameter("from", from, "time or offset") : {};
}

// Returns the partition numbers that a URL parameter selects: all if it is empty, and none if it is invalid.
export const selectedPartitions = (partitionCount, text) =>
  [...Array(partitionCount).keys()].filter(i => text === "" || text === String(i));

// Returns the query that the URL parameters describe, or { problem } if one of them is invalid. A query has:
// - topic, partitions (their numbers) and isOldestFirst;
// - mode and filter, the filter's text, which is empty to select all records;
// - at most one bound: fromOffset (inclusive) or beforeOffset (exclusive) as a BigInt, or sinceMs or untilMs (both
//   inclusive). A relative time refers to `nowMs`.
export function parseQuery(topic, partitionCount, values, nowMs) {
  const { q = "", partition = "", from = "", at = "", order = "" } = values;
  const mode = values.mode || "words";
  if (!MODES.has(mode)) return invalidParameter("mode", mode, "words, regex or expression");
  if (order && order !== "oldest") return invalidParameter("order", order, "oldest, or omit it");
  const partitions = selectedPartitions(partitionCount, partition);
  if (partitionCount && !partitions.length)
    return invalidParameter("partition", partition, `a number from 0 to ${partitionCount - 1}`);
  const isOldestFirst = order === "oldest";
  const start = parseStart(from, at, isOldestFirst, nowMs);
  // Spaces are significant in a pattern, and count for the position of an error in an expression.
  const filter = mode === "regex" || q.trim() ? q : "";
  return start.problem ? start : { topic, partitions, mode, filter, isOldestFirst, ...start };
}

// Returns a text that is equal for equal queries.
export const queryKey = query =>
  JSON.stringify(query, (name, value) => (typeof value === "bigint" ? String(value) : value));

// Describes the records that a query selects, as a sentence.
export function QuerySummary({ query }) {
  const { partitions, mode, filter, fromOffset, beforeOffset, sinceMs, untilMs } = query;
  const range = [
    partitions.length === 1 ? `Partition ${partitions[0]}` : `All ${plural(partitions.length, "partition")}`,
    fromOffset !== undefined && `from offset ${fromOffset}`,
    beforeOffset !== undefined && `up to offset ${beforeOffset - 1n}`,
    sinceMs !== undefined && `timestamps from ${new Date(sinceMs).toISOString()}`,
    untilMs !== undefined && `timestamps up to ${new Date(untilMs).toISOString()}`,
  ];
  const condition = filter
    ? html`matching the ${MODES.get(mode).label.toLowerCase()} <code>${filter}</code>`
    : "without a filter";
  return html`<p>${range.filter(Boolean).join(", ")}, ${condition}.</p>`;
}

// The mode is never inferred from the text. If words look like an expression or a pattern, this offers that mode.
export function ModeHint({ query: { mode, filter } }) {
  if (mode !== "words") return "";
  const pattern = /^\/(.+)\/$/.exec(filter)?.[1];
  if (!pattern && !/\b(value|key|headers?)\b.*[=<>(]/.test(filter)) return "";
  const change = () => setParams(pattern ? { mode: "regex", q: pattern } : { mode: "expression" });
  return html`<p class="note">This text is searched as words.${" "}
    <button class="link" onClick=${change}>Use it as ${pattern ? "a regular expression" : "an expression"}</button></p>`;
}

// The inputs that edit the query in the URL. `children` are added to the second row.
export function QueryForm({ values, partitionCount, children }) {
  const { q = "", partition = "", from = "", at = "", order = "" } = values;
  const mode = values.mode || "words";
  const set = name => e => setParams({ [name]: e.target.value });
  const direction = order ? "Forward" : "Back";
  return html`<search>
    <div class="row">
      <select aria-label="Filter mode" value=${mode} onChange=${set("mode")}>
        ${[...MODES].map(([name, { label }]) => html`<option value=${name}>${label}</option>`)}
      </select>
      <${SearchInput} mono label="Filter" value=${q} hint=${MODES.get(mode)?.example}
        onInput=${text => setParams({ q: text })}/>
      <select aria-label="Partition" value=${partition} onChange=${set("partition")}>
        <option value="">All partitions</option>
        ${Array.from({ length: partitionCount }, (_, i) => html`<option value=${i}>Partition ${i}</option>`)}
      </select>
    </div>
    <div class="row">
      <select aria-label="Order" value=${order} onChange=${set("order")}>
        <option value="">Newest first</option>
        <option value="oldest">Oldest first</option>
      </select>
      <select aria-label="From" value=${from} onChange=${e => setParams({ from: e.target.value, at: "" })}>
        <option value="">${direction} from the ${order ? "start" : "end"}</option>
        <option value="time">${direction} from a time</option>
        <option value="offset">${direction} from an offset</option>
      </select>
      ${
        from &&
        html`<input value=${at} size="18" aria-label=${from === "time" ? "Time, in the selected time zone" : "Offset"}
        placeholder=${from === "time" ? "2026-12-20 14:00" : "0"} onInput=${set("at")}/>`
      }
      ${children}
    </div>
  </search>`;
}
