// One record: its row in the list, and its details when it is opened.
import { html, useEffect, useMemo, useState } from "./preact.js";
import { CopyButton, download, link, setParams, Status, Time } from "./components.js";
import { fromBase64, hex, textOf } from "./bytes.js";
import { DECODERS } from "./decoders.js";
import { SchemaLink, typeLabel } from "./schema.js";
import { isTruncated, readWholeRecord, UNDECODED_NOTE } from "./search.js";
import { escapeControls, HexDump, line, LongText, pretty, ShowMore } from "./text.js";
import { exactTime, size, timeOrDate, zone } from "./format.js";
import { ActionButton } from "./permissions.js";

const FIRST_HEADERS = 100;
const MORE_HEADERS = 2000;
const SHORT_FIELD_CHARS = 400;
const SHORT_FIELD_BYTES = 32;

export const idOf = match => `${match.partition}:${match.record.offset}`;

const ExactTime = ({ ms }) =>
  Number(ms) < 0 ? "no timestamp" : html`<${Time} ms=${ms} as=${t => timeOrDate(t, exactTime)}/>`;

// Decodes a key, a value or a header's value with the named decoder. Returns { text, isPartial, hasSchema, mismatch },
// where `text` is undefined for binary data. If the bytes do not have the decoder's format, `mismatch` is a note that
// says so, and the format is detected automatically. `decoded` is the node's DecodedData, if the field names a schema.
function decodeField(raw, decoded, decoderName, isPartial) {
  const decoder = DECODERS.get(decoderName);
  const chosen = decoder?.decode(raw, isPartial);
  if (chosen !== undefined) return { text: chosen, isPartial };
  const mismatch = decoder && html`<em class="muted">not ${decoder.label}: </em>`;
  if (decoded?.json === undefined) return { text: textOf(raw, isPartial), isPartial, mismatch };
  return { text: decoded.json, isPartial: !!decoded.truncated, hasSchema: true, mismatch };
}

// Names the schema of a key or value, or says why it was not decoded. Other binary data can also begin like a schema id,
// so only a schema that the node has found gets a link.
function SchemaEntry({ part, decoded, decoder }) {
  if (!decoded || (decoder && decoded.error)) return "";
  return html`<dt>${part} schema</dt><dd>
    ${decoded.schemaType && html`<p>${typeLabel(decoded.schemaType)}, <${SchemaLink} id=${decoded.schemaId}/></p>`}
    ${decoded.error && html`<p class="muted">Not decoded: ${decoded.error}</p>`}</dd>`;
}

// Shows a text completely, with quotes if it begins or ends with white space.
const quoted = text => (text === text.trim() ? escapeControls(text) : `“${escapeControls(text)}”`);

// A one-line preview of a key or value. `base64` and `payload` are Base64; `bytes` is the length before truncation.
function FieldPreview({ base64, decoded, bytes = 0, payload, words, decoder, nullLabel }) {
  const raw = fromBase64(base64 || "");
  const { text, isPartial, mismatch } = decodeField(raw, decoded, decoder, raw.length < bytes);
  if (base64 === undefined) return html`<em class="muted">${nullLabel}</em>`;
  if (!raw.length) return html`<em class="muted">empty</em>`;
  if (text === undefined) return [mismatch, html`<span class="mono muted">${hex(raw, 24)}</span>`];
  if (text !== text.trim() && text.length < 200) return [mismatch, quoted(text)];
  return [mismatch, line(text, words, isPartial, payload && !decoder ? textOf(fromBase64(payload), true) : undefined)];
}

const ExpandableText = ({ text, label }) =>
  text.length <= SHORT_FIELD_CHARS
    ? quoted(text)
    : html`<${LongText} text=${text} label=${label} firstChars=${SHORT_FIELD_CHARS}/>`;

// The key or a header's value of an open record. A long one can be expanded to its full length.
function FullField({ base64, decoded, decoder, label, isPartial }) {
  const raw = fromBase64(base64 || "");
  const { text, mismatch } = decodeField(raw, decoded, decoder, isPartial);
  if (!raw.length) return html`<em class="muted">${base64 === undefined ? "null" : "empty"}</em>`;
  if (text !== undefined) return [mismatch, html`<${ExpandableText} text=${text} label=${label}/>`];
  if (raw.length <= SHORT_FIELD_BYTES) return [mismatch, html`<span class="mono muted">${hex(raw, raw.length)}</span>`];
  return [mismatch, html`<${HexDump} bytes=${raw} label=${label} firstBytes=${SHORT_FIELD_BYTES}/>`];
}

// The whole record, which is fetched if the search has truncated it.
function useWholeRecord(topic, match) {
  const [state, setState] = useState({ record: match.record, isWhole: !isTruncated(match) });
  useEffect(() => {
    if (state.isWhole) return;
    readWholeRecord(topic, match).then(
      record => setState({ record, isWhole: true }),
      error => setState({ ...state, error }),
    );
  }, []);
  return state;
}

