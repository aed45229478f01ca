// The page of one topic: its partitions, groups, configs and records.
import { html, useState } from "./preact.js";
import { isDenied, isSubjectToAcls, useCall } from "./api.js";
import {
  Bar,
  DeniedPage,
  Findings,
  groupLink,
  link,
  ErrorBanner,
  Pagination,
  setParams,
  SkeletonRows,
  FailureNote,
  MissingGroupsNote,
} from "./components.js";
import { ChangeConfig, configSource, configText, DeleteTopic, AddPartitions } from "./settings.js";
import { ChangeReplicationFactor, ElectLeaders, ReassignPartition, replicationFactor } from "./plans.js";
import { Records } from "./records.js";
import { duration, rate, plural, size } from "./format.js";
import { formatList } from "./offsets.js";
import { isExact, lowerBound, measured, measurementText, sumOf } from "./measurement.js";
import { ActionButton } from "./permissions.js";
import { RangeCells, RangeHeaders, useOffsetRanges } from "./ranges.js";
import { TopicSchemas } from "./validation.js";

const NODES_SHOWN = 12,
  PAGE_SIZE = 100;

// Whether a reassignment is adding a replica on the node, or is queued to do so.
const isIncoming = ({ replicas = [], addedReplicas = [], targetReplicas = [] }, node) =>
  addedReplicas.includes(node) || (targetReplicas.includes(node) && !replicas.includes(node));

// Returns the style and the label of a replica. The ISR alone proves nothing: its last member stays in it after a
// failure, and it cannot change without a controller. `usage` is the response of DescribeReplicas, if there is one.
function replicaStatus(partition, node, usage) {
  if (!(partition.replicas || []).includes(node))
    return isIncoming(partition, node) ? ["adding", "being added"] : ["none", "no replica"];
  if (partition.leader === undefined) return ["out-of-sync", "offline"];
  if (!usage) return ["unknown", "unknown"];
  if (usage.unresponsiveNodes?.includes(node)) return ["out-of-sync", "unresponsive"];
  if (partition.leader === node) return ["leader", "leader"];
  if ((partition.isr || []).includes(node)) return ["in-sync", "in sync"];
  return isIncoming(partition, node) ? ["adding", "being added"] : ["out-of-sync", "catching up"];
}

// Returns a field of each leader's ReplicaUsage, as measurements in the order of `partitions`.
function leaderMeasurements(partitions, usage, field) {
  const values = new Map(usage?.replicas?.map(each => [`${each.partition || 0}/${each.nodeId}`, each[field] ?? 0]));
  return partitions.map((each, i) => measured(values.get(`${i}/${each.leader}`)));
}

// The cluster's findings name only one topic per problem, so the page checks its own partitions.
function Availability({ partitions, usage }) {
  const offline = partitions.flatMap((each, i) => (each.leader === undefined ? [i] : [])),
    unresponsive = usage?.unresponsiveNodes || [];
  const subject = (noun, ids) => `${noun}${ids.length > 1 ? "s" : ""} ${formatList(ids)}`;
  return [
    offline.length > 0 &&
      html`<p class="note" data-status="broken" role="alert">
        ${subject("Partition", offline)}${" "}
          ${offline.length > 1 ? "have" : "has"} no leader, so reads and writes fail.</p>`,
    unresponsive.length > 0 &&
      html`<p class="note" data-status="unknown">${subject("Node", unresponsive)} did not respond.</p>`,
  ];
}

const preferredLeader = partition => partition.replicas?.[0];

const Replica = ({ partition, node, usage }) => {
  const status = replicaStatus(partition, node, usage);
  const symbol = html`<i data-replica=${status[0]}>${status[1]}</i>`;
  if (node !== preferredLeader(partition)) return html`<td class="c">${symbol}</td>`;
  return html`<td class="c" title="Preferred leader"><span data-preferred>${symbol}</span></td>`;
};

