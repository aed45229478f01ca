// The dialog that copies the records that match a filter to another topic. The node copies them in bounded steps, so no
// record passes through the browser. Stopping takes effect before the next step.
import { html, useEffect, useRef, useState } from "./preact.js";
import { call, post, useCall } from "./api.js";
import { Bar, Dialog, link, KEEP_OPEN } from "./components.js";
import { clamp, formatList, Unavailable, useOffsets } from "./offsets.js";
import { isoTime, plural, shellQuote } from "./format.js";

const sum = (tasks, pick) => tasks.reduce((n, task) => n + Number(pick(task)), 0);

// One task per partition: offsets from `next` up to `end` remain to be read.
const toTasks = rows =>
  rows.map(({ partition, start, end }) => ({
    partition,
    start,
    end,
    next: start,
    matched: 0,
    sent: 0,
    skipped: 0,
    failedOffsets: [],
  }));

async function step(request, task) {
  try {
    const result = await post("resend", {
      ...request,
      partition: task.partition,
      fromOffset: String(task.next),
      endOffset: String(task.end),
    });
    task.next = BigInt(result.nextOffset);
    task.matched += result.matched;
    task.sent += result.sent;
    task.skipped += result.skipped;
    task.failedOffsets = result.failedOffsets;
    task.error = result.failure && { message: result.failure };
  } catch (error) {
    // Without a response from the node itself, the step may have run.
    const isUnknown = request.target && !error.reason;
    task.error = { message: error.message + (isUnknown ? "; some of the remaining records may have been sent" : "") };
  }
}

// Processes the partitions in turn, each until its first failure. Without a target, it only counts the matches.
async function runTasks(request, tasks, signal, onProgress) {
  for (const task of tasks) {
    while (task.next < task.end && !task.error && !signal.aborted) {
      await step(request, task);
      onProgress();
    }
  }
}

// Counts the matches in `rows` while `isEnabled`.
function useCount(request, rows, isEnabled) {
  const [state, setState] = useState({});
  useEffect(() => {
    if (!rows || !isEnabled) return;
    const controller = new AbortController();
    const tasks = toTasks(rows);
    runTasks(request, tasks, controller.signal, () => setState({ tasks })).then(() =>
      setState({ tasks, isComplete: tasks.every(task => task.next >= task.end), isFinished: true }),
    );
    return () => controller.abort();
  }, [!rows, isEnabled]);
  const tasks = state.tasks || [];
  return { ...state, matched: sum(tasks, task => task.matched), failures: tasks.filter(task => task.error) };
}

function Outcome({ tasks, isRunning, isPartial, target, commandFor }) {
  const failed = tasks.filter(task => task.error);
  const remaining = tasks.filter(task => task.next < task.end);
  const skipped = sum(tasks, task => task.skipped);
  const sent = html`<b>${plural(
    sum(tasks, task => task.sent),
    "record",
  )}</b>`;
  const to = html`<a class="inline" href=${link("topic", { name: target, tab: "records" })}>${target}</a>`;
  if (isRunning) {
    const share =
      sum(tasks, task => task.next - task.start) /
      Math.max(
        1,
        sum(tasks, task => task.end - task.start),
      );
    return html`<p role="status">Sent ${sent} so far, ${Math.floor(share * 100)} % read.</p><${Bar} share=${share}/>`;
  }
  const isIncomplete = isPartial || failed.length || remaining.length || skipped;
  return html`
    <p role="status">${isIncomplete ? "Incomplete: sent" : "Sent"} ${sent} to ${to}.</p>
    ${
      skipped > 0 &&
      html`<p data-status="degraded">
      Too large for this filter, and neither searched nor sent: ${plural(skipped, "record")}.</p>`
    }
    ${failed.map(
      task => html`<p data-status="broken" role="alert" key=${task.partition}>
      Partition ${task.partition}${task.failedOffsets.length ? `, offset ${formatList(task.failedOffsets)}` : ""}
      ${`: ${task.error.message}`}</p>`,
    )}
    ${
      remaining.length > 0 &&
      html`<p>To send the records that were not read yet:</p>
      <pre class="cmd" tabindex="0">${remaining.map(commandFor).join("\n")}</pre>`
    }`;
}

