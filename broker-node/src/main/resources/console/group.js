// One group: how bad it is, why, and which member.
import { html, useRef, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { Bar, Dialog, Findings, link, State, Trouble, Waiting } from "./parts.js";
import { Chart } from "./charts.js";
import { Reset } from "./reset.js";
import { ago, count, duration, several, shell } from "./words.js";

// The total lag of some partitions; undefined if none of them has a known lag.
const totalLag = partitions =>
  partitions.length && partitions.every(each => each.lag === undefined)
    ? undefined
    : partitions.reduce((n, each) => n + Number(each.lag || 0), 0);
const lagText = lag => (lag === undefined ? "unknown" : count(lag));

const RECENT_SAMPLES = 10;

// Limits the pace chart to three times the recent maximum, so that an old burst does not flatten the current rates.
export function paceCeiling(series) {
  const recent = Math.max(0, ...series.flatMap(values => values.slice(-RECENT_SAMPLES)));
  return recent ? 3 * recent : Infinity;
}

function Curves({ samples, unread, isLate }) {
  const [at, setAt] = useState(),
    times = samples.map(each => Number(each.atMs) / 1000),
    of = field => samples.map(each => Number(each[field] || 0)),
    now = samples[at ?? samples.length - 1] || {},
    shown = at === undefined ? unread : now.lag,
    pace = n => (samples.length > 1 ? `${count(n)}/s` : "–");
  const rates = [of("producedPerSecond").slice(1), of("consumedPerSecond").slice(1)];
  const ceiling = paceCeiling(rates);
  const peak = Math.max(0, ...rates.flat());
  return html`<div class="cols half">
    <section class="panel"><header><h2>Unread</h2> <span>${at === undefined && unread === undefined ? "unknown" : html`<b>${count(shown)}</b> records`}</span></header>
      <${Chart} times=${times} onPoint=${setAt} label="Unread records: ${count(shown)}" series=${[{ label: "Unread", colour: isLate ? "degraded" : "accent", values: of("lag") }]}/></section>
    <section class="panel"><header><h2>Pace</h2> <span><i class="key"></i>Arrive <b>${pace(now.producedPerSecond)}</b> <i class="key a"></i>Handled <b>${pace(now.consumedPerSecond)}</b></span></header>
      <${Chart} times=${times.slice(1)} onPoint=${i => setAt(i === undefined ? i : i + 1)} label="${count(now.producedPerSecond)} records arrive each second, ${count(now.consumedPerSecond)} are handled"
        ceiling=${ceiling} series=${[
          { label: "Arrive", colour: "edge", values: rates[0] },
          { label: "Handled", colour: "accent", values: rates[1] },
        ]}/>
      ${peak > ceiling && html`<p class="pad soft">An earlier peak of ${count(peak)}/s is above the scale.</p>`}
    </section>
  </div>`;
}

// What the page shows anyway.
const QUIET = new Set(["FINDING_CODE_GROUP_HEALTHY", "FINDING_CODE_GROUP_EMPTY"]),
  LATE_MS = 60000;
const sentence = text => (text ? text[0].toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".") : "");
const ranges = numbers =>
  numbers.length > 6 ? `${numbers.slice(0, 5).join(", ")} and ${numbers.length - 5} more` : numbers.join(", ");

const PACE_MS = 20000;
// How many records each partition's reader handles a second, by what is committed now and was a while ago.
function usePace(partitions, atMs) {
  const looks = useRef([]);
  if (atMs && looks.current.at(-1)?.atMs !== atMs) {
    looks.current.push({
      atMs,
      at: new Map(partitions.map(each => [`${each.topic}-${each.partition || 0}`, Number(each.committedOffset || 0)])),
    });
    while (looks.current.length > 2 && atMs - looks.current[1].atMs > PACE_MS) looks.current.shift();
  }
  const [first] = looks.current,
    last = looks.current.at(-1),
    seconds = first && (last.atMs - first.atMs) / 1000;
  return mine =>
    seconds > 3
      ? mine.reduce((n, each) => {
          const id = `${each.topic}-${each.partition || 0}`;
          return n + Math.max(0, last.at.get(id) - (first.at.get(id) ?? last.at.get(id)));
        }, 0) / seconds
      : undefined;
}