function Partitions({ name, values, partitions, usage, onOpen }) {
  const nodes = [
      ...new Set(partitions.flatMap(each => [...(each.replicas || []), ...(each.targetReplicas || [])])),
    ].sort((a, b) => a - b),
    reassigning = partitions.filter(each => each.targetReplicas).length;
  const skip = values.skip > 0 && values.skip < partitions.length ? Math.floor(values.skip) : 0;
  const shown = [...partitions.keys()].slice(skip, skip + PAGE_SIZE);
  const isAvailable = ({ leader }) => leader !== undefined && !usage?.unresponsiveNodes?.includes(leader);
  const ranges = useOffsetRanges(
    name,
    shown.filter(i => isAvailable(partitions[i])),
  );
  const notPreferred = partitions.filter(
    each => each.leader !== undefined && each.leader !== preferredLeader(each),
  ).length;
  const measuredSizes = leaderMeasurements(partitions, usage, "sizeBytes"),
    rates = leaderMeasurements(partitions, usage, "bytesPerSecond");
  const sizes = measuredSizes.map(lowerBound),
    maxSize = Math.max(...sizes, 1),
    medianSize = [...sizes].sort((a, b) => a - b)[sizes.length >> 1];
  const largest = sizes.indexOf(maxSize),
    isMap = nodes.length <= NODES_SHOWN;
  return html`<section class="panel"><header><h2>Partitions</h2>
      <small class="row"><span><i data-replica="leader" aria-hidden="true"></i> leader</span> <span>
        <i data-replica="in-sync" aria-hidden="true"></i> in sync</span> <span>
        <i data-replica="out-of-sync" aria-hidden="true"></i> out of sync</span>
        <span data-preferred>preferred leader</span>
        ${reassigning > 0 && html`<span><i data-replica="adding" aria-hidden="true"></i> being added</span>`}</small>
          </header>
    <${Availability} partitions=${partitions} usage=${usage}/>
    <table><thead><tr><th class="n">ID</th>${
      isMap
        ? nodes.map((node, i) => html`<th class="c">${i ? node : `Node ${node}`}</th>`)
        : html`<th>Leader</th><th>Preferred</th><th>ISR</th>`
    }<th class="fill wide-only">Share</th><th class="n">Size</th><th class="n wide-only">Bytes in</th>
      <${RangeHeaders}/></tr></thead>
    <tbody>${shown
      .map(i => [partitions[i], i])
      .map(
        ([each, i]) => html`<tr key=${i}><th scope="row" class="n">
          <a href=${link("topic", { name, tab: "records", partition: i })}>${i}</a></th>
      ${
        isMap
          ? nodes.map(node => html`<${Replica} partition=${each} node=${node} usage=${usage}/>`)
          : html`<td>${each.leader ?? "no leader"}</td><td>${preferredLeader(each)}</td>
            <td>${each.leader === undefined ? "none" : (each.isr || []).join(", ")}</td>`
      }
      <td class="fill wide-only"><${Bar} share=${sizes[i] / maxSize}/></td>
        <td class="n">${measurementText(measuredSizes[i], size)}</td>
      <td class="n wide-only">${measurementText(rates[i], rate)}</td>
      <${RangeCells} range=${isAvailable(each) ? ranges[i] : null}/></tr>`,
      )}</tbody></table>
    ${
      partitions.length > PAGE_SIZE &&
      html`<${Pagination} skip=${skip} max=${PAGE_SIZE} shown=${shown.length}
      matches=${partitions.length} onSkip=${n => setParams({ skip: n || "" }, true)}/>`
    }
    ${
      notPreferred > 0 &&
      html`<p class="note">
      ${plural(notPreferred, "partition is not led by its", "partitions are not led by their")} preferred leader.</p>`
    }
    ${
      measuredSizes.every(isExact) && medianSize > 1e6 && maxSize > 2 * medianSize
        ? html`
          <p class="note">
          Partition ${largest} is ${(maxSize / medianSize).toFixed(1)} times the median size,
          which suggests skewed keys.</p>`
        : ""
    }
    ${
      reassigning > 0 &&
      html`<p class="note"><a class="inline" href=${link("reassignments")}>
        ${plural(reassigning, "partition is", "partitions are")} being reassigned</a></p>`
    }
    <p class="note row"><${ActionButton} action="ADD_PARTITIONS" onClick=${() => onOpen("grow")}>Add partitions…</>
      <${ActionButton} action="CHANGE_REPLICATION_FACTOR" onClick=${() => onOpen("factor")}>Replication factor…</>
      <${ActionButton} action="OPERATE_CLUSTER" onClick=${() => onOpen("reassign")}>Reassign…</>
      <${ActionButton} action="OPERATE_CLUSTER" onClick=${() => onOpen("elect")}>Elect preferred leaders…</></p>
  </section>`;
}

