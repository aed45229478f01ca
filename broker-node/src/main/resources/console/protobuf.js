// Decodes Protobuf to JSON with the field names of the schema. Fields with default values are not encoded, so they are
// not shown.
import { textOf } from "./bytes.js";
import { EndOfInput, bytesToJson, readDouble, readFloat, timestampToJson, ByteReader } from "./binary.js";

const TOKEN = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\/\/[^\n]*|\/\*[\s\S]*?\*\/|[\w.]+|[^\s\w]/g,
  MAX_DEPTH = 100;
const WELL_KNOWN_TYPES = `package google.protobuf; message Timestamp { int64 seconds = 1; int32 nanos = 2; } message Duration { int64 seconds = 1; int32 nanos = 2; }
  message Any { string type_url = 1; bytes value = 2; } message Empty {} message FieldMask { repeated string paths = 1; }
  message DoubleValue { double value = 1; } message FloatValue { float value = 1; } message Int64Value { int64 value = 1; } message UInt64Value { uint64 value = 1; }
  message Int32Value { int32 value = 1; } message UInt32Value { uint32 value = 1; } message BoolValue { bool value = 1; } message StringValue { string value = 1; } message BytesValue { bytes value = 1; }
  enum NullValue { NULL_VALUE = 0; } message ListValue { repeated Value values = 1; } message Struct { map<string, Value> fields = 1; }
  message Value { oneof kind { NullValue null_value = 1; double number_value = 2; string string_value = 3; bool bool_value = 4; Struct struct_value = 5; ListValue list_value = 6; } }`;

