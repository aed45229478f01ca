// The page of one share group: its unfinished records, diagnosis, members, dead letters and settings.
import { html, useState } from "./preact.js";
import { isDenied, useCall } from "./api.js";
import {
  DeniedNote,
  DeniedPage,
  ErrorBanner,
  FailureNote,
  link,
  Pagination,
  setParams,
  SkeletonRows,
} from "./components.js";
import { DeadLetters } from "./deadletters.js";
import { DeliveryFindings, ExplainRecord } from "./delivery.js";
import { count, duration, plural } from "./format.js";
import { CommittedOffset, DeleteGroup, GroupCharts } from "./group.js";
import { ShareProblems } from "./groups.js";
import { bounded, lowerBound, maxOf, measured, measurementText, sumOf } from "./measurement.js";
import { formatList } from "./offsets.js";
import { ActionButton } from "./permissions.js";
import { Reset } from "./reset.js";
import { configText } from "./settings.js";

const PAGE_SIZE = 100;
const SLOW_POLL_INTERVAL_MS = 15000;

// The counts of records. `field` names a measurement in the result of toProgress.
const COUNTS = [
  { field: "waiting", label: "Waiting", hint: "For a worker, or for an earlier record with the same key" },
  { field: "acquired", label: "Acquired", hint: "Locked by a worker", isWideOnly: true },
  { field: "delayed", label: "Delayed", hint: "Waiting for a retry", isWideOnly: true },
  { field: "archiving", label: "Archiving", hint: "Waiting to be copied to the dead-letter topic", isWideOnly: true },
  { field: "dead", label: "Dead", hint: "Given up since the last reset" },
];

const MAX_CLOCK_SKEW_MS = 5000;

// The age of the oldest unfinished record, by the node's clock. It is exactly 0 only if there is none, and unknown
// if the record's timestamp is in the future.
function oldestAgeMs(backlog, nowMs) {
  if (backlog?.oldestTimestampMs === undefined) return bounded(0, !!backlog && !backlog.lag);
  const ageMs = nowMs - backlog.oldestTimestampMs;
  return ageMs < -MAX_CLOCK_SKEW_MS ? bounded(0, false) : measured(Math.max(1, ageMs));
}
const ageText = ageMs => measurementText(ageMs, ms => (ms ? duration(ms) : "–"));

// Converts a ShareGroupPartition of the API. The coordinator counts only the records that it has examined, so without
// the leader's `backlog`, the number of waiting records is a lower bound.
function toProgress(state, nowMs) {
  const { topic, partition = 0, startOffset, nextOffset, backlog } = state;
  const { available = 0, blocked = 0, acquired = 0, delayed = 0, archiving = 0 } = state;
  const inProgress = acquired + delayed + archiving;
  const unfinished = available + blocked + inProgress;
  const lag = backlog ? Number(backlog.lag ?? 0) : unfinished;
  const dead = Number(state.totalDeadLettered ?? 0) + Number(state.totalDiscarded ?? 0);
  return {
    topic,
    partition,
    committedOffset: startOffset,
    totalFinished: dead + Number(state.totalAccepted ?? 0),
    hasFinishedAboveStart: nextOffset - startOffset > unfinished,
    lag: bounded(lag, !!backlog),
    waiting: bounded(lag - inProgress, !!backlog),
    acquired: measured(acquired),
    delayed: measured(delayed),
    archiving: measured(archiving),
    dead: measured(dead),
    ageMs: oldestAgeMs(backlog, nowMs),
  };
}

// `partsOf(field)` returns the measurements that make up a total.
function Totals({ partsOf, hasHiddenTopics }) {
  const toFigure = ({ field, label, hint }) =>
    html`<div title=${hint}><dt>${label}</dt><dd>${measurementText(sumOf(partsOf(field)))}</dd></div>`;
  return html`<section class="panel" aria-label="Records">
    <dl class="figures">${COUNTS.map(toFigure)}
      <div title="The age of the oldest unfinished record">
        <dt>Oldest</dt><dd>${ageText(maxOf(partsOf("ageMs")))}</dd></div></dl>
    ${
      hasHiddenTopics &&
      html`<p class="note" data-status="unknown">The group has further topics, which you may not describe.</p>`
    }
  </section>`;
}

// Returns the rows of the page that a URL parameter selects, and the controls to change it.
function paginate(rows, values, parameter) {
  const skip = values[parameter] > 0 && values[parameter] < rows.length ? Math.floor(values[parameter]) : 0;
  const shown = rows.slice(skip, skip + PAGE_SIZE);
  const controls = html`<${Pagination} skip=${skip} max=${PAGE_SIZE} shown=${shown.length} matches=${rows.length}
    onSkip=${n => setParams({ [parameter]: n || "" }, true)}/>`;
  return [shown, rows.length > PAGE_SIZE && controls];
}

