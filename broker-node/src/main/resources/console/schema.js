// Values that a registry's serialisers wrote: a zero, the schema's number, and what the schema says.
import { useEffect, useState } from "./preact.js";
import { schemaOf, textOf } from "./bytes.js";
import { avro } from "./avro.js";
import { protobuf } from "./protobuf.js";

const HEAD_BYTES = 5,
  FORMS = { AVRO: avro, PROTOBUF: protobuf, JSON: () => bytes => textOf(bytes) };

// By their numbers; a schema never changes.
const schemas = new Map();

async function load(id) {
  let answer;
  try {
    const response = await fetch("schemas/" + id);
    answer = await response.json();
  } catch {
    answer = { error: { message: "the node does not answer" } };
  }
  if (answer.error) return { error: answer.error.message };
  try {
    return { type: answer.type, read: FORMS[answer.type](answer.schema, answer.references) };
  } catch (e) {
    return { error: `schema ${id} cannot be read: ${e.message}` };
  }
}
function find(id) {
  if (!schemas.has(id)) {
    const loading = load(id).then(found => {
      // What was not there may be there later.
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
    return { type: schema.type, text: schema.read(bytes.subarray(HEAD_BYTES)) };
  } catch (e) {
    return { type: schema.type, error: e.message };
  }
}

// What is in the bytes, as JSON, once the schema is here: `{ id, type, text, error }`.
export function useSchema(bytes) {
  const id = bytes && textOf(bytes) === undefined ? schemaOf(bytes) : undefined,
    [, redraw] = useState(),
    schema = id && find(id);
  useEffect(() => {
    let isOver = false;
    if (schema instanceof Promise) schema.then(() => isOver || redraw({}));
    return () => {
      isOver = true;
    };
  }, [schema]);
  return id ? { id, ...(schema instanceof Promise ? {} : read(schema, bytes)) } : {};
}

// The text of bytes that are some, or that a schema explains; undefined: there is none.
export async function readable(bytes) {
  const id = textOf(bytes) === undefined && schemaOf(bytes);
  return id ? read(await find(id), bytes).text : textOf(bytes);
}
