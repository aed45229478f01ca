// Formats and parses numbers, sizes and times. 64-bit numbers arrive as strings and keep their precision.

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
export const rate = bytes => (Number(bytes || 0) ? size(bytes) + "/s" : "–");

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
export function ago(ms, now = Date.now()) {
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
// Formats a timestamp as a time if it is today, and with its date otherwise.
export function timeOrDate(ms, time = minute) {
  const p = dateParts(ms);
  if (!p) return String(ms);
  return day(ms) === day(Date.now()) ? time(ms) : `${p.d} ${MONTHS[p.m - 1]}` + (time === minute ? "" : " " + time(ms));
}

// Parses "2026-12-20 14:00", "14:00" (today) or epoch milliseconds. Returns undefined for any other text.
export function parseTime(text) {
  const t = text.trim(),
    match = /^(?:(\d{4})-(\d\d?)-(\d\d?))?[ T]?(?:(\d\d?):(\d\d)(?::(\d\d)(?:\.(\d{1,3}))?)?)?Z?$/.exec(t);
  if (/^\d{5,}$/.test(t)) return Number(t) <= 8.64e15 ? Number(t) : undefined;
  if (!t || !match || (!match[1] && !match[4])) return undefined;
  const now = dateParts(Date.now()),
    [, y = now.y, m = now.m, d = now.d, h = 0, min = 0, s = 0, ms = "0"] = match;
  const fields = [Number(y), m - 1, Number(d), Number(h), Number(min), Number(s), Number(ms.padEnd(3, "0"))];
  return zone.isLocal && !t.endsWith("Z") ? new Date(...fields).getTime() : Date.UTC(...fields);
}

export const TIME_FORMAT_HINT = "Enter a time as 2026-12-20 14:00, 14:00, or epoch milliseconds.";

// Formats a time for use as a command-line argument.
export const isoTime = ms => new Date(Number(ms)).toISOString().replace(/(:00)?\.000Z/, "Z");

// Quotes a shell argument, so that a topic or group name cannot inject commands.
export const shellQuote = text => (/^[\w.@:,+=/-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`);
