// What a record is made of: bytes, which may be text, and text, which may be JSON. Nothing is parsed
// and written again: digits, order and spaces stay as they are stored.

export function fromBase64(text) {
  const raw = atob(text),
    bytes = new Uint8Array(raw.length);
  for (let i = 0; i < raw.length; i++) bytes[i] = raw.charCodeAt(i);
  return bytes;
}
// The number of bytes that a Base64 text encodes.
export const base64Length = (text = "") =>
  (text.length / 4) * 3 - (text.endsWith("==") ? 2 : text.endsWith("=") ? 1 : 0);
export function toBase64(bytes) {
  let raw = "";
  for (let i = 0; i < bytes.length; i += 8192) raw += String.fromCharCode(...bytes.subarray(i, i + 8192));
  return btoa(raw);
}
export const toBytes = text => new TextEncoder().encode(text);

// Text if the bytes are some; undefined: they are not.
export function textOf(bytes, isCut = false) {
  for (const b of bytes) if (b < 32 && b !== 9 && b !== 10 && b !== 13) return undefined;
  try {
    // A cut may go through the middle of a character.
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut });
  } catch {
    return undefined;
  }
}
const two = n => n.toString(16).padStart(2, "0");
export const hex = (bytes, most = 48) =>
  [...bytes.subarray(0, most)].map(two).join(" ") + (bytes.length > most ? " …" : "");
export function dump(bytes) {
  const lines = [];
  for (let i = 0; i < Math.min(bytes.length, 4096); i += 16) {
    const line = bytes.subarray(i, i + 16);
    lines.push(
      `${i.toString(16).padStart(6, "0")}  ${[...line].map(two).join(" ").padEnd(47)}  ${[...line].map(b => (b > 31 && b < 127 ? String.fromCharCode(b) : "·")).join("")}`,
    );
  }
  return lines.join("\n");
}
// Serialisers of registries put a zero and the schema's number before the value.
export function schemaOf(bytes) {
  const id = bytes.length >= 5 && bytes[0] === 0 ? new DataView(bytes.buffer, bytes.byteOffset).getInt32(1) : 0;
  return id > 0 ? id : undefined;
}

const TOKEN =
  /\s*(?:([{}[\],:])|("(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*")|(-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)|(true|false|null))/y;

// The tokens of a JSON text, each with how deep it is; undefined: it is none. Of a text that was cut,
// what there is.
export function tokens(text, isCut = false) {
  const found = [],
    open = [];
  let wants = "value";
  TOKEN.lastIndex = 0;
  while (wants !== "end") {
    const at = TOKEN.lastIndex,
      hit = TOKEN.exec(text);
    if (!hit) {
      if (!isCut || found.length < 2) return undefined;
      const partial = wants === "value" && /^\s*"(.*)$/s.exec(text.slice(at));
      return partial ? [...found, { kind: "value", text: `"${partial[1]}…"`, depth: open.length, at }] : found;
    }
    const [, mark, string, number, word] = hit,
      depth = open.length;
    let kind = "value",
      next = open.length ? "more" : "end";
    if (mark === "{" || mark === "[") {
      if (wants !== "value" && wants !== "value or ]") return undefined;
      open.push(mark);
      kind = "open";
      next = mark === "{" ? "name or }" : "value or ]";
    } else if (mark === "}" || mark === "]") {
      if (!(wants === "more" || wants.endsWith(" or " + mark)) || open.pop() !== (mark === "}" ? "{" : "["))
        return undefined;
      kind = "close";
      next = open.length ? "more" : "end";
    } else if (mark === ",") {
      if (wants !== "more") return undefined;
      kind = "mark";
      next = open.at(-1) === "{" ? "name" : "value";
    } else if (mark === ":") {
      if (wants !== ":") return undefined;
      kind = "mark";
      next = "value";
    } else if (wants === "name" || wants === "name or }") {
      if (string === undefined) return undefined;
      kind = "name";
      next = ":";
    } else if (wants !== "value" && wants !== "value or ]") return undefined;
    found.push({ kind, text: mark ?? string ?? number ?? word, depth: kind === "close" ? depth - 1 : depth, at });
    wants = next;
  }
  // The payload of an envelope is followed by the brace that closes the envelope.
  return (isCut ? /^\s*(\}\s*)?$/ : /^\s*$/).test(text.slice(TOKEN.lastIndex)) ? found : undefined;
}