// Parses a .proto file, adds its types to `types` by full name, and returns its top-level messages in order.
function declare(file, types) {
  const all = (file.match(TOKEN) || []).filter(each => !/^\/[/*]/.test(each)),
    top = [];
  let at = 0,
    prefix = "";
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
    const type = { name: scope + all[at], fields: new Map(), nested: [] };
    types.set(type.name, type);
    at += 2;
    body(type);
    return type;
  };
  const enumType = scope => {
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
        type.nested.push(message(type.name + "."));
      } else if (word === "enum" && isBlock()) {
        at++;
        enumType(type.name + ".");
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
      prefix = all[at + 1] + ".";
      skip(";");
    } else if (word === "message") {
      at++;
      top.push(message(prefix));
    } else if (word === "enum") {
      at++;
      enumType(prefix);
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
  double: readDouble,
  float: readFloat,
  fixed32: input => String(input.number("Uint32", 4)),
  sfixed32: input => String(input.number("Int32", 4)),
  fixed64: input => String(input.number("BigUint64", 8)),
  sfixed64: input => String(input.number("BigInt64", 8)),
};

// Wrapper types are shown as their bare value, as in Protobuf's JSON mapping.
const WRAPPER_TYPE = /^google\.protobuf\.(\w*Value|Struct)$/;
const timestamp = found =>
  timestampToJson(BigInt(found.get(1)?.[0] ?? 0) * 1000000000n + BigInt(found.get(2)?.[0] ?? 0), 1000000000n)
    .replace(/(000)+Z"$/, 'Z"')
    .replace('.Z"', 'Z"');

export function protobuf(schema, references = []) {
  const types = new Map(),
    top = [WELL_KNOWN_TYPES, ...references, schema].map(each => declare(each, types)).at(-1);
  // Resolves a field's type name, starting from the innermost scope.
  const find = ({ kind, scope }) => {
    if (kind.startsWith(".")) return types.get(kind.slice(1));
    for (let prefix = scope; ; prefix = prefix.slice(0, Math.max(0, prefix.lastIndexOf(".")))) {
      const found = types.get(prefix ? `${prefix}.${kind}` : kind);
      if (found || !prefix) return found;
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
    const input = new ByteReader(bytes),
      found = [];
    while (!input.isEmpty) found.push(number(field, type, input));
    return found;
  }
  function number({ kind }, type, input) {
    if (FIXED[kind]) return FIXED[kind](input);
    const n = input.varint();
    if (type?.values) {
      const value = BigInt.asIntN(32, n);
      return type.values[value] ? JSON.stringify(type.values[value]) : String(value);
    }
    return String(SCALARS[kind] ? SCALARS[kind](n) : n);
  }
  function readField(field, wire, input, depth) {
    const type = field.kind && find(field);
    if (wire === 0 || (wire === 1 && FIXED[field.kind]) || (wire === 5 && FIXED[field.kind]))
      return [number(field, type, input)];
    if (wire !== 2 && SCALARS[field.kind]) throw new Error("the value does not match the schema");
    if (wire === 1 || wire === 5) return [bytesToJson(input.take(wire === 1 ? 8 : 4))];
    if (wire !== 2) throw new Error("the value does not match the schema");
    const length = Number(input.varint()),
      isTruncated = input.at + length > input.bytes.length,
      bytes = input.take(isTruncated ? input.bytes.length - input.at : length);
    if (field.key) return [entry(field, bytes, depth)];
    if (field.kind === "string") return [JSON.stringify(new TextDecoder().decode(bytes))];
    if (type?.fields) return [message(type, bytes, depth + 1)];
    return field.kind !== "bytes" && (type?.values || SCALARS[field.kind] || FIXED[field.kind])
      ? packed(field, type, bytes)
      : [bytesToJson(bytes)];
  }
  function entry({ key, kind, scope }, bytes, depth) {
    const entryType = {
        name: "",
        fields: new Map([
          [1, { name: "key", kind: key, scope }],
          [2, { name: "value", kind, scope }],
        ]),
      },
      found = fieldsOf(entryType, bytes, depth + 1);
    const name = found.get(1)?.[0] ?? defaultOf({ kind: key });
    return (name.startsWith('"') ? name : `"${name}"`) + ":" + (found.get(2)?.[0] ?? defaultOf({ kind, scope }));
  }
  function fieldsOf(type, bytes, depth) {
    const input = new ByteReader(bytes),
      found = new Map();
    if (depth > MAX_DEPTH) throw new Error("the value is nested too deeply");
    try {
      while (!input.isEmpty) {
        const tag = Number(input.varint()),
          id = tag >> 3,
          field = type.fields.get(id) || {},
          values = readField(field, tag & 7, input, depth);
        const before = (field.isRepeated || field.key) && found.get(id);
        if (before) values.forEach(each => before.push(each));
        else found.set(id, values);
      }
    } catch (e) {
      if (!(e instanceof EndOfInput)) throw e;
    }
    return found;
  }
  // Returns the bytes of the `value` field of an Any.
  function anyValue(bytes) {
    const input = new ByteReader(bytes);
    for (;;) {
      const id = Number(input.varint()) >> 3,
        part = input.take(Number(input.varint()));
      if (id === 2) return part;
      if (input.isEmpty) return new Uint8Array();
    }
  }
  function message(type, bytes, depth) {
    const found = fieldsOf(type, bytes, depth);
    const formatField = (field, values) =>
      field?.key ? `{${values.join(",")}}` : field?.isRepeated ? `[${values.join(",")}]` : values[0];
    if (type.name === "google.protobuf.Timestamp") return timestamp(found);
    if (WRAPPER_TYPE.test(type.name)) {
      const [id, values] = [...found][0] || [1, []],
        field = type.fields.get(id);
      return field?.kind === "NullValue" ? "null" : (formatField(field, values) ?? defaultOf(field));
    }
    if (type.name === "google.protobuf.Any") {
      const name = String(JSON.parse(found.get(1)?.[0] || '""')),
        inner = types.get(name.replace(/.*\//, ""));
      if (inner?.fields)
        return message(inner, anyValue(bytes), depth + 1)
          .replace("{", `{"@type":${JSON.stringify(name)},`)
          .replace(",}", "}");
    }
    const shown = [...found]
      .sort(([a], [b]) => a - b)
      .map(([id, values]) => {
        const field = type.fields.get(id);
        return JSON.stringify(field?.name ?? String(id)) + ":" + formatField(field, values);
      });
    return `{${shown.join(",")}}`;
  }
  return bytes => {
    // Apicurio's serializers prefix the value with the message name.
    const name = bytes[1] === 10 && bytes[2] === bytes[0] - 2 && textOf(bytes.subarray(3, 1 + bytes[0]));
    const named = name && (types.get(name) || top.find(each => each.name.endsWith("." + name)));
    if (named) return message(named, bytes.subarray(1 + bytes[0]), 0);
    // Other serializers prefix it with the message's index path in the file. A single zero selects the first message.
    const input = new ByteReader(bytes),
      path = Array.from({ length: Math.min(Number(input.zigzag()), MAX_DEPTH) }, () => Number(input.zigzag()));
    const type = path.slice(1).reduce((outer, i) => outer?.nested[i], top[path[0] ?? 0]);
    if (!type) throw new Error("the schema has no such message");
    return message(type, bytes.subarray(input.at), 0);
  };
}