function TopicGroups({ name }) {
  const { current, error } = useCall("ClusterStatusService/SearchGroups", { topic: name, max: 8 });
  const groups = current?.groups || [],
    total = current?.measuredMatches;
  const toRow = each => html`<tr key=${each.group}>
    <th scope="row" class="fill"><a href=${groupLink(each)}>${each.group}</a>
      ${each.share && html` <small>share group</small>`}</th>
    <td class="n">${measurementText(each.measuredLagMs, duration)}${each.members ? "" : ", empty"}</td></tr>`;
  return html`<section class="panel"><header><h2>Groups</h2>
      <a href=${link("groups", { q: name })}>${measurementText(total, n => plural(n, "group"), "Search")}</a></header>
    ${groups.length > 0 && html`<table><tbody>${groups.map(toRow)}</tbody></table>`}
    ${
      !groups.length &&
      isExact(total) &&
      html`<p class="pad muted">No group ${isSubjectToAcls() ? "that you may describe " : ""}consumes this topic.</p>`
    }
    <${MissingGroupsNote} data=${current}/>
    <${FailureNote} error=${error} subject="the groups"/>
  </section>`;
}

const COMMON_CONFIGS = ["retention.ms", "min.insync.replicas", "cleanup.policy", "durability"];

function Settings({ configs, onOpen }) {
  const [isAll, setAll] = useState(false),
    isOverride = each => each.source === "CONFIG_SOURCE_TOPIC",
    rank = each => (COMMON_CONFIGS.includes(each.name) ? COMMON_CONFIGS.indexOf(each.name) : COMMON_CONFIGS.length);
  // Without DESCRIBE_CONFIGS, the node returns only the keys that producers need.
  const isComplete = configs.some(each => each.name === "retention.ms");
  const sorted = [...configs].sort((a, b) => isOverride(b) - isOverride(a) || rank(a) - rank(b));
  const shown =
    isAll || !isComplete ? sorted : sorted.filter(each => isOverride(each) || COMMON_CONFIGS.includes(each.name));
  return html`<section class="panel"><header><h2>Configs</h2> ${
    isComplete && html`<${ActionButton} action="ALTER_TOPIC_CONFIGS" onClick=${() => onOpen("change")}>Change</>`
  }</header>
    <table><tbody>${shown.map(
      each => html`<tr key=${each.name}>
        <th scope="row" class="fill" title=${each.name + ": " + each.description}>${each.name}</th>
      <td class="n">${isOverride(each) ? html`<b>${configText(each)}</b>` : configText(each)}</td>
        <td class=${isOverride(each) ? "" : "muted"}>${configSource(each)}</td></tr>`,
    )}</tbody></table>
    ${
      !isComplete &&
      html`<p class="note" data-status="idle">The other configs require DESCRIBE_CONFIGS on this topic.</p>`
    }
    <p class="note row">${
      isAll || shown.length === configs.length
        ? ""
        : html`<button class="link" onClick=${() => setAll(true)}>
          ${configs.length - shown.length}${" "}
          more
          ${sorted.slice(shown.length).every(each => each.source === "CONFIG_SOURCE_DEFAULT") ? ", all default" : ""}
          </button>`
    }
      <${ActionButton} action="DELETE_TOPIC" class="push" onClick=${() => onOpen("delete")}>Delete topic…</></p>
  </section>`;
}

// A caller without DESCRIBE_CONFIGS does not see the setting.
const isTiered = ({ configs = [], partitions = [] }) =>
  configs.some(each => each.name === "remote.storage.enable" && each.value === "true") ||
  partitions.some(each => each.remoteLog?.sizeBytes);

const remoteBytes = partitions => partitions.reduce((sum, each) => sum + Number(each.remoteLog?.sizeBytes ?? 0), 0);

function Tiers({ topic, usage, sizeBytes }) {
  const isStopped = topic.configs?.some(each => each.name === "remote.log.copy.disable" && each.value === "true");
  const replicas = usage?.replicas?.filter(each => each.uploadBacklogBytes !== undefined),
    backlog = sumOf(leaderMeasurements(topic.partitions, { replicas }, "uploadBacklogBytes"));
  const row = (label, text) => html`<tr><th scope="row">${label}</th><td class="n">${text}</td></tr>`;
  return html`<section class="panel"><header><h2>Tiered storage</h2></header><table><tbody>
    ${row("Local size", measurementText(sizeBytes, size))}
    ${row("Remote size", size(remoteBytes(topic.partitions)))}
    ${row("Upload backlog", isStopped ? "uploads are disabled" : measurementText(backlog, size))}
  </tbody></table></section>`;
}

// Partitions differ in their replication factor while it is being changed, or after a manual reassignment.
function replicasText(partitions) {
  const factors = [...new Set(partitions.map(replicationFactor))].sort((a, b) => a - b);
  return (factors.length > 1 ? `${factors[0]} to ` : "") + plural(factors.at(-1), "replica");
}

