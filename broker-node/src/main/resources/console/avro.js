// Avro's binary form, as JSON. Unions show the value alone, times and decimals as people write them.
import { End, ofBytes, ofDay, ofDouble, ofFloat, ofTime, Source } from "./binary.js";

const text = from => JSON.stringify(new TextDecoder().decode(from.take(Number(from.zigzag()))));
const PRIMITIVES = {
  null: (_, out) => out.push("null"),
  boolean: (from, out) => out.push(String(from.take(1)[0] === 1)),
  int: (from, out) => out.push(String(from.zigzag())),
  long: (from, out) => out.push(String(from.zigzag())),
  float: (from, out) => out.push(ofFloat(from)),
  double: (from, out) => out.push(ofDouble(from)),
  bytes: (from, out) => out.push(ofBytes(from.take(Number(from.zigzag())))),
  string: (from, out) => out.push(text(from)),
};
const TIMES = { "timestamp-millis": 1000n, "timestamp-micros": 1000000n, "timestamp-nanos": 1000000000n };

function decimal(bytes, scale = 0) {
  const raw = bytes.reduce((n, b) => (n << 8n) | BigInt(b), 0n),
    n = BigInt.asIntN(8 * bytes.length, raw);
  const digits = String(n < 0n ? -n : n).padStart(scale + 1, "0"),
    at = digits.length - scale;
  return (n < 0n ? "-" : "") + digits.slice(0, at) + (scale ? "." + digits.slice(at) : "");
}
function logical({ type, logicalType, size, scale }) {
  const perSecond = TIMES[logicalType?.replace("local-", "")],
    zone = logicalType?.startsWith("local-") ? "" : "Z";
  if (type === "long" && perSecond) return (from, out) => out.push(ofTime(from.zigzag(), perSecond, zone));
  if (type === "int" && logicalType === "date")
    return (from, out) => out.push(ofTime(from.zigzag() * 86400n, 1n).replace(/T.*Z/, ""));
  if (type === "int" && logicalType === "time-millis") return (from, out) => out.push(ofDay(from.zigzag(), 1000n));
  if (type === "long" && logicalType === "time-micros") return (from, out) => out.push(ofDay(from.zigzag(), 1000000n));
  if (logicalType === "decimal" && type === "bytes")
    return (from, out) => out.push(decimal(from.take(Number(from.zigzag())), scale));
  if (logicalType === "decimal" && type === "fixed") return (from, out) => out.push(decimal(from.take(size), scale));
  return undefined;
}

// Blocks of items, each with its count; a negative one has its length in bytes behind it.
function items(from, out, open, one, close) {
  out.push(open);
  for (let isFirst = true; ;) {
    let n = from.zigzag();
    if (n === 0n) break;
    if (n < 0n) {
      from.zigzag();
      n = -n;
    }
    for (; n > 0n; n--) {
      from.count();
      if (!isFirst) out.push(",");
      isFirst = false;
      one(from, out);
    }
  }
  out.push(close);
}

export function avro(schema, references = []) {
  const names = new Map();
  // The name with its space; one that has dots has its own.
  const full = (name, space) => (name.includes(".") || !space ? name : `${space}.${name}`);
  const named = (of, space, reader) => {
    const name = full(of.name, of.namespace ?? space);
    names.set(name, reader);
    return name.slice(0, Math.max(0, name.lastIndexOf(".")));
  };
  function reader(of, space) {
    if (typeof of === "string") {
      // It may be said further on what the name means.
      return (
        PRIMITIVES[of] ||
        ((from, out) => {
          const found = names.get(full(of, space)) || names.get(of);
          if (!found) throw new Error(`the schema does not say what ${of} is`);
          found(from, out);
        })
      );
    }
    if (Array.isArray(of)) {
      const branches = of.map(each => reader(each, space));
      return (from, out) => {
        const branch = branches[Number(from.zigzag())];
        if (!branch) throw new Error("this is not what the schema says");
        branch(from, out);
      };
    }
    if (of.type === "record" || of.type === "error") {
      let fields = [];
      const record = (from, out) => {
        from.count();
        out.push("{");
        fields.forEach(([name, read], i) => {
          out.push((i ? "," : "") + JSON.stringify(name) + ":");
          read(from, out);
        });
        out.push("}");
      };
      const inside = named(of, space, record);
      fields = of.fields.map(each => [each.name, reader(each.type, inside)]);
      return record;
    }
    if (of.type === "enum") {
      const symbol = (from, out) => out.push(JSON.stringify(of.symbols[Number(from.zigzag())] ?? null));
      named(of, space, symbol);
      return symbol;
    }
    if (of.type === "fixed") {
      const fixed = logical(of) || ((from, out) => out.push(ofBytes(from.take(of.size))));
      named(of, space, fixed);
      return fixed;
    }
    if (of.type === "array") {
      const one = reader(of.items, space);
      return (from, out) => items(from, out, "[", one, "]");
    }
    if (of.type === "map") {
      const one = reader(of.values, space);
      return (from, out) =>
        items(
          from,
          out,
          "{",
          () => {
            out.push(text(from) + ":");
            one(from, out);
          },
          "}",
        );
    }
    return logical(of) || reader(of.type, space);
  }
  references.forEach(each => reader(JSON.parse(each), ""));
  const whole = /^\s*["[{]/.test(schema) ? JSON.parse(schema) : schema,
    value = reader(whole, "");
  // Where bytes are all there is, serialisers leave their length out.
  if (whole === "bytes" || (whole.type === "bytes" && !whole.logicalType)) return ofBytes;
  return bytes => {
    const out = [];
    try {
      value(new Source(bytes), out);
    } catch (e) {
      if (!(e instanceof End)) throw e;
    }
    return out.join("");
  };
}
