// A share group's dead letters: the panel on the group's page, and the dialogs that send them back and choose their topic.
import { html, useState } from "./preact.js";
import { call, isDenied, isSubjectToAcls, useCall } from "./api.js";
import { link, Status, useSettled } from "./components.js";
import { Dialog } from "./dialog.js";
import { commandLine, plural, shellQuote } from "./format.js";
import { bounded, isExact, lowerBound, measurementText } from "./measurement.js";
import { ActionButton, useDenial } from "./permissions.js";
import { expectedConfig, useShown } from "./shown.js";

const TOPIC_KEY = "errors.deadletterqueue.topic.name";
const ENABLE_KEY = "errors.deadletterqueue.group.enable";

// Counting reads the dead-letter topic.
const COUNT_METHOD = "ShareGroupService/CountDeadLetters";
const COUNT_INTERVAL_MS = 30000;

const records = n => plural(n, "record");
const letters = n => plural(n, "dead letter");
const isMissing = error => error?.reason === "UNKNOWN_TOPIC_OR_PARTITION";
const useTopic = name => useCall(name && "MetadataService/DescribeTopic", { topic: { name } }, 0);

// The link has a filter, because several groups can use one dead-letter topic.
function deadLettersLink(group, topic) {
  const q = `header["__dlq.errors.group"] == ${JSON.stringify(group)}`;
  return link("topic", { name: topic, tab: "records", mode: "expression", q });
}

function TopicLink({ topic, exists }) {
  if (!topic)
    return isSubjectToAcls() ? "none that you may describe" : "none, so records that are given up are discarded";
  if (!exists) return html`<${Status} kind="broken">${topic} does not exist</>`;
  return html`<a href=${link("topic", { name: topic })}>${topic}</a>`;
}

function DeadLetterSummary({ described: { deadLetterTopic, partitions = [], hasHiddenTopics }, exists, remaining }) {
  const sum = field => partitions.reduce((n, each) => n + Number(each[field] ?? 0), 0);
  const total = field => `${measurementText(bounded(sum(field), !hasHiddenTopics), records)} since the last reset`;
  return html`<dl class="note">
    <dt>Topic</dt><dd><${TopicLink} topic=${deadLetterTopic} exists=${exists}/></dd>
    ${exists && html`<dt>Not re-sent</dt><dd>${measurementText(remaining, records)}</dd>`}
    <dt>Copied</dt><dd>${total("totalDeadLettered")}</dd>
    <dt>Discarded</dt><dd>${total("totalDiscarded")}</dd>
  </dl>`;
}

// `described` is the response of DescribeShareGroup, or undefined while the group's state is unknown.
export function DeadLetters({ name, described, onChanged }) {
  const [dialog, open] = useState();
  const topic = described?.deadLetterTopic;
  const found = useTopic(topic);
  const exists = !!topic && (found.isOld || !isMissing(found.error));
  const counted = useCall(exists && COUNT_METHOD, { group: name }, COUNT_INTERVAL_MS);
  const remaining = counted.current?.topic === topic ? counted.current?.remaining : undefined;
  const close = () => {
    open();
    onChanged();
    counted.refresh();
  };
  const unknown = html`<p class="note" data-status="unknown">Unknown until the coordinator responds.</p>`;
  return html`<section class="panel" aria-label="Dead letters">
      <header><h2>Dead letters</h2></header>
      ${described ? html`<${DeadLetterSummary} described=${described} exists=${exists} remaining=${remaining}/>` : unknown}
      <p class="note row">
        ${exists && html`<a class="btn" href=${deadLettersLink(name, topic)}>View dead letters</a>`}
        ${
          (topic || !described) &&
          html`<${ActionButton} action="RESEND_DEAD_LETTERS" onClick=${() => open("resend")}
            problem=${topic && !exists && `The topic ${topic} does not exist.`}>Re-send…</>`
        }
        <button onClick=${() => open("topic")}>Set the topic…</button></p>
    </section>
    ${dialog === "resend" && html`<${ResendDeadLetters} groups=${[name]} onClose=${close}/>`}
    ${dialog === "topic" && html`<${ChangeDeadLetterTopic} group=${name} onClose=${close}/>`}`;
}

// Repeats the call until it is done, fails, or is stopped. A pending call finishes, so that it is counted.
async function resendAll(request, { signal, report }) {
  const totals = { resent: 0, skipped: 0 };
  let step = {};
  try {
    while (!step.done && !signal.aborted) {
      report(`Sent ${records(totals.resent)} so far.`);
      step = await call("ShareGroupService/ResendDeadLetters", request);
      totals.resent += Number(step.resent ?? 0);
      totals.skipped += Number(step.skipped ?? 0);
    }
    return { ...totals, isDone: step.done };
  } catch (error) {
    return { ...totals, error };
  }
}

// A failed call may have sent records too, so the count is then a lower bound.
function ResendOutcome({ resent, skipped, isDone, error, shown }) {
  const sent = measurementText(bounded(resent, !error), records, "an unknown number of records");
  const others = lowerBound(shown) - resent - skipped;
  return html`<p role="status">Sent <b>${sent}</b>.</p>
    ${skipped > 0 && html`<p data-status="degraded">Skipped ${letters(skipped)} that cannot be sent.</p>`}
    ${isDone && others > 0 && html`<p>Meanwhile, somebody else has re-sent or deleted ${letters(others)}.</p>`}
    ${error && html`<p data-status="broken" role="alert">${error.message}</p>`}
    ${!isDone && html`<p>Stopped before the end. The next re-send continues with the rest.</p>`}`;
}

