// The dialog that copies the records that the Records tab selects to another topic. The node copies them in bounded
// steps, so no record passes through the browser. Stopping takes effect before the next step.
import { html, useEffect, useState } from "./preact.js";
import { call, post, useCall } from "./api.js";
import { Bar, link } from "./components.js";
import { Dialog } from "./dialog.js";
import { clamp, formatList, LOOKING_UP, Unavailable, useOffsets } from "./offsets.js";
import { MODES, QuerySummary } from "./query.js";
import { addCounts, hasUnsearched, Unevaluated } from "./unevaluated.js";
import { commandLine, isoTime, plural, shellQuote } from "./format.js";
import { useDenial } from "./permissions.js";

const sum = (tasks, pick) => tasks.reduce((n, task) => n + Number(pick(task)), 0);
const totalCounts = tasks => tasks.reduce((counts, task) => addCounts(counts, task.filterCounts), {});

// One task per range: offsets from `next` up to `end` remain to be read.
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

// Processes the ranges in turn, each until its first failure. Without a target, it only counts the matches.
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

// Returns the ranges that `tasks` have not sent: each run of failed offsets, and the offsets that were not read. The two
// stay apart, so that a record that always fails does not hold back the others.
function unsentRanges(tasks) {
  return tasks.flatMap(({ partition, failedOffsets, next, end }) => {
    const ranges = [];
    for (const offset of failedOffsets.map(BigInt)) {
      if (ranges.at(-1)?.end === offset) ranges.at(-1).end++;
      else ranges.push({ partition, start: offset, end: offset + 1n });
    }
    return next < end ? [...ranges, { partition, start: next, end }] : ranges;
  });
}

// Returns the commands that send `ranges`. Each has explicit offsets, because a command without them would also send the
// records that arrive later.
function commands({ topic, mode, filter, sinceMs, untilMs }, target, ranges) {
  const common = [
    // With "=", a filter that begins with "-" or "@" is not taken for an option or an argument file.
    filter && `${MODES.get(mode).option}=${shellQuote(filter)}`,
    sinceMs !== undefined && `--from-timestamp ${isoTime(sinceMs)}`,
    untilMs !== undefined && `--before-timestamp ${isoTime(untilMs + 1)}`,
  ].filter(Boolean);
  return ranges
    .filter(({ start, end }) => start < end)
    .map(({ partition, start, end }) => `--partition ${partition} --from ${start} --before ${end}`)
    .map(range => commandLine("weir topic resend", [topic, target], ...common, range))
    .join("\n");
}

const sentText = tasks => {
  const sent = sum(tasks, task => task.sent);
  return html`<b>${plural(sent, "record")}</b>`;
};

// `earlier` are the tasks of the previous attempts.
function ResendProgress({ earlier, tasks }) {
  const totalOffsets = sum(tasks, task => task.end - task.start);
  const share = sum(tasks, task => task.next - task.start) / Math.max(1, totalOffsets);
  return html`<p>Sent ${sentText([...earlier, ...tasks])} so far, ${Math.floor(share * 100)} % read.</p>
    <${Bar} share=${share}/>`;
}

function PartitionFailure({ partition, tasks }) {
  const offsets = tasks.flatMap(task => task.failedOffsets);
  return html`<p data-status="broken" role="alert">
    Partition ${partition}${offsets.length ? `, offset ${formatList(offsets)}` : ""}${`: ${tasks[0].error.message}`}</p>`;
}

function ResendAccount({ earlier, tasks, excluded, target }) {
  const all = [...earlier, ...tasks];
  const failed = Map.groupBy(
    tasks.filter(task => task.error),
    task => task.partition,
  );
  const filterCounts = totalCounts(all);
  const isIncomplete = excluded.length || failed.size || unsentRanges(tasks).length || hasUnsearched(filterCounts);
  const to = html`<a class="inline" href=${link("topic", { name: target, tab: "records" })}>${target}</a>`;
  return html`
    <p role="status">${isIncomplete ? "Incomplete: sent" : "Sent"} ${sentText(all)} to ${to}.</p>
    <${Unevaluated} counts=${filterCounts}/>
    ${[...failed].map(([partition, own]) => html`<${PartitionFailure} partition=${partition} tasks=${own}/>`)}
    <${Unavailable} failures=${excluded} effect="excluded"/>`;
}

