// Decodes values in the schema registry wire format: a zero byte, a 4-byte schema id and the encoded value.
import { useEffect, useState } from "./preact.js";
import { schemaIdOf, textOf } from "./bytes.js";
import { avro } from "./avro.js";
import { protobuf } from "./protobuf.js";

const HEADER_BYTES = 5,
  DECODERS = { AVRO: avro, PROTOBUF: protobuf, JSON: () => bytes => textOf(bytes) };

// Cached by id, because schemas are immutable.
const schemas = new Map();

async function load(id) {
  let body;
  try {
    const response = await fetch("schemas/" + id);
    body = await response.json();
  } catch {
    body = { error: { message: "the node did not respond" } };
  }
  if (body.error) return { error: body.error.message };
  try {
    return { type: body.type, read: DECODERS[body.type](body.schema, body.references) };
  } catch (e) {
    return { error: `schema ${id} cannot be read: ${e.message}` };
  }
}
function find(id) {
  if (!schemas.has(id)) {
    const loading = load(id).then(found => {
      // Failures expire from the cache, because the schema may become available later.
      if (found.error) setTimeout(() => schemas.delete(id), 30000);
      schemas.set(id, found);
      return found;
    });
    schemas.set(id, loading);
  }
  return schemas.get(id);
}
function read(schema, bytes) {
  if (!schema?.read) return schema || {};
  try {
    return { type: schema.type, text: schema.read(bytes.subarray(HEADER_BYTES)) };
  } catch (e) {
    return { type: schema.type, error: e.message };
  }
}

// Returns `{ id, type, text, error }`, where `text` is the value as JSON once its schema has loaded.
export function useSchema(bytes) {
  const id = bytes && textOf(bytes) === undefined ? schemaIdOf(bytes) : undefined,
    [, redraw] = useState(),
    schema = id && find(id);
  useEffect(() => {
    let isUnmounted = false;
    if (schema instanceof Promise) schema.then(() => isUnmounted || redraw({}));
    return () => {
      isUnmounted = true;
    };
  }, [schema]);
  return id ? { id, ...(schema instanceof Promise ? {} : read(schema, bytes)) } : {};
}

// Returns the bytes as text, decoded with their schema if they have one, or undefined if they are binary.
export async function decodeText(bytes) {
  const id = textOf(bytes) === undefined && schemaIdOf(bytes);
  return id ? read(await find(id), bytes).text : textOf(bytes);
}
