// The topic list, which the node filters, sorts and paginates.
import { html, useState } from "./preact.js";
import { call, isSubjectToAcls, useCall } from "./api.js";
import {
  SortHeader,
  FilterButtons,
  link,
  Pagination,
  SearchInput,
  setParams,
  Status,
  ErrorBanner,
  useStableOrder,
  SkeletonRows,
} from "./components.js";
import { Dialog } from "./dialog.js";
import { ago, commandLine, count, plural, rate, size } from "./format.js";
import { bounded, isExact, lowerBound, measurementText } from "./measurement.js";
import { parseCount } from "./parse.js";
import { ActionButton, useDenial } from "./permissions.js";

const PAGE_SIZE = 100;
const FILTERS = [
  ["", "All"],
  ["TOPIC_FILTER_UNHEALTHY", "Unhealthy"],
  ["TOPIC_FILTER_NO_CONSUMERS", "No consumers"],
  ["TOPIC_FILTER_IDLE", "Idle for 30 days"],
  ["TOPIC_FILTER_INTERNAL", "Internal"],
];

export function Health({ topic }) {
  const status = (kind, n, label) => html`<${Status} kind=${kind}>${n} of ${topic.partitions} ${label}</>`;
  if (topic.offlinePartitions) return status("broken", topic.offlinePartitions, "offline");
  if (topic.underReplicatedPartitions) return status("degraded", topic.underReplicatedPartitions, "under-replicated");
  if (topic.unconfirmedPartitions) return status("unknown", topic.unconfirmedPartitions, "unknown");
  const moving = topic.reassigningPartitions;
  return html`<span class="muted">${moving ? `reassigning ${moving} of ${topic.partitions}` : "healthy"}</span>`;
}

// If the write rate is exact, all leaders have responded, and the size can lack only logs that are not open.
const Size = ({ topic }) =>
  isExact(topic.measuredSizeBytes) || !isExact(topic.measuredBytesPerSecond)
    ? measurementText(topic.measuredSizeBytes, size)
    : html`<span class="muted" title="Some partitions have not been used since their leader started">
        ${measurementText(topic.measuredSizeBytes, size, "not loaded")}</span>`;

function lastWriteText(timeMs) {
  if (!lowerBound(timeMs)) return isExact(timeMs) ? "–" : "unknown";
  const text = ago(lowerBound(timeMs));
  return isExact(timeMs) || text === "now" ? text : `at most ${text}`;
}

function filterCount(data, filter, index) {
  const isComplete = !(data.incompleteFilters || []).includes(filter);
  return measurementText(bounded(data.countsByFilter?.[index] || 0, isComplete));
}

const summaryText = data =>
  `${plural(data.totalTopics, "topic")}, ${plural(data.totalPartitions, "partition")}, ` +
  measurementText(data.measuredTotalBytes, n => `${size(n)} before replication`, "size unknown");

