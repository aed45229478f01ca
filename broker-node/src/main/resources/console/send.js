// The dialog that produces one record, either a new one or a copy. Unedited fields of a copy keep their exact bytes.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { fromBase64, textOf, toBase64, toBytes } from "./bytes.js";
import { Dialog } from "./dialog.js";
import { commandLine, commandOption, shellQuote } from "./format.js";
import { firstLineEnding, withLineEndings, withLineFeeds } from "./lines.js";
import { parsePositive } from "./schema.js";

// Operating systems limit the size of arguments. Larger data reaches the command through a pipe or a here-document.
const MAX_ARGUMENT_CHARS = 20000;
const EMPTY_TEXT = { kind: "text", text: "" };

// Returns the initial state of a field: text, Base64 for binary data, or null.
function initialField(value) {
  if (value === undefined) return { kind: "none", text: "" };
  const text = textOf(fromBase64(value));
  return text === undefined
    ? { kind: "bytes", text: value }
    : { kind: "text", text, lineEnding: firstLineEnding(text) };
}

const withInput = (field, input) => ({ ...field, text: withLineEndings(field.text, input, field.lineEnding ?? "\n") });

// Returns the bytes of a field as Base64, or undefined for null. Throws if the field has invalid Base64.
const encoded = ({ kind, text }) =>
  kind === "none" ? undefined : toBase64(kind === "bytes" ? fromBase64(text) : toBytes(text));

// Returns the API's SchemaSelector for a field that is JSON with a schema, and undefined for any other field.
const selectorOf = ({ kind, subject, version, messageName }) =>
  kind === "schema" ? { subject, version: parsePositive(version), messageName } : undefined;

const hasValidSelector = ({ kind, subject, version }) =>
  kind !== "schema" || (!!subject && (!version || !!parsePositive(version)));

// Returns the options of `weir produce` for a selector. `prefix` is "--key-" for the key, and "--" for the value.
function schemaOptions(prefix, selector) {
  if (!selector) return [];
  const { subject, version, messageName } = selector;
  return [
    commandOption(`${prefix}schema`, version ? `${subject}:${version}` : subject),
    messageName && commandOption(`${prefix}message`, messageName),
  ];
}

// Encodes the JSON fields of a record. Append could do that too, but a node of an older version would store the JSON.
async function withSchemas(record, selectors) {
  if (!selectors.keySchema && !selectors.valueSchema) return record;
  return (await call("ProduceService/Encode", { records: [record], ...selectors })).records[0];
}

// Returns the record that the form describes, in the API's format, or undefined if a field has invalid Base64.
function toRecord(key, value, headers) {
  try {
    return {
      key: encoded(key),
      value: encoded(value),
      headers: headers.map(({ name, field }) => ({ key: name, value: encoded(field) })),
    };
  } catch {
    return undefined;
  }
}

// Returns Base64 bytes as text if they are short and unchanged by copying them from the page into a terminal, which does
// not hold for tabs, carriage returns, non-breaking spaces and invisible characters. Otherwise, returns undefined.
function pastableText(base64) {
  const text = base64?.length <= MAX_ARGUMENT_CHARS ? textOf(fromBase64(base64)) : undefined;
  return text === undefined || /(?![ \n])[\p{C}\p{Z}\ufffd]/u.test(text) ? undefined : text;
}

// Returns the --header option for a header, or undefined if the option cannot express it.
function textHeaderOption({ key, value }) {
  const name = pastableText(toBase64(toBytes(key)));
  const text = pastableText(value);
  return name && !name.includes("=") && text !== undefined ? commandOption("--header", `${name}=${text}`) : undefined;
}

const base64HeaderOption = ({ key, value }) =>
  `--header-base64=${toBase64(toBytes(key))}${value === undefined ? "" : ":" + value}`;

// Returns the `options` that add headers in their order, and a `redirection` to append to the command.
function headerArguments(headers) {
  const asBase64 = headers.map(base64HeaderOption);
  const lines = asBase64.join("\n");
  if (lines.length > MAX_ARGUMENT_CHARS) return { options: ["@/dev/fd/3"], redirection: ` 3<<EOF\n${lines}\nEOF` };
  const asText = headers.map(textHeaderOption);
  return { options: asText.includes(undefined) ? asBase64 : asText, redirection: "" };
}

// Returns the standard input (as Base64) and the option with which `weir produce` writes a key and a value. A key that
// cannot be an argument precedes the value in the input.
function keyAndInput({ key, value = "" }) {
  if (key === undefined) return { input: value };
  const text = pastableText(key);
  if (text) return { input: value, keyOption: commandOption("--key", text) };
  const keyBytes = atob(key);
  let separator = ":";
  for (let i = 0; keyBytes.includes(separator); i++) separator = `:${i}`;
  return { input: btoa(keyBytes + separator + atob(value)), keyOption: `--key-separator ${separator}` };
}

// Returns a shell command that produces exactly `record`.
function produceCommand(topic, partition, record, { keySchema, valueSchema }) {
  const headers = headerArguments(record.headers);
  const { input, keyOption } = keyAndInput(record);
  const text = pastableText(input);
  const source = text === undefined ? `printf %s ${input} | base64 -d` : `printf %s ${shellQuote(text)}`;
  const options = [
    "--whole-file",
    keyOption,
    record.value === undefined && "--null-value ''",
    ...schemaOptions("--key-", keySchema),
    ...schemaOptions("--", valueSchema),
    ...headers.options,
    partition !== "" && `--partition ${partition}`,
  ];
  return `${source} | ${commandLine("weir produce", topic, ...options.filter(Boolean))}${headers.redirection}`;
}