function Members({ described, partitions, atMs, lastCommitMs }) {
  const pace = usePace(partitions, atMs),
    owned = id => partitions.filter(each => each.owner === id),
    isOne = new Set(partitions.map(each => each.topic)).size < 2;
  return html`<section class="panel members" tabindex="0" aria-label="Members"><header><h2>Members</h2></header>
    <table><thead><tr><th>Member</th><th class="opt">Host</th><th class="reads">Reads</th><th class="n">Handles</th><th class="n opt">Unread</th><th class="n">Behind</th></tr></thead>
    <tbody>${(described.members || []).map(each => {
      const mine = owned(each.memberId),
        behind = Math.max(0, ...mine.map(p => Number(p.lagMs || 0)));
      const name = each.instanceId || each.clientId || "member";
      const reads = mine.map(p => (isOne ? p.partition || 0 : `${p.topic}-${p.partition || 0}`));
      // Member ids often begin with the client id, so their ends tell them apart.
      return html`<tr key=${each.memberId}>
        <th scope="row" title=${`${name}, id ${each.memberId}`}><span class="member">
          <${State} is=${each.connected ? (behind > LATE_MS ? "degraded" : "well") : "unknown"}>${name}</>
          <small>…${each.memberId.slice(-6)}</small></span></th>
        <td class="opt" title=${each.host}><span class="clip">${each.host || "–"}</span></td>
        <td class="reads">${reads.length ? ranges(reads) : each.standby ? "stands by" : "nothing"}</td>
        <td class="n">${pace(mine) === undefined ? "…" : `${count(Math.round(pace(mine)))}/s`}</td><td class="n opt">${lagText(totalLag(mine))}</td><td class="n">${totalLag(mine) === undefined ? "unknown" : duration(behind)}</td></tr>`;
    })}</tbody></table>
    ${(described.members || []).length ? "" : html`<p class="pad soft">Nobody is in the group now. Its places are kept.</p>`}
    <dl class="edge"><dt>Coordinator</dt><dd>node ${described.coordinator}</dd><dt>Shared out by</dt><dd>${described.kind === "GROUP_KIND_CLASSIC" ? `its members, ${described.protocol || "in no way yet"}` : "the cluster"}</dd><dt>Last commit</dt><dd>${ago(lastCommitMs)}</dd></dl>
  </section>`;
}

function Places({ topic, partitions }) {
  const most = Math.max(1, ...partitions.map(each => Number(each.lag || 0))),
    isSilent = partitions.some(each => each.highWatermark === undefined),
    hasNoCommit = partitions.some(each => each.committedOffset === undefined);
  return html`<section class="panel"><header><h2><a href=${link("topic", { name: topic })}>${topic}</a></h2> <small>${totalLag(partitions) === undefined ? "lag unknown" : `${count(totalLag(partitions))} unread`}</small></header>
    <table><thead><tr><th class="n">Partition</th><th class="n">Committed</th><th class="fill">Unread</th><td></td></tr></thead>
    <tbody>${partitions.map(
      each => html`<tr key=${each.partition || 0}><th scope="row" class="n">${each.partition || 0}</th><td class="n">${each.committedOffset === undefined ? html`<span class="soft">no commit</span>` : each.committedOffset}</td>
      <td class="fill"><${Bar} share=${Number(each.lag || 0) / most}/></td><td class="n">${each.lag === undefined ? html`<span data-s="unknown">not known</span>` : count(each.lag)}</td></tr>`,
    )}</tbody></table>
    ${hasNoCommit ? html`<p class="edge">The lag of a partition is unknown until the group commits an offset for it.</p>` : ""}
    ${isSilent ? html`<p class="edge">Of some partitions nobody says how much there is.</p>` : ""}
  </section>`;
}

