// The dialog that resets a group's offsets. It commits exactly the offsets that it has previewed, and only if the group
// is still where the preview showed it.
import { html, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { Scroller, useSettled } from "./components.js";
import { Dialog } from "./dialog.js";
import { clamp, LOOKING_UP, Unavailable, useOffsets } from "./offsets.js";
import { commandLine, commandOption, count, isoTime, plural } from "./format.js";
import { useDenial } from "./permissions.js";
import { PartitionChoice, usePosition } from "./position.js";

const TARGETS = [
  ["time", "a time"],
  ["earliest", "the earliest offset"],
  ["latest", "the latest offset"],
  ["offset", "an offset"],
];

// The differences between the two types of group. `reset` returns the API's `changes`, and the `failures` by partition.
const CONSUMER_GROUP = {
  command: "weir group reset-offsets",
  offsetsName: "committed offsets",
  noOffset: "no commit",
  obstacle: "a member owns the partition",
  reset: (group, { id }, rows) =>
    call("GroupService/CommitOffsets", {
      group,
      isReset: true,
      offsets: rows.map(({ partition, after }) => ({ topic: { id }, partition, offset: String(after) })),
      expected: rows.map(({ partition, committedOffset }) => ({ topic: { id }, partition, offset: committedOffset })),
    }),
};
const SHARE_GROUP = {
  command: "weir queue reset-offsets",
  offsetsName: "start offsets",
  noOffset: "not started",
  obstacle: "the group has members",
  async reset(group, { name, id }, rows) {
    const offsets = rows.map(({ partition, after, committedOffset, totalFinished }) => ({
      topic: name,
      topicId: id,
      partition,
      offset: String(after),
      expected: { startOffset: committedOffset, totalFinished },
    }));
    const { changes, failures } = await call("ShareGroupService/ResetShareOffsets", { group, offsets });
    return {
      changes,
      failures: failures?.map(({ index = 0, error }) => ({ partition: rows[index].partition, error })),
    };
  },
};

// Returns the number of records that a row replays, which is negative if it skips them.
const replayCount = ({ committedOffset, start, end, after }) =>
  clamp(BigInt(committedOffset ?? start), start, end) - after;

// Returns the texts for the records that `rows` replay and skip. Each is undefined if there are none. A share group may
// have finished records above its start offset, and then replays more, or skips fewer, than the offsets suggest.
function effectOf(rows) {
  const isBound = rows.some(row => row.hasFinishedAboveStart);
  const counts = rows.map(replayCount);
  const replayed = counts.reduce((sum, n) => (n > 0n ? sum + n : sum), 0n);
  const skipped = counts.reduce((sum, n) => (n < 0n ? sum - n : sum), 0n);
  const text = (n, bound, format) => (n ? (isBound ? bound : "") + format(n) : undefined);
  return {
    replay: (format = count) => text(replayed, "at least ", format),
    skip: (format = count) => text(skipped, "up to ", format),
  };
}

const records = n => plural(n, "record");

function effectText(group, rows) {
  const { replay, skip } = effectOf(rows);
  return `${group} will replay ${replay(records) ?? "no records"} and skip ${skip() ?? "none"}.`;
}

function actionLabel(rows) {
  const { replay, skip } = effectOf(rows);
  if (!skip()) return replay() ? `Replay ${replay(records)}` : "Reset offsets";
  return replay() ? `Replay ${replay()} and skip ${skip(records)}` : `Skip ${skip(records)}`;
}

function PreviewRow({ row, noOffset }) {
  const { replay, skip } = effectOf([row]);
  return html`<tr><td class="n">${row.partition}</td><td class="n wide-only">${row.committedOffset ?? noOffset}</td>
    <td class="n">${String(row.after)}</td><td class="n">${skip() ? `${skip()} skipped` : (replay() ?? "0")}</td></tr>`;
}

const ResetPreview = ({ group, rows, noOffset }) => html`<${Scroller} label="Offsets after the reset"><table>
    <thead><tr><th class="n">Partition</th><th class="n wide-only">Current</th><th class="n">New</th>
      <th class="n">Replayed</th></tr></thead>
    <tbody>${rows.map(row => html`<${PreviewRow} key=${row.partition} row=${row} noOffset=${noOffset}/>`)}</tbody>
  </table></>
  <p><b>${effectText(group, rows)}</b></p>`;

// Returns the `rows` of the preview, each with the group's position and the log's bounds. The bounds are looked up again
// whenever the group moves, because a position must never be compared with an older end of the log.
function usePreview(topic, numbers, target, groupPartitions) {
  const positions = groupPartitions.map(({ partition = 0, committedOffset, totalFinished, hasFinishedAboveStart }) => [
    partition,
    { committedOffset, totalFinished, hasFinishedAboveStart },
  ]);
  const lookup = { time: { timestampMs: String(target.timeMs) }, earliest: { earliest: true } }[target.mode];
  const position = target.problem ? undefined : (lookup ?? { latest: true });
  const offsets = useOffsets(topic?.name, numbers, position, { id: topic?.id, positions });
  const shown = new Map(offsets.basis?.positions);
  const rows = offsets.rows
    ?.map(row => ({
      ...row,
      ...shown.get(row.partition),
      after: clamp(target.offset ?? row.offset, row.start, row.end),
    }))
    .filter(row => row.end > row.start || row.committedOffset !== undefined);
  return { ...offsets, rows };
}

function targetOption({ mode, timeMs, offset }) {
  if (mode === "time") return `--to-timestamp ${isoTime(timeMs)}`;
  return mode === "offset" ? `--to-offset ${offset}` : `--to-${mode}`;
}

function resetOutcome(group, topic, rows, { changes = [], failures = [] }) {
  const byPartition = new Map(rows.map(row => [row.partition, row]));
  const changed = changes.map(({ partition = 0, previousOffset, offset = 0 }) => ({
    ...byPartition.get(partition),
    committedOffset: previousOffset,
    after: BigInt(offset),
  }));
  const text = `Reset ${plural(changed.length, "partition")} of ${topic}. ${effectText(group, changed)}`;
  if (!failures.length) return { notice: text };
  return { result: html`<p role="status">${text}</p><${Unavailable} failures=${failures} effect="not reset"/>` };
}

// With `isShare`, the committed offsets in `partitions` are start offsets, and `members` is the group's member count.
export function Reset({ name, isShare, members, topics, partitions, areCommitsKnown, onOutdated, onClose }) {
  const type = isShare ? SHARE_GROUP : CONSUMER_GROUP;
  const target = usePosition("To", TARGETS, 3600e3);
  const [typed, setTyped] = useState();
  const [onlyPartition, setOnlyPartition] = useState("");
  const entered = (typed ?? topics[0] ?? "").trim();
  const topicName = useSettled(entered);
  const described = useCall(topicName && "MetadataService/DescribeTopic", { topic: { name: topicName } }, 0);
  const topic = entered === topicName ? described.current?.topic : undefined;
  const all = [...(topic?.partitions ?? []).keys()];
  const isSelected = (partition = 0) => onlyPartition === "" || partition === Number(onlyPartition);
  const groupPartitions = partitions.filter(each => each.topic === topicName && isSelected(each.partition));
  const preview = usePreview(topic, all.filter(isSelected), target, groupPartitions);
  const rows = areCommitsKnown ? preview.rows : undefined;
  const previewed = new Set(rows?.map(row => row.partition));
  const owned = groupPartitions.filter(each => each.owner && previewed.has(each.partition ?? 0));
  const owners = isShare ? members : new Set(owned.map(each => each.owner)).size;
  const problem =
    useDenial("RESET_OFFSETS", { group: name, topic: topicName }) ||
    (!areCommitsKnown && `The ${type.offsetsName} are unknown until the coordinator responds.`) ||
    (!entered && "Enter a topic.") ||
    target.problem ||
    (!described.isOld && described.error?.message) ||
    (owners > 0 &&
      `${plural(owners, "member is still consuming. Stop it", "members are still consuming. Stop them")} first: ` +
        `offsets cannot be reset while ${type.obstacle}.`) ||
    ((!rows || preview.isOutdated) && LOOKING_UP) ||
    (!rows.length && "No available partition has records or an offset of this group.");
  // The command names the partitions if the preview omits some, because they are unavailable or unused.
  const selected = rows?.length < all.length ? ":" + rows.map(row => row.partition).join(",") : "";
  const command =
    rows?.length > 0 &&
    commandLine(type.command, name, commandOption("--topic", topicName + selected), targetOption(target));
  const run = async () => resetOutcome(name, topicName, rows, await type.reset(name, topic, rows));
  const enterTopic = e => {
    setTyped(e.target.value);
    setOnlyPartition("");
  };
  return html`<${Dialog} title=${`Reset ${name}${topicName ? ` in ${topicName}` : ""}`} action=${actionLabel(rows ?? [])}
      focusCancel problem=${problem} command=${command} run=${run} onOutdated=${onOutdated} onClose=${onClose}>
    <div class="row">
      ${target.fields}
      ${
        (topics.length !== 1 || typed !== undefined) &&
        html`<input list="topics" value=${typed ?? entered} aria-label="Topic" placeholder="Topic" onInput=${enterTopic}/>
          <datalist id="topics">${topics.map(each => html`<option value=${each}/>`)}</datalist>`
      }
      <${PartitionChoice} total=${all.length} value=${onlyPartition} onChoose=${setOnlyPartition}/>
    </div>
    <${Unavailable} failures=${preview.failures} effect="excluded"/>
    ${rows && html`<${ResetPreview} group=${name} rows=${rows} noOffset=${type.noOffset}/>`}
    ${isShare && html`<p class="muted">All records from the new offsets on are delivered, even accepted ones.</p>`}
  </>`;
}
