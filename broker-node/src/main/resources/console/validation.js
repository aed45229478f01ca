// The Schemas tab of a topic: the schemas of its keys and values, and how produced records are validated.
import { html, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { FailureNote, link } from "./components.js";
import { Dialog } from "./dialog.js";
import { commandLine } from "./format.js";
import { ActionButton } from "./permissions.js";
import { isExternal, isNotFound, SchemaLink, SchemaText, typeLabel } from "./schema.js";
import { expectedConfig, useShown } from "./shown.js";

const PARTS = { key: "Keys", value: "Values" };
const HIDDEN_SETTINGS = "The validation settings require DESCRIBE_CONFIGS on this topic.";
const POLL_INTERVAL_MS = 30000;

// The topic configs after the prefix "key." or "value.". `confluent` translates the values of the config with the
// further prefix "confluent.", after their Java package.
const SETTINGS = [
  {
    suffix: "schema.validation",
    label: "Validation",
    values: {
      none: "records are not checked",
      id: "a record must name a schema of the subject",
      payload: "a record must name a schema of the subject and match it",
    },
    confluent: { true: "id" },
  },
  {
    suffix: "subject.name.strategy",
    label: "Subject strategy",
    values: {
      topic: "the topic's name with -key or -value",
      record: "the full name of the record type",
      topic_record: "the topic's name and the full name of the record type",
    },
    confluent: { RecordNameStrategy: "record", TopicRecordNameStrategy: "topic_record" },
  },
];

// Returns SETTINGS with the `name` and the effective `value` of each config, or undefined if the node has not reported
// them. As in the node, Confluent's config applies unless Weir's is set.
function effectiveSettings(configs, part) {
  const find = name => configs.find(each => each.name === name);
  const settings = SETTINGS.map(setting => {
    const name = `${part}.${setting.suffix}`;
    const own = find(name);
    const translated = setting.confluent[find(`confluent.${name}`)?.value?.split(".").at(-1)];
    const expected = expectedConfig(own ?? { name }, "TOPIC");
    return { ...setting, name, expected, value: expected.value ?? translated ?? own?.value };
  });
  return settings.every(each => each.value) ? settings : undefined;
}

function ChangeValidation({ topic, topicId, part, settings: current, hasNoSchema, onClose }) {
  const [id] = useShown(topicId);
  const [settings, onOutdated] = useShown(current);
  const [edits, setEdits] = useState({});
  const valueOf = ({ name, value }) => edits[name] ?? value;
  const changed = settings.filter(each => valueOf(each) !== each.value);
  const changes = changed.map(each => [each.name, valueOf(each)]);
  const [validation, strategy] = settings.map(valueOf);
  const command = commandLine("weir topic alter", topic, ...changes.map(each => `--config ${each.join("=")}`));
  const run = async () => {
    const expectedConfigs = changed.map(each => each.expected);
    await call("AdminService/AlterTopic", { topic: { id }, setConfigs: Object.fromEntries(changes), expectedConfigs });
    return { notice: `Changed how the ${part}s of ${topic} are validated.` };
  };
  const toChoice = each => html`<label class="row">${each.label}
    <select name=${each.name} value=${valueOf(each)}
        onChange=${e => setEdits({ ...edits, [each.name]: e.target.value })}>
      ${Object.keys(each.values).map(value => html`<option value=${value}>${value}</option>`)}
    </select><small>${each.values[valueOf(each)]}</small></label>`;
  return html`<${Dialog} title="Validate the ${part}s of ${topic}" action="Apply" problem=${!changes.length && "Change a setting."}
      onOutdated=${onOutdated}      command=${changes.length > 0 && command} run=${run} onClose=${onClose}>
    ${settings.map(toChoice)}
    <p>An invalid record rejects its whole batch. Null ${part}s and stored records are not checked.</p>
    ${
      hasNoSchema &&
      validation !== "none" &&
      strategy === "topic" &&
      html`<p data-status="degraded">The subject ${topic}-${part} has no active version, so writes may be rejected.</p>`
    }
  </>`;
}

function LatestVersion({ subject, latest: { current, error } }) {
  if (isExternal(error)) return html`<p class="note">The schemas are in an external registry.</p>`;
  const subjectLink = html`<a class="inline" href=${link("subject", { name: subject })}>${subject}</a>`;
  if (isNotFound(error)) return html`<p class="note">The subject ${subjectLink} has no active version.</p>`;
  if (!current) return html`<${FailureNote} error=${error} subject="the schema"/>`;
  const { version, id, definition } = current.version;
  return html`<p class="note">${subjectLink}, version ${version}:${" "}
      ${typeLabel(definition.type)}, <${SchemaLink} id=${id}/></p>
    <${SchemaText} text=${definition.text} label=${subject}/>`;
}

function PartSchemas({ topic, topicId, part, configs, onChanged }) {
  const [isChanging, setChanging] = useState(false);
  const subject = `${topic}-${part}`;
  const latest = useCall("SchemaService/GetSchemaVersion", { subject }, POLL_INTERVAL_MS);
  const settings = effectiveSettings(configs, part);
  const strategy = settings?.[1].value ?? "topic";
  const close = () => {
    setChanging(false);
    onChanged();
  };
  const toEntry = ({ label, value, values }) => html`<dt>${label}</dt><dd><b>${value}</b>: ${values[value]}</dd>`;
  return html`<section class="panel">
    <header><h2>${PARTS[part]}</h2>
      <${ActionButton} action="ALTER_TOPIC_CONFIGS" problem=${!settings && HIDDEN_SETTINGS}
        onClick=${() => setChanging(true)}>
        Validate ${part}s…</></header>
    ${
      settings
        ? html`<dl class="pad">${settings.map(toEntry)}</dl>`
        : html`<p class="pad" data-status="idle">${HIDDEN_SETTINGS}</p>`
    }
    ${
      strategy === "topic"
        ? html`<${LatestVersion} subject=${subject} latest=${latest}/>`
        : html`<p class="note">The subject depends on the record.${" "}
          <a class="inline" href=${link("schemas", { q: strategy === "record" ? "" : topic + "-" })}>
            List subjects</a></p>`
    }
    ${
      isChanging &&
      settings &&
      html`<${ChangeValidation} topic=${topic} topicId=${topicId} part=${part} settings=${settings} hasNoSchema=${isNotFound(latest.error)}
        onClose=${close}/>`
    }
  </section>`;
}

export const TopicSchemas = props =>
  html`<div class="cols half">${Object.keys(PARTS).map(part => html`<${PartSchemas} ...${props} part=${part}/>`)}</div>`;
