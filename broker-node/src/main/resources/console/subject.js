// The page of a subject with its versions, and the page of a schema id.
import { html, useMemo, useState } from "./preact.js";
import { isDenied, isSubjectToAcls, useCall } from "./api.js";
import { CopyButton, DeniedPage, download, FailureNote, setParams } from "./components.js";
import { Diff } from "./diff.js";
import { count, plural } from "./format.js";
import { ActionButton, PagePermissions } from "./permissions.js";
import { RegisterSchema } from "./register.js";
import { ChangeSchemaSettings, DeleteVersions, settingsText } from "./registry.js";
import {
  isExternal,
  isNotFound,
  parsePositive,
  RegistryError,
  SCHEMA_TYPES,
  SchemaLink,
  SchemaText,
  topicOfSubject,
  typeLabel,
  VersionLink,
} from "./schema.js";
import { indented, ShowMore } from "./text.js";

const ITEMS_PER_STEP = 100;

// Loads a version, unless `version` is undefined. It is not polled, because its content can be large and never changes.
function useVersion(subject, version) {
  const request = { subject, version, includeDeleted: true };
  const { data, error, isOld, refresh } = useCall(version && "SchemaService/GetSchemaVersion", request, 0);
  return isOld ? { refresh } : { found: isNotFound(error) ? undefined : data?.version, error, refresh };
}

// `items` is undefined while they are unknown.
function ListPanel({ title, items, toItem, emptyText, children }) {
  const [limit, setLimit] = useState(ITEMS_PER_STEP);
  return html`<section class="panel"><header><h2>${title}</h2></header>
    ${
      items &&
      html`<div class="pad names">
        <ul>${items.slice(0, limit).map(each => html`<li>${toItem(each)}</li>`)}</ul>
        ${!items.length && html`<p class="muted">${emptyText}</p>`}
        <${ShowMore} hidden=${items.length - limit} unit="item" onClick=${() => setLimit(limit + ITEMS_PER_STEP)}/>
      </div>`
    }
    ${children}
  </section>`;
}

function Referrers({ subject, version }) {
  const { current, error } = useCall("SchemaService/ListSchemaReferrers", { subject, version });
  const emptyText = `No active schema ${isSubjectToAcls() ? "that you may describe " : ""}refers to this version.`;
  return html`<${ListPanel} title="Referenced by" items=${current && (current.ids ?? [])} emptyText=${emptyText}
    toItem=${id => html`<${SchemaLink} id=${id}/>`}><${FailureNote} error=${error} subject="the schemas"/></>`;
}

const JsonPanel = ({ title, json }) =>
  json &&
  html`<section class="panel"><header><h2>${title}</h2></header><${SchemaText} text=${json} label=${title}/></section>`;

// Shows all parts of a schema except for its text.
function SchemaDetails({ schema: { id, guid, definition }, children }) {
  const { type, text, references = [], metadataJson, ruleSetJson } = definition;
  const save = () => download(`schema-${id}.${SCHEMA_TYPES[type]?.extension ?? "txt"}`, text);
  return html`<div class="stack">
    <section class="panel"><header><h2>Details</h2></header>
      <dl class="pad">
        <dt>type</dt><dd>${typeLabel(type)}</dd>
        <dt>id</dt><dd><${SchemaLink} id=${id}/></dd>
        <dt>GUID</dt><dd class="mono">${guid}</dd>
      </dl>
      <p class="note row"><${CopyButton} text=${() => text}/><button onClick=${save}>Save</button></p>
    </section>
    <${ListPanel} title="References" items=${references} emptyText="This schema refers to no other."
      toItem=${each => html`<code>${each.name}</code>: <${VersionLink} ...${each}/>`}/>
    ${children}
    <${JsonPanel} title="Metadata" json=${metadataJson}/>
    <${JsonPanel} title="Rule set" json=${ruleSetJson}/>
  </div>`;
}

// Returns all parts of a definition as one text, because versions can also differ in their references alone.
const comparedText = ({ type, text, references = [], metadataJson, ruleSetJson }) =>
  [
    `type: ${typeLabel(type)}`,
    ...references.map(({ name, subject, version }) => `reference: ${name}=${subject}:${version}`),
    metadataJson && `metadata: ${indented(metadataJson)}`,
    ruleSetJson && `rule set: ${indented(ruleSetJson)}`,
    indented(text),
  ]
    .filter(Boolean)
    .join("\n");

function Comparison({ from, to }) {
  const { found, error } = useVersion(to.subject, from);
  const diff = useMemo(
    () => found && html`<${Diff} before=${comparedText(found.definition)} after=${comparedText(to.definition)}/>`,
    [found?.id, to.id],
  );
  return diff ?? html`<${FailureNote} error=${error} subject="version ${from}"/>`;
}

function VersionOptions({ summary: { versions = [], deletedVersions = [] } }) {
  const deleted = new Set(deletedVersions);
  const note = version => (deleted.has(version) ? " (deleted)" : version === versions.at(-1) ? " (latest)" : "");
  return [...versions, ...deletedVersions]
    .sort((a, b) => b - a)
    .map(version => html`<option key=${version} value=${version}>version ${version}${note(version)}</option>`);
}