export function Topics({ values }) {
  const [isCreating, setCreating] = useState(false);
  const { q = "", kind = "", by = "", up, skip = "0" } = values;
  const request = {
    nameContains: q.trim(),
    filter: kind || undefined,
    order: by || undefined,
    ascending: !!up,
    skip: Number(skip) || 0,
    max: PAGE_SIZE,
  };
  const { data, error, atMs, key, refresh } = useCall("ClusterStatusService/SearchTopics", request);
  const topics = useStableOrder(data && (data.topics || []), "name", key);
  const sort = (order, isAscending) => setParams({ by: order, up: isAscending ? 1 : "", skip: "" }),
    sortProps = { currentOrder: by, isAscending: !!up, onSort: sort };
  return html`
    <div class="page-header"><div><h1>Topics</h1><p>${data ? summaryText(data) : " "}</p></div>
      <${ActionButton} action="CREATE_TOPIC" class="primary" onClick=${() => setCreating(true)}>New topic</></div>
    <${ErrorBanner} error=${error} atMs=${atMs}/>
    <section class="panel">
      <search class="row">
        <${SearchInput} value=${q} hint="Filter by name" label="Filter topics by name"
        onInput=${text => setParams({ q: text, skip: "" })}/>
        <${FilterButtons} selected=${kind} onChoose=${next => setParams({ kind: next, skip: "" })}
          options=${FILTERS.map(([value, name], i) => [value, name, data && filterCount(data, value, i)])}/></search>
      <table id="topics"><thead><tr>
        <${SortHeader} ...${sortProps} order="TOPIC_ORDER_NAME" class="fill">Topic</>
          <${SortHeader} ...${sortProps} order="TOPIC_ORDER_PARTITIONS" class="n wide-only">Partitions</><th>Health</th>
        <${SortHeader} ...${sortProps} order="" class="n">Size</>
          <${SortHeader} ...${sortProps} order="TOPIC_ORDER_WRITTEN" class="n wide-only">Bytes in</>
        <${SortHeader} ...${sortProps} order="TOPIC_ORDER_GROUPS" class="n wide-only">Groups</>
          <${SortHeader} ...${sortProps} order="TOPIC_ORDER_LAST_WRITE" class="n wide-only">Last write</>
      </tr></thead><tbody>${
        topics
          ? topics.map(
              each => html`<tr key=${each.name}>
        <th scope="row" class="fill"><a href=${link("topic", { name: each.name })}>${each.name}</a></th>
          <td class="n wide-only">${count(each.partitions)}</td><td><${Health} topic=${each}/></td>
        <td class="n"><${Size} topic=${each}/></td>
        <td class="n wide-only">${measurementText(each.measuredBytesPerSecond, rate)}</td>
        <td class="n wide-only">${measurementText(each.measuredGroups)}</td>
        <td class="n wide-only">${lastWriteText(each.measuredLastWriteMs)}</td></tr>`,
            )
          : html`<${SkeletonRows} columns="7"/>`
      }</tbody></table>
      ${
        topics && !topics.length
          ? q || kind
            ? html`
              <p class="empty">
              No topics ${data.incompleteFilters?.includes(kind) ? "are known to " : ""}match${
                q
                  ? html` “<b>${q}</b>
              ”`
                  : ""
              }${kind ? `${q ? " and" : ""} this filter` : ""}.</p>`
            : html`<div class="empty stack">
              <p>${isSubjectToAcls() ? "There are no topics that you may describe." : "No topics yet."}</p>
              <${ActionButton} action="CREATE_TOPIC" class="primary" onClick=${() => setCreating(true)}>New topic</>
              <code>weir topic create orders --partitions 6</code></div>`
          : ""
      }
      <${Pagination} skip=${request.skip} max=${PAGE_SIZE} shown=${topics?.length || 0} matches=${data?.matches || 0}
        isPartial=${data?.incompleteFilters?.includes(kind)} onSkip=${n => setParams({ skip: n || "" }, true)}/>
    </section>
    ${
      isCreating &&
      html`<${NewTopic} onClose=${() => {
        setCreating(false);
        refresh();
      }}/>`
    }`;
}

const RETENTION_OPTIONS = [
  ["", "cluster default"],
  ["86400000", "1 day"],
  ["604800000", "7 days"],
  ["2592000000", "30 days"],
  ["-1", "unlimited"],
  ["compact", "compact: latest record per key"],
];

function NewTopic({ onClose }) {
  const [name, setName] = useState(""),
    [partitions, setPartitions] = useState("6"),
    [replicas, setReplicas] = useState(""),
    [retention, setRetention] = useState("");
  const configs =
    retention === "compact" ? { "cleanup.policy": "compact" } : retention ? { "retention.ms": retention } : {};
  const partitionCount = parseCount(partitions);
  const factor = replicas ? parseCount(replicas) : {};
  const command = commandLine(
    "weir topic create",
    name || "NAME",
    "--partitions",
    partitionCount.value ?? "N",
    ...(replicas ? ["--replication-factor", factor.value ?? "N"] : []),
    ...Object.entries(configs).map(([k, v]) => `--config ${k}=${v}`),
  );
  const isValidName = /^[\w.-]{1,249}$/.test(name);
  const problem =
    useDenial("CREATE_TOPIC", { topic: isValidName ? name : "" }) ||
    (!name && "Enter a name.") ||
    (!isValidName && "A name can contain only letters, digits, dots, hyphens and underscores, up to 249 characters.") ||
    (partitionCount.problem && `Partitions: ${partitionCount.problem}`) ||
    (factor.problem && `Replication factor: ${factor.problem}`);
  const create = async () => {
    await call("AdminService/CreateTopic", {
      name,
      partitions: partitionCount.value,
      replicationFactor: factor.value,
      configs,
    });
    return { notice: `Created the topic ${name}.`, url: link("topic", { name }) };
  };
  const numberField = (value, set, label, hint, advice) =>
    html`<label>${label} <small>${advice}</small>
      <input inputmode="numeric" value=${value} placeholder=${hint}
      onInput=${e => set(e.target.value.trim())}/></label>`;
  return html`<${Dialog} title="New topic" action=${name ? `Create ${name}` : "Create"} problem=${problem}
      command=${command} run=${create} onClose=${onClose}>
    <label>
      Name <input value=${name} autocomplete="off" spellcheck="false" onInput=${e => setName(e.target.value)}/></label>
    ${numberField(
      partitions,
      setPartitions,
      "Partitions",
      "",
      "limits the parallel consumers in a group; can be increased later",
    )}
    ${numberField(
      replicas,
      setReplicas,
      "Replication factor",
      "3, or the number of nodes if fewer",
      "each replica is on a different node",
    )}
    <label class="row">Retention <select value=${retention} onChange=${e => setRetention(e.target.value)}>
      ${RETENTION_OPTIONS.map(([value, text]) => html`<option value=${value}>${text}</option>`)}</select></label>
  </>`;
}