const usageText = (sizeBytes, written) =>
  measurementText(sizeBytes, n => `${size(n)} before replication`, "size unknown") +
  ", " +
  measurementText(written, n => (n ? rate(n) : "no recent writes"), "write rate unknown");

const TABS = { "": "Partitions", records: "Records", schemas: "Schemas" };

export function Topic({ values, health }) {
  const { name } = values,
    tab = Object.hasOwn(TABS, values.tab) ? values.tab : "",
    [opened, setOpened] = useState(),
    { data, error, atMs, refresh } = useCall("MetadataService/DescribeTopic", { topic: { name } });
  const usage = useCall("MetadataService/DescribeReplicas", { topic: { name } }).current,
    topic = data?.topic,
    partitions = topic?.partitions || [];
  const sizeBytes = sumOf(leaderMeasurements(partitions, usage, "sizeBytes")),
    written = sumOf(leaderMeasurements(partitions, usage, "bytesPerSecond"));
  const [first] = useState({}),
    id = topic?.id;
  if (id && !first.id) first.id = id;
  // A dialog acts on the topic that it was opened for, even if another topic takes its name.
  const open = kind => setOpened(kind && { kind, topicId: id }),
    { kind: dialog, topicId } = opened ?? {};
  if (isDenied(error)) return html`<${DeniedPage} title=${name} error=${error}/>`;
  const toTab = ([value, title]) =>
    html`<a class="btn" href=${link("topic", { name, tab: value })} aria-current=${value === tab ? "page" : undefined}>
      ${title}</a>`;
  const close = () => {
      open();
      refresh();
    },
    isMissing = error?.reason === "UNKNOWN_TOPIC_OR_PARTITION";
  const subject = { name, topicId, onClose: close };
  return html`
    <div class="page-header"><div><h1>${name}</h1><p>${
      topic
        ? `${plural(partitions.length, "partition")}, ${replicasText(partitions)} each, ${usageText(sizeBytes, written)}`
        : " "
    }</p></div>
      <nav class="tabs row" aria-label=${name}>${Object.entries(TABS).map(toTab)}</nav></div>
    ${
      isMissing
        ? html`<section class="panel">
          <p class="empty">${data ? "This topic has been deleted." : html`Topic <b>${name}</b> does not exist.`}${" "}
          <a href=${link("history", { q: name })}>Search the history</a></p></section>`
        : html`<${ErrorBanner} error=${error} atMs=${atMs}/>`
    }
    ${
      id && id !== first.id
        ? html`<section class="panel">
          <p class="note">This topic was deleted and recreated while the page was open.</p></section>`
        : ""
    }
    ${
      tab === "schemas" &&
      topic &&
      !isMissing &&
      html`<${TopicSchemas} topic=${name} topicId=${id} configs=${topic.configs || []} onChanged=${refresh}/>`
    }
    ${
      isMissing || tab === "schemas"
        ? ""
        : tab === "records"
          ? html`<${Records} key=${id === first.id ? "" : id} name=${name} topic=${topic}
            values=${values}/>`
          : html`
      <${Findings} findings=${(health.data?.findings || []).filter(each => each.topic === name)}/>
      <div class="cols">${
        topic
          ? html`<${Partitions} name=${name} values=${values} partitions=${partitions} usage=${usage} onOpen=${open}/>`
          : html`<section class="panel"><table><tbody><${SkeletonRows} columns="6"/></tbody></table></section>`
      }
        <div class="stack">
          ${topic && isTiered(topic) && html`<${Tiers} topic=${topic} usage=${usage} sizeBytes=${sizeBytes}/>`}
          <${TopicGroups} name=${name}/>
          ${topic && html`<${Settings} configs=${topic.configs || []} onOpen=${open}/>`}</div></div>`
    }
    ${dialog === "change" && html`<${ChangeConfig} ...${subject} configs=${topic.configs}/>`}
    ${dialog === "grow" && html`<${AddPartitions} ...${subject} current=${partitions.length}/>`}
    ${
      dialog === "factor" &&
      html`<${ChangeReplicationFactor} ...${subject} current=${replicationFactor(partitions[0])}/>`
    }
    ${dialog === "reassign" && html`<${ReassignPartition} ...${subject} partitions=${partitions}/>`}
    ${dialog === "elect" && html`<${ElectLeaders} ...${subject} partitions=${partitions}/>`}
    ${
      dialog === "delete" &&
      html`<${DeleteTopic} ...${subject} sizeBytes=${sizeBytes} remoteBytes=${remoteBytes(partitions)} written=${written}/>`
    }`;
}
