// The dialog that deletes the oldest records of a topic. It deletes exactly the offsets that it has previewed.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { Scroller } from "./components.js";
import { Dialog } from "./dialog.js";
import { clamp, LOOKING_UP, Unavailable, useOffsets } from "./offsets.js";
import { selectedPartitions } from "./query.js";
import { commandLine, count, nodeTime, plural } from "./format.js";
import { PartitionChoice, usePosition } from "./position.js";

const DAY_MS = 24 * 3600e3;
const MODES = [
  ["time", "records before a time"],
  ["offset", "records before an offset"],
  ["all", "all records"],
];

function inputProblem({ mode, problem, timeMs }, partitionCount) {
  if (!partitionCount) return "Choose the partitions.";
  if (mode === "offset" && partitionCount > 1) return "Choose one partition: each has its own offsets.";
  // parseTime tolerates clock skew, but here any future time would select every record.
  return timeMs > nodeTime() ? "This time is in the future. To delete everything, choose “all records”." : problem;
}

const total = rows => rows.reduce((sum, row) => sum + row.newStart - row.start, 0n);

// `results` are those of DeleteRecords, in the order of `rows`.
function Deleted({ rows, results, excluded }) {
  const outcomes = rows.map((row, i) => ({ ...row, error: results[i].error }));
  const selected = total(outcomes.filter(each => !each.error));
  const deleted = results.reduce((sum, each) => sum + BigInt(each.deletedRecords ?? 0), 0n);
  // A node of an earlier version reports no count.
  const isCounted = results.every(each => each.error || each.deletedRecords !== undefined);
  const others =
    deleted < selected ? ` The other ${count(selected - deleted)} had been deleted since the preview.` : "";
  const text = isCounted ? `${plural(deleted, "record")}.${others}` : `up to ${plural(selected, "record")}.`;
  return html`<p role="status">Deleted ${text}</p>
    <${Unavailable} failures=${[...outcomes.filter(each => each.error), ...excluded]} effect="unchanged"/>`;
}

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

// `topic` is a TopicDescription of the API.
export function DeleteRecords({ topic: { name, id, partitions }, partition, filter, onDeleted, onClose }) {
  const before = usePosition("Delete", MODES, DAY_MS);
  const [onlyPartition, setOnlyPartition] = useState(partition);
  const numbers = selectedPartitions(partitions.length, onlyPartition);
  const invalid = inputProblem(before, numbers.length);
  const position = before.mode === "time" ? { timestampMs: String(before.timeMs) } : { latest: true };
  const offsets = useOffsets(name, numbers, invalid ? undefined : position);
  const beyond = offsets.rows?.find(row => before.offset > row.end);
  const rows = beyond
    ? undefined
    : offsets.rows?.map(row => ({ ...row, newStart: clamp(before.offset ?? row.offset, row.start, row.end) }));
  const affected = (rows || []).filter(row => row.newStart > row.start);
  const problem =
    invalid ||
    (beyond && `Partition ${beyond.partition} ends at offset ${beyond.end}.`) ||
    (!rows && LOOKING_UP) ||
    (!affected.length && "This selects no records.");

  const run = async () => {
    const response = await call("AdminService/DeleteRecords", {
      partitions: affected.map(row => ({
        topic: { id },
        partition: row.partition,
        before: { offset: String(row.newStart) },
      })),
    });
    onDeleted();
    return { result: html`<${Deleted} rows=${affected} results=${response.partitions} excluded=${offsets.failures}/>` };
  };
  // The commands name offsets, because a time or "all" would also delete records that arrive after the preview.
  const command = affected
    .map(row => commandLine("weir topic delete-records", name, `--partition ${row.partition} --before ${row.newStart}`))
    .join("\n");
  return html`<${Dialog} title=${`Delete records of ${name}`} isDestructive problem=${problem} command=${command}
      action=${rows ? `Delete ${plural(total(affected), "record")}` : "Delete"} run=${run} onClose=${onClose}>
    <div class="row">
      ${before.fields}
      <${PartitionChoice} total=${partitions.length} value=${onlyPartition} onChoose=${setOnlyPartition}/>
    </div>
    ${filter && html`<p data-status="degraded">The filter does not apply: records are deleted whether they match or not.</p>`}
    <${Unavailable} failures=${offsets.failures} effect="excluded"/>
    ${rows && html`<${Preview} rows=${rows}/>`}
    <p>This cannot be undone. Consumers that have not read these records yet will never get them.</p>
  </>`;
}
