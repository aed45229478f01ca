// The page of one consumer group: its lag, findings, members and committed offsets.
import { html, useRef, useState } from "./preact.js";
import { call, isDenied, useCall } from "./api.js";
import { Bar, DeniedPage, Dialog, Findings, link, Status, ErrorBanner, SkeletonRows } from "./components.js";
import { Chart } from "./charts.js";
import { Reset } from "./reset.js";
import { OpenTransactions } from "./transactions.js";
import { ago, count, duration, plural, shellQuote } from "./format.js";

// The total lag of some partitions; undefined if none of them has a known lag.
const totalLag = partitions =>
  partitions.length && partitions.every(each => each.lag === undefined)
    ? undefined
    : partitions.reduce((n, each) => n + Number(each.lag || 0), 0);
const lagText = lag => (lag === undefined ? "unknown" : count(lag));

// Whether the group has no lag in a partition only because an open transaction holds back further records.
const isBlocked = each => each.lag === "0" && BigInt(each.committedOffset ?? 0) < (each.highWatermark ?? 0);

const RECENT_SAMPLES = 10;

// Limits the rate chart to three times the recent maximum, so that an old burst does not flatten the current rates.
export function rateCeiling(series) {
  const recent = Math.max(0, ...series.flatMap(values => values.slice(-RECENT_SAMPLES)));
  return recent ? 3 * recent : Infinity;
}

function GroupCharts({ samples, lag, isLagging }) {
  const [hovered, setHovered] = useState(),
    times = samples.map(each => Number(each.atMs) / 1000),
    valuesOf = field => samples.map(each => Number(each[field] || 0)),
    sample = samples[hovered ?? samples.length - 1] || {},
    shown = hovered === undefined ? lag : sample.lag,
    formatRate = n => (samples.length > 1 ? `${count(n)}/s` : "–");
  const rates = [valuesOf("producedPerSecond").slice(1), valuesOf("consumedPerSecond").slice(1)];
  const ceiling = rateCeiling(rates);
  const peak = Math.max(0, ...rates.flat());
  return html`<div class="cols half">
    <section class="panel"><header><h2>Lag</h2> <span>${hovered === undefined && lag === undefined ? "unknown" : html`<b>${count(shown)}</b> records`}</span></header>
      <${Chart} times=${times} onPoint=${setHovered} label="Lag: ${count(shown)} records" series=${[{ label: "Lag", color: isLagging ? "degraded" : "accent", values: valuesOf("lag") }]}/></section>
    <section class="panel"><header><h2>Throughput</h2> <span><i class="legend"></i>Produced <b>${formatRate(sample.producedPerSecond)}</b> <i class="legend a"></i>Consumed <b>${formatRate(sample.consumedPerSecond)}</b></span></header>
      <${Chart} times=${times.slice(1)} onPoint=${i => setHovered(i === undefined ? i : i + 1)} label="${count(sample.producedPerSecond)} records produced and ${count(sample.consumedPerSecond)} consumed per second"
        ceiling=${ceiling} series=${[
          { label: "Produced", color: "border", values: rates[0] },
          { label: "Consumed", color: "accent", values: rates[1] },
        ]}/>
      ${peak > ceiling && html`<p class="pad muted">An earlier peak of ${count(peak)}/s is above the scale.</p>`}
    </section>
  </div>`;
}

// The findings that are omitted because the page already shows the same information.
const OMITTED_FINDINGS = new Set([
    "FINDING_CODE_GROUP_HEALTHY",
    "FINDING_CODE_GROUP_EMPTY",
    "FINDING_CODE_GROUP_WAITS_FOR_TRANSACTION",
  ]),
  LAG_THRESHOLD_MS = 60000;
const sentence = text => (text ? text[0].toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".") : "");
const abbreviateList = numbers =>
  numbers.length > 6 ? `${numbers.slice(0, 5).join(", ")} and ${numbers.length - 5} more` : numbers.join(", ");

