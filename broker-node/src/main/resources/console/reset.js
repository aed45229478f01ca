// Has a group go on elsewhere: first shown, then done, and what was shown is what is done.
import { html, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { Dialog, Scroller } from "./parts.js";
import { clamp, Unavailable, useOffsets } from "./offsets.js";
import { count, day, isoTime, minute, several, shell, TIME_FORMS, toMs } from "./words.js";

const TARGETS = [
  ["time", "a time"],
  ["earliest", "the earliest record"],
  ["latest", "the end"],
  ["offset", "an offset"],
];

function position(to, text) {
  if (to === "earliest" || to === "latest") return { [to]: true };
  const value = to === "time" ? toMs(text) : /^\d{1,18}$/.test(text.trim()) ? text.trim() : undefined;
  return value === undefined
    ? undefined
    : to === "time"
      ? { timestampMs: String(value) }
      : { latest: true, offset: value };
}

export function Reset({ name, topics, partitions, onClose }) {
  const hourAgo = Date.now() - 3600e3,
    [chosen, setTopic] = useState(""),
    topic = chosen || topics[0] || "",
    [to, setTo] = useState("time"),
    [text, setText] = useState(`${day(hourAgo)} ${minute(hourAgo)}`);
  const [only, setOnly] = useState(""),
    wanted = position(to, text);
  const described = useCall(topic ? "MetadataService/DescribeTopic" : "", { topic: { name: topic } }, 0),
    all = (described.data?.topic?.partitions || []).map((_, i) => i);
  const numbers = only === "" ? all : [Number(only)];
  const offsets = useOffsets(topic, numbers, wanted && to === "offset" ? { latest: true } : wanted);
  const mine = new Map(partitions.filter(each => each.topic === topic).map(each => [each.partition || 0, each]));
  const rows = offsets.rows
    ?.filter(row => row.end > row.start || mine.get(row.partition)?.committedOffset !== undefined)
    .map(row => ({ ...row, after: clamp(to === "offset" ? BigInt(wanted.offset) : row.offset, row.start, row.end) }));
  // The command names the partitions if some are unavailable.
  const selected = offsets.failures?.length && rows.length ? rows.map(row => row.partition).join(",") : only;
  const from = row =>
    mine.get(row.partition)?.committedOffset === undefined
      ? undefined
      : BigInt(mine.get(row.partition).committedOffset);
  const moved = row => clamp(from(row) ?? row.start, row.start, row.end) - row.after,
    sum = pick => (rows || []).reduce((n, row) => n + (pick(moved(row)) ? moved(row) : 0n), 0n);
  const again = sum(n => n > 0n),
    left = -sum(n => n < 0n),
    owners = new Set((rows || []).map(row => mine.get(row.partition)?.owner).filter(Boolean)).size;
  const target = {
    time: `--to-timestamp ${wanted?.timestampMs ? isoTime(wanted.timestampMs) : "TIME"}`,
    offset: `--to-offset ${text.trim() || "N"}`,
    earliest: "--to-earliest",
    latest: "--to-latest",
  }[to];
  const run = () =>
    call("GroupService/CommitOffsets", {
      group: name,
      offsets: rows.map(row => ({ topic: { name: topic }, partition: row.partition, offset: String(row.after) })),
    });
  const action = again ? `Read ${count(String(again))} again` : left ? `Leave ${count(String(left))} out` : "Set them";
  return html`<${Dialog} title=${`Reset ${name}${topic ? ` in ${topic}` : ""}`} action=${action} isGrave isReady=${!!rows?.length && !owners} run=${run} onClose=${onClose}
    command=${`weir group reset-offsets ${shell(name)} --topic ${shell((topic || "TOPIC") + (selected === "" ? "" : ":" + selected))} ${target}`}>
    <div class="row">
      <label class="row">To <select value=${to} onChange=${e => {
        setTo(e.target.value);
        if (e.target.value === "offset") setText("0");
      }}>${TARGETS.map(([value, word]) => html`<option value=${value}>${word}</option>`)}</select></label>
      ${to === "time" || to === "offset" ? html`<input value=${text} size="16" aria-label=${to === "time" ? "Time, as on this page" : "Offset"} aria-invalid=${!wanted} onInput=${e => setText(e.target.value)}/>` : ""}
      ${
        topics.length === 1
          ? ""
          : html`<input list="topics" value=${topic} aria-label="Topic" placeholder="Topic" onChange=${e => {
              setTopic(e.target.value.trim());
              setOnly("");
            }}/><datalist id="topics">${topics.map(each => html`<option value=${each}/>`)}</datalist>`
      }
      <select aria-label="Partitions" value=${only} onChange=${e => setOnly(e.target.value)}><option value="">all ${several(all.length, "partition")}</option>${all.map(i => html`<option value=${i}>partition ${i}</option>`)}</select>
    </div>
    ${wanted ? "" : html`<p data-s="degraded">${to === "time" ? TIME_FORMS : "An offset is a number."}</p>`}
    ${described.error && html`<p data-s="broken">${described.error.message}</p>`}
    <${Unavailable} failures=${offsets.failures} effect="left out"/>
    ${
      rows
        ? html`<${Scroller} label="Offsets after the reset"><table><thead><tr><th class="n">Partition</th><th class="n opt">Now</th><th class="n">After</th><th class="n">Read again</th></tr></thead><tbody>${rows.map(row => html`<tr key=${row.partition}><td class="n">${row.partition}</td><td class="n opt">${from(row) === undefined ? "no commit" : String(from(row))}</td><td class="n">${String(row.after)}</td><td class="n">${moved(row) < 0n ? `${count(String(-moved(row)))} left out` : count(String(moved(row)))}</td></tr>`)}</tbody></table></>
      <p>${name} reads <b>${count(String(again))} records</b> again, and leaves ${left ? html`<b>${count(String(left))} out</b>` : "none out"}.</p>`
        : ""
    }
    ${owners ? html`<p data-s="degraded">${several(owners, "member")} still ${owners === 1 ? "reads. Stop it" : "read. Stop them"} first: a group is moved only while it is empty.</p>` : ""}
  </>`;
}
