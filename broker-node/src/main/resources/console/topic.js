// The page of one topic: its partitions, consumer groups, configs and records.
import { html, useEffect, useState } from "./preact.js";
import { isDenied, isSubjectToAcls, poll, useCall } from "./api.js";
import { Bar, DeniedPage, Findings, link, ErrorBanner, SkeletonRows } from "./components.js";
import { ChangeConfig, configText, Delete, AddPartitions } from "./settings.js";
import { ChangeReplicationFactor, ElectLeaders, ReassignPartition, replicationFactor } from "./plans.js";
import { Records } from "./records.js";
import { count, duration, rate, plural, size } from "./format.js";

const NODES_SHOWN = 12,
  MAX_COUNTED_PARTITIONS = 100;

// Returns the number of offsets between each partition's log start offset and high watermark, polled every 30 s.
function useRecordCounts(name, partitions) {
  const [recordCounts, setRecordCounts] = useState({});
  useEffect(() => {
    if (!partitions || partitions > MAX_COUNTED_PARTITIONS) return;
    const controller = new AbortController();
    const load = () =>
      document.hidden ||
      Array.from({ length: partitions }, (_, partition) =>
        poll(
          "FetchService/ListOffsets",
          { topic: { name }, partition, position: { latest: true } },
          controller.signal,
        ).then(
          response =>
            setRecordCounts(previous => ({
              ...previous,
              [partition]: BigInt(response.highWatermark || 0) - BigInt(response.logStartOffset || 0),
            })),
          () => {},
        ),
      );
    load();
    const timer = setInterval(load, 30000);
    return () => {
      clearInterval(timer);
      controller.abort();
    };
  }, [name, partitions]);
  return recordCounts;
}

// Whether a reassignment is adding a replica on the node, or is queued to do so.
const isIncoming = ({ replicas = [], addedReplicas = [], targetReplicas = [] }, node) =>
  addedReplicas.includes(node) || (targetReplicas.includes(node) && !replicas.includes(node));

const Replica = ({ partition, node, unresponsive }) => {
  const status =
    partition.leader === node
      ? ["leader", "leader"]
      : (partition.isr || []).includes(node)
        ? ["in-sync", "in sync"]
        : isIncoming(partition, node)
          ? ["adding", "being added"]
          : (partition.replicas || []).includes(node)
            ? ["out-of-sync", unresponsive.includes(node) ? "unresponsive" : "catching up"]
            : ["none", "no replica"];
  return html`<td class="c"><i data-replica=${status[0]}>${status[1]}</i></td>`;
};

