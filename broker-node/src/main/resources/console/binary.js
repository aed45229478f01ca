// Helpers that decode binary values to JSON text, for Avro and Protobuf. 64-bit numbers keep their precision.
import { textOf } from "./bytes.js";

// Thrown at the end of the input or at the limit of values. Callers display what was decoded until then.
export class EndOfInput extends Error {
  constructor() {
    super("the value ends unexpectedly");
  }
}

const MAX_VALUES = 200000;

export class ByteReader {
  constructor(bytes) {
    Object.assign(this, { bytes, at: 0, values: 0, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) });
  }
  get isEmpty() {
    return this.at >= this.bytes.length;
  }
  take(n) {
    if (n < 0) throw new Error("the value does not match the schema");
    if (this.at + n > this.bytes.length) {
      this.at = this.bytes.length;
      throw new EndOfInput();
    }
    return this.bytes.subarray(this.at, (this.at += n));
  }
  // Limits the number of values, because an array of zero-length items can declare any length.
  count() {
    if (++this.values > MAX_VALUES) throw new EndOfInput();
  }
  varint() {
    let n = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const b = this.take(1)[0];
      n |= BigInt(b & 127) << shift;
      if (b < 128) return n;
    }
    throw new Error("the value does not match the schema");
  }
  zigzag() {
    const n = this.varint();
    return (n >> 1n) ^ -(n & 1n);
  }
  number(kind, bytes) {
    const { at } = this;
    this.take(bytes);
    return this.view["get" + kind](at, true);
  }
}

const hexOf = bytes => [...bytes].map(b => b.toString(16).padStart(2, "0")).join("");
export const bytesToJson = bytes => JSON.stringify(textOf(bytes) ?? hexOf(bytes));
const plain = n => (Number.isFinite(n) ? (Object.is(n, -0) ? "-0.0" : String(n)) : `"${n}"`);
export const readDouble = input => plain(input.number("Float64", 8));
// Reads a float and formats it with the fewest digits that identify it.
export function readFloat(input) {
  const n = input.number("Float32", 4);
  for (let digits = 6; digits < 9; digits++)
    if (Math.fround(Number(n.toPrecision(digits))) === n) return plain(Number(n.toPrecision(digits)));
  return plain(n);
}
// Formats a time of day that is given in units of 1/`perSecond` seconds.
export const timeOfDayToJson = (n, perSecond) => timestampToJson(n, perSecond, "").replace(/^"[^T]*T/, '"');
// Formats a timestamp that is given in units of 1/`perSecond` seconds, keeping its precision.
export function timestampToJson(n, perSecond, zone = "Z") {
  const rest = ((n % perSecond) + perSecond) % perSecond,
    date = new Date(Number((n - rest) / perSecond) * 1000);
  if (isNaN(date)) return String(n);
  const digits = String(perSecond).length - 1,
    fraction = digits ? "." + String(rest).padStart(digits, "0") : "";
  return `"${date.toISOString().slice(0, 19)}${fraction}${zone}"`;
}
