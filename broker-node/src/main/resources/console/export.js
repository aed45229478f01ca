// The dialog that exports the records that the Records tab selects, as a JSON or CSV file.
import { html, useState } from "./preact.js";
import { download } from "./components.js";
import { fromBase64, textOf, toBytes } from "./bytes.js";
import { DECODERS } from "./decoders.js";
import { Dialog } from "./dialog.js";
import { Unavailable } from "./offsets.js";
import { parseCount } from "./parse.js";
import { QuerySummary } from "./query.js";
import { isTruncated, readWholeRecord, RecordSearch, UNDECODED_NOTE } from "./search.js";
import { describeCounts } from "./unevaluated.js";
import { count, plural } from "./format.js";

const MAX_VALUE_BYTES = 1 << 20,
  MAX_FILE_BYTES = 64 << 20,
  MAX_RECORDS = 1000000,
  BATCH_SIZE = 200;

// Decodes a key or value to text, or keeps it as Base64 if it is binary or does not have the decoder's format.
// `decoded` is the node's result for a field that has a schema.
function read(base64, decoderName, decoded) {
  if (base64 === undefined) return undefined;
  const decode = DECODERS.get(decoderName)?.decode ?? (bytes => decoded?.json ?? textOf(bytes));
  return decode(fromBase64(base64)) ?? { base64 };
}
const decodeFields = ({ record }, { keyAs, valueAs, headersAs }) => ({
  key: read(record.key, keyAs, record.decodedKey),
  value: read(record.value, valueAs, record.decodedValue),
  headers: (record.headers || []).map(each => [each.key || "", read(each.value, headersAs)]),
});
// Lines are assembled as strings, so that 64-bit numbers keep their precision.
const json = field => JSON.stringify(field ?? null);
function toJson(each, decoders) {
  const { key, value, headers } = decodeFields(each, decoders);
  const { offset, timestampMs } = each.record;
  const position = `"partition":${each.partition},"offset":${offset},"timestamp":${timestampMs}`;
  return `{${position},"key":${json(key)},"value":${json(value)},"headers":${json(headers)}}`;
}
// Quotes a CSV cell, and escapes text that a spreadsheet would run as a formula.
const cell = text => {
  const safe = /^[=+\-@\t\r]/.test(text) ? "'" + text : text;
  return /[",\n\r]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
};
const text = field => (field?.base64 !== undefined ? "base64:" + field.base64 : (field ?? ""));
function toCsv(each, decoders) {
  const { key, value, headers } = decodeFields(each, decoders);
  return [
    String(each.partition),
    each.record.offset,
    each.record.timestampMs,
    cell(text(key)),
    cell(text(value)),
    cell(headers.map(([name, field]) => `${name}=${text(field)}`).join("; ")),
  ].join(",");
}

// Converts the first `limit` matches to lines. After `signal` is aborted, it returns those found until then.
async function collect(finder, limit, toLine, signal, onProgress) {
  signal.addEventListener("abort", () => finder.stop());
  const result = { lines: [], bytes: 0, truncated: 0 };
  const remaining = () => limit - result.lines.length;
  const append = async matches => {
    for (const match of matches) {
      if (result.bytes >= MAX_FILE_BYTES) break;
      if (isTruncated(match)) match.record = await readWholeRecord(finder.query.topic, match).catch(() => match.record);
      if (isTruncated(match)) result.truncated++;
      result.isUndecoded ||= finder.isUndecoded || match.record.isUndecoded;
      result.lines.push(toLine(match));
      result.bytes += toBytes(result.lines.at(-1)).length;
    }
  };
  do {
    const batchSize = Math.min(BATCH_SIZE, remaining());
    await finder.search(batchSize, () => onProgress(result.lines.length + finder.matches(batchSize).length));
    await append(finder.settled.splice(0));
  } while (!signal.aborted && remaining() && result.bytes < MAX_FILE_BYTES && !finder.isEnded);
  const isStopped = signal.aborted;
  if (isStopped) await append(finder.matches(remaining()));
  return { ...result, isStopped, isAtLimit: !remaining() && !finder.isEnded };
}

// Returns the reasons why the file is incomplete, as sentences.
const gaps = ({ isStopped, isAtLimit, bytes, truncated, isUndecoded }, { filterCounts }) =>
  [
    isStopped && "The search was stopped, so there may be more matches.",
    isAtLimit && "The export stopped at the maximum number of records. Raise it to export any further matches.",
    bytes >= MAX_FILE_BYTES && "The file reached the limit of 64 MB.",
    truncated && `Keys and values are truncated to 1 MiB in ${plural(truncated, "record")} that could not be read.`,
    isUndecoded && UNDECODED_NOTE,
    ...describeCounts(filterCounts),
  ].filter(Boolean);

export function Export({ query, decoders, onClose }) {
  const name = query.topic;
  const [kind, setKind] = useState("json");
  const [maxRecords, setMaxRecords] = useState("1,000");
  const limit = parseCount(maxRecords, MAX_RECORDS);
  const run = async ({ signal, report }) => {
    const finder = new RecordSearch(query, { valueBytes: MAX_VALUE_BYTES, perCall: BATCH_SIZE });
    const toLine = match => (kind === "json" ? toJson : toCsv)(match, decoders);
    const result = await collect(finder, limit.value, toLine, signal, found => report(`${count(found)} found`));
    const { lines } = result;
    const { failures } = finder;
    if (!lines.length && failures.length === query.partitions.length) throw failures[0].error;
    download(
      `${name}.${kind}`,
      kind === "json"
        ? `[\n${lines.join(",\n")}\n]\n`
        : ["partition,offset,timestamp,key,value,headers", ...lines].join("\r\n") + "\r\n",
    );
    const notes = gaps(result, finder);
    const saved = `Saved ${plural(lines.length, "record")}.`;
    if (!notes.length && !failures.length) return { notice: saved };
    return {
      note: html`<p role="status">${saved} ${notes.join(" ")}</p>
        <${Unavailable} failures=${failures} effect="incomplete in the file"/>`,
    };
  };
  return html`<${Dialog} title=${`Export ${name}`} action="Download" stop="Stop and save" run=${run} onClose=${onClose}
      problem=${limit.problem && `Maximum records: ${limit.problem}`}>
    <${QuerySummary} query=${query}/>
    <div class="row">
      <label class="row">Format <select value=${kind} onChange=${e => setKind(e.target.value)}>
        <option value="json">JSON</option><option value="csv">CSV</option></select></label>
      <span>Maximum records (${query.isOldestFirst ? "oldest" : "newest"} first)</span>
      <input value=${maxRecords} size="7" inputmode="numeric" aria-label="Maximum records"
        onInput=${e => setMaxRecords(e.target.value.trim())}/>
    </div>
    <p class="muted">
      The selected decoders apply. Other binary data is written as Base64. The file is limited to 64 MB.
    </p>
  </>`;
}
