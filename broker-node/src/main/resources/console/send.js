// Writes one record by hand, or one that is there once more: with its very bytes, where nobody
// changes them.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { Dialog, STAYS } from "./parts.js";
import { fromBase64, textOf, toBase64, toBytes } from "./bytes.js";
import { shell } from "./words.js";

// What a field holds: text, the bytes that were there, or none.
const start = value =>
  value === undefined
    ? { kind: "none", text: "" }
    : textOf(fromBase64(value)) === undefined
      ? { kind: "bytes", text: value }
      : { kind: "text", text: textOf(fromBase64(value)) };
const encoded = ({ kind, text }) =>
  kind === "none" ? undefined : kind === "bytes" ? text.trim() : toBase64(toBytes(text));

function Field({ label, of, onChange, rows, none }) {
  return html`<label>${label} <select aria-label="${label}: what it is" value=${of.kind} onChange=${e => onChange({ ...of, kind: e.target.value })}><option value="text">text</option><option value="none">${none}</option><option value="bytes">bytes, as Base64</option></select>
    ${of.kind === "none" ? "" : html`<textarea class="mono" rows=${rows} aria-label=${label} spellcheck="false" value=${of.text} onInput=${e => onChange({ ...of, text: e.target.value })}></textarea>`}</label>`;
}

export function Send({ topic, record, partitions, onClose }) {
  const isNew = record.offset === undefined,
    [key, setKey] = useState(isNew ? { kind: "none", text: "" } : start(record.key)),
    [value, setValue] = useState(isNew ? { kind: "text", text: "" } : start(record.value));
  const [partition, setPartition] = useState(""),
    [headers, setHeaders] = useState((record.headers || []).map(each => [each.key || "", start(each.value)])),
    [sent, setSent] = useState();
  const run = async () => {
    const answer = await call("ProduceService/Append", {
      topic: { name: topic },
      partition: partition === "" ? undefined : Number(partition),
      records: {
        records: [
          {
            key: encoded(key),
            value: encoded(value),
            headers: headers.filter(([name]) => name).map(([name, of]) => ({ key: name, value: encoded(of) })),
          },
        ],
      },
    });
    setSent(answer.positions?.[0] || {});
    return STAYS;
  };
  const options = [
    ...(key.kind === "text" ? ["--key", shell(key.text)] : []),
    ...(value.kind === "none" ? ["--null-value ''"] : []),
    ...headers.filter(([name]) => name).map(([name, of]) => `--header ${shell(name + "=" + of.text)}`),
    ...(partition === "" ? [] : ["--partition", partition]),
  ];
  return html`<${Dialog} title=${isNew ? `Write to ${topic}` : `Send ${record.offset} again`} action=${sent ? "Write it again" : "Write it"} isDone=${!!sent} close=${sent ? "Close" : "Cancel"} run=${run} onClose=${onClose} command=${`printf '%s\\n' ${value.kind === "text" ? shell(value.text.slice(0, 60)) : "''"} | weir produce ${shell(topic)} ${options.join(" ")}`}>
    <${Field} label="Key" of=${key} onChange=${setKey} rows="1" none="none"/>
    <${Field} label="Value" of=${value} onChange=${setValue} rows="8" none="none: deletes the key"/>
    ${headers.map(([name, of], i) => html`<div class="row"><input aria-label="Header" placeholder="Header" value=${name} onInput=${e => setHeaders(headers.with(i, [e.target.value, of]))}/> <input aria-label="Its value" value=${of.text} onInput=${e => setHeaders(headers.with(i, [name, { kind: "text", text: e.target.value }]))}/> <button type="button" onClick=${() => setHeaders(headers.toSpliced(i, 1))}>Remove</button></div>`)}
    <div class="row"><button type="button" onClick=${() => setHeaders([...headers, ["", { kind: "text", text: "" }]])}>Add a header</button>
      <select aria-label="Partition" value=${partition} onChange=${e => setPartition(e.target.value)}><option value="">partition by its key</option>${Array.from({ length: partitions }, (_, i) => html`<option value=${i}>partition ${i}</option>`)}</select></div>
    ${sent && html`<p role="status">Written to partition ${sent.partition || 0} at ${sent.offset || 0}.</p>`}
  </>`;
}