const RATE_WINDOW_MS = 20000;
// Returns a function that computes the consumption rate of some partitions, in records per second, from their recent
// committed offsets.
function useConsumeRate(partitions, atMs) {
  const snapshots = useRef([]);
  if (atMs && snapshots.current.at(-1)?.atMs !== atMs) {
    snapshots.current.push({
      atMs,
      offsets: new Map(
        partitions.map(each => [`${each.topic}-${each.partition || 0}`, Number(each.committedOffset || 0)]),
      ),
    });
    while (snapshots.current.length > 2 && atMs - snapshots.current[1].atMs > RATE_WINDOW_MS) snapshots.current.shift();
  }
  const [first] = snapshots.current,
    last = snapshots.current.at(-1),
    seconds = first && (last.atMs - first.atMs) / 1000;
  return assigned =>
    seconds > 3
      ? assigned.reduce((n, each) => {
          const id = `${each.topic}-${each.partition || 0}`;
          return n + Math.max(0, last.offsets.get(id) - (first.offsets.get(id) ?? last.offsets.get(id)));
        }, 0) / seconds
      : undefined;
}

function Members({ described, partitions, atMs, lastCommitMs }) {
  const consumeRate = useConsumeRate(partitions, atMs),
    owned = id => partitions.filter(each => each.owner === id),
    isSingleTopic = new Set(partitions.map(each => each.topic)).size < 2;
  return html`<section class="panel members" tabindex="0" aria-label="Members"><header><h2>Members</h2></header>
    <table><thead><tr><th>Member</th><th class="wide-only">Host</th><th class="assignment">Partitions</th><th class="n">Rate</th><th class="n wide-only">Lag</th><th class="n">Time lag</th></tr></thead>
    <tbody>${(described.members || []).map(each => {
      const assigned = owned(each.memberId),
        lagMs = Math.max(0, ...assigned.map(p => Number(p.lagMs || 0)));
      const name = each.instanceId || each.clientId || "member";
      const labels = assigned.map(p => (isSingleTopic ? p.partition || 0 : `${p.topic}-${p.partition || 0}`));
      // Member ids often begin with the client id, so the suffix is shown to distinguish them.
      return html`<tr key=${each.memberId}>
        <th scope="row" title=${`${name}, id ${each.memberId}`}><span class="member">
          <${Status} kind=${each.connected ? (lagMs > LAG_THRESHOLD_MS ? "degraded" : "healthy") : "unknown"}>${name}</>
          <small>…${each.memberId.slice(-6)}</small></span></th>
        <td class="wide-only" title=${each.host}><span class="clip">${each.host || "–"}</span></td>
        <td class="assignment">${labels.length ? abbreviateList(labels) : each.standby ? "standby" : "none"}</td>
        <td class="n">${consumeRate(assigned) === undefined ? "…" : `${count(Math.round(consumeRate(assigned)))}/s`}</td><td class="n wide-only">${lagText(totalLag(assigned))}</td><td class="n">${totalLag(assigned) === undefined ? "unknown" : duration(lagMs)}</td></tr>`;
    })}</tbody></table>
    ${(described.members || []).length ? "" : html`<p class="pad muted">The group has no members. Its committed offsets are retained.</p>`}
    <dl class="note"><dt>Coordinator</dt><dd>node ${described.coordinator}</dd><dt>Assigned by</dt><dd>${described.kind === "GROUP_KIND_CLASSIC" ? `the members (${described.protocol || "no protocol yet"})` : "the coordinator"}</dd><dt>Last commit</dt><dd>${ago(lastCommitMs)}</dd></dl>
  </section>`;
}

function TopicOffsets({ topic, partitions }) {
  const maxLag = Math.max(1, ...partitions.map(each => Number(each.lag || 0))),
    lacksHighWatermark = partitions.some(each => each.highWatermark === undefined),
    hasNoCommit = partitions.some(each => each.committedOffset === undefined);
  return html`<section class="panel"><header><h2><a href=${link("topic", { name: topic })}>${topic}</a></h2> <small>${totalLag(partitions) === undefined ? "lag unknown" : `lag ${count(totalLag(partitions))}`}</small></header>
    <table><thead><tr><th class="n">Partition</th><th class="n">Committed</th><th class="fill">Lag</th><td></td></tr></thead>
    <tbody>${partitions.map(
      each => html`<tr key=${each.partition || 0}><th scope="row" class="n">${each.partition || 0}</th><td class="n">${each.committedOffset === undefined ? html`<span class="muted">no commit</span>` : each.committedOffset}</td>
      <td class="fill"><${Bar} share=${Number(each.lag || 0) / maxLag}/></td><td class="n">${each.lag === undefined ? html`<span data-status="unknown">unknown</span>` : count(each.lag)}</td></tr>`,
    )}</tbody></table>
    ${hasNoCommit ? html`<p class="note">The lag of a partition is unknown until the group commits an offset for it.</p>` : ""}
    ${lacksHighWatermark ? html`<p class="note">The high watermark of some partitions is unavailable.</p>` : ""}
  </section>`;
}

