// The dialogs that change the settings of the schema registry and delete versions.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { link } from "./components.js";
import { Dialog } from "./dialog.js";
import { commandLine, commandOption, plural } from "./format.js";
import { settingName } from "./schema.js";

const LEVELS = {
  BACKWARD: "A new version must read the data of the latest version. Upgrade consumers first.",
  BACKWARD_TRANSITIVE: "A new version must read the data of all versions. Upgrade consumers first.",
  FORWARD: "The latest version must read the data of a new version. Upgrade producers first.",
  FORWARD_TRANSITIVE: "All versions must read the data of a new version. Upgrade producers first.",
  FULL: "A new version and the latest version must read each other's data.",
  FULL_TRANSITIVE: "A new version and every other version must read each other's data.",
  NONE: "New versions are not checked, so they can break consumers.",
};
const MODES = {
  READWRITE: "Versions can be registered and deleted.",
  READONLY: "No version can be added or deleted.",
  READONLY_OVERRIDE: "As the mode of the registry, this makes all subjects read-only, whatever their own modes are.",
  IMPORT: "Only versions with an explicit id are accepted, without a compatibility check.",
};

const SETTINGS = [
  { name: "compatibility", label: "Compatibility", values: LEVELS },
  { name: "mode", label: "Mode", values: MODES },
];

// Describes a response of GetSchemaSettings.
export const settingsText = ({ effective: { compatibility, mode, normalize, alias } }) =>
  (alias ? `Alias of ${alias}, whose versions and settings apply. ` : "") +
  `Compatibility ${settingName(compatibility)}, mode ${settingName(mode)}${normalize ? ", always normalized" : ""}.`;

// The settings that the dialog keeps but does not edit, with their options.
const KEPT = {
  alias: "--alias",
  compatibilityGroup: "--compatibility-group",
  defaultMetadataJson: "--default-metadata",
  overrideMetadataJson: "--override-metadata",
  defaultRuleSetJson: "--default-rule-set",
  overrideRuleSetJson: "--override-rule-set",
};

// Returns the request and the command's options that change the settings `own` to the values of `valueOf`. To remove a
// setting, the command resets all of them, and sets the remaining ones again.
function settingsChange(own, valueOf) {
  const edited = SETTINGS.filter(({ name }) => valueOf(name) !== settingName(own[name]));
  const isReset = edited.some(({ name }) => !valueOf(name));
  const settings = {};
  for (const { name } of isReset ? SETTINGS : edited)
    if (valueOf(name)) settings[name] = `SCHEMA_${name.toUpperCase()}_${valueOf(name)}`;
  if (isReset && own.normalize !== undefined) settings.normalize = own.normalize;
  const options = Object.entries(settings).map(([name, value]) => `--${name} ${settingName(String(value))}`);
  for (const name of Object.keys(KEPT).filter(name => isReset && own[name])) {
    settings[name] = own[name];
    options.push(commandOption(KEPT[name], own[name]));
  }
  return {
    request: { settings, clearConfig: isReset, clearMode: isReset },
    options: isReset ? ["--reset", ...options] : options,
  };
}

// `subject` is empty for the whole registry. `settings` is the response of GetSchemaSettings, if there is one.
export function ChangeSchemaSettings({ subject, settings, onClose }) {
  const [edits, setEdits] = useState({});
  const own = settings?.own ?? {};
  const valueOf = name => edits[name] ?? settingName(own[name]);
  const { request, options } = settingsChange(own, valueOf);
  const target = subject || "the schema registry";
  const problem = (!settings && "The current settings are unknown.") || (!options.length && "Change a setting.");
  const run = async () => {
    await call("SchemaService/AlterSchemaSettings", { subject, ...request });
    return { notice: `Changed the settings of ${target}.` };
  };
  const toChoice = ({ name, label, values }) => html`
    <label class="row">${label}
      <select name=${name} value=${valueOf(name)} onChange=${e => setEdits({ ...edits, [name]: e.target.value })}>
        <option value="">${subject ? "as in the registry" : "default"}</option>
        ${Object.keys(values).map(value => html`<option value=${value}>${value}</option>`)}
      </select></label>
    ${valueOf(name) && html`<p class="muted">${values[valueOf(name)]}</p>`}`;
  return html`<${Dialog} title="Settings of ${target}" action="Apply" problem=${problem}
      command=${commandLine("weir schema config", subject || [], ...options)} run=${run} onClose=${onClose}>
    ${settings && html`<p>In effect: ${settingsText(settings)}</p>${SETTINGS.map(toChoice)}`}
    ${
      request.clearConfig &&
      own.extraJson &&
      html`<p data-status="degraded">This also removes these settings: <code>${own.extraJson}</code></p>`
    }
  </>`;
}

// Returns the possible deletions, by the name of their choice. Only soft-deleted versions can be deleted permanently.
function deletions({ versions, deletedVersions } = {}, version) {
  if (!version) return undefined;
  return {
    one: { label: `version ${version}`, selection: { version }, permanent: !!deletedVersions?.includes(version) },
    all: { label: "all versions", selection: { all: true }, permanent: !versions },
  };
}

// `summary` is the subject's SubjectSummary, or undefined if it is unknown. `version` is the displayed version.
export function DeleteVersions({ subject, summary, version, onClose }) {
  // A refresh of the page must not change the deletion that the user is about to confirm.
  const [{ choices, isKnown }] = useState(() => ({ choices: deletions(summary, version), isKnown: !!summary }));
  const [choice, setChoice] = useState("one");
  const [typed, setTyped] = useState("");
  const title = `Delete from ${subject}?`;
  if (!choices)
    return html`<${Dialog} title=${title} close="Close" onClose=${onClose}>
      <p>${isKnown ? "The subject has no versions." : "The versions of the subject are unknown."}</p></>`;
  const { label, selection, permanent } = choices[choice];
  const options = [selection.version && `--version ${selection.version}`, permanent && "--permanent --yes"].filter(
    Boolean,
  );
  const run = async () => {
    const { versions = [] } = await call("SchemaService/DeleteSchemaVersions", { subject, ...selection, permanent });
    return {
      notice: `Deleted ${plural(versions.length, "version")} of ${subject}${permanent ? " permanently" : ""}.`,
      url: link("subject", { name: subject, version: permanent ? "" : selection.version }),
    };
  };
  return html`<${Dialog} title=${title} action="Delete ${label}${permanent ? " permanently" : ""}" isDestructive
      problem=${permanent && typed !== subject && "Type the subject's name to confirm."}
      command=${commandLine("weir schema delete", subject, ...options)}
      run=${run} onClose=${onClose}>
    <label class="row">Delete <select value=${choice} onChange=${e => setChoice(e.target.value)}>
      ${Object.entries(choices).map(([name, each]) => html`<option value=${name}>${each.label}</option>`)}
    </select></label>
    ${
      permanent
        ? html`<p data-status="broken">This cannot be undone. Once no version of any subject has a schema, the records
            ${" "}that were written with it cannot be decoded.</p>
          <label class="names">Type <b>${subject}</b> to confirm <input value=${typed} autocomplete="off"
            onInput=${e => setTyped(e.target.value)}/></label>`
        : html`<p>Producers no longer find a deleted version, and new versions are not checked against it. Its records
          ${" "}can still be decoded, until you delete it a second time.</p>`
    }
  </>`;
}