const Field = ({ label, field, onChange, rows = 1, nullLabel = "null", children }) => html`<label>${label}${" "}
  <select aria-label="${label} format" value=${field.kind} onChange=${e => onChange({ ...field, kind: e.target.value })}>
    <option value="text">text</option>
    <option value="none">${nullLabel}</option>
    <option value="bytes">bytes, as Base64</option>
    ${children}
  </select>
  ${
    field.kind !== "none" &&
    html`<textarea class="mono" rows=${rows} aria-label=${label} spellcheck="false" value=${withLineFeeds(field.text)}
    onInput=${e => onChange(withInput(field, e.target.value))}></textarea>`
  }
</label>`;

const SELECTOR_INPUTS = [
  ["subject", "Subject", ""],
  ["version", "Version", "latest"],
  ["messageName", "Protobuf message", "the first"],
];

// A key or a value, which can also be JSON that the node encodes with a schema. `stored` and `json` are the field of the
// copied record, as Base64 and decoded. As long as the field is unedited, a change of its format switches between them.
function RecordField({ stored, json, onChange, ...props }) {
  const { label, field } = props;
  const change = next => {
    const isUnedited = json !== undefined && next.kind !== field.kind && [stored, json].includes(field.text);
    onChange(isUnedited ? { ...next, text: next.kind === "bytes" ? stored : json } : next);
  };
  const toInput = ([name, description, hint]) => html`<label><small>${description}</small>
    <input aria-label="${label} ${description}" placeholder=${hint} size="16"
      value=${field[name] ?? ""} onInput=${e => onChange({ ...field, [name]: e.target.value })}/></label>`;
  return html`<${Field} ...${props} onChange=${change}><option value="schema">JSON, with a schema</option></>
    ${field.kind === "schema" && html`<div class="row">${SELECTOR_INPUTS.map(toInput)}</div>`}`;
}

const Header = ({ header, onChange, onRemove }) => html`
  <div class="row">
    <input aria-label="Header key" placeholder="Header key" value=${header.name}
      onInput=${e => onChange({ ...header, name: e.target.value })}/>
    <button type="button" onClick=${onRemove}>Remove</button>
  </div>
  <${Field} label="Header value" field=${header.field} onChange=${field => onChange({ ...header, field })}/>`;

// A header that was added to the form and never edited. It is not sent.
const BLANK_HEADER = { name: "", field: EMPTY_TEXT };

// `record` is the record to copy, or {} for a new one.
export function Send({ topic, record, partitions, onClose }) {
  const isNew = record.offset === undefined;
  const [key, setKey] = useState(() => ({ ...initialField(record.key), subject: `${topic}-key` }));
  const [value, setValue] = useState(() => ({
    ...(isNew ? EMPTY_TEXT : initialField(record.value)),
    subject: `${topic}-value`,
  }));
  const [headers, setHeaders] = useState(() =>
    (record.headers || []).map(each => ({ name: each.key || "", field: initialField(each.value) })),
  );
  const [partition, setPartition] = useState("");
  const [hasSent, setSent] = useState(false);
  const selectors = { keySchema: selectorOf(key), valueSchema: selectorOf(value) };
  // A copied header that names a schema would take precedence over the id in the newly encoded field.
  const replaced = [selectors.keySchema && "__key_schema_id", selectors.valueSchema && "__value_schema_id"];
  const isReplaced = header => replaced.includes(header.name);
  const editedHeaders = headers.filter(each => each !== BLANK_HEADER && !isReplaced(each));
  const edited = toRecord(key, value, editedHeaders);
  const problem =
    (!edited && "A field is not valid Base64. Correct it, or change its format.") ||
    (![key, value].every(hasValidSelector) && "Enter a subject, and a positive version or none.");
  const command = !problem && produceCommand(topic, partition, edited, selectors);
  const run = async () => {
    const response = await call("ProduceService/Append", {
      topic: { name: topic },
      partition: partition === "" ? undefined : Number(partition),
      records: { records: [await withSchemas(edited, selectors)] },
    });
    const { partition: written = 0, offset = 0 } = response.positions?.[0] ?? {};
    setSent(true);
    return { note: `Written to partition ${written} at offset ${offset}.` };
  };
  return html`<${Dialog} title=${isNew ? `Produce to ${topic}` : `Send the record at offset ${record.offset} again`}
      action=${hasSent ? "Produce again" : "Produce"} problem=${problem} command=${command} run=${run} onClose=${onClose}>
    <${RecordField} label="Key" field=${key} onChange=${setKey} stored=${record.key} json=${record.decodedKey?.json}/>
    <${RecordField} label="Value" field=${value} onChange=${setValue} rows="8" nullLabel="null (tombstone)"
      stored=${record.value} json=${record.decodedValue?.json}/>
    ${headers.map(
      (header, i) => html`<${Header} header=${header} onChange=${changed => setHeaders(headers.with(i, changed))}
      onRemove=${() => setHeaders(headers.toSpliced(i, 1))}/>`,
    )}
    <div class="row">
      <button type="button" onClick=${() => setHeaders([...headers, BLANK_HEADER])}>Add a header</button>
      <select aria-label="Partition" value=${partition} onChange=${e => setPartition(e.target.value)}>
        <option value="">partition by key</option>
        ${Array.from({ length: partitions }, (_, i) => html`<option value=${i}>partition ${i}</option>`)}
      </select>
    </div>
    ${headers.some(isReplaced) && html`<p class="muted">The header that names the previous schema is not sent.</p>`}
  </>`;
}
