// Converts between bytes, Base64, hex and text, and tokenizes JSON without changing its digits, order or whitespace.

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

// Decodes UTF-8 text. Returns undefined if the bytes are invalid or contain control characters.
export function textOf(bytes, isTruncated = false) {
  for (const b of bytes) if (b < 32 && b !== 9 && b !== 10 && b !== 13) return undefined;
  return utf8(bytes, isTruncated);
}
// Like textOf, but accepts control characters.
export function utf8(bytes, isTruncated = false) {
  try {
    // Truncation can split a character.
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isTruncated });
  } catch {
    return undefined;
  }
}
const hexByte = n => n.toString(16).padStart(2, "0");
export const hex = (bytes, maxBytes = 48) =>
  [...bytes.subarray(0, maxBytes)].map(hexByte).join(" ") + (bytes.length > maxBytes ? " …" : "");
export function hexDump(bytes) {
  const lines = [];
  for (let i = 0; i < bytes.length; i += 16) {
    const line = bytes.subarray(i, i + 16);
    lines.push(
      `${i.toString(16).padStart(6, "0")}  ${[...line].map(hexByte).join(" ").padEnd(47)}  ${[...line].map(b => (b > 31 && b < 127 ? String.fromCharCode(b) : "·")).join("")}`,
    );
  }
  return lines.join("\n");
}

const TOKEN =
  /\s*(?:([{}[\],:])|("(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*")|(-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)|(true|false|null))/y;

// Returns the tokens of a JSON text with their nesting depth, or undefined if it is not valid JSON. With `isTruncated`,
// returns the tokens of a valid prefix.
export function tokens(text, isTruncated = false) {
  const found = [],
    open = [];
  let expected = "value";
  TOKEN.lastIndex = 0;
  while (expected !== "end") {
    const at = TOKEN.lastIndex,
      hit = TOKEN.exec(text);
    if (!hit) {
      if (!isTruncated || found.length < 2) return undefined;
      const partial = expected === "value" && /^\s*"(.*)$/s.exec(text.slice(at));
      return partial ? [...found, { kind: "value", text: `"${partial[1]}…"`, depth: open.length, at }] : found;
    }
    const [, mark, string, number, word] = hit,
      depth = open.length;
    let kind = "value",
      next = open.length ? "more" : "end";
    if (mark === "{" || mark === "[") {
      if (expected !== "value" && expected !== "value or ]") return undefined;
      open.push(mark);
      kind = "open";
      next = mark === "{" ? "name or }" : "value or ]";
    } else if (mark === "}" || mark === "]") {
      if (!(expected === "more" || expected.endsWith(" or " + mark)) || open.pop() !== (mark === "}" ? "{" : "["))
        return undefined;
      kind = "close";
      next = open.length ? "more" : "end";
    } else if (mark === ",") {
      if (expected !== "more") return undefined;
      kind = "mark";
      next = open.at(-1) === "{" ? "name" : "value";
    } else if (mark === ":") {
      if (expected !== ":") return undefined;
      kind = "mark";
      next = "value";
    } else if (expected === "name" || expected === "name or }") {
      if (string === undefined) return undefined;
      kind = "name";
      next = ":";
    } else if (expected !== "value" && expected !== "value or ]") return undefined;
    found.push({ kind, text: mark ?? string ?? number ?? word, depth: kind === "close" ? depth - 1 : depth, at });
    expected = next;
  }
  // The payload of an envelope is followed by the brace that closes the envelope.
  return (isTruncated ? /^\s*(\}\s*)?$/ : /^\s*$/).test(text.slice(TOKEN.lastIndex)) ? found : undefined;
}