function Partitions({ name, partitions, usage, onOpen }) {
  const nodes = [
      ...new Set(partitions.flatMap(each => [...(each.replicas || []), ...(each.targetReplicas || [])])),
    ].sort((a, b) => a - b),
    reassigning = partitions.filter(each => each.targetReplicas).length,
    recordCounts = useRecordCounts(name, partitions.length);
  const leaders = new Map((usage.replicas || []).map(each => [`${each.partition || 0}/${each.nodeId}`, each]));
  const leaderUsage = each => leaders.get(`${each.partition || 0}/${each.leader}`) || {};
  const sizes = partitions.map(each => Number(leaderUsage(each).sizeBytes || 0)),
    maxSize = Math.max(...sizes, 1),
    medianSize = [...sizes].sort((a, b) => a - b)[sizes.length >> 1];
  const largest = sizes.indexOf(maxSize),
    isMap = nodes.length <= NODES_SHOWN,
    unresponsive = usage.unresponsiveNodes || [];
  return html`<section class="panel"><header><h2>Partitions</h2>
      <small class="row"><span><i data-replica="leader" aria-hidden="true"></i> leader</span> <span><i data-replica="in-sync" aria-hidden="true"></i> in sync</span> <span><i data-replica="out-of-sync" aria-hidden="true"></i> out of sync</span>
        ${reassigning > 0 && html`<span><i data-replica="adding" aria-hidden="true"></i> being added</span>`}</small></header>
    <table><thead><tr><th class="n">ID</th>${isMap ? nodes.map((node, i) => html`<th class="c">${i ? node : `Node ${node}`}</th>`) : html`<th>Leader</th><th>ISR</th>`}<th class="fill wide-only">Share</th><th class="n">Size</th><th class="n wide-only">Bytes in</th><th class="n wide-only">Records</th></tr></thead>
    <tbody>${partitions.map(
      (
        each,
        i,
      ) => html`<tr key=${i}><th scope="row" class="n"><a href=${link("topic", { name, tab: "records", partition: i })}>${i}</a></th>
      ${isMap ? nodes.map(node => html`<${Replica} partition=${each} node=${node} unresponsive=${unresponsive}/>`) : html`<td>${each.leader ?? "none"}</td><td>${(each.isr || []).join(", ")}</td>`}
      <td class="fill wide-only"><${Bar} share=${sizes[i] / maxSize}/></td><td class="n">${leaderUsage(each).sizeBytes === undefined && !usage.replicas ? "" : size(leaderUsage(each).sizeBytes)}</td>
      <td class="n wide-only">${rate(leaderUsage(each).bytesPerSecond)}</td><td class="n wide-only" title="An upper bound, because compaction may have removed records">${recordCounts[i] === undefined ? "" : count(String(recordCounts[i]))}</td></tr>`,
    )}</tbody></table>
    ${medianSize > 1e6 && maxSize > 2 * medianSize ? html`<p class="note">Partition ${largest} is ${(maxSize / medianSize).toFixed(1)} times the median size, which suggests skewed keys.</p>` : ""}
    ${reassigning > 0 && html`<p class="note"><a class="inline" href=${link("reassignments")}>${plural(reassigning, "partition is", "partitions are")} being reassigned</a></p>`}
    <p class="note row"><button onClick=${() => onOpen("grow")}>Add partitions…</button>
      <button onClick=${() => onOpen("factor")}>Replication factor…</button>
      <button onClick=${() => onOpen("reassign")}>Reassign…</button>
      <button onClick=${() => onOpen("elect")}>Elect preferred leaders…</button></p>
  </section>`;
}

function ConsumerGroups({ name }) {
  const { data } = useCall("ClusterStatusService/SearchGroups", { nameContains: name, max: 200 });
  const groups = (data?.groups || []).filter(each => (each.topics || []).includes(name));
  return html`<section class="panel"><header><h2>Consumer groups</h2> <a href=${link("groups", { q: name })}>${plural(groups.length, "group")}</a></header>
    ${groups.length ? html`<table><tbody>${groups.slice(0, 8).map(each => html`<tr key=${each.group}><th scope="row" class="fill"><a href=${link("group", { name: each.group })}>${each.group}</a></th><td class="n">${duration(each.lagMs)}${each.members ? "" : ", empty"}</td></tr>`)}</tbody></table>` : html`<p class="pad muted">No group ${isSubjectToAcls() ? "that you may describe " : ""}consumes this topic.</p>`}
  </section>`;
}

const SOURCES = {
  CONFIG_SOURCE_TOPIC: "this topic",
  CONFIG_SOURCE_CLUSTER: "cluster",
  CONFIG_SOURCE_BROKER: "node",
  CONFIG_SOURCE_FILE: "file",
};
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
  return html`<section class="panel"><header><h2>Configs</h2> ${isComplete && html`<button onClick=${() => onOpen("change")}>Change</button>`}</header>
    <table><tbody>${shown.map(
      each => html`<tr key=${each.name}><th scope="row" class="fill" title=${each.name + ": " + each.description}>${each.name}</th>
      <td class="n">${isOverride(each) ? html`<b>${configText(each)}</b>` : configText(each)}</td><td class=${isOverride(each) ? "" : "muted"}>${SOURCES[each.source] || "default"}</td></tr>`,
    )}</tbody></table>
    ${!isComplete && html`<p class="note" data-status="idle">The other configs require DESCRIBE_CONFIGS on this topic.</p>`}
    <p class="note row">${isAll || shown.length === configs.length ? "" : html`<button class="link" onClick=${() => setAll(true)}>${configs.length - shown.length} more${sorted.slice(shown.length).every(each => each.source === "CONFIG_SOURCE_DEFAULT") ? ", all default" : ""}</button>`}
      <button class="push" onClick=${() => onOpen("delete")}>Delete topic…</button></p>
  </section>`;
}

