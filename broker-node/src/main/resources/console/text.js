// Displays keys and values, as a one-line preview and in full. JSON is tokenized rather than parsed, so digits and field
// order appear as stored.
import { html, useState } from "./preact.js";
import { hexDump, tokens } from "./bytes.js";
import { plural } from "./format.js";

const PREVIEW_CHARS = 2000;
const PREVIEW_FIELDS = 14;
const PREVIEW_FIELDS_PER_OBJECT = 4;
const PRETTY_CHARS_MAX = 1100000;
const PRETTY_TOKENS_MAX = 60000;
const SHOWN_CHARS_MAX = 2000000;
const BLOCK_CHARS = 2000;
const FIRST_DUMP_BYTES = 4096;
const MORE_DUMP_BYTES = 256 << 10;

// Control characters are invisible, and bidirectional overrides, embeddings and isolates reverse the text after them,
// so both are shown as escapes.
export const escapeControls = text =>
  text.replace(
    /[\0-\x08\x0b\x0c\x0e-\x1f\u202a-\u202e\u2066-\u2069]/g,
    c => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0"),
  );

// Replaces the optional escapes of a JSON token, such as \u00fc and \/, with the characters that a search matches.
const unescaped = token =>
  token.replace(/(?:\\(?:u[0-9a-fA-F]{4}|[\\/]))+/g, run => JSON.stringify(JSON.parse(`"${run}"`)).slice(1, -1));

const abbreviate = (text, maxChars) => (text.length > maxChars ? text.slice(0, maxChars) + "…" : text);

