// The page of one consumer group: its lag, findings, members and committed offsets.
import { html, useEffect, useRef, useState } from "./preact.js";
import { call, isDenied, useCall } from "./api.js";
import { Bar, DeniedPage, Findings, link, Status, ErrorBanner, SkeletonRows } from "./components.js";
import { Chart } from "./charts.js";
import { DeliveryFindings } from "./delivery.js";
import { Dialog } from "./dialog.js";
import { Reset } from "./reset.js";
import { OpenTransactions } from "./transactions.js";
import { ago, commandLine, count, duration, plural } from "./format.js";
import { isExact, lowerBound, maxOf, measured, measurementText, sumOf } from "./measurement.js";
import { ActionButton } from "./permissions.js";

const totalLag = partitions => sumOf(partitions.map(each => measured(each.lag)));

// Whether the group has no lag in a partition only because an open transaction holds back further records.
const isBlocked = each => each.lag === "0" && BigInt(each.committedOffset ?? 0) < (each.highWatermark ?? 0);

const RECENT_SAMPLES = 10;

// Limits the rate chart to three times the recent maximum, so that an old burst does not flatten the current rates.
export function rateCeiling(series) {
  const recent = Math.max(0, ...series.flatMap(values => values.slice(-RECENT_SAMPLES)));
  return recent ? 3 * recent : Infinity;
}

