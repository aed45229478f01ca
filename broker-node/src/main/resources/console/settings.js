// Dialogs that change a topic.
import { html, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { link, Scroller } from "./components.js";
import { Dialog } from "./dialog.js";
import { commandLine, count, plural, shellQuote, size, UNLIMITED } from "./format.js";
import { isExact, lowerBound, measurementText } from "./measurement.js";
import { formatList } from "./offsets.js";
import { parseCount } from "./parse.js";
import { expectedConfig, useShown } from "./shown.js";

const isTime = name => /(^|[._])ms$/.test(name),
  isSize = name => /(^|[._])bytes$/.test(name);

const TIME_UNITS = [
  ["days", 86400000n],
  ["h", 3600000n],
  ["min", 60000n],
  ["s", 1000n],
];

// Does not round, because a retention of 60 hours must not read as 3 days.
function exactDuration(text) {
  const ms = BigInt(text);
  const [unit, unitMs] = TIME_UNITS.find(([, each]) => ms > each && ms % each === 0n) ?? ["ms", 1n];
  return `${count(ms / unitMs)} ${unit}`;
}

// Formats a config value for display, with a unit. Input fields always show the exact value.
export function configText({ name, value }) {
  // Confluent's strategies are Java classes, whose full names do not fit into the table.
  if (name.endsWith(".subject.name.strategy") && value) return value.split(".").at(-1);
  if (!/^-?\d+$/.test(value)) return value || "none";
  if (name.endsWith("reassignment.min.free.bytes") && value === "-1") return "automatic";
  if (name.startsWith("local.retention.") && value === "-2") return `same as ${name.slice("local.".length)}`;
  if ((isTime(name) || isSize(name)) && ["-1", UNLIMITED].includes(value)) return "no limit";
  return isTime(name) ? exactDuration(value) : isSize(name) ? size(value) : value;
}

const SOURCES = {
  CONFIG_SOURCE_TOPIC: "this topic",
  CONFIG_SOURCE_CLUSTER: "cluster",
  CONFIG_SOURCE_BROKER: "node",
  CONFIG_SOURCE_FILE: "file",
};
export const configSource = config => (SOURCES[config.source] || "default") + (config.note ? `, ${config.note}` : "");

function defaultText({ name, defaultValue: value }) {
  const text = configText({ name, value });
  if (value === UNLIMITED) return "The default is no limit.";
  return value && `The default is ${value}${text === value ? "" : `, ${text}`}.`;
}

const cell = (estimate, field, text = count) =>
  html`<td class="n">${estimate ? text(estimate[field] || 0) : "unknown"}</td>`;

const DeletionPlan = ({ plan }) => html`
  <p data-status="broken" role="alert">This change deletes stored records. It cannot be undone.</p>
  <${Scroller} label="Records to delete"><table>
    <thead><tr>
      <th class="n">Partition</th><th class="n">Deleted now</th><th class="n">Size</th><th class="n">Expired</th>
        <th class="n">Compactable</th>
    </tr></thead>
    <tbody>${plan.partitions.map(
      ({ partition = 0, estimate }) => html`<tr key=${partition}>
      <td class="n">${partition}</td>
      ${cell(estimate, "records")}${cell(estimate, "bytes", size)}${cell(estimate, "expiredRecords")}
        ${cell(estimate, "compactableRecords")}
    </tr>`,
    )}</tbody>
  </table></>
  ${
    plan.totalPartitions > plan.partitions.length &&
    html`<p>${count(plan.totalPartitions - plan.partitions.length)} more partitions are affected.</p>`
  }
  <p class="muted">
    Expired records are deleted once the rest of their segment has expired too.
    Compaction keeps only the last record of each key.</p>`;

// A change that deletes records takes two steps: the first shows the node's deletion plan, and the second confirms it.
export function ChangeConfig({ name, topicId, configs: current, onClose }) {
  const [configs, onOutdated] = useShown(current);
  const [key, setKey] = useState("retention.ms"),
    config = configs.find(each => each.name === key) || configs[0],
    [value, setValue] = useState(config.value || "");
  const [preview, setPreview] = useState();
  const isOverride = config.source === "CONFIG_SOURCE_TOPIC",
    isReset = isOverride && value.trim() === "";
  const choose = next => {
    setKey(next);
    setValue(configs.find(each => each.name === next).value || "");
  };
  const option = isReset ? `--remove-config ${key}` : `--config ${key}=${shellQuote(value.trim())}`;
  const command = commandLine("weir topic alter", name, option);
  const plan = preview?.command === command ? preview.plan : undefined;
  const run = async () => {
    const request = {
      topic: { id: topicId },
      expectedConfigs: [expectedConfig(config, "TOPIC")],
      ...(isReset ? { removeConfigs: [key] } : { setConfigs: { [key]: value.trim() } }),
    };
    const { deletionPlan } = plan ? {} : await call("AdminService/AlterTopic", { ...request, validateOnly: true });
    if (deletionPlan) {
      setPreview({ command, plan: deletionPlan });
      return {};
    }
    const applied = (await call("AdminService/AlterTopic", { ...request, allowDeletion: !!plan })).deletionPlan;
    const change = isReset ? `Reset ${key} of ${name}.` : `Set ${key} of ${name} to ${shown}.`;
    if (!applied) return { notice: change };
    return { result: html`<p role="status">${change}</p><${DeletionPlan} plan=${applied}/>` };
  };
  const shown = configText({ name: key, value: value.trim() });
  const problem =
    !isReset &&
    (value.trim() === "" ? "Enter a value." : value.trim() === config.value && "This is the current value.");
  // The key remounts the dialog when a plan appears, which moves the focus to "Cancel": pressing Enter twice
  // deletes nothing.
  return html`<${Dialog} key=${preview?.command} title=${`Change a config of ${name}`}
    action=${plan ? "Apply and delete records" : isReset ? "Reset to default" : "Apply"} isDestructive=${!!plan}
      problem=${problem} onOutdated=${onOutdated}
        command=${plan ? commandLine("weir topic alter", name, option, "--yes") : command} run=${run}
        onClose=${onClose}>
    <label>Config <select value=${key} onChange=${e => choose(e.target.value)}>
      ${configs.map(each => html`<option value=${each.name}>${each.name}</option>`)}</select></label>
    <p>${config.description}</p>
    <label>Value ${shown && shown !== value.trim() ? html`<small>= ${shown}</small>` : ""}
      <input value=${value} autocomplete="off" spellcheck="false" onInput=${e => setValue(e.target.value)}/></label>
    <p class="muted">${defaultText(config)}${isOverride ? " Clear the field to use the cluster's value." : ""}</p>
    ${plan && html`<${DeletionPlan} plan=${plan}/>`}
  </>`;
}

// The node refuses the change for a compacted topic with records. A second step then explains why, and confirms it.
export function AddPartitions({ name, topicId, current, onClose }) {
  const [text, setText] = useState(String(current * 2));
  const { value: total, problem: invalid } = parseCount(text);
  const problem = invalid || (total <= current && `Enter a number above ${count(current)}.`);
  const [isCompacted, setCompacted] = useState(false);
  const run = async () => {
    const request = { topic: { id: topicId }, partitions: total, ...(isCompacted && { allowKeyRemapping: true }) };
    try {
      await call("AdminService/AlterTopic", request);
      return { notice: `Increased the partitions of ${name} to ${count(total)}.` };
    } catch (error) {
      if (isCompacted || error.reason !== "POLICY_VIOLATION") throw error;
      setCompacted(true);
      return {};
    }
  };
  const options = [`--partitions ${total ?? "N"}`, ...(isCompacted ? ["--allow-key-remapping"] : [])],
    action = problem ? "Increase" : `Increase to ${count(total)}`;
  // The key remounts the dialog for the second step, which moves the focus to "Cancel".
  return html`<${Dialog} key=${String(isCompacted)} title=${`Add partitions to ${name}`}
    action=${isCompacted ? `${action} anyway` : action} isDestructive=${isCompacted} problem=${problem}
    command=${commandLine("weir topic alter", name, ...options)} run=${run} onClose=${onClose}>
    <label>Total partitions <input inputmode="numeric" value=${text} onInput=${e => setText(e.target.value)}/>
      </label>
    <p>The topic has ${plural(current, "partition")}. Adding partitions changes which partition a key maps to,
      and cannot be undone.</p>
    ${
      isCompacted &&
      html`<p data-status="broken" role="alert">The topic is compacted. If a key maps to another partition, a new value
        or a tombstone no longer replaces its stored value. To avoid that, copy the records to a new topic.</p>`
    }
  </>`;
}

const KEPT_FILES = "A node that is down keeps its files until 24 hours after it returns.";

// `sizeBytes` and `written`, the write rate, are measurements.
export function DeleteTopic({ name, topicId, sizeBytes, remoteBytes, written, onClose }) {
  const [typed, setTyped] = useState(""),
    search = useCall("ClusterStatusService/SearchGroups", { topic: name, max: 200 }),
    groups = search.current?.groups || [];
  const consumers = groups.filter(each => each.members).map(each => each.group),
    // Groups without members are listed last.
    hasAllConsumers =
      isExact(search.current?.measuredMatches) &&
      (consumers.length < groups.length || groups.length === lowerBound(search.current.measuredMatches)),
    isWritten = lowerBound(written) > 0;
  const isUsed = isWritten || consumers.length > 0,
    usageText = [
      isWritten && "It was written to in the last minute.",
      consumers.length > 0 &&
        `${hasAllConsumers ? "" : "At least "}${plural(consumers.length, "group consumes", "groups consume")} it: ` +
          `${consumers.slice(0, 5).join(", ")}${consumers.length > 5 ? " and more" : ""}.`,
    ]
      .filter(Boolean)
      .join(" "),
    isUseUnknown = !isUsed && !(isExact(written) && hasAllConsumers);
  const run = async () => {
    const { unavailableNodes } = await call("AdminService/DeleteTopic", { topic: { id: topicId } });
    const kept = unavailableNodes ? ` Its files remain on node ${formatList(unavailableNodes)}. ${KEPT_FILES}` : "";
    return { notice: `Deleted the topic ${name}.${kept}`, url: link("topics") };
  };
  return html`<${Dialog} title=${`Delete ${name}?`} action=${`Delete ${name}`} isDestructive
    problem=${typed !== name && "Type the topic's name to confirm."}
    command=${commandLine("weir topic delete", name)} run=${run} onClose=${onClose}>
    <p>This deletes ${measurementText(sizeBytes, size, "an unknown amount")} of records and cannot be undone.${" "}
      ${KEPT_FILES}</p>
    ${remoteBytes > 0 && html`<p>Its ${size(remoteBytes)} in tiered storage are deleted after a delay.</p>`}
    ${isUseUnknown && html`<p data-status="unknown">It is unknown whether the topic is in use.</p>`}
    ${
      isUsed &&
      html`<ol class="findings panel"><li data-status="broken"><div><h2>The topic is in use</h2>
        <p>${usageText}</p></div></li></ol>`
    }
    <label>Type <b>${name}</b> to confirm <input value=${typed} autocomplete="off" spellcheck="false"
      onInput=${e => setTyped(e.target.value)}/></label>
  </>`;
}