function Delete({ name, onClose }) {
  const run = async () => {
    await call("GroupService/DeleteGroup", { group: name });
    location.hash = link("groups");
  };
  return html`<${Dialog} title=${`Forget ${name}?`} action=${`Forget ${name}`} isHarm close="Keep it" command=${`weir group delete ${shell(name)}`} run=${run} onClose=${onClose}>
    <p>How far it has read is forgotten. If it comes back, it begins where a new group does.</p></>`;
}

export function Group({ values, health }) {
  const { name } = values,
    [dialog, open] = useState(),
    { data, error } = useCall("ClusterStatusService/DescribeGroupProgress", { group: name });
  // The coordinator's own word is the newest; how old a record is, the look at the whole cluster says.
  const { data: described, atMs, again } = useCall("GroupService/DescribeGroup", { group: name }),
    late = new Map((data?.partitions || []).map(each => [`${each.topic}-${each.partition || 0}`, each.lagMs])),
    explained = useCall("ExplainService/ExplainGroup", { group: name }, 15000).data;
  const partitions = (described?.partitions || []).map(each => ({
      ...each,
      lagMs: late.get(`${each.topic}-${each.partition || 0}`),
    })),
    members = described?.members?.length || 0,
    topics = [...new Set(partitions.map(each => each.topic))],
    close = () => {
      open();
      again();
    };
  const found = (health.data?.findings || []).filter(each => each.group === name),
    why = (explained?.findings || []).filter(
      each =>
        !QUIET.has(each.code) && (each.code !== "FINDING_CODE_GROUP_LAG" || Number(data?.group?.lagMs || 0) > LATE_MS),
    );
  const isGone = error?.reason === "UNKNOWN_GROUP";
  return html`
    <div class="head"><div><h1>${name}</h1><p>${described ? `${several(members, "member")} ${members === 1 ? "reads" : "read"} ${topics.slice(0, 4).join(", ") || "nothing"}${topics.length > 4 ? ` and ${topics.length - 4} more` : ""}, ${several(partitions.length, "partition")}` : " "}</p></div>
      <span class="row"><button onClick=${() => open("reset")}>Reset offsets…</button>${described && !members ? html`<button onClick=${() => open("delete")}>Forget…</button>` : ""}</span></div>
    ${isGone ? html`<section class="panel"><p class="empty">Nothing is known of a group <b>${name}</b>. It begins when its first member reads, or when its offsets are set.</p></section>` : html`<${Trouble} of=${error} atMs=${atMs}/>`}
    <${Findings} all=${found}/>
    ${!found.length && why.length ? html`<section class="panel" aria-label="Why"><ol class="find">${why.map(each => html`<li key=${each.cause} data-s="idle"><div><h2>${sentence(each.cause)}</h2><p>${sentence(each.advice)}</p></div></li>`)}</ol></section>` : ""}
    ${
      isGone
        ? ""
        : html`<${Curves} samples=${data?.samples || []} unread=${totalLag(partitions)} isLate=${data?.group?.fallingBehind || found.length > 0}/>
    <div class="cols">${described ? html`<${Members} described=${described} partitions=${partitions} atMs=${atMs} lastCommitMs=${data?.group?.lastCommitMs}/>` : html`<section class="panel"><table><tbody><${Waiting} columns="5"/></tbody></table></section>`}
      <div class="stack">${topics.map(topic => html`<${Places} key=${topic} topic=${topic} partitions=${partitions.filter(each => each.topic === topic)}/>`)}</div></div>`
    }
    ${dialog === "reset" && html`<${Reset} name=${name} topics=${topics} partitions=${partitions} onClose=${close}/>`}
    ${dialog === "delete" && html`<${Delete} name=${name} onClose=${close}/>`}`;
}
