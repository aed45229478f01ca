// @ts-check
// Parses the numbers, rates and times that users type, with the rules of the `weir` command. Both are tested against the
// table input-cases.csv.
import { count, day, exactTime, UNLIMITED, zone } from "./format.js";

/**
 * A value, or a sentence that says what is wrong with the text.
 * @template T
 * @typedef {{ value: T, problem?: undefined } | { value?: undefined, problem: string }} Parsed
 */

/**
 * @param {string} text
 * @param {string} expected
 */
const invalid = (text, expected) => ({ problem: text ? `“${text}” is not ${expected}.` : `Enter ${expected}.` });

// Commas must separate thousands, so that the decimal number "1,5" is not read as 15.
const DIGITS = String.raw`\d+|[1-9]\d{0,2}(?:,\d{3})+`;

/**
 * Parses a whole number from 1 to `max`, like UnitConverters.Count.
 * @param {string} input
 * @returns {Parsed<number>}
 */
export function parseCount(input, max = 2 ** 31 - 1) {
  const text = input.trim();
  const value = new RegExp(`^(?:${DIGITS})$`).test(text) ? Number(text.replaceAll(",", "")) : 0;
  return value >= 1 && value <= max ? { value } : invalid(text, `a whole number from 1 to ${count(max)}`);
}

/**
 * Parses a number that may have a fraction.
 * @param {string} input
 * @returns {Parsed<number>}
 */
export function parseDecimal(input) {
  const text = input.trim();
  return /^(\d+\.?\d*|\.\d+)$/.test(text) ? { value: Number(text) } : invalid(text, "a number, such as 50 or 12.5");
}

/** @type {Record<string, bigint>} */
const RATE_UNITS = {
  B: 1n,
  kB: 10n ** 3n,
  KB: 10n ** 3n,
  MB: 10n ** 6n,
  GB: 10n ** 9n,
  KiB: 2n ** 10n,
  MiB: 2n ** 20n,
  GiB: 2n ** 30n,
  TiB: 2n ** 40n,
};
const RATE = new RegExp(
  String.raw`^(?=\.?\d)(${DIGITS})?(?:\.(\d+))?(?: ?(${Object.keys(RATE_UNITS).join("|")})(?:/s)?)?$`,
);

/**
 * Parses a rate in bytes per second, like ConfigUnit.BYTES_PER_SECOND.
 * @param {string} input
 * @param {string} plainUnit the unit of a number without one, which the field's label must name
 * @returns {Parsed<bigint>}
 */
export function parseRate(input, plainUnit = "B") {
  const text = input.trim();
  if (text === "unlimited") return { value: BigInt(UNLIMITED) };
  const match = RATE.exec(text);
  const [, whole = "", fraction = "", unit = plainUnit] = match ?? [];
  if (!match || (fraction && unit === "B")) return invalid(text, "a rate, such as 500kB, 1.5MB or 10MiB");
  const value = (BigInt(whole.replaceAll(",", "") + fraction) * RATE_UNITS[unit]) / 10n ** BigInt(fraction.length);
  return value > BigInt(UNLIMITED) ? { problem: `“${text}” is too large.` } : { value };
}

/**
 * Parses a record's offset, like OffsetConverter.
 * @param {string} input
 * @returns {Parsed<bigint>}
 */
export const parseOffset = input =>
  /^\d{1,18}$/.test(input.trim())
    ? { value: BigInt(input) }
    : { problem: "Enter the offset as a number of up to 18 digits, without a sign or separators." };

/** @type {Record<string, number>} */
const TIME_UNIT_MS = { s: 1e3, m: 60e3, h: 3600e3, d: 86400e3 };
const TIME_HINT = "Enter a time as 2026-12-20 14:00, 9:30, -10m, or epoch milliseconds.";
const DATE_TIME = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?(Z|[+-](?:0\d|1[0-7]):[0-5]\d)?)?$/;

/**
 * @param {string} text
 * @param {number} nowMs
 * @returns {Parsed<number>}
 */
function readDateTime(text, nowMs) {
  const padded = text.replace(/(?<=^| )(?=\d:[\d:.]+$)/, "0");
  const match = DATE_TIME.exec(/^\d\d:[\d:.]+$/.test(padded) ? `${day(nowMs)} ${padded}` : padded);
  if (!match) return { problem: TIME_HINT };
  const [, date, time = "00:00", seconds = "00", fraction = "", offset] = match;
  const fields = `${date}T${time}:${seconds}.${fraction.padEnd(3, "0").slice(0, 3)}`;
  // Date turns 30 February into 2 March, so the result must be compared with the input.
  if (new Date(fields + "Z").toJSON() !== fields + "Z")
    return { problem: `This date or time does not exist. ${TIME_HINT}` };
  const value = Date.parse(fields + (offset ?? (zone.isLocal ? "" : "Z")));
  const occurrences = [0, 0.5, 1]
    .map(hours => value + hours * TIME_UNIT_MS.h)
    .filter(each => `${day(each)}T${exactTime(each)}` === fields);
  if (offset || value < 0 || occurrences.length === 1) return { value };
  return { problem: "A clock change skips or repeats this time. Add a UTC offset, as in 2026-10-25 02:30+01:00." };
}

/**
 * @param {string} text
 * @param {number} nowMs
 * @returns {Parsed<number>}
 */
function readTime(text, nowMs) {
  const ago = /^-(\d{1,9})([smhd])$/.exec(text);
  if (ago) return { value: nowMs - Number(ago[1]) * TIME_UNIT_MS[ago[2]] };
  if (!/^\d+$/.test(text)) return readDateTime(text, nowMs);
  const value = Number(text);
  // A smaller number than that of 1990 is probably in seconds, or a date without hyphens.
  return value > 0 && value < Date.UTC(1990)
    ? { problem: `As epoch milliseconds, this number means ${day(value)}. ${TIME_HINT}` }
    : { value };
}

/**
 * Parses a time to epoch milliseconds, like TimestampParser. Unlike a command, the page has a time zone, so a time needs
 * no UTC offset, and a time without a date is today.
 * @param {string} input
 * @param {number} nowMs what a relative time refers to. It must not change with every render; see useTimeOfInput
 * @returns {Parsed<number>}
 */
export function parseTime(input, nowMs) {
  const parsed = readTime(input.trim(), nowMs);
  if (parsed.value === undefined) return parsed;
  if (parsed.value < 0) return { problem: "This time is before 1970." };
  return parsed.value > nowMs + TIME_UNIT_MS.m ? { problem: "This time is in the future." } : parsed;
}
