// Protobuf's binary form, as JSON with the names of the schema. What has its default is not in the
// bytes, and is not shown.
import { textOf } from "./bytes.js";
import { End, ofBytes, ofDouble, ofFloat, ofTime, Source } from "./binary.js";

const TOKEN = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\/\/[^\n]*|\/\*[\s\S]*?\*\/|[\w.]+|[^\s\w]/g,
  DEPTH_MAX = 100;
const KNOWN = `package google.protobuf; message Timestamp { int64 seconds = 1; int32 nanos = 2; } message Duration { int64 seconds = 1; int32 nanos = 2; }
  message Any { string type_url = 1; bytes value = 2; } message Empty {} message FieldMask { repeated string paths = 1; }
  message DoubleValue { double value = 1; } message FloatValue { float value = 1; } message Int64Value { int64 value = 1; } message UInt64Value { uint64 value = 1; }
  message Int32Value { int32 value = 1; } message UInt32Value { uint32 value = 1; } message BoolValue { bool value = 1; } message StringValue { string value = 1; } message BytesValue { bytes value = 1; }
  enum NullValue { NULL_VALUE = 0; } message ListValue { repeated Value values = 1; } message Struct { map<string, Value> fields = 1; }
  message Value { oneof kind { NullValue null_value = 1; double number_value = 2; string string_value = 3; bool bool_value = 4; Struct struct_value = 5; ListValue list_value = 6; } }`;

