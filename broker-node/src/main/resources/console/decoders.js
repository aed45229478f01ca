// The decoders that a user can choose for keys, values and headers. Stored bytes carry no type, so the console cannot
// tell a number from other binary data. The numeric formats are those of Kafka's serializers, which are big-endian.
import { html } from "./preact.js";
import { hex, toBase64, utf8 } from "./bytes.js";
import { setParams } from "./components.js";

const fixedSize = (sizeBytes, read) => bytes =>
  bytes.length === sizeBytes ? String(read(new DataView(bytes.buffer, bytes.byteOffset), bytes)) : undefined;

// Returns the shortest decimal that denotes the same 32-bit number, such as 0.1 instead of 0.10000000149011612.
function float(view) {
  const exact = view.getFloat32(0);
  const roundings = Array.from({ length: 9 }, (_, i) => Number(exact.toPrecision(i + 1)));
  return roundings.find(each => Math.fround(each) === exact) ?? exact;
}

const uuid = (view, bytes) =>
  hex(bytes)
    .replaceAll(" ", "")
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

// The decoders by their name in the URL. `decode(bytes, isTruncated)` returns a text, or undefined if the bytes do not
// have the format.
export const DECODERS = new Map([
  ["text", { label: "UTF-8 text", decode: utf8 }],
  ["hex", { label: "Hex", decode: bytes => hex(bytes, bytes.length) }],
  ["base64", { label: "Base64", decode: toBase64 }],
  ["int16", { label: "Int16", decode: fixedSize(2, view => view.getInt16(0)) }],
  ["int32", { label: "Int32", decode: fixedSize(4, view => view.getInt32(0)) }],
  ["int64", { label: "Int64", decode: fixedSize(8, view => view.getBigInt64(0)) }],
  ["uint32", { label: "UInt32", decode: fixedSize(4, view => view.getUint32(0)) }],
  ["uint64", { label: "UInt64", decode: fixedSize(8, view => view.getBigUint64(0)) }],
  ["float", { label: "Float", decode: fixedSize(4, float) }],
  ["double", { label: "Double", decode: fixedSize(8, view => view.getFloat64(0)) }],
  ["uuid", { label: "UUID", decode: fixedSize(16, uuid) }],
]);

const PARAMETERS = { keyAs: "Key", valueAs: "Value", headersAs: "Headers" };

// Returns the names of the decoders that the URL selects, as { keyAs, valueAs, headersAs }. An empty name selects the
// automatic detection of text and of the schema registry's format.
export const chosenDecoders = values =>
  Object.fromEntries(Object.keys(PARAMETERS).map(name => [name, DECODERS.has(values[name]) ? values[name] : ""]));

export const DecoderChoice = ({ decoders }) =>
  Object.entries(PARAMETERS).map(
    ([parameter, part]) => html`
    <select aria-label="${part} decoder" value=${decoders[parameter]}
        onChange=${e => setParams({ [parameter]: e.target.value })}>
      <option value="">${part}: automatic</option>
      ${[...DECODERS].map(([name, { label }]) => html`<option value=${name}>${part}: ${label}</option>`)}
    </select>`,
  );