// Splits a text into pieces, { text, tag }, so that the first of the search words is highlighted.
function highlighted(text, words = "") {
  const patterns = words
    .split(/[\s"]+/)
    .filter(Boolean)
    .map(word => word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  const hit = patterns.length ? new RegExp(patterns.join("|"), "i").exec(text) : null;
  if (!hit) return [{ text }];
  const end = hit.index + hit[0].length;
  return [{ text: text.slice(0, hit.index) }, { text: hit[0], tag: "mark" }, { text: text.slice(end) }];
}

const render = pieces =>
  pieces.map(({ text, tag }) => (tag ? html`<${tag}>${escapeControls(text)}</>` : escapeControls(text)));

const unquoted = text => unescaped(text).replace(/^"(.*)"$/s, "$1");

// The scalar fields of a JSON object as [{ path, value }]. Arrays are not entered.
function fields(all) {
  const found = [];
  const path = [];
  let arrayDepth = Infinity;
  all.forEach(({ kind, text, depth }, i) => {
    if (depth > arrayDepth) return;
    arrayDepth = text === "[" ? depth : Infinity;
    if (kind !== "name") return;
    path.splice(depth - 1, Infinity, unquoted(text));
    const value = all[i + 2]?.text ?? "…";
    const next = all[i + 3];
    if (value === "{" && next?.kind === "name") return;
    const brackets = { "{": next ? "{}" : "{…}", "[": next?.text === "]" ? "[]" : "[…]" };
    found.push({ path: [...path], value: value === "{" || value === "[" ? brackets[value] : unquoted(value) });
  });
  return found;
}

// Kafka Connect's JSON converter, which Debezium uses, puts the same schema before every payload. Returns the text
// from the payload on, or undefined if there is no such envelope.
function payloadOf(text) {
  const marker = /^\s*\{\s*"schema"\s*:/.test(text) && /,\s*"payload"\s*:/.exec(text);
  return marker ? text.slice(marker.index + marker[0].length) : undefined;
}

// One line: the first fields of a JSON object without quotes and braces, or the beginning of any other text.
// `payload` is the beginning of an envelope's payload, which the node supplies when it has truncated the text.
export function line(text, words, isTruncated, payload = payloadOf(text)) {
  const shown = (payload ?? text).slice(0, PREVIEW_CHARS);
  const isPartial = isTruncated || payload !== undefined || text.length > PREVIEW_CHARS;
  const all = /^\s*\{/.test(shown) && tokens(shown, isPartial);
  const perObject = new Map();
  const found = all ? fields(all) : [];
  const chosen = found.filter(({ path }) => {
    perObject.set(path[0], (perObject.get(path[0]) || 0) + 1);
    return path.length === 1 || perObject.get(path[0]) <= PREVIEW_FIELDS_PER_OBJECT;
  });
  if (!chosen.length) {
    const plain = payload === undefined ? shown : shown.replace(/\}\s*$/, "");
    return render(highlighted(abbreviate(tokens(plain, isPartial) ? unescaped(plain) : plain, 400), words));
  }
  const listed = chosen.slice(0, PREVIEW_FIELDS);
  const pieces = listed.flatMap(({ path, value }) => [
    { text: path.join("."), tag: "small" },
    ...highlighted(` ${abbreviate(value, 200)} `, words),
  ]);
  const hasMore = isTruncated || listed.length < found.length || (payload ?? text).length > PREVIEW_CHARS;
  return render(hasMore ? [...pieces, { text: "…" }] : pieces);
}

// A JSON text with line breaks and indentation, as pieces; undefined if it is not JSON, or too large.
export function pretty(text, words, maxTokens = PRETTY_TOKENS_MAX) {
  const all = text.length <= PRETTY_CHARS_MAX && tokens(text);
  if (!all || all.length > maxTokens) return undefined;
  return all.flatMap(({ kind, text: stored, depth }, i) => {
    const token = unescaped(stored);
    const previous = all[i - 1];
    const startsLine = previous?.text === "," || (previous?.kind === "open") !== (kind === "close");
    const indent = startsLine ? [{ text: "\n" }, { text: "  ".repeat(Math.min(depth, 40)) }] : [];
    if (kind === "name") return [...indent, { text: token, tag: "small" }];
    return [...indent, ...(kind === "value" ? highlighted(token, words) : [{ text: token === ":" ? ": " : token }])];
  });
}

// Returns a JSON text with line breaks and indentation, and any other text unchanged.
export function indented(text) {
  const pieces = pretty(text, "", Infinity);
  return pieces ? pieces.map(piece => piece.text).join("") : text;
}

// Where to end a block within `text`, from `from` on: after a line, else after a word, never inside a character.
function breakpoint(text, from) {
  const window = text.slice(from, from + BLOCK_CHARS);
  const natural = ["\n", " "].map(c => window.lastIndexOf(c)).find(at => at >= BLOCK_CHARS / 2);
  return from + (natural === undefined ? BLOCK_CHARS - (/[\ud800-\udbff]$/.test(window) ? 1 : 0) : natural + 1);
}

// Groups pieces into blocks of about BLOCK_CHARS characters.
function blocks(pieces) {
  const all = [[]];
  let length = 0;
  const append = (text, tag) => {
    const last = all.at(-1).at(-1);
    if (last && !last.tag && !tag) last.text += text;
    else all.at(-1).push({ text, tag });
    length += text.length;
  };
  const endBlock = () => {
    all.push([]);
    length = 0;
  };
  for (const { text, tag } of pieces) {
    let from = 0;
    while (text.length - from > BLOCK_CHARS) {
      const to = breakpoint(text, from);
      append(text.slice(from, to), tag);
      endBlock();
      from = to;
    }
    append(text.slice(from), tag);
    if (length >= (text === "\n" ? BLOCK_CHARS : 2 * BLOCK_CHARS)) endBlock();
  }
  return all;
}

// States that `hidden` items are not displayed, with a button that displays more. `unit` is a singular noun.
export const ShowMore = ({ hidden, unit, onClick }) =>
  hidden > 0 &&
  html`<p class="muted">${plural(hidden, "more " + unit)}.${" "}
    <button class="link" onClick=${onClick}>Show more</button></p>`;

// A value in full, from a text or from pieces. Chromium needs quadratic time to lay out a line that mixes fonts,
// as all Korean text does in a monospace font. So long text is split into blocks, and the style sheet lets the
// browser lay out only the visible ones.
export function LongText({ text = "", pieces, words, label, firstChars = SHOWN_CHARS_MAX }) {
  const [limit, setLimit] = useState(firstChars);
  const all = blocks(pieces ?? highlighted(text.slice(0, limit), words));
  return html`<div>
    <pre tabindex="0" role="group" aria-label=${label}>
      ${all.map(block => html`<span class="block">${render(block)}</span>`)}
    </pre>
    <${ShowMore} hidden=${text.length - limit} unit="character" onClick=${() => setLimit(limit + SHOWN_CHARS_MAX)}/>
  </div>`;
}

export function HexDump({ bytes, label, firstBytes = FIRST_DUMP_BYTES }) {
  const [limit, setLimit] = useState(firstBytes);
  return html`<div>
    <${LongText} text=${hexDump(bytes.subarray(0, limit))} label=${label} firstChars=${Infinity}/>
    <${ShowMore} hidden=${bytes.length - limit} unit="byte" onClick=${() => setLimit(limit + MORE_DUMP_BYTES)}/>
  </div>`;
}
