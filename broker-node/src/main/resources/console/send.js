// The dialog that produces one record, either a new one or a copy. Unedited fields of a copy keep their exact bytes.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { Dialog, KEEP_OPEN } from "./components.js";
import { fromBase64, textOf, toBase64, toBytes } from "./bytes.js";
import { shellQuote } from "./format.js";

// Returns the initial state of a field: text, Base64 for binary data, or null.
const initialField = value =>
  value === undefined
    ? { kind: "none", text: "" }
    : textOf(fromBase64(value)) === undefined
      ? { kind: "bytes", text: value }
      : { kind: "text", text: textOf(fromBase64(value)) };
const encoded = ({ kind, text }) =>
  kind === "none" ? undefined : kind === "bytes" ? text.trim() : toBase64(toBytes(text));

function Field({ label, field, onChange, rows, nullLabel }) {
  return html`<label>${label} <select aria-label="${label} format" value=${field.kind} onChange=${e => onChange({ ...field, kind: e.target.value })}><option value="text">text</option><option value="none">${nullLabel}</option><option value="bytes">bytes, as Base64</option></select>
    ${field.kind === "none" ? "" : html`<textarea class="mono" rows=${rows} aria-label=${label} spellcheck="false" value=${field.text} onInput=${e => onChange({ ...field, text: e.target.value })}></textarea>`}</label>`;
}

export function Send({ topic, record, partitions, onClose }) {
  const isNew = record.offset === undefined,
    [key, setKey] = useState(isNew ? { kind: "none", text: "" } : initialField(record.key)),
    [value, setValue] = useState(isNew ? { kind: "text", text: "" } : initialField(record.value));
  const [partition, setPartition] = useState(""),
    [headers, setHeaders] = useState((record.headers || []).map(each => [each.key || "", initialField(each.value)])),
    [sent, setSent] = useState();
  const run = async () => {
    const response = await call("ProduceService/Append", {
      topic: { name: topic },
      partition: partition === "" ? undefined : Number(partition),
      records: {
        records: [
          {
            key: encoded(key),
            value: encoded(value),
            headers: headers.filter(([name]) => name).map(([name, field]) => ({ key: name, value: encoded(field) })),
          },
        ],
      },
    });
    setSent(response.positions?.[0] || {});
    return KEEP_OPEN;
  };
  const options = [
    ...(key.kind === "text" ? ["--key", shellQuote(key.text)] : []),
    ...(value.kind === "none" ? ["--null-value ''"] : []),
    ...headers.filter(([name]) => name).map(([name, field]) => `--header ${shellQuote(name + "=" + field.text)}`),
    ...(partition === "" ? [] : ["--partition", partition]),
  ];
  return html`<${Dialog} title=${isNew ? `Produce to ${topic}` : `Send the record at offset ${record.offset} again`} action=${sent ? "Produce again" : "Produce"} isDone=${!!sent} close=${sent ? "Close" : "Cancel"} run=${run} onClose=${onClose} command=${`printf '%s\\n' ${value.kind === "text" ? shellQuote(value.text.slice(0, 60)) : "''"} | weir produce ${shellQuote(topic)} ${options.join(" ")}`}>
    <${Field} label="Key" field=${key} onChange=${setKey} rows="1" nullLabel="null"/>
    <${Field} label="Value" field=${value} onChange=${setValue} rows="8" nullLabel="null (tombstone)"/>
    ${headers.map(([name, field], i) => html`<div class="row"><input aria-label="Header key" placeholder="Header key" value=${name} onInput=${e => setHeaders(headers.with(i, [e.target.value, field]))}/> <input aria-label="Header value" value=${field.text} onInput=${e => setHeaders(headers.with(i, [name, { kind: "text", text: e.target.value }]))}/> <button type="button" onClick=${() => setHeaders(headers.toSpliced(i, 1))}>Remove</button></div>`)}
    <div class="row"><button type="button" onClick=${() => setHeaders([...headers, ["", { kind: "text", text: "" }]])}>Add a header</button>
      <select aria-label="Partition" value=${partition} onChange=${e => setPartition(e.target.value)}><option value="">partition by key</option>${Array.from({ length: partitions }, (_, i) => html`<option value=${i}>partition ${i}</option>`)}</select></div>
    ${sent && html`<p role="status">Written to partition ${sent.partition || 0} at offset ${sent.offset || 0}.</p>`}
  </>`;
}
