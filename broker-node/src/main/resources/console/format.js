// Formats numbers, sizes and times. 64-bit numbers arrive as strings and keep their precision.

const numberFormat = new Intl.NumberFormat("en");
export const count = n => numberFormat.format(typeof n === "string" ? BigInt(n) : n || 0);
export const plural = (n, singular, pluralForm = singular + "s") =>
  `${count(n)} ${Number(n) === 1 ? singular : pluralForm}`;

const UNITS = ["B", "kB", "MB", "GB", "TB", "PB"];
export function size(bytes) {
  let n = Number(bytes || 0),
    unit = 0;
  while (n >= 999.5 && unit < UNITS.length - 1) {
    n /= 1000;
    unit++;
  }
  return `${unit && n < 9.95 ? n.toFixed(1) : Math.round(n)} ${UNITS[unit]}`;
}

// The largest 64-bit number, which stands for "no limit".
export const UNLIMITED = "9223372036854775807";

export function rate(bytes) {
  if (Number(bytes) >= Number(UNLIMITED)) return "unlimited";
  return Number(bytes || 0) ? size(bytes) + "/s" : "–";
}

export const sentence = text => (text ? text[0].toUpperCase() + text.slice(1) + (/[.!?…]$/.test(text) ? "" : ".") : "");

// Converts a time of the browser's clock, which may be wrong, to the node's clock.
let clockOffsetMs = 0;
export const nodeTime = (browserMs = Date.now()) => browserMs + clockOffsetMs;

// Applies a time that the node has read between `sentMs` and now. The offset changes as little as possible, so that a
// slow response does not distort it.
export function observeNodeTime(nodeMs, sentMs) {
  clockOffsetMs = Math.min(Math.max(clockOffsetMs, nodeMs - Date.now()), nodeMs - sentMs);
}

const S = 1000,
  MIN = 60 * S,
  H = 60 * MIN,
  DAY = 24 * H;
export function duration(ms) {
  const t = Number(ms || 0);
  if (t < S) return t ? "under 1 s" : "now";
  if (t < MIN) return `${Math.floor(t / S)} s`;
  if (t < 10 * MIN) return `${Math.floor(t / MIN)} min ${Math.floor((t % MIN) / S)} s`;
  if (t < 2 * H) return `${Math.floor(t / MIN)} min`;
  return t < 2 * DAY ? `${Math.floor(t / H)} h` : `${Math.round(t / DAY)} days`;
}
export function ago(ms, now = nodeTime()) {
  if (ms === undefined) return "never";
  const t = now - Number(ms);
  return t < MIN ? "now" : duration(t).replace(/ min .*/, " min") + " ago";
}

// Selects UTC or the browser's time zone for all times on the page.
export const zone = { isLocal: false };
const pad2 = n => String(n).padStart(2, "0");
function dateParts(ms) {
  const d = new Date(Number(ms));
  if (Number(ms) < 0 || isNaN(d)) return undefined;
  return zone.isLocal
    ? {
        y: d.getFullYear(),
        m: d.getMonth() + 1,
        d: d.getDate(),
        h: d.getHours(),
        min: d.getMinutes(),
        s: d.getSeconds(),
        ms: d.getMilliseconds(),
      }
    : {
        y: d.getUTCFullYear(),
        m: d.getUTCMonth() + 1,
        d: d.getUTCDate(),
        h: d.getUTCHours(),
        min: d.getUTCMinutes(),
        s: d.getUTCSeconds(),
        ms: d.getUTCMilliseconds(),
      };
}
export const day = ms => {
  const p = dateParts(ms);
  return p && `${p.y}-${pad2(p.m)}-${pad2(p.d)}`;
};
export const minute = ms => {
  const p = dateParts(ms);
  return p && `${pad2(p.h)}:${pad2(p.min)}`;
};
export const second = ms => {
  const p = dateParts(ms);
  return p && `${pad2(p.h)}:${pad2(p.min)}:${pad2(p.s)}`;
};
export const exactTime = ms => {
  const p = dateParts(ms);
  return p && `${second(ms)}.${String(p.ms).padStart(3, "0")}`;
};
const MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ");
// Formats a timestamp as a time if it is today, and with its date otherwise. The current year is omitted.
export function timeOrDate(ms, time = minute) {
  const p = dateParts(ms);
  if (!p) return String(ms);
  if (day(ms) === day(nodeTime())) return time(ms);
  const year = p.y === dateParts(nodeTime()).y ? "" : ` ${p.y}`;
  return `${p.d} ${MONTHS[p.m - 1]}${year}` + (time === minute ? "" : " " + time(ms));
}

// Formats a time for use as a command-line argument.
export const isoTime = ms => new Date(Number(ms)).toISOString().replace(/(:00)?\.000Z/, "Z");

// Quotes a shell argument, so that a topic or group name cannot inject commands.
export const shellQuote = text => (/^[\w.@:,+=/-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`);

// Formats an option of a command. The "=" keeps a value from looking like another option or an argument file.
export const commandOption = (option, value) => option + (/^[-@]/.test(value) ? "=" : " ") + shellQuote(value);

// Formats a command whose parameters are one name or an array of names, which may also begin with "-" or "@".
export function commandLine(command, names, ...options) {
  const parameters = [names].flat().map(name => shellQuote(name.replace(/^@/, "@@")));
  const hasHyphen = [names].flat().some(name => name.startsWith("-"));
  return [command, ...(hasHyphen ? [...options, "--", ...parameters] : [...parameters, ...options])].join(" ");
}
