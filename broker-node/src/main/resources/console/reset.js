// The dialog that resets a group's offsets. It commits exactly the offsets that it has previewed.
import { html, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { Dialog, Scroller } from "./components.js";
import { clamp, formatList, Unavailable, useOffsets } from "./offsets.js";
import {
  commandLine,
  commandOption,
  count,
  day,
  isoTime,
  minute,
  nodeTime,
  OFFSET_FORMAT_HINT,
  parseOffset,
  parseTime,
  plural,
  timeProblem,
} from "./format.js";
import { useDenial } from "./permissions.js";

const TARGETS = [
  ["time", "a time"],
  ["earliest", "the earliest offset"],
  ["latest", "the latest offset"],
  ["offset", "an offset"],
];

// A share group may have finished records above its start offset. A reset then replays more records, or skips fewer,
// than the offsets suggest.
const qualifiers = isBound => (isBound ? { atLeast: "at least ", upTo: "up to " } : { atLeast: "", upTo: "" });

const replayText = (records, { atLeast, upTo }) =>
  records < 0n ? `${upTo}${count(-records)} skipped` : atLeast + count(records);

// The differences between the two types of group. `offsets` is [{ partition, offset }].
const CONSUMER_GROUP = {
  command: "weir group reset-offsets",
  offsetsName: "committed offsets",
  noOffset: "no commit",
  obstacle: "a member owns the partition",
  reset: (group, name, offsets) =>
    call("GroupService/CommitOffsets", {
      group,
      isReset: true,
      offsets: offsets.map(each => ({ topic: { name }, ...each })),
    }),
};
const SHARE_GROUP = {
  command: "weir queue reset-offsets",
  offsetsName: "start offsets",
  noOffset: "not started",
  obstacle: "the group has members",
  async reset(group, topic, offsets) {
    const request = { group, offsets: offsets.map(each => ({ topic, ...each })) };
    const { failures } = await call("ShareGroupService/ResetShareOffsets", request);
    if (!failures) return;
    const numbers = formatList(failures.map(each => offsets[each.index ?? 0].partition));
    throw new Error(`${plural(failures.length, "partition")} (${numbers}) not reset: ${failures[0].error.message}`);
  },
};

function position(to, text) {
  if (to === "earliest" || to === "latest") return { [to]: true };
  const value = to === "time" ? parseTime(text) : parseOffset(text);
  return value === undefined
    ? undefined
    : to === "time"
      ? { timestampMs: String(value) }
      : { latest: true, offset: value };
}

// With `isShare`, the committed offsets in `partitions` are start offsets, and `members` is the group's member count.
export function Reset({ name, isShare, members, topics, partitions, areCommitsKnown, onClose }) {
  const type = isShare ? SHARE_GROUP : CONSUMER_GROUP;
  const hourAgo = nodeTime() - 3600e3,
    [chosen, setTopic] = useState(""),
    topic = chosen || topics[0] || "",
    [to, setTo] = useState("time"),
    [text, setText] = useState(`${day(hourAgo)} ${minute(hourAgo)}`);
  const [onlyPartition, setOnlyPartition] = useState(""),
    targetPosition = position(to, text);
  const described = useCall(topic ? "MetadataService/DescribeTopic" : "", { topic: { name: topic } }, 0),
    all = (described.current?.topic?.partitions || []).map((_, i) => i);
  const numbers = onlyPartition === "" ? all : [Number(onlyPartition)];
  const offsets = useOffsets(topic, numbers, targetPosition && to === "offset" ? { latest: true } : targetPosition);
  const groupPartitions = new Map(
    partitions.filter(each => each.topic === topic).map(each => [each.partition || 0, each]),
  );
  const rows = (areCommitsKnown ? offsets.rows : undefined)
    ?.filter(row => row.end > row.start || groupPartitions.get(row.partition)?.committedOffset !== undefined)
    .map(row => ({
      ...row,
      after: clamp(to === "offset" ? BigInt(targetPosition.offset) : row.offset, row.start, row.end),
    }));
  // The command names the partitions if the preview omits some, because they are unavailable or unused.
  const selected = rows?.length < all.length ? ":" + rows.map(row => row.partition).join(",") : "";
  const committedOffset = row =>
    groupPartitions.get(row.partition)?.committedOffset === undefined
      ? undefined
      : BigInt(groupPartitions.get(row.partition).committedOffset);
  const replayCount = row => clamp(committedOffset(row) ?? row.start, row.start, row.end) - row.after,
    sum = pick => (rows || []).reduce((n, row) => n + (pick(replayCount(row)) ? replayCount(row) : 0n), 0n);
  const replayed = sum(n => n > 0n),
    skipped = -sum(n => n < 0n),
    owners = isShare
      ? members
      : new Set((rows || []).map(row => groupPartitions.get(row.partition)?.owner).filter(Boolean)).size;
  const isBound = row => groupPartitions.get(row.partition)?.hasFinishedAboveStart;
  const { atLeast, upTo } = qualifiers(rows?.some(isBound));
  const target = {
    time: `--to-timestamp ${targetPosition?.timestampMs ? isoTime(targetPosition.timestampMs) : "TIME"}`,
    offset: `--to-offset ${text.trim() || "N"}`,
    earliest: "--to-earliest",
    latest: "--to-latest",
  }[to];
  const command = commandLine(type.command, name, commandOption("--topic", topic + selected), target);
  const denial = useDenial("RESET_OFFSETS", { group: name, topic });
  const run = () =>
    type.reset(
      name,
      topic,
      rows.map(row => ({ partition: row.partition, offset: String(row.after) })),
    );
  const action = replayed
    ? `Replay ${atLeast}${plural(String(replayed), "record")}`
    : skipped
      ? `Skip ${upTo}${plural(String(skipped), "record")}`
      : "Reset offsets";
  return html`<${Dialog} title=${`Reset ${name}${topic ? ` in ${topic}` : ""}`} action=${action} focusCancel
    denial=${denial} isReady=${!!rows?.length && !owners} run=${run} onClose=${onClose}
    command=${rows?.length > 0 && command}>
    <div class="row">
      <label class="row">To <select value=${to} onChange=${e => {
        setTo(e.target.value);
        if (e.target.value === "offset") setText("0");
      }}>${TARGETS.map(([value, label]) => html`<option value=${value}>${label}</option>`)}</select></label>
      ${
        to === "time" || to === "offset"
          ? html`
            <input value=${text} size="16" aria-label=${to === "time" ? "Time, in the selected time zone" : "Offset"}
            aria-invalid=${!targetPosition} onInput=${e => setText(e.target.value)}/>`
          : ""
      }
      ${
        topics.length === 1
          ? ""
          : html`<input list="topics" value=${topic} aria-label="Topic" placeholder="Topic" onChange=${e => {
              setTopic(e.target.value.trim());
              setOnlyPartition("");
            }}/><datalist id="topics">${topics.map(each => html`<option value=${each}/>`)}</datalist>`
      }
      <select aria-label="Partitions" value=${onlyPartition} onChange=${e => setOnlyPartition(e.target.value)}>
        <option value="">all ${plural(all.length, "partition")}</option>
        ${all.map(i => html`<option value=${i}>partition ${i}</option>`)}</select>
    </div>
    ${
      targetPosition
        ? ""
        : html`<p data-status="degraded">${to === "time" ? timeProblem(text) : OFFSET_FORMAT_HINT}</p>`
    }
    ${described.error && html`<p data-status="broken">${described.error.message}</p>`}
    ${
      !areCommitsKnown &&
      html`<p data-status="unknown">The ${type.offsetsName} are unknown until the coordinator responds.</p>`
    }
    ${targetPosition && all.length > 0 && !offsets.rows && html`<p class="muted">Looking up the offsets…</p>`}
    <${Unavailable} failures=${offsets.failures} effect="excluded"/>
    ${
      rows
        ? html`<${Scroller} label="Offsets after the reset">
          <table><thead><tr><th class="n">Partition</th><th class="n wide-only">Current</th><th class="n">New</th>
          <th class="n">Replayed</th></tr></thead><tbody>${rows.map(
            row =>
              html`<tr key=${row.partition}><td class="n">${row.partition}</td>
                <td class="n wide-only">
                ${committedOffset(row) === undefined ? type.noOffset : String(committedOffset(row))}</td>
                <td class="n">${String(row.after)}</td>
                <td class="n">
                ${replayText(replayCount(row), qualifiers(isBound(row)))}</td></tr>`,
          )}</tbody></table></>
      <p>${name} will replay <b>${atLeast}${plural(String(replayed), "record")}</b> and skip ${
        skipped
          ? html`
        <b>${upTo}${count(String(skipped))}</b>`
          : "none"
      }.</p>`
        : ""
    }
    ${isShare && html`<p class="muted">All records from the new offsets on are delivered, even accepted ones.</p>`}
    ${
      owners
        ? html`<p data-status="degraded">${plural(owners, "member")}${" "}
          ${owners === 1 ? "is still consuming. Stop it" : "are still consuming. Stop them"} first:${" "}
          offsets cannot be reset while ${type.obstacle}.</p>`
        : ""
    }
  </>`;
}
