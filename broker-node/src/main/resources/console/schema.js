// The labels, links and components that all views of the schema registry share.
import { html, useMemo } from "./preact.js";
import { ErrorBanner, link } from "./components.js";
import { indented, LongText } from "./text.js";

// The values of the API's SchemaType. `option` is the name on the command line.
export const SCHEMA_TYPES = {
  SCHEMA_TYPE_AVRO: { label: "Avro", option: "avro", extension: "avsc" },
  SCHEMA_TYPE_PROTOBUF: { label: "Protobuf", option: "protobuf", extension: "proto" },
  SCHEMA_TYPE_JSON: { label: "JSON Schema", option: "json", extension: "json" },
};
export const typeLabel = type => SCHEMA_TYPES[type]?.label ?? "unknown type";

// Returns a compatibility level or a mode without the prefix that it has in the API.
export const settingName = (value = "") => value.replace(/^SCHEMA_(COMPATIBILITY|MODE)_/, "");

// Returns the name of the topic whose ACLs apply to a subject.
export const topicOfSubject = subject => subject.replace(/-(key|value)$/, "");

// Parses a version or a schema id. Returns undefined unless it is a positive 32-bit integer.
export const parsePositive = (text = "") => (/^[1-9]\d*$/.test(text) && text < 2 ** 31 ? Number(text) : undefined);

export const isNotFound = error => error?.reason === "SCHEMA_NOT_FOUND";

// Whether a call failed because the node uses an external registry instead of the built-in one.
export const isExternal = error => error?.reason === "UNSUPPORTED";

export const SchemaLink = ({ id }) => html`<a class="inline" href=${link("schema", { id })}>schema ${id}</a>`;

export const VersionLink = ({ subject, version }) =>
  html`<a class="inline" href=${link("subject", { name: subject, version })}>${subject}, version ${version}</a>`;

// Like ErrorBanner, but promises no retry for the errors that a retry does not change.
export function RegistryError({ error, atMs }) {
  if (isExternal(error))
    return html`<section class="panel"><p class="empty">This node uses the external registry
      ${" "}of <code>schema.registry.url</code>. View and change schemas there.</p></section>`;
  if (isNotFound(error) || error?.reason === "INVALID_REQUEST")
    return html`<section class="panel"><p class="empty">Not found: ${error.message}</p></section>`;
  return html`<${ErrorBanner} error=${error} atMs=${atMs}/>`;
}

// A large schema is formatted only when it changes, and not whenever its page is refreshed.
export const SchemaText = ({ text, label = "Schema" }) =>
  useMemo(() => html`<div class="pad"><${LongText} text=${indented(text)} label=${label}/></div>`, [text, label]);
