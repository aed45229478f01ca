// The dialogs that set and delete quotas.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { Dialog } from "./dialog.js";
import { commandOption, count, rate, UNLIMITED } from "./format.js";
import { parseCount, parseDecimal, parseRate } from "./parse.js";
import { useShown } from "./shown.js";
import { parseUserName, userArgument } from "./users.js";

// Returns a rate as text for a field, without rounding it.
function exactRate(bytes) {
  if (bytes >= Number(UNLIMITED)) return "unlimited";
  const [unit, factor] = RATE_UNITS.find(([, each]) => bytes % each === 0) ?? ["", 1];
  return bytes / factor + unit;
}
const RATE_UNITS = [
  ["MB", 1e6],
  ["MiB", 2 ** 20],
  ["kB", 1e3],
  ["KiB", 2 ** 10],
];

// The formats of limits. `toInput` returns the text of a field, and `toText` that of a table.
const RATE = { parse: parseRate, toInput: exactRate, toText: rate };
const DECIMAL = { parse: parseDecimal, toInput: String, toText: count };
const INTEGER = { ...DECIMAL, parse: parseCount };

const CLIENT_LIMITS = [
  { key: "producer_byte_rate", label: "Produce", unit: "bytes per second, such as 10MB", ...RATE },
  { key: "consumer_byte_rate", label: "Consume", unit: "bytes per second, such as 10MB", ...RATE },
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

// Returns the edited limits of the form as `set` and `remove`, and the first `problem` of the input. The other limits are
// left alone, so that the change does not undo what somebody else has changed meanwhile.
function toChange(entity, current, form) {
  const change = { entity, set: {}, remove: [] };
  for (const { key, label, parse } of limitsOf(entity).filter(limit => limit.key in form)) {
    const text = form[key].trim();
    const { value, problem } = parse(text);
    if (text === "") {
      if (key in current) change.remove.push(key);
    } else if (problem) change.problem ??= `${label}: ${problem}`;
    else if (value > Number.MAX_SAFE_INTEGER && text !== "unlimited")
      change.problem ??= `${label}: “${text}” is too large.`;
    else if (value > 0) change.set[key] = value;
    else change.problem ??= `${label}: “${text}” is not above zero.`;
  }
  if (Object.values(entity).includes("*"))
    change.problem ??= "* is not a wildcard in a quota. Use the default instead.";
  return change;
}

// Describes the limits other than `omitted`, which are keys.
export const limitsText = ({ entity, limits = {} }, omitted) =>
  limitsOf(entity)
    .filter(({ key }) => key in limits && !omitted.includes(key))
    .map(({ key, label, unit, toText }) => `${label}: ${toText(limits[key])} ${unit}`)
    .join(", ");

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

// Fails if one of the changed limits is no longer as in `shown`.
function alter({ entity, set, remove }, shown) {
  const numbers = Object.fromEntries(Object.entries(set).map(([key, value]) => [key, Number(value)]));
  const expected = [...Object.keys(set), ...remove].map(name => ({ name, value: shown[name] }));
  return call("SecurityService/AlterQuotas", { changes: [{ entity, set: numbers, remove, expected }] });
}

// Returns the limits of `entity` as the dialog has shown them, and the Dialog's `onOutdated`.
function useLimits({ items, refresh }, entity) {
  const [quotas = [], onOutdated] = useShown(items);
  const limits = quotas.find(each => entityOptions(each.entity) === entityOptions(entity))?.limits ?? {};
  const reload = () => {
    onOutdated();
    refresh();
  };
  return [limits, reload];
}

// Edits the limits of the entity `existing`, or of one that the user chooses. `list` has all quotas of the cluster.
export function EditQuota({ existing, list, onClose }) {
  const [form, setForm] = useState({ scope: "user" });
  const change = (field, value) => setForm(previous => ({ ...previous, [field]: value }));
  const entity = existing ?? toEntity(form);
  const [current, onOutdated] = useLimits(list, entity);
  const edit = toChange(entity, current, form);
  const command = edit.problem ? "" : commandFor(edit);
  const unnamed = partsOf(entity).find(part => entity[part.nameField] === "");
  const problem = edit.problem || (unnamed && `Enter the ${unnamed.noun}.`) || (!command && "Change a limit.");
  const run = async () => {
    await alter(edit, current);
    return { notice: `Saved the quota of ${entityText(entity)}.` };
  };
  const toField = ({ key, label, unit, toInput }) => html`<label key=${key}>${label} <small>${unit}</small>
    <input name=${key} value=${form[key] ?? (key in current ? toInput(current[key]) : "")} autocomplete="off"
      spellcheck="false" onInput=${e => change(key, e.target.value)}/></label>`;
  return html`<${Dialog} title=${existing ? `Quota of ${entityText(entity)}` : "New quota"} action="Save quota"
      problem=${problem} command=${command} run=${run} onOutdated=${onOutdated} onClose=${onClose}>
    ${!existing && html`<${EntityFields} form=${form} onChange=${change}/>`}
    ${limitsOf(entity).map(toField)}
    <p class="muted">Each node enforces the limits separately. For an empty field, a less specific quota applies, if
      there is one.</p>
  </>`;
}

export function DeleteQuota({ entity, onClose }) {
  const run = async () => {
    const remove = limitsOf(entity).map(limit => limit.key);
    await call("SecurityService/AlterQuotas", { changes: [{ entity, remove }] });
    return { notice: `Deleted the quota of ${entityText(entity)}.` };
  };
  return html`<${Dialog} title=${`Delete the quota of ${entityText(entity)}?`} action="Delete quota" isDestructive
      command=${`weir quota delete ${entityOptions(entity)}`}
      run=${run} onClose=${onClose}>
    <p>This removes all of its limits. A less specific quota then applies, if there is one.</p>
  </>`;
}