export function GroupCharts({ samples, lag, isLagging }) {
  const [hovered, setHovered] = useState(),
    times = samples.map(each => Number(each.atMs) / 1000),
    valuesOf = field => samples.map(each => each[field]),
    sample = samples[hovered ?? samples.length - 1] || {},
    shown = hovered === undefined ? lag : sample.measuredLag,
    formatRate = rate => measurementText(rate, n => `${count(n)}/s`);
  const rates = [valuesOf("measuredProducedPerSecond").slice(1), valuesOf("measuredConsumedPerSecond").slice(1)];
  const produced = formatRate(sample.measuredProducedPerSecond);
  const consumed = formatRate(sample.measuredConsumedPerSecond);
  const lagText = measurementText(shown, n => plural(n, "record"));
  const ceiling = rateCeiling(rates.map(values => values.map(lowerBound)));
  const peak = Math.max(0, ...rates.flat().map(lowerBound));
  return html`<div class="cols half">
    <section class="panel"><header><h2>Lag</h2> <b>${lagText}</b></header>
      <${Chart} times=${times} onPoint=${setHovered} label="Lag: ${lagText}"
        series=${[{ label: "Lag", color: isLagging ? "degraded" : "accent", values: valuesOf("measuredLag") }]}/>
        </section>
    <section class="panel">
      <header><h2>Throughput</h2> <span>
      <i class="legend"></i>Produced <b>${produced}</b> <i class="legend a"></i>
      Consumed <b>${consumed}</b></span></header>
      <${Chart} times=${times.slice(1)} onPoint=${i => setHovered(i === undefined ? i : i + 1)}
        label="Records produced: ${produced}, consumed: ${consumed}"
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
// Whether a finding of the cluster's health says the same as `finding`, which is from ExplainGroup.
const isRepeatedBy = finding => health =>
  finding.code === `FINDING_CODE_${health.code}` ||
  (finding.code.startsWith("FINDING_CODE_GROUP_LAG") &&
    ["GROUP_LAGGING", "GROUP_WITHOUT_MEMBERS"].includes(health.code));

const abbreviateList = numbers =>
  numbers.length > 6 ? `${numbers.slice(0, 5).join(", ")} and ${numbers.length - 5} more` : numbers.join(", ");

const RATE_WINDOW_MS = 20000;
// Returns a function that formats the consumption rate of some partitions, in records per second, from their recent
// committed offsets.
function useConsumeRate(partitions, atMs) {
  const snapshots = useRef([]);
  if (atMs && snapshots.current.at(-1)?.atMs !== atMs) {
    snapshots.current.push({
      atMs,
      offsets: new Map(partitions.map(each => [`${each.topic}-${each.partition || 0}`, each.committedOffset])),
    });
    while (snapshots.current.length > 2 && atMs - snapshots.current[1].atMs > RATE_WINDOW_MS) snapshots.current.shift();
  }
  const [first] = snapshots.current,
    last = snapshots.current.at(-1),
    seconds = first && (last.atMs - first.atMs) / 1000;
  const rateOf = ({ topic, partition = 0 }) => {
    // The difference is NaN if either snapshot has no committed offset.
    const consumed = last.offsets.get(`${topic}-${partition}`) - first.offsets.get(`${topic}-${partition}`);
    return measured(consumed >= 0 ? consumed / seconds : undefined);
  };
  return assigned =>
    seconds > 3 ? measurementText(sumOf(assigned.map(rateOf)), n => `${count(Math.round(n))}/s`) : "…";
}

function memberStatus(member, lagMs) {
  if (!member.connected) return "unknown";
  if (lowerBound(lagMs) > LAG_THRESHOLD_MS) return "degraded";
  return isExact(lagMs) ? "healthy" : "unknown";
}

function Members({ described, partitions, atMs, summary }) {
  const consumeRate = useConsumeRate(partitions, atMs),
    owned = id => partitions.filter(each => each.owner === id),
    isSingleTopic = new Set(partitions.map(each => each.topic)).size < 2;
  return html`<section class="panel members" tabindex="0" aria-label="Members"><header><h2>Members</h2></header>
    <table><thead><tr><th>Member</th><th class="wide-only">Host</th><th class="assignment">Partitions</th>
      <th class="n">Rate</th><th class="n wide-only">Lag</th><th class="n">Time lag</th></tr></thead>
    <tbody>${(described.members || []).map(each => {
      const assigned = owned(each.memberId),
        lagMs = maxOf(assigned.map(p => p.lagMs));
      const name = each.instanceId || each.clientId || "member";
      const labels = assigned.map(p => (isSingleTopic ? p.partition || 0 : `${p.topic}-${p.partition || 0}`));
      // Member ids often begin with the client id, so the suffix is shown to distinguish them.
      return html`<tr key=${each.memberId}>
        <th scope="row" title=${`${name}, id ${each.memberId}`}><span class="member">
          <${Status} kind=${memberStatus(each, lagMs)}>${name}</>
          <small>…${each.memberId.slice(-6)}</small></span></th>
        <td class="wide-only" title=${each.host}><span class="clip">${each.host || "–"}</span></td>
        <td class="assignment">${labels.length ? abbreviateList(labels) : each.standby ? "standby" : "none"}</td>
        <td class="n">${consumeRate(assigned)}</td><td class="n wide-only">${measurementText(totalLag(assigned))}</td>
        <td class="n">${measurementText(lagMs, duration)}</td></tr>`;
    })}</tbody></table>
    ${
      (described.members || []).length
        ? ""
        : html`<p class="pad muted">The group has no members. Its committed offsets are retained.</p>`
    }
    <dl class="note"><dt>Coordinator</dt><dd>node ${described.coordinator}</dd><dt>Assigned by</dt><dd>${
      described.kind === "GROUP_KIND_CLASSIC"
        ? `the members (${described.protocol || "no protocol yet"})`
        : "the coordinator"
    }</dd><dt>Last commit</dt><dd>${summary ? ago(summary.lastCommitMs) : "unknown"}</dd></dl>
  </section>`;
}

// A committed offset, as a link to the records that the group reads next.
export function CommittedOffset({ topic, partition = 0, committedOffset: at }) {
  const view = { tab: "records", partition, order: "oldest", from: "offset", at, open: `${partition}:${at}` };
  return html`<a class="inline" href=${link("topic", { name: topic, ...view })}>${at}</a>`;
}

// The group's filter. `expression` is empty if the user may not read it.
function GroupFilter({ expression }) {
  const shown = expression ? html`<code>${expression}</code>` : "Reading it requires DESCRIBE_CONFIGS on the group.";
  return html`<section class="panel" aria-label="Filter"><header><h2>Filter</h2></header>
    <p class="note">${shown}</p>
    <p class="note">The group skips records that do not match. Lag and throughput include them.</p>
  </section>`;
}

function TopicOffsets({ topic, partitions }) {
  const maxLag = Math.max(1, ...partitions.map(each => Number(each.lag || 0))),
    lacksHighWatermark = partitions.some(each => each.highWatermark === undefined),
    hasNoCommit = partitions.some(each => each.committedOffset === undefined);
  return html`<section class="panel"><header><h2><a href=${link("topic", { name: topic })}>${topic}</a></h2>${" "}
    <small>lag ${measurementText(totalLag(partitions))}</small></header>
    <table><thead><tr><th class="n">Partition</th><th class="n">Committed</th><th class="fill">Lag</th>
      <td></td></tr></thead>
    <tbody>${partitions.map(
      each => html`<tr key=${each.partition || 0}><th scope="row" class="n">${each.partition || 0}</th><td class="n">${
        each.committedOffset === undefined
          ? html`<span class="muted">no commit</span>`
          : html`<${CommittedOffset} ...${each}/>`
      }</td>
      <td class="fill"><${Bar} share=${Number(each.lag || 0) / maxLag}/></td>
        <td class="n">
        ${each.lag === undefined ? html`<span data-status="unknown">unknown</span>` : count(each.lag)}</td></tr>`,
    )}</tbody></table>
    ${
      hasNoCommit
        ? html`<p class="note">The lag of a partition is unknown until the group commits an offset for it.</p>`
        : ""
    }
    ${lacksHighWatermark ? html`<p class="note">The high watermark of some partitions is unavailable.</p>` : ""}
  </section>`;
}

export function DeleteGroup({ name, isShare, onClose }) {
  const run = async () => {
    await call("GroupService/DeleteGroup", { group: name });
    return { notice: `Deleted the group ${name}.`, url: link("groups") };
  };
  const effect = isShare
    ? "This deletes the group's progress, but no records or settings. Workers that join later start as a new group."
    : "This deletes the group's committed offsets. Consumers that join later start as a new group.";
  return html`<${Dialog} title=${`Delete ${name}?`} action=${`Delete ${name}`} isDestructive
    command=${commandLine(isShare ? "weir queue delete" : "weir group delete", name)} run=${run} onClose=${onClose}>
    <p>${effect}</p></>`;
}

function summaryText(members, topics, partitions) {
  const names = topics.slice(0, 4).join(", ") || "no topics";
  const more = topics.length > 4 ? ` and ${topics.length - 4} more` : "";
  const subject = plural(members, "member consumes", "members consume");
  return `${subject} ${names}${more}, ${plural(partitions.length, "partition")}`;
}

export function Group({ values, health }) {
  const { name } = values,
    [dialog, open] = useState(),
    { data, current: progress, error } = useCall("ClusterStatusService/DescribeGroupProgress", { group: name });
  // DescribeGroup has the most recent offsets. The time lag comes from the cached cluster status.
  const {
      data: described,
      error: describeError,
      atMs,
      refresh,
    } = useCall("GroupService/DescribeGroup", { group: name }),
    timeLags = new Map(
      (progress?.partitions || []).map(each => [`${each.topic}-${each.partition || 0}`, each.measuredLagMs]),
    ),
    explained = useCall("ExplainService/ExplainGroup", { group: name }, 15000).current;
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
        !found.some(isRepeatedBy(each)) &&
        (each.code !== "FINDING_CODE_GROUP_LAG" || lowerBound(progress?.group?.measuredLagMs) > LAG_THRESHOLD_MS),
    );
  const isShare = progress?.group?.share;
  useEffect(() => {
    if (isShare) location.replace(link("share-group", { name }));
  }, [isShare]);
  if (isDenied(error)) return html`<${DeniedPage} title=${name} error=${error}/>`;
  const isMissing = error?.reason === "UNKNOWN_GROUP";
  return html`
    <div class="page-header">
      <div><h1>${name}</h1><p>${described ? summaryText(members, topics, partitions) : " "}</p></div>
      <span class="row"><${ActionButton} action="RESET_OFFSETS" onClick=${() => open("reset")}>Reset offsets…</>${
        described && !members
          ? html`<${ActionButton} action="DELETE_GROUP" onClick=${() => open("delete")}>Delete…</>`
          : ""
      }</span></div>
    ${
      isMissing
        ? html`<section class="panel">
          <p class="empty">
          Group <b>${name}</b> does not exist. A group is created when its first member joins or its offsets are set.
          </p></section>`
        : html`<${ErrorBanner} error=${error ?? describeError} atMs=${atMs}/>`
    }
    <${Findings} findings=${found}/>
    ${described?.filter !== undefined && html`<${GroupFilter} expression=${described.filter}/>`}
    <${OpenTransactions} partitions=${partitions.filter(isBlocked)}/>
    ${
      diagnosis.length > 0 &&
      html`<section class="panel" aria-label="Diagnosis"><${DeliveryFindings} findings=${diagnosis}/></section>`
    }
    ${
      isMissing
        ? ""
        : html`
          <${GroupCharts} samples=${data?.samples || []}
          lag=${described && !describeError ? totalLag(partitions) : undefined}
          isLagging=${data?.group?.fallingBehind || data?.group?.lagging || found.length > 0}/>
    <div class="cols">${
      described
        ? html`<${Members} described=${described} partitions=${partitions} atMs=${atMs} summary=${progress?.group}/>`
        : html`<section class="panel"><table><tbody><${SkeletonRows} columns="5"/></tbody></table></section>`
    }
      <div class="stack">${topics.map(
        topic =>
          html`<${TopicOffsets} key=${topic} topic=${topic}
            partitions=${partitions.filter(each => each.topic === topic)}/>`,
      )}</div></div>`
    }
    ${
      dialog === "reset" &&
      html`<${Reset} name=${name} topics=${topics} partitions=${partitions}
        areCommitsKnown=${isMissing || (!!described && !describeError)} onOutdated=${refresh} onClose=${close}/>`
    }
    ${dialog === "delete" && html`<${DeleteGroup} name=${name} onClose=${close}/>`}`;
}