export function Resend({ query: currentQuery, topicId, onClose }) {
  // The count, the commands and the job must agree, even if the topic gains partitions while the dialog is open.
  const [query] = useState(currentQuery);
  const { topic: name, mode, filter, sinceMs, untilMs } = query;
  const request = { topic: name, topicId, mode, filter, sinceMs, untilMs };
  const [typed, setTyped] = useState("");
  // Once sending has begun, `tasks` are those of the last attempt, and `earlier` those of the attempts before it.
  const [sending, setSending] = useState();
  const target = typed.trim();
  const denial = useDenial("PRODUCE_RECORDS", { topic: target });
  const topics = useCall("ClusterStatusService/SearchTopics", { nameContains: target, max: 20 }, 0).data?.topics || [];
  const offsets = useRanges(query);
  const { rows } = offsets;
  const counted = useCount(request, rows, !sending);
  const rest = sending?.tasks && unsentRanges(sending.tasks);

  const run = async ({ signal, report }) => {
    // Fails in the dialog, before anything is sent, if the target does not exist.
    await call("MetadataService/DescribeTopic", { topic: { name: target } }, signal);
    const attempt = { earlier: rest ? [...sending.earlier, ...sending.tasks] : [], tasks: toTasks(rest ?? rows) };
    setSending(sending ?? {});
    const onProgress = () => report(html`<${ResendProgress} ...${attempt}/>`);
    onProgress();
    await runTasks({ ...request, target }, attempt.tasks, signal, onProgress);
    const account = html`<${ResendAccount} ...${attempt} excluded=${offsets.failures} target=${target}/>`;
    setSending(attempt);
    return unsentRanges(attempt.tasks).length ? { note: account } : { result: account };
  };

  const dialog = { title: `Re-send records of ${name}`, stop: "Stop", run, onClose };
  if (rest) {
    return html`<${Dialog} ...${dialog} action="Send the rest" problem=${denial} command=${commands(query, target, rest)}>
      <p>“Send the rest” and the command send only the records that have failed or were not read.</p></>`;
  }
  const isCountExact = counted.isComplete && !offsets.failures?.length;
  const problem =
    denial ||
    (!rows && LOOKING_UP) ||
    (!rows.length && "No partition is available.") ||
    (counted.isComplete && !counted.matched && "There are no records to send.") ||
    (!target && "Enter the target topic.") ||
    (target === name && `Choose a topic other than ${name}.`);
  return html`<${Dialog} ...${dialog} problem=${problem} command=${rows && commands(query, target || "TARGET", rows)}
      action=${counted.isComplete ? `Send ${plural(counted.matched, "record")}` : "Send all matches"}>
    <${QuerySummary} query=${query}/>
    <label>Target topic
      <input list="targets" value=${typed} spellcheck="false" onInput=${e => setTyped(e.target.value)}/></label>
    <datalist id="targets">
      ${topics.filter(each => each.name !== name).map(each => html`<option value=${each.name}/>`)}
    </datalist>
    <p role="status">${isCountExact ? "Found" : counted.isFinished ? "Found at least" : "Counting, so far"}
      ${" "}<b>${plural(counted.matched, "record")}</b>.</p>
    <${Unevaluated} counts=${counted.filterCounts}/>
    <${Unavailable} failures=${offsets.failures} effect="excluded"/>
    <${Unavailable} failures=${counted.failures} effect="not counted"/>
    <p class="muted">Keys, values and headers are copied unchanged, in the order of each partition, with new
      timestamps. The key selects the target partition. The records also stay in ${name}.</p>
  </>`;
}
