// Bytes from front to back, and what they hold as JSON texts. Numbers of 64 bits stay exact.
import { textOf } from "./bytes.js";

// There is no more. What was read until then is shown.
export class End extends Error {
  constructor() {
    super("it ends early");
  }
}

const VALUES_MAX = 200000;

export class Source {
  constructor(bytes) {
    Object.assign(this, { bytes, at: 0, values: 0, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) });
  }
  get isEmpty() {
    return this.at >= this.bytes.length;
  }
  take(n) {
    if (n < 0) throw new Error("this is not what the schema says");
    if (this.at + n > this.bytes.length) {
      this.at = this.bytes.length;
      throw new End();
    }
    return this.bytes.subarray(this.at, (this.at += n));
  }
  // Lists of nothing may claim to be endless.
  count() {
    if (++this.values > VALUES_MAX) throw new End();
  }
  varint() {
    let n = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const b = this.take(1)[0];
      n |= BigInt(b & 127) << shift;
      if (b < 128) return n;
    }
    throw new Error("this is not what the schema says");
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
export const ofBytes = bytes => JSON.stringify(textOf(bytes) ?? hexOf(bytes));
const plain = n => (Number.isFinite(n) ? (Object.is(n, -0) ? "-0.0" : String(n)) : `"${n}"`);
export const ofDouble = from => plain(from.number("Float64", 8));
// As few digits as tell it from its neighbours.
export function ofFloat(from) {
  const n = from.number("Float32", 4);
  for (let digits = 6; digits < 9; digits++)
    if (Math.fround(Number(n.toPrecision(digits))) === n) return plain(Number(n.toPrecision(digits)));
  return plain(n);
}
// A time of day, with the parts of a second that it was written with.
export const ofDay = (n, perSecond) => ofTime(n, perSecond, "").replace(/^"[^T]*T/, '"');
// A time as text, with as many digits behind the second as it was written with.
export function ofTime(n, perSecond, zone = "Z") {
  const rest = ((n % perSecond) + perSecond) % perSecond,
    date = new Date(Number((n - rest) / perSecond) * 1000);
  if (isNaN(date)) return String(n);
  const digits = String(perSecond).length - 1,
    behind = digits ? "." + String(rest).padStart(digits, "0") : "";
  return `"${date.toISOString().slice(0, 19)}${behind}${zone}"`;
}
