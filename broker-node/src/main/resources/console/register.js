// The dialog that registers a schema, or only checks its compatibility.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { link, Scroller } from "./components.js";
import { Dialog } from "./dialog.js";
import { commandLine, commandOption, plural, shellQuote } from "./format.js";
import { useDenial } from "./permissions.js";
import { parsePositive, SCHEMA_TYPES, topicOfSubject } from "./schema.js";
import { indented } from "./text.js";

// Indenting a larger schema could take it beyond the registry's size limit.
const MAX_INDENTED_CHARS = 100000;

const formatReference = ({ name, subject, version }) => `${name}=${subject}:${version}`;

// Parses one reference in each line. Returns undefined if a line is invalid.
function parseReferences(text) {
  const references = text
    .split("\n")
    .filter(line => line.trim())
    .map(line => /^([^=]+)=(.+):(\d+)$/.exec(line.trim()) ?? [])
    .map(([, name, subject, version]) => ({ name, subject, version: parsePositive(version) }));
  return references.every(each => each.version) ? references : undefined;
}

function schemaCommand(verb, { subject, definition: { type, text, references } }) {
  const options = references.map(each => commandOption("--reference", formatReference(each)));
  const command = commandLine(`weir schema ${verb}`, [subject, "-"], "--type", SCHEMA_TYPES[type].option, ...options);
  return `printf %s ${shellQuote(text)} | ${command}`;
}

const check = (request, signal) => call("SchemaService/CheckSchemaCompatibility", request, signal);

const verdictOf = response => ({ note: html`<${Verdict} ...${response}/>` });

// Registers a schema and opens its version. If the schema is incompatible, shows the reasons instead.
async function register(request) {
  try {
    const { subject, version } = (await call("SchemaService/RegisterSchema", request)).version;
    return {
      notice: `The schema is version ${version} of ${subject}.`,
      url: link("subject", { name: subject, version }),
    };
  } catch (error) {
    // The error has the reasons only as text, which may be truncated.
    const response = error.reason === "INCOMPATIBLE_SCHEMA" ? await check(request).catch(() => ({})) : {};
    if (!response.incompatibilities) throw error;
    return verdictOf(response);
  }
}

const toFinding = ({ version, path, rule, message, remedy }) => html`<li><dl>
  <dt>Field</dt><dd><code>${path || "/"}</code></dd>
  <dt>Rule</dt><dd><code>${rule}</code>, against version ${version}</dd>
  <dt>Problem</dt><dd>${message}</dd>
  <dt>Advice</dt><dd>${remedy}</dd>
</dl></li>`;

const Verdict = ({ incompatibilities = [], truncated }) =>
  incompatibilities.length
    ? html`<p data-status="broken" role="alert">The schema is incompatible and was not registered.${" "}
        It has ${truncated && "at least "}${plural(incompatibilities.length, "problem")}.
        ${truncated && " Correct these to see any others."}</p>
      <div><${Scroller} label="Incompatibilities"><ol class="findings">${incompatibilities.map(toFinding)}</ol></></div>`
    : html`<p data-status="healthy" role="status">
      The subject's compatibility level allows this schema. It was not registered.</p>`;

function initialForm(subject, { type = "SCHEMA_TYPE_AVRO", text = "", references = [] }) {
  const readable = indented(text);
  return {
    subject,
    type,
    text: readable.length <= MAX_INDENTED_CHARS ? readable : text,
    references: references.map(formatReference).join("\n"),
  };
}

// `base` is the definition to start from. Without `fixedSubject`, the user enters the subject.
export function RegisterSchema({ fixedSubject = "", base = {}, startsAsCheck = false, onClose }) {
  const [form, setForm] = useState(() => initialForm(fixedSubject, base));
  const [isCheck, setCheck] = useState(startsAsCheck);
  const subject = fixedSubject || form.subject.trim();
  const denial = useDenial("REGISTER_SCHEMAS", { topic: topicOfSubject(subject) });
  const references = parseReferences(form.references);
  const request = { subject, definition: { type: form.type, text: form.text, references } };
  const invalid =
    (!subject && "Enter a subject.") ||
    (!form.text.trim() && "Enter a schema.") ||
    (!references && "Enter each reference as in shop.Money=money:1.");
  const field = name => ({
    name,
    value: form[name],
    spellcheck: false,
    onInput: e => setForm({ ...form, [name]: e.target.value }),
  });
  const run = ({ signal }) => (isCheck ? check(request, signal).then(verdictOf) : register(request));
  return html`<${Dialog} title=${fixedSubject ? `New version of ${subject}` : "New schema"}
      action=${isCheck ? "Check compatibility" : "Register"} stop=${isCheck && "Stop"}
      problem=${(!isCheck && denial) || invalid}
      command=${!invalid && schemaCommand(isCheck ? "check" : "register", request)} run=${run} onClose=${onClose}>
    ${
      !fixedSubject &&
      html`<label>Subject <small>usually a topic's name with -key or -value</small>
        <input ...${field("subject")} autocomplete="off"/></label>`
    }
    <div class="row">
      <label class="row">Type <select ...${field("type")}>
        ${Object.entries(SCHEMA_TYPES).map(([type, { label }]) => html`<option value=${type}>${label}</option>`)}
      </select></label>
      <label class="check push"><input type="checkbox" checked=${isCheck} onChange=${e => setCheck(e.target.checked)}/>
        Only check compatibility</label>
    </div>
    <label>Schema <textarea class="mono" rows="10" ...${field("text")}></textarea></label>
    <label>References <small>one NAME=SUBJECT:VERSION in each line</small>
      <textarea class="mono" rows="2" ...${field("references")}></textarea></label>
    ${
      (base.metadataJson || base.ruleSetJson) &&
      html`<p class="muted">A new version inherits the metadata and the rule set of the latest version.</p>`
    }
  </>`;
}
