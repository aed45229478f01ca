// The dialogs that set and delete quotas.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { Dialog } from "./components.js";
import { commandOption } from "./format.js";
import { parseUserName, userArgument } from "./users.js";

const SIZE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

function parseSize(text) {
  const [, digits, unit = "B"] = /^(\d+)(B|[KMGT]iB)?$/.exec(text) ?? [];
  return Number(digits) * 1024 ** SIZE_UNITS.indexOf(unit);
}

// The formats of limits. `parse` returns NaN for text of another format.
const SIZE = { parse: parseSize, hint: "a positive size, such as 500000, 512KiB or 10MiB" };
const DECIMAL = { parse: text => (/^\d+(\.\d+)?$/.test(text) ? Number(text) : NaN), hint: "a positive number" };
const INTEGER = { parse: text => (/^\d+$/.test(text) ? Number(text) : NaN), hint: "a positive whole number" };

const CLIENT_LIMITS = [
  { key: "producer_byte_rate", label: "Produce", unit: "bytes per second", ...SIZE },
  { key: "consumer_byte_rate", label: "Consume", unit: "bytes per second", ...SIZE },
  { key: "request_percentage", label: "Request time", unit: "percent of one thread", ...DECIMAL },
  { key: "controller_mutation_rate", label: "Created or deleted partitions", unit: "per second", ...DECIMAL },
];
const ADDRESS_LIMITS = [{ key: "connection_creation_rate", label: "New connections", unit: "per second", ...INTEGER }];

// The parts of the API's QuotaEntity. Each is absent, has a name, or is the default.
const USER = { nameField: "userName", defaultField: "defaultUser", option: "user", noun: "user" };
const CLIENT = { nameField: "clientId", defaultField: "defaultClientId", option: "client-id", noun: "client id" };
const ADDRESS = { nameField: "ip", defaultField: "defaultIp", option: "ip", noun: "IP address" };
const SCOPES = { user: [USER], "client id": [CLIENT], "user and client id": [USER, CLIENT], "IP address": [ADDRESS] };

const partsOf = entity =>
  [USER, CLIENT, ADDRESS].filter(part => part.nameField in entity || part.defaultField in entity);
const limitsOf = entity => (partsOf(entity).includes(ADDRESS) ? ADDRESS_LIMITS : CLIENT_LIMITS);

export const entityText = entity =>
  partsOf(entity)
    .map(part => (entity[part.defaultField] ? `the default ${part.noun}` : `${part.noun} ${entity[part.nameField]}`))
    .join(" with ");

function entityOptions(entity) {
  const toOption = part => {
    if (entity[part.defaultField]) return `--default-${part.option}`;
    const name = entity[part.nameField] || "NAME";
    if (part === USER) return `--user ${userArgument(name)}`;
    return commandOption(`--${part.option}`, name);
  };
  return partsOf(entity).map(toOption).join(" ");
}

const limitOption = key => "--" + key.replaceAll("_", "-");

function commandFor({ entity, set, remove }) {
  const values = Object.entries(set).map(([key, value]) => `${limitOption(key)} ${value}`);
  return [
    values.length && `weir quota set ${entityOptions(entity)} ${values.join(" ")}`,
    remove.length && `weir quota delete ${entityOptions(entity)} ${remove.map(limitOption).join(" ")}`,
  ]
    .filter(Boolean)
    .join(" && ");
}

function toEntity(form) {
  const toEntry = part => {
    if (form[part.defaultField]) return [part.defaultField, true];
    const text = form[part.nameField] ?? "";
    return [part.nameField, part === USER ? parseUserName(text) : text.trim()];
  };
  return Object.fromEntries(SCOPES[form.scope].map(toEntry));
}

// Returns the API's QuotaAlteration for the form, and the problems of the input. The alteration has only the edited
// limits, so that it does not undo what somebody else has changed meanwhile.
function toAlteration(entity, current, form) {
  const alteration = { entity, set: {}, remove: [] };
  const problems = [];
  for (const { key, label, parse, hint } of limitsOf(entity).filter(limit => limit.key in form)) {
    const text = form[key].trim();
    const value = parse(text);
    if (text === "") {
      if (key in current) alteration.remove.push(key);
    } else if (value > Number.MAX_SAFE_INTEGER) problems.push(`${label}: “${text}” is too large.`);
    else if (value > 0) alteration.set[key] = value;
    else problems.push(`${label}: “${text}” is not ${hint}.`);
  }
  if (Object.values(entity).includes("*")) problems.push("* is not a wildcard in a quota. Use the default instead.");
  return { alteration, problems };
}

function EntityFields({ form, onChange }) {
  const toFields = ({ nameField, defaultField, noun }) => html`<div key=${nameField} class="row">
    <input name=${nameField} aria-label=${noun} placeholder=${noun} autocomplete="off" spellcheck="false"
      value=${form[nameField] ?? ""} disabled=${!!form[defaultField]}
      onInput=${e => onChange(nameField, e.target.value)}/>
    <label class="check"><input type="checkbox" name=${defaultField} checked=${!!form[defaultField]}
      onChange=${e => onChange(defaultField, e.target.checked)}/>Default for each ${noun}</label>
  </div>`;
  return html`<label class="row">Applies to
      <select name="scope" value=${form.scope} onChange=${e => onChange("scope", e.target.value)}>
        ${Object.keys(SCOPES).map(scope => html`<option value=${scope}>${scope}</option>`)}
      </select></label>
    ${SCOPES[form.scope].map(toFields)}`;
}

const alter = alteration => call("SecurityService/AlterQuotas", { changes: [alteration] });

// Edits the limits of the entity `existing`, or of one that the user chooses. `quotas` are all quotas of the cluster.
export function EditQuota({ existing, quotas, onClose }) {
  const [form, setForm] = useState({ scope: "user" });
  const change = (field, value) => setForm(previous => ({ ...previous, [field]: value }));
  const entity = existing ?? toEntity(form);
  const current = quotas.find(each => entityOptions(each.entity) === entityOptions(entity))?.limits ?? {};
  const { alteration, problems } = toAlteration(entity, current, form);
  const command = problems.length ? "" : commandFor(alteration);
  const toField = ({ key, label, unit }) => html`<label key=${key}>${label} <small>${unit}</small>
    <input name=${key} value=${form[key] ?? current[key] ?? ""} autocomplete="off" spellcheck="false"
      onInput=${e => change(key, e.target.value)}/></label>`;
  return html`<${Dialog} title=${existing ? `Quota of ${entityText(entity)}` : "New quota"} action="Save quota"
      isReady=${!!command && Object.values(entity).every(Boolean)} command=${command}
      run=${() => alter(alteration)} onClose=${onClose}>
    ${!existing && html`<${EntityFields} form=${form} onChange=${change}/>`}
    ${limitsOf(entity).map(toField)}
    ${problems.map(each => html`<p data-status="degraded">${each}</p>`)}
    <p class="muted">Each node enforces the limits separately. For an empty field, a less specific quota applies, if
      there is one.</p>
  </>`;
}

export function DeleteQuota({ entity, onClose }) {
  return html`<${Dialog} title=${`Delete the quota of ${entityText(entity)}?`} action="Delete quota" isDestructive
      command=${`weir quota delete ${entityOptions(entity)}`}
      run=${() => alter({ entity, remove: limitsOf(entity).map(limit => limit.key) })} onClose=${onClose}>
    <p>This removes all of its limits. A less specific quota then applies, if there is one.</p>
  </>`;
}
