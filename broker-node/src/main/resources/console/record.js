// One record: its row in the list, and its details when it is opened.
import { html, useEffect, useMemo, useState } from "./preact.js";
import { call } from "./api.js";
import { Copy, download, link, show, Time } from "./parts.js";
import { base64Length, dump, fromBase64, hex, textOf } from "./bytes.js";
import { useSchema } from "./schema.js";
import { line, LongText, pretty, visible } from "./text.js";
import { count, exact, size, when, zone } from "./words.js";

const FORMATS = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON" };
const HEADERS_SHOWN = 100;

export const idOf = match => `${match.partition}:${match.record.offset}`;

const ExactTime = ({ ms }) => (Number(ms) < 0 ? "no time" : html`<${Time} ms=${ms} as=${t => when(t, exact)}/>`);

// A key or a value in one line. `of` and `payload` are Base64; `bytes` is the length before truncation.
function Part({ of, bytes = 0, payload, words, none }) {
  const raw = fromBase64(of || "");
  const isTruncated = raw.length < bytes;
  const text = useSchema(raw).text ?? textOf(raw, isTruncated);
  if (of === undefined) return html`<em class="soft">${none}</em>`;
  if (!raw.length) return html`<em class="soft">empty</em>`;
  if (text === undefined) return html`<span class="mono soft">${hex(raw, 24)}</span>`;
  if (text !== text.trim() && text.length < 200) return `“${visible(text)}”`;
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
      answer => setState({ record: { offset: "0", timestampMs: "0", ...answer.records?.[0] }, isWhole: true }),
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
    ? { text: "no value: it deletes the key" }
    : text === undefined || (asStored && schema.id)
      ? { text: dump(raw) }
      : asStored || !pieces
        ? { text, words }
        : { pieces };
  const format = schema.id
    ? `, ${FORMATS[schema.type] || "no text"}, schema ${schema.id}`
    : pieces
      ? ", JSON"
      : hasValue && text === undefined
        ? ", no text"
        : "";
  const headers = record.headers || [];
  // An address at which this record is the first row, however many arrive meanwhile.
  const address = () =>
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
  return html`<tr class="inside"><td colspan="5"><div class="cols">
    <${LongText} ...${shown}/>
    <div class="stack">
      <dl>
        <dt>offset</dt><dd>${record.offset}</dd>
        <dt>time</dt><dd><${ExactTime} ms=${record.timestampMs}/></dd>
        <dt>key</dt><dd><${Part} of=${record.key} none="none"/></dd>
        <dt>value</dt><dd>${size(match.valueBytes)}${format}</dd>
        ${headers.slice(0, HEADERS_SHOWN).map(
          each => html`
          <dt>${visible((each.key || "").slice(0, 400))}</dt><dd><${Part} of=${each.value} none="none"/></dd>`,
        )}
      </dl>
      ${headers.length > HEADERS_SHOWN && html`<p class="soft">${count(headers.length)} headers in all.</p>`}
      ${error && html`<p data-s="broken">${error.message}</p>`}
      ${schema.error && html`<p class="soft">${schema.error}</p>`}
      <div class="row">
        <${Copy} text=${() => text ?? hex(raw, raw.length)}/>
        <${Copy} text=${address}>Link</>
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
  const toggle = () => show({ open: isOpen ? "" : idOf(match) });
  return useMemo(
    () => html`
    <tr class=${isOpen ? "open" : ""}>
      <td><button class="link" aria-expanded=${String(isOpen)} onClick=${toggle}>
        <${ExactTime} ms=${record.timestampMs}/></button></td>
      <td class="n opt">${partition}</td>
      <td class="n opt">${record.offset}</td>
      <td class="opt"><span class="clip">
        <${Part} of=${record.key} bytes=${match.keyBytes} payload=${match.keyPayload} words=${words} none="none"/>
      </span></td>
      <td class="fill">${
        isOpen
          ? size(match.valueBytes)
          : html`<${Part} of=${record.value} bytes=${match.valueBytes}
        payload=${match.valuePayload} words=${words} none="none: deletes the key"/>`
      }</td>
    </tr>
    ${isOpen && html`<${Details} topic=${topic} match=${match} words=${words} onSend=${onSend}/>`}`,
    [words, isOpen, zone.isLocal],
  );
}