// Partitions differ in their replication factor while it is being changed, or after a manual reassignment.
function replicasText(partitions) {
  const factors = [...new Set(partitions.map(replicationFactor))].sort((a, b) => a - b);
  return (factors.length > 1 ? `${factors[0]} to ` : "") + plural(factors.at(-1), "replica");
}

export function Topic({ values, health }) {
  const { name, tab } = values,
    [dialog, open] = useState(),
    { data, error, atMs, refresh } = useCall("MetadataService/DescribeTopic", { topic: { name } });
  const usage = useCall("MetadataService/DescribeReplicas", { topic: { name } }).data || {},
    topic = data?.topic,
    partitions = topic?.partitions || [];
  const usageByReplica = new Map((usage.replicas || []).map(each => [`${each.partition || 0}/${each.nodeId}`, each])),
    sum = field =>
      partitions.reduce(
        (n, each) => n + Number(usageByReplica.get(`${each.partition || 0}/${each.leader}`)?.[field] || 0),
        0,
      );
  const [first] = useState({}),
    id = topic?.id;
  if (id && !first.id) first.id = id;
  if (isDenied(error)) return html`<${DeniedPage} title=${name} error=${error}/>`;
  const isRecords = tab === "records",
    close = () => {
      open();
      refresh();
    },
    isMissing = error?.reason === "UNKNOWN_TOPIC_OR_PARTITION";
  return html`
    <div class="page-header"><div><h1>${name}</h1><p>${topic ? `${plural(partitions.length, "partition")}, ${replicasText(partitions)} each${usage.replicas ? `, ${size(sum("sizeBytes"))} before replication, ${sum("bytesPerSecond") ? rate(sum("bytesPerSecond")) : "no recent writes"}` : ""}` : " "}</p></div>
      <nav class="tabs row" aria-label=${name}><a class="btn" href=${link("topic", { name })} aria-current=${isRecords ? undefined : "page"}>Partitions</a><a class="btn" href=${link("topic", { name, tab: "records" })} aria-current=${isRecords ? "page" : undefined}>Records</a></nav></div>
    ${isMissing ? html`<section class="panel"><p class="empty">${data ? "This topic has been deleted." : html`Topic <b>${name}</b> does not exist.`} <a href=${link("history", { q: name })}>Search the history</a></p></section>` : html`<${ErrorBanner} error=${error} atMs=${atMs}/>`}
    ${id && id !== first.id ? html`<section class="panel"><p class="note">This topic was deleted and recreated while the page was open.</p></section>` : ""}
    ${
      isMissing
        ? ""
        : isRecords
          ? html`<${Records} name=${name} partitions=${partitions.length} values=${values}/>`
          : html`
      <${Findings} findings=${(health.data?.findings || []).filter(each => each.topic === name)}/>
      <div class="cols">${topic ? html`<${Partitions} name=${name} partitions=${partitions} usage=${usage} onOpen=${open}/>` : html`<section class="panel"><table><tbody><${SkeletonRows} columns="6"/></tbody></table></section>`}
        <div class="stack"><${ConsumerGroups} name=${name}/>${topic && html`<${Settings} configs=${topic.configs || []} onOpen=${open}/>`}</div></div>`
    }
    ${dialog === "change" && html`<${ChangeConfig} name=${name} configs=${topic.configs} onClose=${close}/>`}
    ${dialog === "grow" && html`<${AddPartitions} name=${name} current=${partitions.length} onClose=${close}/>`}
    ${dialog === "factor" && html`<${ChangeReplicationFactor} name=${name} current=${replicationFactor(partitions[0])} onClose=${close}/>`}
    ${dialog === "reassign" && html`<${ReassignPartition} name=${name} partitions=${partitions} onClose=${close}/>`}
    ${dialog === "elect" && html`<${ElectLeaders} name=${name} partitions=${partitions} onClose=${close}/>`}
    ${dialog === "delete" && html`<${Delete} name=${name} sizeBytes=${usage.replicas && sum("sizeBytes")} written=${sum("bytesPerSecond")} onClose=${close}/>`}`;
}
