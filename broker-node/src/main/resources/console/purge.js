// The dialog that deletes the oldest records of a topic. It deletes exactly the offsets that it has previewed.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { Dialog, Scroller, KEEP_OPEN } from "./components.js";
import { clamp, Unavailable, useOffsets } from "./offsets.js";
import { selectedPartitions } from "./query.js";
import {
  commandLine,
  count,
  day,
  minute,
  nodeTime,
  OFFSET_FORMAT_HINT,
  parseOffset,
  parseTime,
  plural,
  timeProblem,
} from "./format.js";

const DAY_MS = 24 * 3600e3;
const MODES = [
  ["time", "records before a time"],
  ["offset", "records before an offset"],
  ["all", "all records"],
];

// Returns the position to look up, or the problem with the input.
function parse(mode, text, partitionCount) {
  if (!partitionCount) return { problem: "Choose the partitions." };
  if (mode === "all") return { position: { latest: true } };
  if (mode === "offset") {
    if (partitionCount > 1) return { problem: "Choose one partition: each has its own offsets." };
    const offset = parseOffset(text);
    if (offset === undefined) return { problem: OFFSET_FORMAT_HINT };
    return { position: { latest: true }, offset };
  }
  const ms = parseTime(text);
  if (ms === undefined) return { problem: timeProblem(text) };
  // parseTime tolerates clock skew, but here any future time would select every record.
  if (ms > nodeTime()) return { problem: "This time is in the future. To delete everything, choose “all records”." };
  return { position: { timestampMs: String(ms) } };
}

const total = rows => String(rows.reduce((sum, row) => sum + row.newStart - row.start, 0n));

const Preview = ({ rows }) => html`<${Scroller} label="Records to delete"><table>
  <thead><tr>
    <th class="n">Partition</th><th class="n">Offsets</th><th class="n">Deleted</th><th class="n wide-only">Kept</th>
  </tr></thead>
  <tbody>${rows.map(
    ({ partition, start, newStart, end }) => html`<tr key=${partition}>
    <td class="n">${partition}</td>
    <td class="n">${newStart > start ? `${start} to ${newStart - 1n}` : "–"}</td>
    <td class="n">${count(newStart - start)}</td>
    <td class="n wide-only">${count(end - newStart)}</td>
  </tr>`,
  )}</tbody>
</table></>`;

export function DeleteRecords({ name, partitions, partition, filter, onDeleted, onClose }) {
  const [mode, setMode] = useState("time");
  const [text, setText] = useState(`${day(nodeTime() - DAY_MS)} ${minute(nodeTime() - DAY_MS)}`);
  const [onlyPartition, setOnlyPartition] = useState(partition);
  const [result, setResult] = useState();
  const all = Array.from({ length: partitions }, (_, i) => i);
  const numbers = selectedPartitions(partitions, onlyPartition);
  const input = parse(mode, text.trim(), numbers.length);
  const offsets = useOffsets(name, numbers, input.position);
  const beyond = offsets.rows?.find(row => input.offset > row.end);
  const problem = beyond ? `Partition ${beyond.partition} ends at offset ${beyond.end}.` : input.problem;
  const rows = problem
    ? undefined
    : offsets.rows?.map(row => ({ ...row, newStart: clamp(input.offset ?? row.offset, row.start, row.end) }));
  const affected = (rows || []).filter(row => row.newStart > row.start);

  const run = async () => {
    const response = await call("AdminService/DeleteRecords", {
      partitions: affected.map(row => ({
        topic: { name },
        partition: row.partition,
        before: { offset: String(row.newStart) },
      })),
    });
    const outcomes = affected.map((row, i) => ({ ...row, error: response.partitions[i].error }));
    setResult({
      deleted: total(outcomes.filter(each => !each.error)),
      failures: [...outcomes.filter(each => each.error), ...offsets.failures],
    });
    onDeleted();
    return KEEP_OPEN;
  };
  const changeMode = e => {
    setMode(e.target.value);
    setText("");
  };

  const title = `Delete records of ${name}`;
  if (result) {
    return html`<${Dialog} title=${title} close="Close" onClose=${onClose}>
      <p role="status">Deleted ${plural(result.deleted, "record")}.</p>
      <${Unavailable} failures=${result.failures} effect="unchanged"/>
    </>`;
  }
  // The commands name offsets, because a time or "all" would also delete records that arrive after the preview.
  const command = affected
    .map(row => commandLine("weir topic delete-records", name, `--partition ${row.partition} --before ${row.newStart}`))
    .join("\n");
  return html`<${Dialog} title=${title} isDestructive isReady=${affected.length > 0} run=${run} onClose=${onClose}
      action=${rows ? `Delete ${plural(total(affected), "record")}` : "Delete"}
      command=${command}>
    <div class="row">
      <label class="row">Delete <select value=${mode} onChange=${changeMode}>
        ${MODES.map(([value, label]) => html`<option value=${value}>${label}</option>`)}</select></label>
      ${
        mode !== "all" &&
        html`<input value=${text} size="16" aria-invalid=${!!problem}
        aria-label=${mode === "time" ? "Time, in the selected time zone" : "Offset"} onInput=${e => setText(e.target.value)}/>`
      }
      <select aria-label="Partitions" value=${onlyPartition} onChange=${e => setOnlyPartition(e.target.value)}>
        <option value="">all ${plural(partitions, "partition")}</option>
        ${all.map(i => html`<option value=${i}>partition ${i}</option>`)}
      </select>
    </div>
    ${problem && html`<p data-status="degraded">${problem}</p>`}
    ${filter && html`<p data-status="degraded">The filter does not apply: records are deleted whether they match or not.</p>`}
    <${Unavailable} failures=${offsets.failures} effect="excluded"/>
    ${rows && html`<${Preview} rows=${rows}/>`}
    <p>This cannot be undone. Consumers that have not read these records yet will never get them.</p>
  </>`;
}