const countClass = ({ isWideOnly }) => (isWideOnly ? "n wide-only" : "n wrap");

function PartitionRow({ progress, onExplain }) {
  const { topic, partition, committedOffset, ageMs } = progress;
  const label = `${topic}-${partition}`;
  const start =
    committedOffset === undefined
      ? html`<span class="muted">not started</span>`
      : html`<${CommittedOffset} ...${progress}/>`;
  const explain = html`<button class="link" title="Explain the oldest record" onClick=${() => onExplain(progress)}>
    ${ageText(ageMs)}</button>`;
  return html`<tr>
    <th scope="row" class="break"><a href=${link("topic", { name: topic })}>${label}</a></th>
    <td class="n wide-only">${start}</td>
    ${COUNTS.map(each => html`<td class=${countClass(each)}>${measurementText(progress[each.field])}</td>`)}
    <td class="n">${lowerBound(ageMs) ? explain : ageText(ageMs)}</td></tr>`;
}

function SharePartitions({ partitions, isLoading, values, onExplain }) {
  const [shown, controls] = paginate(partitions, values, "skip");
  const toRow = each =>
    html`<${PartitionRow} key=${`${each.topic}-${each.partition}`} progress=${each} onExplain=${onExplain}/>`;
  return html`<section class="panel" aria-label="Partitions"><header><h2>Partitions</h2></header>
    <table><thead><tr><th>Partition</th>
      <th class="n wide-only" title="All records below this offset are finished">Start</th>
      ${COUNTS.map(each => html`<th class=${countClass(each)} title=${each.hint}>${each.label}</th>`)}
      <th class="n">Oldest</th></tr></thead>
    <tbody>${isLoading ? html`<${SkeletonRows} columns="4"/>` : shown.map(toRow)}</tbody></table>
    ${controls}
    <p class="note">
      Waiting counts offsets, so it can include transaction markers, and compacted or filtered records.</p>
  </section>`;
}

function ShareMembers({ described: { members = [], coordinator = 0 }, values }) {
  const [shown, controls] = paginate(members, values, "skipMembers");
  const toRow = ({ memberId, clientId = "member", host = "–", topics = [], acquired }) => html`<tr key=${memberId}>
    <th scope="row" title=${`${clientId}, id ${memberId}`}>
      <span class="member"><span>${clientId}</span><small>…${memberId.slice(-6)}</small></span></th>
    <td class="wide-only" title=${host}><span class="clip">${host}</span></td>
    <td class="assignment">${formatList(topics)}</td><td class="n">${count(acquired)}</td></tr>`;
  const table = html`<table><thead><tr><th>Member</th><th class="wide-only">Host</th>
    <th class="assignment">Topics</th><th class="n">Acquired</th></tr></thead>
    <tbody>${shown.map(toRow)}</tbody></table>`;
  return html`<section class="panel members" tabindex="0" aria-label="Members"><header><h2>Members</h2></header>
    ${members.length ? table : html`<p class="pad muted">The group has no members. Its progress is retained.</p>`}
    ${controls}
    <dl class="note"><dt>Coordinator</dt><dd>node ${coordinator}</dd></dl>
  </section>`;
}

const SHARE_SETTING = /^(share\.|errors\.deadletterqueue\.|filter$)/;
const COMMON_SETTINGS = [
  "share.delivery.count.limit",
  "share.record.lock.duration.ms",
  "share.retry.backoff.ms",
  "share.ordering",
];
const isOverride = config => config.source === "CONFIG_SOURCE_GROUP";

function SettingRow({ config }) {
  const text = configText(config);
  return html`<tr><th scope="row" class="assignment" title=${config.description}>${config.name}</th>
    <td class="n setting">
      ${isOverride(config) ? html`<b>${text}</b>` : text}${config.note ? ` (${config.note})` : ""}</td>
    <td class="muted wide-only">${isOverride(config) ? "this group" : "default"}</td></tr>`;
}

function ShareSettings({ name }) {
  const [isAll, setAll] = useState(false);
  const { current, error } = useCall("AdminService/DescribeConfigs", { scope: { group: name } }, SLOW_POLL_INTERVAL_MS);
  const all = (current?.configs ?? []).filter(each => SHARE_SETTING.test(each.name));
  const shown = all
    .filter(each => isAll || isOverride(each) || COMMON_SETTINGS.includes(each.name))
    .sort((a, b) => isOverride(b) - isOverride(a));
  return html`<section class="panel" aria-label="Settings"><header><h2>Settings</h2></header>
    <table><tbody>${shown.map(each => html`<${SettingRow} key=${each.name} config=${each}/>`)}</tbody></table>
    <${isDenied(error) ? DeniedNote : FailureNote} error=${error} subject="the settings"/>
    ${
      shown.length < all.length &&
      html`<p class="note"><button class="link" onClick=${() => setAll(true)}>
        ${all.length - shown.length} more, all default</button></p>`
    }
  </section>`;
}