// Sends the dead letters of one of `groups` that it has counted. `children` are further remarks.
export function ResendDeadLetters({ groups: offered, onClose, children }) {
  const [groups] = useShown(offered);
  const [group, setGroup] = useState(groups[0]);
  const [skipInvalid, setSkipInvalid] = useState(false);
  const { current, error, isOld, refresh } = useCall(COUNT_METHOD, { group }, 0);
  const { topic, topicId, endOffsets, remaining } = current ?? {};
  const problem =
    useDenial("RESEND_DEAD_LETTERS", { group, topic }) ||
    (isOld && "Counting the dead letters…") ||
    (error && `The dead letters cannot be counted: ${error.message}`) ||
    (isExact(remaining) && !lowerBound(remaining) && "There is nothing to re-send.");
  const run = async job => {
    const totals = await resendAll({ group, topicId, endOffsets, skipInvalid }, job);
    const view = html`<${ResendOutcome} ...${totals} shown=${remaining}/>`;
    if (totals.isDone) return { result: view };
    refresh();
    return { note: view };
  };
  const command = commandLine("weir queue resend", group, skipInvalid ? "--skip-invalid --yes" : "--yes");
  return html`<${Dialog} title=${`Re-send the dead letters of ${group}`} stop="Stop" focusCancel problem=${problem}
      action=${`Re-send ${measurementText(remaining, letters, "dead letters")}`} command=${command} run=${run}
      onClose=${onClose}>
    ${
      groups.length > 1 &&
      html`<label class="row">Group <select value=${group} onChange=${e => setGroup(e.target.value)}>
        ${groups.map(each => html`<option value=${each}>${each}</option>`)}</select></label>`
    }
    <p>This appends each of the group's dead letters to its source partition, once.</p>
    ${
      current &&
      html`<p>Not re-sent yet: <b>${measurementText(remaining, letters, "an unknown number")}</b> in ${topic}.</p>`
    }
    ${children}
    <p data-status="degraded">Every group that reads those partitions receives the records again.</p>
    <label class="check">
      <input type="checkbox" checked=${skipInvalid} onChange=${e => setSkipInvalid(e.target.checked)}/>
      Skip invalid dead letters permanently, instead of stopping at the first one</label>
  </>`;
}

// Returns the step that makes a topic accept dead letters, or undefined if it needs none. `found` is from useTopic.
function preparation(name, found) {
  const option = `--config ${ENABLE_KEY}=true`;
  const configs = { [ENABLE_KEY]: "true" };
  if (isMissing(found.error))
    return {
      text: `The topic ${name} does not exist, and will be created.`,
      command: commandLine("weir topic create", name, option),
      run: () => call("AdminService/CreateTopic", { name, configs }),
    };
  const { id, configs: current = [] } = found.current?.topic ?? {};
  if (!current.some(each => each.name === ENABLE_KEY && each.value !== "true")) return undefined;
  return {
    text: `The topic ${name} exists, and will be changed to accept dead letters.`,
    command: commandLine("weir topic alter", name, option),
    run: () => call("AdminService/AlterTopic", { topic: { id }, setConfigs: configs }),
  };
}

function ChangeDeadLetterTopic({ group, onClose }) {
  const settings = useCall("AdminService/DescribeConfigs", { scope: { group } }, 0);
  const [config, onOutdated] = useShown(settings.current?.configs?.find(each => each.name === TOPIC_KEY));
  const [typed, setTyped] = useState();
  const previous = config?.value ?? "";
  const name = (typed ?? previous).trim();
  const settled = useSettled(name);
  const found = useTopic(settled);
  const isChecked = !name || (name === settled && !found.isOld);
  const step = name && isChecked ? preparation(name, found) : undefined;
  const problem =
    (!config && (settings.error?.message ?? "Loading the settings…")) ||
    (!isChecked && "Looking up the topic…") ||
    (name && !isMissing(found.error) && !isDenied(found.error) && found.error?.message) ||
    (name === previous && !step && (name ? "The group already uses this topic." : "Enter a topic."));
  const option = name ? `--config ${TOPIC_KEY}=${shellQuote(name)}` : `--remove-config ${TOPIC_KEY}`;
  const command = [step?.command, commandLine("weir group config", group, option)].filter(Boolean).join(" && ");
  const run = async () => {
    await step?.run();
    const change = name ? { set: { [TOPIC_KEY]: name } } : { remove: [TOPIC_KEY] };
    await call("AdminService/AlterConfigs", {
      scope: { group },
      ...change,
      expected: [expectedConfig(config, "GROUP")],
    });
    return { notice: name ? `The dead letters of ${group} go to ${name}.` : `${group} has no dead-letter topic.` };
  };
  const isRemoval = !name && !!previous;
  return html`<${Dialog} title=${`Dead-letter topic of ${group}`} action=${isRemoval ? "Remove the setting" : "Apply"}
      isDestructive=${isRemoval} problem=${problem} command=${!problem && command} run=${run} onOutdated=${onOutdated}
      onClose=${onClose}>
    <label>Topic <small>receives the records that the group gives up</small>
      <input value=${typed ?? previous} autocomplete="off" spellcheck="false" onInput=${e => setTyped(e.target.value)}/>
    </label>
    ${step && html`<p>${step.text}</p>`}
    ${isRemoval && html`<p data-status="broken">Without a topic, records that are given up are discarded.</p>`}
    ${
      previous &&
      name !== previous &&
      html`<p data-status="degraded">The dead letters in ${previous} stay there, and the group no longer re-sends them.</p>`
    }
  </>`;
}
