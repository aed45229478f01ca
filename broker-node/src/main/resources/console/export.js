// The dialog that exports matching records as a JSON or CSV file.
import { html, useRef, useState } from "./preact.js";
import { Dialog, download, KEEP_OPEN } from "./components.js";
import { base64Length, fromBase64 } from "./bytes.js";
import { Unavailable } from "./offsets.js";
import { decodeText } from "./schema.js";
import { RecordSearch } from "./search.js";
import { count, plural } from "./format.js";

const MAX_VALUE_BYTES = 1 << 20,
  MAX_FILE_BYTES = 64 << 20,
  BATCH_SIZE = 200;

// Decodes a key or value to text, or keeps it as Base64 if it is binary.
const read = async value =>
  value === undefined ? undefined : ((await decodeText(fromBase64(value))) ?? { base64: value });
async function decodeFields({ record }) {
  const headers = record.headers || [],
    [key, value, ...values] = await Promise.all(
      [record.key, record.value, ...headers.map(each => each.value)].map(read),
    );
  return { key, value, headers: headers.map((each, i) => [each.key || "", values[i]]) };
}
// Lines are assembled as strings, so that 64-bit numbers keep their precision.
const json = field => JSON.stringify(field ?? null);
async function toJson(each) {
  const { key, value, headers } = await decodeFields(each);
  return `{"partition":${each.partition},"offset":${each.record.offset},"timestamp":${each.record.timestampMs},"key":${json(key)},"value":${json(value)},"headers":${json(headers)}}`;
}
// Quotes a CSV cell, and escapes text that a spreadsheet would run as a formula.
const cell = text => {
  const safe = /^[=+\-@\t\r]/.test(text) ? "'" + text : text;
  return /[",\n\r]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
};
const text = field => (field?.base64 !== undefined ? "base64:" + field.base64 : (field ?? ""));
async function toCsv(each) {
  const { key, value, headers } = await decodeFields(each);
  return [
    String(each.partition),
    each.record.offset,
    each.record.timestampMs,
    cell(text(key)),
    cell(text(value)),
    cell(headers.map(([name, field]) => `${name}=${text(field)}`).join("; ")),
  ].join(",");
}

const isTruncated = ({ record, keyBytes = 0, valueBytes = 0 }) =>
  keyBytes > base64Length(record.key) || valueBytes > base64Length(record.value);

// Converts the newest `limit` matches to lines. After `job.isStopped` is set, it returns those found until then.
async function collect(job, limit, toLine, onProgress) {
  const { finder } = job;
  const result = { lines: [], bytes: 0, truncated: 0 };
  const remaining = () => limit - result.lines.length;
  do {
    await finder.search(Math.min(BATCH_SIZE, remaining()), () =>
      onProgress(result.lines.length + finder.matches(Math.min(BATCH_SIZE, remaining())).length),
    );
    result.isStopped = job.isStopped;
    for (const each of result.isStopped ? finder.matches(remaining()) : finder.settled.splice(0)) {
      if (result.bytes >= MAX_FILE_BYTES) break;
      result.lines.push(await toLine(each));
      result.bytes += result.lines.at(-1).length;
      if (isTruncated(each)) result.truncated++;
    }
    // A stop during the conversion must still collect what other partitions have buffered.
    if (job.isStopped && !result.isStopped) {
      for (const each of finder.matches(remaining())) result.lines.push(await toLine(each));
      result.isStopped = true;
    }
  } while (!result.isStopped && remaining() && result.bytes < MAX_FILE_BYTES && !finder.isEnded);
  return result;
}

// Returns the reasons why the file is incomplete, as sentences.
const gaps = ({ isStopped, bytes, truncated }, { skippedRecords }) =>
  [
    isStopped && "The search was stopped, so there may be more matches.",
    bytes >= MAX_FILE_BYTES && "The file reached the limit of 64 MB.",
    truncated && `Keys and values are truncated to 1 MiB in ${plural(truncated, "record")}.`,
    skippedRecords && `Too large for this filter and not searched: ${plural(skippedRecords, "record")}.`,
  ].filter(Boolean);

export function Export({ name, numbers, filter, onClose }) {
  const [kind, setKind] = useState("json");
  const [maxRecords, setMaxRecords] = useState("1000");
  const [state, setState] = useState({});
  const current = useRef();
  const stop = () => {
    if (!current.current) return;
    current.current.isStopped = true;
    current.current.finder.stop();
  };
  const close = () => {
    stop();
    current.current = undefined;
    onClose();
  };
  const run = async () => {
    const finder = new RecordSearch({
      topic: name,
      partitions: numbers,
      filter,
      valueBytes: MAX_VALUE_BYTES,
      perCall: BATCH_SIZE,
    });
    const job = (current.current = { finder });
    const result = await collect(job, Number(maxRecords), kind === "json" ? toJson : toCsv, found =>
      setState({ found }),
    );
    const { lines } = result;
    const { failures } = finder;
    setState({});
    if (current.current !== job) return;
    if (!lines.length && failures.length === numbers.length) throw failures[0].error;
    download(
      `${name}.${kind}`,
      kind === "json"
        ? `[\n${lines.join(",\n")}\n]\n`
        : ["partition,offset,timestamp,key,value,headers", ...lines].join("\r\n") + "\r\n",
    );
    const notes = gaps(result, finder);
    if (!notes.length && !failures.length) return;
    setState({ saved: lines.length, notes, failures });
    return KEEP_OPEN;
  };
  const isSaved = state.saved !== undefined;
  return html`<${Dialog} title=${`Export ${name}`} action="Download" isReady=${/^[1-9]\d{0,5}$/.test(maxRecords)}
      isDone=${isSaved} close=${isSaved ? "Close" : "Cancel"} run=${run} onClose=${close}>
    <div class="row">
      <label class="row">Format <select value=${kind} onChange=${e => setKind(e.target.value)}>
        <option value="json">JSON</option><option value="csv">CSV</option></select></label>
      <span>Maximum records (newest first)</span>
      <input value=${maxRecords} size="7" inputmode="numeric" aria-label="Maximum records"
        onInput=${e => setMaxRecords(e.target.value.trim())}/>
    </div>
    <p class="muted">
      ${filter ? "Only matching records are exported. " : ""}Binary data is written as Base64. The file is limited to 64 MB.
    </p>
    ${
      state.found !== undefined &&
      html`<p class="row"><span role="status">${count(state.found)} found</span>
      <button type="button" onClick=${stop}>Stop and save</button></p>`
    }
    ${isSaved && html`<p role="status">Saved ${plural(state.saved, "record")}. ${state.notes.join(" ")}</p>`}
    <${Unavailable} failures=${state.failures} effect="incomplete in the file"/>
  </>`;
}
