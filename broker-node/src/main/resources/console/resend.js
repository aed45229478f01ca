// The dialog that copies the records that the Records tab selects to another topic. The node copies them in bounded
// steps, so no record passes through the browser. Stopping takes effect before the next step.
import { html, useEffect, useRef, useState } from "./preact.js";
import { call, post, useCall } from "./api.js";
import { Bar, Dialog, link, KEEP_OPEN } from "./components.js";
import { clamp, formatList, Unavailable, useOffsets } from "./offsets.js";
import { MODES, QuerySummary } from "./query.js";
import { addCounts, hasUnsearched, Unevaluated } from "./unevaluated.js";
import { commandLine, isoTime, plural, shellQuote } from "./format.js";
import { useDenial } from "./permissions.js";

const sum = (tasks, pick) => tasks.reduce((n, task) => n + Number(pick(task)), 0);
const totalCounts = tasks => tasks.reduce((counts, task) => addCounts(counts, task.filterCounts), {});

// One task per partition: offsets from `next` up to `end` remain to be read.
const toTasks = rows =>
  rows.map(({ partition, start, end }) => ({
    partition,
    start,
    end,
    next: start,
    matched: 0,
    sent: 0,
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
    task.filterCounts = addCounts(task.filterCounts, result.filterCounts);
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

// Returns the offsets that a query covers, as `rows`, [{ partition, start, end }], and the `failures` of unavailable
// partitions. Returns {} until they are known.
function useRanges({ topic, partitions, fromOffset, beforeOffset, sinceMs }) {
  const ends = useOffsets(topic, partitions, { latest: true });
  // The node tests every timestamp. This lookup only avoids reading the records before the first possible match.
  const starts = useOffsets(topic, partitions, sinceMs && { timestampMs: String(sinceMs) });
  if (!ends.rows || (sinceMs && !starts.rows)) return {};
  const firstOffsets = new Map(starts.rows?.map(row => [row.partition, row.offset]));
  const rows = ends.rows.map(({ partition, start, offset: end }) => ({
    partition,
    start: clamp(fromOffset ?? firstOffsets.get(partition) ?? start, start, end),
    end: clamp(beforeOffset ?? end, start, end),
  }));
  return { rows, failures: ends.failures };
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
  return {
    ...state,
    matched: sum(tasks, task => task.matched),
    filterCounts: totalCounts(tasks),
    failures: tasks.filter(task => task.error),
  };
}

// Returns the commands that do the remaining work of `tasks`. Each partition has its own command with explicit offsets,
// because a command without them would also send the records that arrive later.
function commands({ topic, mode, filter, sinceMs, untilMs }, target, tasks) {
  const common = [
    // With "=", a filter that begins with "-" or "@" is not taken for an option or an argument file.
    filter && `${MODES.get(mode).option}=${shellQuote(filter)}`,
    sinceMs !== undefined && `--from-timestamp ${isoTime(sinceMs)}`,
    untilMs !== undefined && `--before-timestamp ${isoTime(untilMs + 1)}`,
  ].filter(Boolean);
  return tasks
    .filter(task => task.next < task.end)
    .map(task => `--partition ${task.partition} --from ${task.next} --before ${task.end}`)
    .map(range => commandLine("weir topic resend", [topic, target], ...common, range))
    .join("\n");
}

function Outcome({ tasks, isRunning, isPartial, target, query }) {
  const failed = tasks.filter(task => task.error);
  const remaining = tasks.filter(task => task.next < task.end);
  const filterCounts = totalCounts(tasks);
  const sentRecords = sum(tasks, task => task.sent);
  const sent = html`<b>${plural(sentRecords, "record")}</b>`;
  const to = html`<a class="inline" href=${link("topic", { name: target, tab: "records" })}>${target}</a>`;
  if (isRunning) {
    const totalOffsets = sum(tasks, task => task.end - task.start);
    const share = sum(tasks, task => task.next - task.start) / Math.max(1, totalOffsets);
    return html`<p role="status">Sent ${sent} so far, ${Math.floor(share * 100)} % read.</p><${Bar} share=${share}/>`;
  }
  const isIncomplete = isPartial || failed.length || remaining.length || hasUnsearched(filterCounts);
  return html`
    <p role="status">${isIncomplete ? "Incomplete: sent" : "Sent"} ${sent} to ${to}.</p>
    <${Unevaluated} counts=${filterCounts}/>
    ${failed.map(
      task => html`<p data-status="broken" role="alert" key=${task.partition}>
      Partition ${task.partition}${task.failedOffsets.length ? `, offset ${formatList(task.failedOffsets)}` : ""}
      ${`: ${task.error.message}`}</p>`,
    )}
    ${
      remaining.length > 0 &&
      html`<p>To send the records that were not read yet:</p>
      <pre class="cmd" tabindex="0">${commands(query, target, tasks)}</pre>`
    }`;
}

export function Resend({ query: currentQuery, onClose }) {
  // The count, the commands and the job must agree, even if the topic gains partitions while the dialog is open.
  const [query] = useState(currentQuery);
  const { topic: name, mode, filter, sinceMs, untilMs } = query;
  const request = { topic: name, mode, filter, sinceMs, untilMs };
  const [typed, setTyped] = useState("");
  const [job, setJob] = useState();
  const controller = useRef(new AbortController()).current;
  const target = typed.trim();
  const denial = useDenial("PRODUCE_RECORDS", { topic: target });
  const topics = useCall("ClusterStatusService/SearchTopics", { nameContains: target, max: 20 }, 0).data?.topics || [];
  const offsets = useRanges(query);
  const { rows } = offsets;
  const counted = useCount(request, rows, !job);
  // Leaving the page must stop the job too.
  useEffect(() => () => controller.abort(), []);

  const run = async () => {
    // Fails in the dialog, before anything is sent, if the target does not exist.
    await call("MetadataService/DescribeTopic", { topic: { name: target } });
    const tasks = toTasks(rows);
    const report = () => setJob({ tasks, isRunning: true });
    report();
    await runTasks({ ...request, target }, tasks, controller.signal, report);
    setJob({ tasks });
    return KEEP_OPEN;
  };

  const title = `Re-send records of ${name}`;
  const unavailable = html`<${Unavailable} failures=${offsets.failures} effect="excluded"/>`;
  if (job) {
    return html`<${Dialog} title=${title} close="Close" onClose=${onClose}
        onStop=${job.isRunning ? () => controller.abort() : undefined}>
      <${Outcome} ...${job} isPartial=${offsets.failures.length > 0} target=${target} query=${query}/>
      ${unavailable}
    </>`;
  }
  const command = rows && commands(query, target || "TARGET", toTasks(rows));
  const isCountExact = counted.isComplete && !offsets.failures?.length;
  const isReady = !!rows?.length && !!target && target !== name && !(counted.isComplete && !counted.matched);
  return html`<${Dialog} title=${title} isReady=${isReady} denial=${denial} command=${command} run=${run} onClose=${onClose}
      action=${counted.isComplete ? `Send ${plural(counted.matched, "record")}` : "Send all matches"}>
    <${QuerySummary} query=${query}/>
    <label>Target topic
      <input list="targets" value=${typed} spellcheck="false" onInput=${e => setTyped(e.target.value)}/></label>
    <datalist id="targets">
      ${topics.filter(each => each.name !== name).map(each => html`<option value=${each.name}/>`)}
    </datalist>
    ${target === name && html`<p data-status="degraded">Choose a topic other than ${name}.</p>`}
    <p role="status">${isCountExact ? "Found" : counted.isFinished ? "Found at least" : "Counting, so far"}
      ${" "}<b>${plural(counted.matched, "record")}</b>.</p>
    <${Unevaluated} counts=${counted.filterCounts}/>
    ${unavailable}
    <${Unavailable} failures=${counted.failures} effect="not counted"/>
    <p class="muted">Keys, values and headers are copied unchanged, in the order of each partition, with new
      timestamps. The key selects the target partition. The records also stay in ${name}.</p>
  </>`;
}