function Details({ topic, match, words, decoders, onSend }) {
  const { record, isWhole, error } = useWholeRecord(topic, match);
  const [asStored, setAsStored] = useState(false);
  const [headerLimit, setHeaderLimit] = useState(FIRST_HEADERS);
  const raw = useMemo(() => fromBase64(record.value || ""), [record]);
  const { text, hasSchema, mismatch } = decodeField(raw, record.decodedValue, decoders.valueAs, !isWhole);
  const hasValue = record.value !== undefined;
  const canBeJson = !decoders.valueAs || decoders.valueAs === "text";
  const pieces = useMemo(() => canBeJson && text && pretty(text, words), [text, words, canBeJson]);
  const isDump = hasValue && (text === undefined || decoders.valueAs === "hex" || (asStored && hasSchema));
  const shown = !hasValue ? { text: "null (tombstone)" } : asStored || !pieces ? { text, words } : { pieces };
  const format = pieces && !hasSchema ? ", JSON" : hasValue && text === undefined ? ", binary" : "";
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
      ...decoders,
    });
  const partial = !isWhole && "Only the beginning of this record is loaded.";
  const save = () => download(`${topic}-${match.partition}-${record.offset}`, raw);
  return html`<tr class="details"><td colspan="5"><div class="cols">
    ${isDump ? html`<${HexDump} bytes=${raw} label="Value"/>` : html`<${LongText} ...${shown} label="Value"/>`}
    <div class="stack">
      <dl>
        <dt>offset</dt><dd>${record.offset}</dd>
        <dt>timestamp</dt><dd><${ExactTime} ms=${record.timestampMs}/></dd>
        <dt>key</dt>
        <dd><${FullField} base64=${record.key} decoded=${record.decodedKey} decoder=${decoders.keyAs} label="Key"
          isPartial=${!isWhole}/></dd>
        <${SchemaEntry} part="key" decoded=${record.decodedKey} decoder=${decoders.keyAs}/>
        <dt>value</dt><dd>${hasValue && mismatch}${size(match.valueBytes ?? 0)}${format}</dd>
        <${SchemaEntry} part="value" decoded=${record.decodedValue} decoder=${decoders.valueAs}/>
        ${headers.slice(0, headerLimit).map(
          each => html`
          <dt><${ExpandableText} text=${each.key || ""} label="Header key"/></dt>
          <dd><${FullField} base64=${each.value} decoder=${decoders.headersAs} label="Header value"/></dd>`,
        )}
      </dl>
      <${ShowMore} hidden=${headers.length - headerLimit} unit="header"
        onClick=${() => setHeaderLimit(headerLimit + MORE_HEADERS)}/>
      ${
        !isWhole &&
        html`<p data-status=${error ? "broken" : "unknown"}>
        Only the beginning of this record is shown: ${error?.message ?? "the rest is loading"}.</p>`
      }
      ${record.isUndecoded && html`<p data-status="unknown">${UNDECODED_NOTE}</p>`}
      <div class="row">
        ${isWhole && html`<${CopyButton} text=${() => text ?? hex(raw, raw.length)}/>`}
        <${CopyButton} text=${permalink}>Link</>
        <${ActionButton} action="PRODUCE_RECORDS" problem=${partial} onClick=${() => onSend(record)}>Send again…</>
      </div>
      <div class="row">
        <button disabled=${!isWhole || !hasValue} title=${partial || (hasValue ? "" : "A tombstone has no value.")}
          onClick=${save}>Save</button>
        ${
          (pieces || hasSchema) &&
          html`<button aria-pressed=${String(asStored)} onClick=${() => setAsStored(!asStored)}>
          As stored</button>`
        }
      </div>
    </div>
  </div></td></tr>`;
}

// `isResent` is undefined if it is unknown. A re-send also passes over invalid letters, if it is told to skip them.
const LetterNote = ({ reason, isResent }) => html`<div class="letter">
  ${isResent === undefined && html`<${Status} kind="unknown">dead letter</>`}
  ${isResent === true && html`<span data-status="idle" title="Or skipped as invalid">re-sent</span>`}
  ${isResent === false && html`<${Status} kind="degraded">not re-sent</>`}${" "}
  <span class="muted">Reason: ${escapeControls(reason || "none given")}</span></div>`;

// A record never changes, so its row is rendered once, and not again for every record that arrives.
export function RecordRow({ topic, match, words, decoders, letter, isOpen, onSend }) {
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
        <${FieldPreview} base64=${record.key} bytes=${match.keyBytes} payload=${match.keyPayload} words=${words}
          decoded=${record.decodedKey} decoder=${decoders.keyAs} nullLabel="null"/>
      </span></td>
      <td class="fill">${
        isOpen
          ? size(match.valueBytes ?? 0)
          : html`<${FieldPreview} base64=${record.value} decoded=${record.decodedValue} bytes=${match.valueBytes}
        payload=${match.valuePayload} words=${words} decoder=${decoders.valueAs} nullLabel="null (tombstone)"/>`
      }${letter && html`<${LetterNote} ...${letter}/>`}</td>
    </tr>
    ${isOpen && html`<${Details} topic=${topic} match=${match} words=${words} decoders=${decoders} onSend=${onSend}/>`}`,
    [
      words,
      isOpen,
      letter?.isResent,
      !record.decodedKey,
      !record.decodedValue,
      zone.isLocal,
      ...Object.values(decoders),
    ],
  );
}
