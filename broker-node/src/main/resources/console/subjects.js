// The Schemas page, which lists the subjects of the schema registry.
import { html, useState } from "./preact.js";
import { isSubjectToAcls, useCall } from "./api.js";
import { FilterButtons, link, SearchInput, setParams, SkeletonRows, useSettled } from "./components.js";
import { count, plural, size } from "./format.js";
import { ActionButton } from "./permissions.js";
import { RegisterSchema } from "./register.js";
import { ChangeSchemaSettings, settingsText } from "./registry.js";
import { isExternal, parsePositive, RegistryError, SchemaLink, settingName, typeLabel } from "./schema.js";

const PAGE_SIZE = 100;
const FILTERS = [
  ["", "Active"],
  ["1", "With deleted"],
];

const sizeText = ({ subjectCount = 0, schemaCount = 0, usedBytes, maxBytes }) =>
  `${plural(subjectCount, "subject")}, ${plural(schemaCount, "schema")}, ${size(usedBytes)} of ${size(maxBytes)}. `;

function SubjectRow({ summary: { subject, versions = [], deletedVersions, latestId, type, settings = {} } }) {
  const own = [settings.compatibility, settings.mode].filter(Boolean).map(settingName);
  return html`<tr>
    <th scope="row" class="fill" title=${subject}><a href=${link("subject", { name: subject })}>${subject}</a></th>
    <td>${latestId ? typeLabel(type) : html`<small>${deletedVersions ? "deleted" : "no versions"}</small>`}</td>
    <td class="n">${versions.at(-1) ?? "–"}</td>
    <td class="n wide-only">${latestId ?? "–"}</td>
    <td class="n wide-only">${count(versions.length)}</td>
    <td class="wide-only">${own.join(", ") || html`<small>inherited</small>`}</td>
  </tr>`;
}

function NoSubjects({ prefix, after }) {
  const subjects = `${after ? "further " : ""}subjects${isSubjectToAcls() ? " that you may describe" : ""}`;
  return html`<p class="empty">${prefix ? `No ${subjects} begin with “${prefix}”.` : `There are no ${subjects}.`}</p>`;
}

export function Subjects({ values, health }) {
  const { q = "", deleted = "", after = "" } = values;
  const [dialog, open] = useState();
  const prefix = useSettled(q.trim());
  const list = useCall("SchemaService/ListSubjects", { prefix, includeInactive: !!deleted, afterSubject: after });
  const settings = useCall(list.data && "SchemaService/GetSchemaSettings");
  // This call needs the same permission as the cluster's health, and a denial would be written to the audit log.
  const registry = useCall(list.data && health.data && "SchemaService/DescribeSchemaRegistry").current;
  if (isExternal(list.error)) return html`<h1>Schemas</h1><${RegistryError} error=${list.error}/>`;
  const loaded = list.data?.subjects ?? [];
  const shown = loaded.slice(0, PAGE_SIZE);
  const hasMore = list.data?.more || loaded.length > PAGE_SIZE;
  const close = () => {
    open();
    settings.refresh();
  };
  return html`
    <div class="page-header">
      <div><h1>Schemas</h1>
        <p>${registry && sizeText(registry)}${settings.current ? settingsText(settings.current) : "\u00a0"}</p></div>
      <div class="row">
        <${ActionButton} action="ALTER_SCHEMA_SETTINGS" onClick=${() => open("settings")}>Settings…</>
        <button class="primary" onClick=${() => open("register")}>New schema</button>
      </div>
    </div>
    <${RegistryError} error=${list.error} atMs=${list.atMs}/>
    <section class="panel">
      <search class="row">
        <${SearchInput} value=${q} hint="Beginning of a subject, or a schema id" label="Filter subjects by prefix"
          onInput=${text => setParams({ q: text, after: "" })}/>
        <${FilterButtons} options=${FILTERS} selected=${deleted}
          onChoose=${next => setParams({ deleted: next, after: "" })}/>
      </search>
      ${parsePositive(prefix) && html`<p class="note">Look up <${SchemaLink} id=${prefix}/></p>`}
      <table id="subjects">
        <thead><tr>
          <th class="fill">Subject</th><th>Type</th><th class="n">Latest</th><th class="n wide-only">Schema id</th>
          <th class="n wide-only">Versions</th><th class="wide-only">Compatibility and mode</th>
        </tr></thead>
        <tbody>
          ${shown.map(each => html`<${SubjectRow} key=${each.subject} summary=${each}/>`)}
          ${!list.data && html`<${SkeletonRows} columns="6"/>`}
        </tbody>
      </table>
      ${list.current && !shown.length && html`<${NoSubjects} prefix=${prefix} after=${after}/>`}
      ${
        (after || hasMore) &&
        html`<footer class="row note">
          <button class="push" disabled=${!after} onClick=${() => setParams({ after: "" }, true)}>First</button>
          <button disabled=${!hasMore} onClick=${() => setParams({ after: shown.at(-1).subject }, true)}>Next</button>
        </footer>`
      }
    </section>
    ${dialog === "register" && html`<${RegisterSchema} onClose=${close}/>`}
    ${dialog === "settings" && html`<${ChangeSchemaSettings} subject="" settings=${settings.current} onClose=${close}/>`}`;
}
