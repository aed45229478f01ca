// Decodes Avro's binary encoding to JSON. A union is shown as its bare value, and logical types in readable form.
import {
  EndOfInput,
  bytesToJson,
  timeOfDayToJson,
  readDouble,
  readFloat,
  timestampToJson,
  ByteReader,
} from "./binary.js";

const text = input => JSON.stringify(new TextDecoder().decode(input.take(Number(input.zigzag()))));
const PRIMITIVES = {
  null: (_, out) => out.push("null"),
  boolean: (input, out) => out.push(String(input.take(1)[0] === 1)),
  int: (input, out) => out.push(String(input.zigzag())),
  long: (input, out) => out.push(String(input.zigzag())),
  float: (input, out) => out.push(readFloat(input)),
  double: (input, out) => out.push(readDouble(input)),
  bytes: (input, out) => out.push(bytesToJson(input.take(Number(input.zigzag())))),
  string: (input, out) => out.push(text(input)),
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
  if (type === "long" && perSecond) return (input, out) => out.push(timestampToJson(input.zigzag(), perSecond, zone));
  if (type === "int" && logicalType === "date")
    return (input, out) => out.push(timestampToJson(input.zigzag() * 86400n, 1n).replace(/T.*Z/, ""));
  if (type === "int" && logicalType === "time-millis")
    return (input, out) => out.push(timeOfDayToJson(input.zigzag(), 1000n));
  if (type === "long" && logicalType === "time-micros")
    return (input, out) => out.push(timeOfDayToJson(input.zigzag(), 1000000n));
  if (logicalType === "decimal" && type === "bytes")
    return (input, out) => out.push(decimal(input.take(Number(input.zigzag())), scale));
  if (logicalType === "decimal" && type === "fixed") return (input, out) => out.push(decimal(input.take(size), scale));
  return undefined;
}

// Reads the blocks of an array or map. Each starts with its item count; a negative count is followed by the block's
// size in bytes.
function items(input, out, open, readItem, close) {
  out.push(open);
  for (let isFirst = true; ;) {
    let n = input.zigzag();
    if (n === 0n) break;
    if (n < 0n) {
      input.zigzag();
      n = -n;
    }
    for (; n > 0n; n--) {
      input.count();
      if (!isFirst) out.push(",");
      isFirst = false;
      readItem(input, out);
    }
  }
  out.push(close);
}

export function avro(schema, references = []) {
  const names = new Map();
  // Returns the full name. A name with dots already includes its namespace.
  const fullName = (name, namespace) => (name.includes(".") || !namespace ? name : `${namespace}.${name}`);
  const register = (definition, namespace, reader) => {
    const name = fullName(definition.name, definition.namespace ?? namespace);
    names.set(name, reader);
    return name.slice(0, Math.max(0, name.lastIndexOf(".")));
  };
  function reader(definition, namespace) {
    if (typeof definition === "string") {
      // Resolve the name lazily, because it may be defined later.
      return (
        PRIMITIVES[definition] ||
        ((input, out) => {
          const found = names.get(fullName(definition, namespace)) || names.get(definition);
          if (!found) throw new Error(`the schema does not define ${definition}`);
          found(input, out);
        })
      );
    }
    if (Array.isArray(definition)) {
      const branches = definition.map(each => reader(each, namespace));
      return (input, out) => {
        const branch = branches[Number(input.zigzag())];
        if (!branch) throw new Error("the value does not match the schema");
        branch(input, out);
      };
    }
    if (definition.type === "record" || definition.type === "error") {
      let fields = [];
      const record = (input, out) => {
        input.count();
        out.push("{");
        fields.forEach(([name, read], i) => {
          out.push((i ? "," : "") + JSON.stringify(name) + ":");
          read(input, out);
        });
        out.push("}");
      };
      const innerNamespace = register(definition, namespace, record);
      fields = definition.fields.map(each => [each.name, reader(each.type, innerNamespace)]);
      return record;
    }
    if (definition.type === "enum") {
      const symbol = (input, out) => out.push(JSON.stringify(definition.symbols[Number(input.zigzag())] ?? null));
      register(definition, namespace, symbol);
      return symbol;
    }
    if (definition.type === "fixed") {
      const fixed = logical(definition) || ((input, out) => out.push(bytesToJson(input.take(definition.size))));
      register(definition, namespace, fixed);
      return fixed;
    }
    if (definition.type === "array") {
      const readItem = reader(definition.items, namespace);
      return (input, out) => items(input, out, "[", readItem, "]");
    }
    if (definition.type === "map") {
      const readItem = reader(definition.values, namespace);
      return (input, out) =>
        items(
          input,
          out,
          "{",
          () => {
            out.push(text(input) + ":");
            readItem(input, out);
          },
          "}",
        );
    }
    return logical(definition) || reader(definition.type, namespace);
  }
  references.forEach(each => reader(JSON.parse(each), ""));
  const root = /^\s*["[{]/.test(schema) ? JSON.parse(schema) : schema,
    value = reader(root, "");
  // Serializers omit the length prefix if the whole schema is `bytes`.
  if (root === "bytes" || (root.type === "bytes" && !root.logicalType)) return bytesToJson;
  return bytes => {
    const out = [];
    try {
      value(new ByteReader(bytes), out);
    } catch (e) {
      if (!(e instanceof EndOfInput)) throw e;
    }
    return out.join("");
  };
}
