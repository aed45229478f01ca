// One record: its row in the list, and its details when it is opened.
import { html, useEffect, useMemo, useState } from "./preact.js";
import { call } from "./api.js";
import { CopyButton, download, link, setParams, Time } from "./components.js";
import { base64Length, hexDump, fromBase64, hex, textOf } from "./bytes.js";
import { useSchema } from "./schema.js";
import { line, LongText, pretty, escapeBidi } from "./text.js";
import { count, exactTime, size, timeOrDate, zone } from "./format.js";

const FORMATS = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON" };
const HEADERS_SHOWN = 100;

export const idOf = match => `${match.partition}:${match.record.offset}`;

const ExactTime = ({ ms }) =>
  Number(ms) < 0 ? "no timestamp" : html`<${Time} ms=${ms} as=${t => timeOrDate(t, exactTime)}/>`;

// A one-line preview of a key or value. `base64` and `payload` are Base64; `bytes` is the length before truncation.
function FieldPreview({ base64, bytes = 0, payload, words, nullLabel }) {
  const raw = fromBase64(base64 || "");
  const isTruncated = raw.length < bytes;
  const text = useSchema(raw).text ?? textOf(raw, isTruncated);
  if (base64 === undefined) return html`<em class="muted">${nullLabel}</em>`;
  if (!raw.length) return html`<em class="muted">empty</em>`;
  if (text === undefined) return html`<span class="mono muted">${hex(raw, 24)}</span>`;
  if (text !== text.trim() && text.length < 200) return `“${escapeBidi(text)}”`;
  return line(text, words, isTruncated, payload && textOf(fromBase64(payload), true));
}

// The whole record, which is fetched if the search has truncated it.
function useWholeRecord(topic, { partition, record, keyBytes = 0, valueBytes = 0 }) {
  const isWhole = valueBytes <= base64Length(record.value) && keyBytes <= base64Length(record.key);
  const [state, setState] = useState({ record, isWhole });
  useEffect(() => {
    if (isWhole) return;
    const request = { topic: { name: topic }, partition, start: { offset: record.offset }, maxRecords: 1 };
    call("FetchService/Read", { ...request, maxBytes: 8 << 20 }).then(
      response => setState({ record: { offset: "0", timestampMs: "0", ...response.records?.[0] }, isWhole: true }),
      error => setState({ record, error }),
    );
  }, []);
  return state;
}

function Details({ topic, match, words, onSend }) {
  const { record, isWhole, error } = useWholeRecord(topic, match);
  const [asStored, setAsStored] = useState(false);
  const raw = useMemo(() => fromBase64(record.value || ""), [record]);
  const schema = useSchema(raw);
  const hasValue = record.value !== undefined;
  const text = hasValue ? (schema.text ?? textOf(raw, !isWhole)) : undefined;
  const pieces = useMemo(() => text && pretty(text, words), [text, words]);
  const shown = !hasValue
    ? { text: "null (tombstone)" }
    : text === undefined || (asStored && schema.id)
      ? { text: hexDump(raw) }
      : asStored || !pieces
        ? { text, words }
        : { pieces };
  const format = schema.id
    ? `, ${FORMATS[schema.type] || "binary"}, schema ${schema.id}`
    : pieces
      ? ", JSON"
      : hasValue && text === undefined
        ? ", binary"
        : "";
  const headers = record.headers || [];
  // Returns a permanent link at which this record is the first row.
  const permalink = () =>
    location.href.replace(/#.*/, "") +
    link("topic", {
      name: topic,
      tab: "records",
      partition: match.partition,
      from: "offset",
      at: record.offset,
      open: idOf(match),
    });
  const save = () => download(`${topic}-${match.partition}-${record.offset}`, raw);
  return html`<tr class="details"><td colspan="5"><div class="cols">
    <${LongText} ...${shown}/>
    <div class="stack">
      <dl>
        <dt>offset</dt><dd>${record.offset}</dd>
        <dt>timestamp</dt><dd><${ExactTime} ms=${record.timestampMs}/></dd>
        <dt>key</dt><dd><${FieldPreview} base64=${record.key} nullLabel="null"/></dd>
        <dt>value</dt><dd>${size(match.valueBytes)}${format}</dd>
        ${headers.slice(0, HEADERS_SHOWN).map(
          each => html`
          <dt>${escapeBidi((each.key || "").slice(0, 400))}</dt><dd><${FieldPreview} base64=${each.value} nullLabel="null"/></dd>`,
        )}
      </dl>
      ${headers.length > HEADERS_SHOWN && html`<p class="muted">${count(headers.length)} headers in total.</p>`}
      ${error && html`<p data-status="broken">${error.message}</p>`}
      ${schema.error && html`<p class="muted">${schema.error}</p>`}
      <div class="row">
        <${CopyButton} text=${() => text ?? hex(raw, raw.length)}/>
        <${CopyButton} text=${permalink}>Link</>
        <button disabled=${!isWhole} onClick=${() => onSend(record)}>Send again…</button>
      </div>
      <div class="row">
        <button disabled=${!isWhole} onClick=${save}>Save</button>
        ${
          pieces &&
          html`<button aria-pressed=${String(asStored)} onClick=${() => setAsStored(!asStored)}>
          As stored</button>`
        }
      </div>
    </div>
  </div></td></tr>`;
}

// A record never changes, so its row is rendered once, and not again for every record that arrives.
export function RecordRow({ topic, match, words, isOpen, onSend }) {
  const { partition, record } = match;
  const toggle = () => setParams({ open: isOpen ? "" : idOf(match) });
  return useMemo(
    () => html`
    <tr class=${isOpen ? "open" : ""}>
      <td><button class="link" aria-expanded=${String(isOpen)} onClick=${toggle}>
        <${ExactTime} ms=${record.timestampMs}/></button></td>
      <td class="n wide-only">${partition}</td>
      <td class="n wide-only">${record.offset}</td>
      <td class="wide-only"><span class="clip">
        <${FieldPreview} base64=${record.key} bytes=${match.keyBytes} payload=${match.keyPayload} words=${words} nullLabel="null"/>
      </span></td>
      <td class="fill">${
        isOpen
          ? size(match.valueBytes)
          : html`<${FieldPreview} base64=${record.value} bytes=${match.valueBytes}
        payload=${match.valuePayload} words=${words} nullLabel="null (tombstone)"/>`
      }</td>
    </tr>
    ${isOpen && html`<${Details} topic=${topic} match=${match} words=${words} onSend=${onSend}/>`}`,
    [words, isOpen, zone.isLocal],
  );
}
