// Numbers, sizes and times as people say them. Numbers of 64 bits come as texts and stay exact.

const commas = new Intl.NumberFormat("en");
export const count = n => commas.format(typeof n === "string" ? BigInt(n) : n || 0);
export const several = (n, one, many = one + "s") => `${count(n)} ${Number(n) === 1 ? one : many}`;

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

// One switch for every time on the page: UTC, or the reader's own.
export const zone = { isLocal: false };
const two = n => String(n).padStart(2, "0");
function parts(ms) {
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
  const p = parts(ms);
  return p && `${p.y}-${two(p.m)}-${two(p.d)}`;
};
export const minute = ms => {
  const p = parts(ms);
  return p && `${two(p.h)}:${two(p.min)}`;
};
export const second = ms => {
  const p = parts(ms);
  return p && `${two(p.h)}:${two(p.min)}:${two(p.s)}`;
};
export const exact = ms => {
  const p = parts(ms);
  return p && `${second(ms)}.${String(p.ms).padStart(3, "0")}`;
};
const MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ");
// The time of today, the day of before.
export function when(ms, time = minute) {
  const p = parts(ms);
  if (!p) return String(ms);
  return day(ms) === day(Date.now()) ? time(ms) : `${p.d} ${MONTHS[p.m - 1]}` + (time === minute ? "" : " " + time(ms));
}

// "2026-12-20 14:00", "14:00" for today, or milliseconds since 1970. Undefined: neither.
export function toMs(text) {
  const t = text.trim(),
    found = /^(?:(\d{4})-(\d\d?)-(\d\d?))?[ T]?(?:(\d\d?):(\d\d)(?::(\d\d)(?:\.(\d{1,3}))?)?)?Z?$/.exec(t);
  if (/^\d{5,}$/.test(t)) return Number(t) <= 8.64e15 ? Number(t) : undefined;
  if (!t || !found || (!found[1] && !found[4])) return undefined;
  const now = parts(Date.now()),
    [, y = now.y, m = now.m, d = now.d, h = 0, min = 0, s = 0, ms = "0"] = found;
  const at = [Number(y), m - 1, Number(d), Number(h), Number(min), Number(s), Number(ms.padEnd(3, "0"))];
  return zone.isLocal && !t.endsWith("Z") ? new Date(...at).getTime() : Date.UTC(...at);
}

export const TIME_FORMS = "A time is 2026-12-20 14:00, 14:00, or milliseconds since 1970.";

// A time as the command line takes it.
export const isoTime = ms => new Date(Number(ms)).toISOString().replace(/(:00)?\.000Z/, "Z");

// As a shell takes it: whoever names things must not write commands.
export const shell = text => (/^[\w.@:,+=/-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`);