// The page already shows the figures in these findings.
const OMITTED_FINDINGS = [
  "FINDING_CODE_GROUP_HEALTHY",
  "FINDING_CODE_SHARE_BACKLOG",
  "FINDING_CODE_SHARE_RECORDS_GIVEN_UP",
];

function ShareDiagnosis({ name }) {
  const { current, error } = useCall("ExplainService/ExplainGroup", { group: name }, SLOW_POLL_INTERVAL_MS);
  const findings = (current?.findings ?? []).filter(each => !OMITTED_FINDINGS.includes(each.code));
  if (!error && !findings.length) return "";
  return html`<section class="panel" aria-label="Diagnosis">
    <${DeliveryFindings} findings=${findings}/><${FailureNote} error=${error} subject="the diagnosis"/></section>`;
}

// Returns why there is no share group of this name, or undefined if there may be one.
function absenceText(name, error) {
  if (error?.reason === "GROUP_TYPE_MISMATCH")
    return html`<a class="inline" href=${link("group", { name })}>${name}</a> is a consumer group.`;
  if (error?.reason === "UNKNOWN_GROUP")
    return html`Share group <b>${name}</b> does not exist. It is created when its first worker joins.`;
  return undefined;
}

const withOldestRecord = partitions =>
  partitions.reduce((a, b) => (lowerBound(b.ageMs) > lowerBound(a.ageMs) ? b : a), partitions[0]);

export function ShareGroup({ values }) {
  const { name = "" } = values;
  const [dialog, open] = useState();
  const { data, current, error, atMs, refresh } = useCall("ShareGroupService/DescribeShareGroup", { group: name });
  const status = useCall("ClusterStatusService/DescribeGroupProgress", { group: name });
  if (isDenied(error)) return html`<${DeniedPage} title=${name} error=${error}/>`;
  const absence = absenceText(name, error);
  if (absence)
    return html`<div class="page-header"><div><h1>${name}</h1></div></div><p class="panel empty">${absence}</p>`;

  const partitions = (data?.partitions ?? []).map(each => toProgress(each, atMs));
  const topics = [...new Set(partitions.map(each => each.topic))];
  const members = data?.members?.length ?? 0;
  const unknownPart = !data || data.hasHiddenTopics ? [{}] : [];
  const partsOf = field => [...partitions.map(each => each[field]), ...unknownPart];
  const size = data ? `, ${plural(members, "member")}, ${plural(partitions.length, "partition")}` : "";
  const row = status.current?.group;
  const explain = progress => open({ kind: "explain", progress });
  const close = () => {
    open();
    refresh();
  };
  // The diagnosis is refreshed less often than the figures, so it is reloaded when it would contradict them.
  const diagnosisKey = `${members > 0} ${row?.shareProblemCodes}`;
  return html`
    <div class="page-header">
      <div><h1>${name}</h1>
        <p class="row"><span>Share group${size}</span><${ShareProblems} codes=${row?.shareProblemCodes}/></p></div>
      <span class="row">
        <button onClick=${() => explain(withOldestRecord(partitions))}>Explain a record…</button>
        <${ActionButton} action="RESET_OFFSETS" onClick=${() => open({ kind: "reset" })}>Reset offsets…</>
        ${
          data &&
          !members &&
          html`<${ActionButton} action="DELETE_GROUP" onClick=${() => open({ kind: "delete" })}>Delete…</>`
        }</span></div>
    <${ErrorBanner} error=${error} atMs=${atMs}/>
    <${Totals} partsOf=${partsOf} hasHiddenTopics=${data?.hasHiddenTopics}/>
    ${(data || error) && html`<${ShareDiagnosis} key=${diagnosisKey} name=${name}/>`}
    <${GroupCharts} samples=${status.data?.samples ?? []} lag=${current && sumOf(partsOf("lag"))}
      isLagging=${row?.fallingBehind || row?.lagging}/>
    <div class="cols half">
      <div class="stack">
        <${DeadLetters} name=${name} described=${current} onChanged=${refresh}/>
        ${data && html`<${ShareMembers} described=${data} values=${values}/>`}</div>
      <div class="stack"><${ShareSettings} name=${name}/></div>
    </div>
    <${SharePartitions} partitions=${partitions} isLoading=${!data} values=${values} onExplain=${explain}/>
    ${
      dialog?.kind === "explain" &&
      html`<${ExplainRecord} name=${name} topics=${topics} initial=${dialog.progress} onClose=${close}/>`
    }
    ${
      dialog?.kind === "reset" &&
      html`<${Reset} isShare name=${name} topics=${topics} partitions=${partitions} members=${members}
        areCommitsKnown=${!!current} onOutdated=${refresh} onClose=${close}/>`
    }
    ${dialog?.kind === "delete" && html`<${DeleteGroup} isShare name=${name} onClose=${close}/>`}`;
}