function Versions({ summary, version, from, loaded: { found, error } }) {
  const isDeleted = summary.deletedVersions?.includes(version);
  const choose = parameter => e => setParams({ [parameter]: e.target.value }, true);
  return html`<div class="cols">
    <section class="panel">
      <header>
        <select aria-label="Version" value=${version} onChange=${choose("version")}>
          <${VersionOptions} summary=${summary}/></select>
        <label class="row">Changes from <select name="from" value=${from ?? ""} onChange=${choose("from")}>
          <option value="">none</option><${VersionOptions} summary=${summary}/></select></label>
      </header>
      ${isDeleted && html`<p class="pad" data-status="idle">This version is deleted. Its records still decode.</p>`}
      ${found && from && html`<${Comparison} from=${from} to=${found}/>`}
      ${found && !from && html`<${SchemaText} text=${found.definition.text}/>`}
      <${FailureNote} error=${error} subject="version ${version}"/>
    </section>
    ${
      found &&
      html`<${SchemaDetails} schema=${found}>
        ${!isDeleted && html`<${Referrers} subject=${found.subject} version=${version}/>`}</>`
    }
  </div>`;
}

const versionsText = ({ versions = [], deletedVersions }) =>
  plural(versions.length, "version") + (deletedVersions ? ` and ${count(deletedVersions.length)} deleted. ` : ". ");

export function Subject({ values }) {
  const { name = "" } = values;
  // An empty name would select the settings of the whole registry.
  if (!name) return html`<h1>No subject is selected</h1>`;
  return html`<${PagePermissions} topic=${topicOfSubject(name)}><${SubjectView} name=${name} values=${values}/></>`;
}

function SubjectView({ name, values }) {
  const [dialog, open] = useState();
  // The settings are loaded first, because a list does not tell a missing subject from one that the user may not see.
  const settings = useCall("SchemaService/GetSchemaSettings", { subject: name });
  const list = useCall(settings.data && "SchemaService/ListSubjects", { prefix: name, includeInactive: true });
  const summary = list.data && (list.data.subjects?.find(each => each.subject === name) ?? {});
  const latest = (summary?.versions ?? summary?.deletedVersions)?.at(-1);
  const version = latest && (parsePositive(values.version) ?? latest);
  const loaded = useVersion(name, version);
  const error = settings.error ?? list.error;
  if (isDenied(error)) return html`<${DeniedPage} title=${name} error=${error}/>`;
  if (isExternal(error)) return html`<h1>${name}</h1><${RegistryError} error=${error}/>`;
  const close = () => {
    open();
    for (const each of [settings, list, loaded]) each.refresh();
  };
  // The dialogs start with the displayed schema.
  const isLoading = !error && (!summary || (!!version && !loaded.found && !loaded.error));
  const problem = isLoading ? "The schema is still loading." : "";
  return html`
    <div class="page-header">
      <div><h1>${name}</h1>
        <p>${summary && versionsText(summary)}${settings.data ? settingsText(settings.data) : "\u00a0"}</p></div>
      <div class="row">
        <${ActionButton} action="ALTER_SCHEMA_SETTINGS" onClick=${() => open("settings")}>Settings…</>
        <${ActionButton} action="DELETE_SCHEMAS" problem=${problem} onClick=${() => open("delete")}>Delete…</>
        <button title=${problem} disabled=${isLoading} onClick=${() => open("check")}>Check…</button>
        <${ActionButton} action="REGISTER_SCHEMAS" class="primary" problem=${problem}
          onClick=${() => open("register")}>New version</>
      </div>
    </div>
    <${RegistryError} error=${error} atMs=${list.atMs}/>
    ${summary && !version && html`<section class="panel"><p class="empty">This subject has no versions.</p></section>`}
    ${
      version &&
      html`<${Versions} summary=${summary} version=${version} from=${parsePositive(values.from)} loaded=${loaded}/>`
    }
    ${
      (dialog === "register" || dialog === "check") &&
      html`<${RegisterSchema} fixedSubject=${name} base=${loaded.found?.definition} startsAsCheck=${dialog === "check"}
        onClose=${close}/>`
    }
    ${
      dialog === "settings" &&
      html`<${ChangeSchemaSettings} subject=${name} settings=${settings.current} onClose=${close}/>`
    }
    ${
      dialog === "delete" &&
      html`<${DeleteVersions} subject=${name} summary=${summary} version=${version} onClose=${close}/>`
    }`;
}

export function SchemaPage({ values }) {
  const id = parsePositive(values.id);
  const { current, error, isOld } = useCall(id && "SchemaService/GetSchema", { id, includeDetails: true }, 0);
  if (!id) return html`<h1>This is not a valid schema id</h1>`;
  const toUsage = each => html`<${VersionLink} ...${each}/>${each.deleted && html` <small>deleted</small>`}`;
  return html`<h1>Schema ${id}</h1>
    ${!isOld && html`<${RegistryError} error=${error}/>`}
    ${
      current &&
      html`<div class="cols">
        <section class="panel"><header><h2>Definition</h2></header>
          <${SchemaText} text=${current.definition.text}/></section>
        <${SchemaDetails} schema=${current}>
          <${ListPanel} title="Subjects" items=${current.usages} toItem=${toUsage}/></>
      </div>`
    }`;
}
