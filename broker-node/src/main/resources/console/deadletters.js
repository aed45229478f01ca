// A share group's dead letters: the panel on the group's page, and the dialog that sends them back.
import { html, useEffect, useRef, useState } from "./preact.js";
import { call, isSubjectToAcls, useCall } from "./api.js";
import { Dialog, KEEP_OPEN, link } from "./components.js";
import { commandLine, plural } from "./format.js";
import { bounded, measurementText } from "./measurement.js";
import { Unavailable, useOffsets } from "./offsets.js";
import { ActionButton, useDenial } from "./permissions.js";

const records = n => plural(n, "record");

// The link has a filter, because several groups can use one dead-letter topic.
function deadLettersLink(group, topic) {
  const q = `header["__dlq.errors.group"] == ${JSON.stringify(group)}`;
  return link("topic", { name: topic, tab: "records", mode: "expression", q });
}

function DeadLetterSummary({ described: { deadLetterTopic: topic, partitions = [], hasHiddenTopics } }) {
  const sum = field => partitions.reduce((n, each) => n + Number(each[field] ?? 0), 0);
  const total = field => measurementText(bounded(sum(field), !hasHiddenTopics), records);
  const none = isSubjectToAcls() ? "none that you may describe" : "none, so records that are given up are discarded";
  return html`<dl class="note">
    <dt>Topic</dt><dd>${topic ? html`<a href=${link("topic", { name: topic })}>${topic}</a>` : none}</dd>
    <dt>Copied</dt><dd>${total("totalDeadLettered")}</dd>
    <dt>Discarded</dt><dd>${total("totalDiscarded")}</dd>
  </dl>`;
}

// `described` is the response of DescribeShareGroup, or undefined while the group's state is unknown.
export function DeadLetters({ name, described, onResent }) {
  const [isResending, setResending] = useState(false);
  const topic = described?.deadLetterTopic;
  const close = () => {
    setResending(false);
    onResent();
  };
  const unknown = html`<p class="note" data-status="unknown">Unknown until the coordinator responds.</p>`;
  return html`<section class="panel" aria-label="Dead letters">
      <header><h2>Dead letters</h2> <small>since the last reset</small></header>
      ${described ? html`<${DeadLetterSummary} described=${described}/>` : unknown}
      ${
        (topic || !described) &&
        html`<p class="note row">
          ${topic && html`<a class="btn" href=${deadLettersLink(name, topic)}>View dead letters</a>`}
          <${ActionButton} action="RESEND_DEAD_LETTERS" onClick=${() => setResending(true)}>Re-send…</></p>`
      }
    </section>
    ${isResending && html`<${ResendDeadLetters} name=${name} described=${described} onClose=${close}/>`}`;
}

// Counts the offsets of the dead-letter topic that follow the group's stored positions.
function RemainingRecords({ described: { deadLetterTopic: topic, resendOffsets = [] } }) {
  const { current, error } = useCall("MetadataService/DescribeTopic", { topic: { name: topic } }, 0);
  const { id, partitions = [] } = current?.topic ?? {};
  const { rows, failures } = useOffsets(topic, [...partitions.keys()], { latest: true });
  if (error) return html`<p data-status="unknown">The number of records is unknown: ${error.message}</p>`;
  if (!rows) return html`<p class="muted">Looking up the offsets…</p>`;
  const stored = new Map(
    resendOffsets.filter(each => each.topicId === id).map(each => [each.partition ?? 0, BigInt(each.offset ?? 0)]),
  );
  const remaining = ({ partition, start, end }) => {
    const offset = stored.get(partition);
    return Number(end - (offset > start && offset <= end ? offset : start));
  };
  const total = rows.reduce((n, row) => n + remaining(row), 0);
  const text = measurementText(bounded(total, !failures.length), records, "an unknown number of records");
  return html`<p>${topic} has <b>${text}</b>${stored.size > 0 && " after the end of the last re-send"}.${" "}
      Records of other groups count here, but are not sent.</p>
    <${Unavailable} failures=${failures} effect="not counted"/>`;
}

// Repeats the call until it is done, fails, or `signal` is aborted. A pending call finishes, so that it is counted.
async function resendAll(request, signal, report) {
  const job = { resent: 0, skipped: 0 };
  let step = {};
  try {
    while (!step.done && !signal.aborted) {
      report({ ...job, isRunning: true });
      step = await call("ShareGroupService/ResendDeadLetters", { ...request, endOffsets: step.endOffsets });
      job.resent += Number(step.resent ?? 0);
      job.skipped += Number(step.skipped ?? 0);
    }
    report({ ...job, isDone: step.done });
  } catch (error) {
    report({ ...job, error });
  }
}

// A failed call may have sent records too, so the count is then a lower bound.
function ResendOutcome({ resent, skipped, isRunning, isDone, error }) {
  const sent = measurementText(bounded(resent, !error), records, "an unknown number of records");
  return html`<p role="status">Sent <b>${sent}</b>${isRunning ? " so far…" : "."}</p>
    ${skipped > 0 && html`<p data-status="degraded">Skipped ${plural(skipped, "dead letter")} that cannot be sent.</p>`}
    ${error && html`<p data-status="broken" role="alert">${error.message}</p>`}
    ${!isRunning && !isDone && html`<p>Stopped before the end. The next re-send continues with the rest.</p>`}`;
}

function ResendDeadLetters({ name, described, onClose }) {
  const [job, setJob] = useState();
  const [skipInvalid, setSkipInvalid] = useState(false);
  const controller = useRef(new AbortController()).current;
  const topic = described?.deadLetterTopic;
  const denial = useDenial("RESEND_DEAD_LETTERS", { group: name, topic });
  // Leaving the page must stop the job too.
  useEffect(() => () => controller.abort(), []);
  const title = `Re-send the dead letters of ${name}`;
  if (job) {
    return html`<${Dialog} title=${title} close="Close" onClose=${onClose}
      onStop=${job.isRunning ? () => controller.abort() : undefined}><${ResendOutcome} ...${job}/></>`;
  }
  const run = () => resendAll({ group: name, skipInvalid }, controller.signal, setJob).then(() => KEEP_OPEN);
  const command = commandLine("weir queue resend", name, skipInvalid ? "--skip-invalid --yes" : "--yes");
  return html`<${Dialog} title=${title} action="Re-send dead letters" focusCancel isReady=${!!topic} denial=${denial}
      command=${command} run=${run} onClose=${onClose}>
    <p>This appends all of the group's dead letters that have not been re-sent yet to their source partitions.</p>
    ${
      topic
        ? html`<${RemainingRecords} described=${described}/>`
        : html`<p data-status="unknown">The dead-letter topic is unknown.</p>`
    }
    <p data-status="degraded">Every group that reads those partitions receives the records again.</p>
    <label class="check">
      <input type="checkbox" checked=${skipInvalid} onChange=${e => setSkipInvalid(e.target.checked)}/>
      Skip invalid dead letters permanently, instead of stopping at the first one</label>
  </>`;
}