// Puts the types of a file into the map, by their full names, and gives its messages in order.
function declare(file, types) {
  const all = (file.match(TOKEN) || []).filter(each => !/^\/[/*]/.test(each)),
    top = [];
  let at = 0,
    space = "";
  const skip = end => {
    for (let depth = 0; at < all.length;) {
      const token = all[at++];
      if ("{[(<".includes(token)) depth++;
      if ("}])>".includes(token)) depth--;
      if (token === end && depth <= 0) return;
    }
  };
  const isBlock = () => all[at + 2] === "{";
  const message = scope => {
    const type = { name: scope + all[at], fields: new Map(), inside: [] };
    types.set(type.name, type);
    at += 2;
    body(type);
    return type;
  };
  const choice = scope => {
    const values = {};
    types.set(scope + all[at], { values });
    for (at += 2; at < all.length && all[at] !== "}"; skip(";")) {
      if (all[at + 1] === "=" && all[at] !== "option")
        values[all[at + 2] === "-" ? "-" + all[at + 3] : Number(all[at + 2])] = all[at];
    }
    at++;
  };
  const field = type => {
    const isRepeated = all[at] === "repeated";
    if (/^(repeated|optional|required)$/.test(all[at])) at++;
    let kind = all[at++],
      key;
    if (kind === "map" && all[at] === "<") {
      [, key, , kind] = all.slice(at, (at += 5));
    }
    const name = all[at],
      number = Number(all[at + 2]);
    type.fields.set(number, { name, kind, key, isRepeated, scope: type.name });
    skip(kind === "group" ? "}" : ";");
  };
  function body(type) {
    while (at < all.length && all[at] !== "}") {
      const word = all[at];
      if (word === "message" && isBlock()) {
        at++;
        type.inside.push(message(type.name + "."));
      } else if (word === "enum" && isBlock()) {
        at++;
        choice(type.name + ".");
      } else if (word === "oneof" && isBlock()) {
        at += 3;
        body(type);
      } else if (word === "extend") skip("}");
      else if (/^(option|reserved|extensions|;)$/.test(word)) skip(";");
      else field(type);
    }
    at++;
  }
  while (at < all.length) {
    const word = all[at];
    if (word === "package") {
      space = all[at + 1] + ".";
      skip(";");
    } else if (word === "message") {
      at++;
      top.push(message(space));
    } else if (word === "enum") {
      at++;
      choice(space);
    } else skip(word === "service" || word === "extend" ? "}" : ";");
  }
  return top;
}

const SCALARS = {
  int32: n => BigInt.asIntN(64, n),
  int64: n => BigInt.asIntN(64, n),
  uint32: n => n,
  uint64: n => BigInt.asUintN(64, n),
  bool: n => n !== 0n,
  sint32: n => (n >> 1n) ^ -(n & 1n),
  sint64: n => (n >> 1n) ^ -(n & 1n),
};
const FIXED = {
  double: ofDouble,
  float: ofFloat,
  fixed32: from => String(from.number("Uint32", 4)),
  sfixed32: from => String(from.number("Int32", 4)),
  fixed64: from => String(from.number("BigUint64", 8)),
  sfixed64: from => String(from.number("BigInt64", 8)),
};

// These show what is in them alone, as protobuf's own JSON form does.
const BARE = /^google\.protobuf\.(\w*Value|Struct)$/;
const timestamp = found =>
  ofTime(BigInt(found.get(1)?.[0] ?? 0) * 1000000000n + BigInt(found.get(2)?.[0] ?? 0), 1000000000n)
    .replace(/(000)+Z"$/, 'Z"')
    .replace('.Z"', 'Z"');

export function protobuf(schema, references = []) {
  const types = new Map(),
    top = [KNOWN, ...references, schema].map(each => declare(each, types)).at(-1);
  // The nearest one of that name.
  const find = ({ kind, scope }) => {
    if (kind.startsWith(".")) return types.get(kind.slice(1));
    for (let space = scope; ; space = space.slice(0, Math.max(0, space.lastIndexOf(".")))) {
      const found = types.get(space ? `${space}.${kind}` : kind);
      if (found || !space) return found;
    }
  };
  const defaultOf = field => {
    const type = !/^(string|bytes|bool)$/.test(field.kind) && field.scope !== undefined && find(field);
    return type?.fields
      ? "{}"
      : type?.values?.[0]
        ? JSON.stringify(type.values[0])
        : field.kind === "bool"
          ? "false"
          : /^(string|bytes)$/.test(field.kind)
            ? '""'
            : "0";
  };
  function packed(field, type, bytes) {
    const from = new Source(bytes),
      found = [];
    while (!from.isEmpty) found.push(number(field, type, from));
    return found;
  }
  function number({ kind }, type, from) {
    if (FIXED[kind]) return FIXED[kind](from);
    const n = from.varint();
    if (type?.values) {
      const value = BigInt.asIntN(32, n);
      return type.values[value] ? JSON.stringify(type.values[value]) : String(value);
    }
    return String(SCALARS[kind] ? SCALARS[kind](n) : n);
  }
  function one(field, wire, from, depth) {
    const type = field.kind && find(field);
    if (wire === 0 || (wire === 1 && FIXED[field.kind]) || (wire === 5 && FIXED[field.kind]))
      return [number(field, type, from)];
    if (wire !== 2 && SCALARS[field.kind]) throw new Error("this is not what the schema says");
    if (wire === 1 || wire === 5) return [ofBytes(from.take(wire === 1 ? 8 : 4))];
    if (wire !== 2) throw new Error("this is not what the schema says");
    const length = Number(from.varint()),
      isCut = from.at + length > from.bytes.length,
      bytes = from.take(isCut ? from.bytes.length - from.at : length);
    if (field.key) return [entry(field, bytes, depth)];
    if (field.kind === "string") return [JSON.stringify(new TextDecoder().decode(bytes))];
    if (type?.fields) return [message(type, bytes, depth + 1)];
    return field.kind !== "bytes" && (type?.values || SCALARS[field.kind] || FIXED[field.kind])
      ? packed(field, type, bytes)
      : [ofBytes(bytes)];
  }
  function entry({ key, kind, scope }, bytes, depth) {
    const of = {
        name: "",
        fields: new Map([
          [1, { name: "key", kind: key, scope }],
          [2, { name: "value", kind, scope }],
        ]),
      },
      found = fieldsOf(of, bytes, depth + 1);
    const name = found.get(1)?.[0] ?? defaultOf({ kind: key });
    return (name.startsWith('"') ? name : `"${name}"`) + ":" + (found.get(2)?.[0] ?? defaultOf({ kind, scope }));
  }
  function fieldsOf(type, bytes, depth) {
    const from = new Source(bytes),
      found = new Map();
    if (depth > DEPTH_MAX) throw new Error("it is nested too deeply");
    try {
      while (!from.isEmpty) {
        const tag = Number(from.varint()),
          id = tag >> 3,
          field = type.fields.get(id) || {},
          got = one(field, tag & 7, from, depth);
        const before = (field.isRepeated || field.key) && found.get(id);
        if (before) got.forEach(each => before.push(each));
        else found.set(id, got);
      }
    } catch (e) {
      if (!(e instanceof End)) throw e;
    }
    return found;
  }
  // What an Any holds, as bytes.
  function inside(bytes) {
    const from = new Source(bytes);
    for (;;) {
      const id = Number(from.varint()) >> 3,
        part = from.take(Number(from.varint()));
      if (id === 2) return part;
      if (from.isEmpty) return new Uint8Array();
    }
  }
  function message(type, bytes, depth) {
    const found = fieldsOf(type, bytes, depth);
    const whole = (field, values) =>
      field?.key ? `{${values.join(",")}}` : field?.isRepeated ? `[${values.join(",")}]` : values[0];
    if (type.name === "google.protobuf.Timestamp") return timestamp(found);
    if (BARE.test(type.name)) {
      const [id, values] = [...found][0] || [1, []],
        field = type.fields.get(id);
      return field?.kind === "NullValue" ? "null" : (whole(field, values) ?? defaultOf(field));
    }
    if (type.name === "google.protobuf.Any") {
      const name = String(JSON.parse(found.get(1)?.[0] || '""')),
        inner = types.get(name.replace(/.*\//, ""));
      if (inner?.fields)
        return message(inner, inside(bytes), depth + 1)
          .replace("{", `{"@type":${JSON.stringify(name)},`)
          .replace(",}", "}");
    }
    const shown = [...found]
      .sort(([a], [b]) => a - b)
      .map(([id, values]) => {
        const field = type.fields.get(id);
        return JSON.stringify(field?.name ?? String(id)) + ":" + whole(field, values);
      });
    return `{${shown.join(",")}}`;
  }
  return bytes => {
    // Apicurio's serialisers write the message's name before it.
    const name = bytes[1] === 10 && bytes[2] === bytes[0] - 2 && textOf(bytes.subarray(3, 1 + bytes[0]));
    const named = name && (types.get(name) || top.find(each => each.name.endsWith("." + name)));
    if (named) return message(named, bytes.subarray(1 + bytes[0]), 0);
    // Others, which one of the file it is. A zero alone: the first.
    const from = new Source(bytes),
      path = Array.from({ length: Math.min(Number(from.zigzag()), DEPTH_MAX) }, () => Number(from.zigzag()));
    const type = path.slice(1).reduce((outer, i) => outer?.inside[i], top[path[0] ?? 0]);
    if (!type) throw new Error("the schema has no such message");
    return message(type, bytes.subarray(from.at), 0);
  };
}
