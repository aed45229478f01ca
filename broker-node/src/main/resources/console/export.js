// Saves the records that a search finds as a file.
import { html, useRef, useState } from "./preact.js";
import { Dialog, download, STAYS } from "./parts.js";
import { base64Length, fromBase64 } from "./bytes.js";
import { Unavailable } from "./offsets.js";
import { readable } from "./schema.js";
import { Finder } from "./search.js";
import { count, several } from "./words.js";

const WHOLE = 1 << 20,
  BYTES_MAX = 64 << 20,
  STEP = 200;

// What a field holds: text, or its bytes as Base64.
const read = async value =>
  value === undefined ? undefined : ((await readable(fromBase64(value))) ?? { base64: value });
async function parts({ record }) {
  const headers = record.headers || [],
    [key, value, ...values] = await Promise.all(
      [record.key, record.value, ...headers.map(each => each.value)].map(read),
    );
  return { key, value, headers: headers.map((each, i) => [each.key || "", values[i]]) };
}
// Numbers are written by hand, so that every digit stays.
const json = of => JSON.stringify(of ?? null);
async function toJson(each) {
  const { key, value, headers } = await parts(each);
  return `{"partition":${each.partition},"offset":${each.record.offset},"timestamp":${each.record.timestampMs},"key":${json(key)},"value":${json(value)},"headers":${json(headers)}}`;
}
// A sheet takes what begins like this for a formula.
const cell = text => {
  const safe = /^[=+\-@\t\r]/.test(text) ? "'" + text : text;
  return /[",\n\r]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
};
const text = of => (of?.base64 !== undefined ? "base64:" + of.base64 : (of ?? ""));
async function toCsv(each) {
  const { key, value, headers } = await parts(each);
  return [
    String(each.partition),
    each.record.offset,
    each.record.timestampMs,
    cell(text(key)),
    cell(text(value)),
    cell(headers.map(([name, of]) => `${name}=${text(of)}`).join("; ")),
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
    await finder.search(Math.min(STEP, remaining()), () =>
      onProgress(result.lines.length + finder.matches(Math.min(STEP, remaining())).length),
    );
    result.isStopped = job.isStopped;
    for (const each of result.isStopped ? finder.matches(remaining()) : finder.settled.splice(0)) {
      if (result.bytes >= BYTES_MAX) break;
      result.lines.push(await toLine(each));
      result.bytes += result.lines.at(-1).length;
      if (isTruncated(each)) result.truncated++;
    }
    // A stop during the conversion must still collect what other partitions have buffered.
    if (job.isStopped && !result.isStopped) {
      for (const each of finder.matches(remaining())) result.lines.push(await toLine(each));
      result.isStopped = true;
    }
  } while (!result.isStopped && remaining() && result.bytes < BYTES_MAX && !finder.isEnded);
  return result;
}

// Why the file lacks something, as sentences.
const gaps = ({ isStopped, bytes, truncated }, { skippedRecords }) =>
  [
    isStopped && "The search was stopped, so there may be more matches.",
    bytes >= BYTES_MAX && "The file reached the limit of 64 MB.",
    truncated && `Keys and values are truncated to 1 MiB in ${several(truncated, "record")}.`,
    skippedRecords && `Too large for this filter and not searched: ${several(skippedRecords, "record")}.`,
  ].filter(Boolean);

export function Export({ name, numbers, filter, onClose }) {
  const [kind, setKind] = useState("json");
  const [most, setMost] = useState("1000");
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
    const finder = new Finder({ topic: name, partitions: numbers, filter, valueBytes: WHOLE, perCall: STEP });
    const job = (current.current = { finder });
    const result = await collect(job, Number(most), kind === "json" ? toJson : toCsv, found => setState({ found }));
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
    return STAYS;
  };
  const isSaved = state.saved !== undefined;
  return html`<${Dialog} title=${`Export ${name}`} action="Save the file" isReady=${/^[1-9]\d{0,5}$/.test(most)}
      isDone=${isSaved} close=${isSaved ? "Close" : "Cancel"} run=${run} onClose=${close}>
    <div class="row">
      <label class="row">As <select value=${kind} onChange=${e => setKind(e.target.value)}>
        <option value="json">JSON</option><option value="csv">CSV</option></select></label>
      <span>The newest</span>
      <input value=${most} size="7" inputmode="numeric" aria-label="How many"
        onInput=${e => setMost(e.target.value.trim())}/>
    </div>
    <p class="soft">
      ${filter ? "Only what the filter finds. " : ""}Bytes that are no text are written as Base64. At most 64 MB.
    </p>
    ${
      state.found !== undefined &&
      html`<p class="row"><span role="status">${count(state.found)} found</span>
      <button type="button" onClick=${stop}>Stop and save</button></p>`
    }
    ${isSaved && html`<p role="status">Saved ${several(state.saved, "record")}. ${state.notes.join(" ")}</p>`}
    <${Unavailable} failures=${state.failures} effect="incomplete in the file"/>
  </>`;
}