function Delete({ name, onClose }) {
  const run = async () => {
    await call("GroupService/DeleteGroup", { group: name });
    location.hash = link("groups");
  };
  return html`<${Dialog} title=${`Delete ${name}?`} action=${`Delete ${name}`} isDestructive command=${`weir group delete ${shellQuote(name)}`} run=${run} onClose=${onClose}>
    <p>This deletes the group's committed offsets. Consumers that join later start as a new group.</p></>`;
}

export function Group({ values, health }) {
  const { name } = values,
    [dialog, open] = useState(),
    { data, error } = useCall("ClusterStatusService/DescribeGroupProgress", { group: name });
  // DescribeGroup has the most recent offsets. The time lag comes from the cached cluster status.
  const { data: described, atMs, refresh } = useCall("GroupService/DescribeGroup", { group: name }),
    timeLags = new Map((data?.partitions || []).map(each => [`${each.topic}-${each.partition || 0}`, each.lagMs])),
    explained = useCall("ExplainService/ExplainGroup", { group: name }, 15000).data;
  const partitions = (described?.partitions || []).map(each => ({
      ...each,
      lagMs: timeLags.get(`${each.topic}-${each.partition || 0}`),
    })),
    members = described?.members?.length || 0,
    topics = [...new Set(partitions.map(each => each.topic))],
    close = () => {
      open();
      refresh();
    };
  const found = (health.data?.findings || []).filter(each => each.group === name),
    diagnosis = (explained?.findings || []).filter(
      each =>
        !OMITTED_FINDINGS.has(each.code) &&
        (each.code !== "FINDING_CODE_GROUP_LAG" || Number(data?.group?.lagMs || 0) > LAG_THRESHOLD_MS),
    );
  if (isDenied(error)) return html`<${DeniedPage} title=${name} error=${error}/>`;
  const isMissing = error?.reason === "UNKNOWN_GROUP";
  return html`
    <div class="page-header"><div><h1>${name}</h1><p>${described ? `${plural(members, "member")} ${members === 1 ? "consumes" : "consume"} ${topics.slice(0, 4).join(", ") || "no topics"}${topics.length > 4 ? ` and ${topics.length - 4} more` : ""}, ${plural(partitions.length, "partition")}` : " "}</p></div>
      <span class="row"><button onClick=${() => open("reset")}>Reset offsets…</button>${described && !members ? html`<button onClick=${() => open("delete")}>Delete…</button>` : ""}</span></div>
    ${isMissing ? html`<section class="panel"><p class="empty">Group <b>${name}</b> does not exist. A group is created when its first member joins or its offsets are set.</p></section>` : html`<${ErrorBanner} error=${error} atMs=${atMs}/>`}
    <${Findings} findings=${found}/>
    <${OpenTransactions} partitions=${partitions.filter(isBlocked)}/>
    ${!found.length && diagnosis.length ? html`<section class="panel" aria-label="Diagnosis"><ol class="findings">${diagnosis.map(each => html`<li key=${each.cause} data-status="idle"><div><h2>${sentence(each.cause)}</h2><p>${sentence(each.advice)}</p></div></li>`)}</ol></section>` : ""}
    ${
      isMissing
        ? ""
        : html`<${GroupCharts} samples=${data?.samples || []} lag=${totalLag(partitions)} isLagging=${data?.group?.fallingBehind || found.length > 0}/>
    <div class="cols">${described ? html`<${Members} described=${described} partitions=${partitions} atMs=${atMs} lastCommitMs=${data?.group?.lastCommitMs}/>` : html`<section class="panel"><table><tbody><${SkeletonRows} columns="5"/></tbody></table></section>`}
      <div class="stack">${topics.map(topic => html`<${TopicOffsets} key=${topic} topic=${topic} partitions=${partitions.filter(each => each.topic === topic)}/>`)}</div></div>`
    }
    ${dialog === "reset" && html`<${Reset} name=${name} topics=${topics} partitions=${partitions} onClose=${close}/>`}
    ${dialog === "delete" && html`<${Delete} name=${name} onClose=${close}/>`}`;
}