// upTo: where the page's list begins, { offset } or { timeMs }, both inclusive; {} for the newest record.
export function Resend({ name, numbers, partition, filter, upTo, onClose }) {
  const [typed, setTyped] = useState("");
  const [job, setJob] = useState();
  const controller = useRef(new AbortController()).current;
  const target = typed.trim();
  const topics = useCall("ClusterStatusService/SearchTopics", { nameContains: target, max: 20 }, 0).data?.topics || [];
  const position = upTo.timeMs === undefined ? { latest: true } : { timestampMs: String(upTo.timeMs + 1) };
  const offsets = useOffsets(name, numbers, position);
  const rows = offsets.rows?.map(row => ({
    ...row,
    end: clamp(upTo.offset === undefined ? row.offset : upTo.offset + 1n, row.start, row.end),
  }));
  const counted = useCount({ topic: name, filter }, rows, !job);
  // Leaving the page must stop the job too.
  useEffect(() => () => controller.abort(), []);

  const run = async () => {
    // Fails in the dialog, before anything is sent, if the target does not exist.
    await call("MetadataService/DescribeTopic", { topic: { name: target } });
    const tasks = toTasks(rows);
    const report = () => setJob({ tasks, isRunning: true });
    report();
    await runTasks({ topic: name, filter, target }, tasks, controller.signal, report);
    setJob({ tasks });
    return KEEP_OPEN;
  };

  const base =
    `weir topic resend ${shellQuote(name)} ${shellQuote(target || "TARGET")}` +
    (filter ? ` --filter ${shellQuote(filter)}` : "");
  const title = `Re-send records of ${name}`;
  const unavailable = html`<${Unavailable} failures=${offsets.failures} effect="excluded"/>`;
  if (job) {
    const commandFor = task => `${base} --partition ${task.partition} --from ${task.next} --before ${task.end}`;
    return html`<${Dialog} title=${title} close="Close" onClose=${onClose}
        onStop=${job.isRunning ? () => controller.abort() : undefined}>
      <${Outcome} ...${job} isPartial=${offsets.failures.length > 0} target=${target} commandFor=${commandFor}/>
      ${unavailable}
    </>`;
  }
  const command = [
    base,
    partition !== "" && `--partition ${partition}`,
    upTo.offset !== undefined && `--before ${upTo.offset + 1n}`,
    upTo.timeMs !== undefined && `--before-timestamp ${isoTime(upTo.timeMs + 1)}`,
  ]
    .filter(Boolean)
    .join(" ");
  const isReady = !!rows?.length && !!target && target !== name && !(counted.isComplete && !counted.matched);
  return html`<${Dialog} title=${title} isReady=${isReady} command=${command} run=${run} onClose=${onClose}
      action=${counted.isComplete ? `Send ${plural(counted.matched, "record")}` : "Send all matches"}>
    <label>Target topic
      <input list="targets" value=${typed} spellcheck="false" onInput=${e => setTyped(e.target.value)}/></label>
    <datalist id="targets">
      ${topics.filter(each => each.name !== name).map(each => html`<option value=${each.name}/>`)}
    </datalist>
    ${target === name && html`<p data-status="degraded">Choose a topic other than ${name}.</p>`}
    <p role="status">${counted.isComplete ? "Found" : counted.isFinished ? "Found at least" : "Counting, so far"}
      ${" "}<b>${plural(counted.matched, "record")}</b>
      ${filter ? html` matching <code>${filter}</code>.` : ", without a filter."}</p>
    ${unavailable}
    <${Unavailable} failures=${counted.failures} effect="not counted"/>
    <p class="muted">Keys, values and headers are copied unchanged, in the order of each partition, with new
      timestamps. The key selects the target partition. The records also stay in ${name}.</p>
  </>`;
}
