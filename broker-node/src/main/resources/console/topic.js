// One topic: where its partitions are, who reads it, how it is set; and its records.
import { html, useEffect, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { Bar, Findings, link, Trouble, Waiting } from "./parts.js";
import { Change, configText, Delete, Grow } from "./settings.js";
import { Records } from "./records.js";
import { count, duration, rate, several, size } from "./words.js";

const NODES_SHOWN = 12,
  ENDS_MAX = 100;

// Where each partition begins and ends, by its leader's word; asked once in a while.
function useEnds(name, partitions) {
  const [ends, setEnds] = useState({});
  useEffect(() => {
    if (!partitions || partitions > ENDS_MAX) return;
    const control = new AbortController();
    const ask = () =>
      document.hidden ||
      Array.from({ length: partitions }, (_, partition) =>
        call(
          "FetchService/ListOffsets",
          { topic: { name }, partition, position: { latest: true } },
          control.signal,
        ).then(
          answer =>
            setEnds(before => ({
              ...before,
              [partition]: BigInt(answer.highWatermark || 0) - BigInt(answer.logStartOffset || 0),
            })),
          () => {},
        ),
      );
    ask();
    const timer = setInterval(ask, 30000);
    return () => {
      clearInterval(timer);
      control.abort();
    };
  }, [name, partitions]);
  return ends;
}

const Replica = ({ of, node, silent }) => {
  const is =
    of.leader === node
      ? ["leads", "leads"]
      : (of.isr || []).includes(node)
        ? ["sync", "in sync"]
        : (of.replicas || []).includes(node)
          ? ["behind", silent.includes(node) ? "away" : "catches up"]
          : ["none", "no replica"];
  return html`<td class="c"><i data-r=${is[0]}>${is[1]}</i></td>`;
};

function Partitions({ name, partitions, usage, onGrow }) {
  const nodes = [...new Set(partitions.flatMap(each => each.replicas || []))].sort((a, b) => a - b),
    ends = useEnds(name, partitions.length);
  const leaders = new Map((usage.replicas || []).map(each => [`${each.partition || 0}/${each.nodeId}`, each]));
  const of = each => leaders.get(`${each.partition || 0}/${each.leader}`) || {};
  const sizes = partitions.map(each => Number(of(each).sizeBytes || 0)),
    most = Math.max(...sizes, 1),
    usual = [...sizes].sort((a, b) => a - b)[sizes.length >> 1];
  const large = sizes.indexOf(most),
    isMap = nodes.length <= NODES_SHOWN,
    silent = usage.unresponsiveNodes || [];
  return html`<section class="panel"><header><h2>Partitions</h2>
      <small class="row"><span><i data-r="leads" aria-hidden="true"></i> leads</span> <span><i data-r="sync" aria-hidden="true"></i> in sync</span> <span><i data-r="behind" aria-hidden="true"></i> behind</span></small></header>
    <table><thead><tr><th class="n">No.</th>${isMap ? nodes.map((node, i) => html`<th class="c">${i ? node : `Node ${node}`}</th>`) : html`<th>Leader</th><th>In sync</th>`}<th class="fill opt">Share</th><th class="n">Size</th><th class="n opt">Written</th><th class="n opt">Records</th></tr></thead>
    <tbody>${partitions.map(
      (
        each,
        i,
      ) => html`<tr key=${i}><th scope="row" class="n"><a href=${link("topic", { name, tab: "records", partition: i })}>${i}</a></th>
      ${isMap ? nodes.map(node => html`<${Replica} of=${each} node=${node} silent=${silent}/>`) : html`<td>${each.leader ?? "none"}</td><td>${(each.isr || []).join(", ")}</td>`}
      <td class="fill opt"><${Bar} share=${sizes[i] / most}/></td><td class="n">${of(each).sizeBytes === undefined && !usage.replicas ? "" : size(of(each).sizeBytes)}</td>
      <td class="n opt">${rate(of(each).bytesPerSecond)}</td><td class="n opt" title="At most: some may have been compacted away">${ends[i] === undefined ? "" : count(String(ends[i]))}</td></tr>`,
    )}</tbody></table>
    ${usual > 1e6 && most > 2 * usual ? html`<p class="edge">Partition ${large} is ${(most / usual).toFixed(1)} times as large as most: a few keys are far more frequent.</p>` : ""}
    <p class="edge row"><button class="push" onClick=${onGrow}>Add partitions…</button></p>
  </section>`;
}

function ReadBy({ name }) {
  const { data } = useCall("ClusterStatusService/SearchGroups", { nameContains: name, max: 200 });
  const groups = (data?.groups || []).filter(each => (each.topics || []).includes(name));
  return html`<section class="panel"><header><h2>Read by</h2> <a href=${link("groups", { q: name })}>${several(groups.length, "group")}</a></header>
    ${groups.length ? html`<table><tbody>${groups.slice(0, 8).map(each => html`<tr key=${each.group}><th scope="row" class="fill"><a href=${link("group", { name: each.group })}>${each.group}</a></th><td class="n">${duration(each.lagMs)}${each.members ? "" : ", empty"}</td></tr>`)}</tbody></table>` : html`<p class="pad soft">No group has a place in it.</p>`}
  </section>`;
}

const SOURCES = {
  CONFIG_SOURCE_TOPIC: "this topic",
  CONFIG_SOURCE_CLUSTER: "cluster",
  CONFIG_SOURCE_BROKER: "node",
  CONFIG_SOURCE_FILE: "file",
};
const USUAL = ["retention.ms", "min.insync.replicas", "cleanup.policy", "durability"];

function Settings({ configs, onOpen }) {
  const [isAll, setAll] = useState(false),
    isOwn = each => each.source === "CONFIG_SOURCE_TOPIC",
    place = each => (USUAL.includes(each.name) ? USUAL.indexOf(each.name) : USUAL.length);
  const sorted = [...configs].sort((a, b) => isOwn(b) - isOwn(a) || place(a) - place(b));
  const shown = isAll ? sorted : sorted.filter(each => isOwn(each) || USUAL.includes(each.name));
  return html`<section class="panel"><header><h2>Settings</h2> <button onClick=${() => onOpen("change")}>Change</button></header>
    <table><tbody>${shown.map(
      each => html`<tr key=${each.name}><th scope="row" class="fill" title=${each.name + ": " + each.description}>${each.name}</th>
      <td class="n">${isOwn(each) ? html`<b>${configText(each)}</b>` : configText(each)}</td><td class=${isOwn(each) ? "" : "soft"}>${SOURCES[each.source] || "default"}</td></tr>`,
    )}</tbody></table>
    <p class="edge row">${isAll || shown.length === configs.length ? "" : html`<button class="link" onClick=${() => setAll(true)}>${configs.length - shown.length} more${sorted.slice(shown.length).every(each => each.source === "CONFIG_SOURCE_DEFAULT") ? ", all default" : ""}</button>`}
      <button class="push" onClick=${() => onOpen("delete")}>Delete topic…</button></p>
  </section>`;
}

export function Topic({ values, health }) {
  const { name, tab } = values,
    [dialog, open] = useState(),
    { data, error, atMs, again } = useCall("MetadataService/DescribeTopic", { topic: { name } });
  const usage = useCall("MetadataService/DescribeReplicas", { topic: { name } }).data || {},
    topic = data?.topic,
    partitions = topic?.partitions || [];
  const led = new Map((usage.replicas || []).map(each => [`${each.partition || 0}/${each.nodeId}`, each])),
    sum = field =>
      partitions.reduce((n, each) => n + Number(led.get(`${each.partition || 0}/${each.leader}`)?.[field] || 0), 0);
  const [first] = useState({}),
    id = topic?.id;
  if (id && !first.id) first.id = id;
  const isRecords = tab === "records",
    close = () => {
      open();
      again();
    },
    isGone = error?.reason === "UNKNOWN_TOPIC_OR_PARTITION";
  return html`
    <div class="head"><div><h1>${name}</h1><p>${topic ? `${several(partitions.length, "partition")}, ${several((partitions[0]?.replicas || []).length, "replica")} each${usage.replicas ? `, ${size(sum("sizeBytes"))} in one copy, ${sum("bytesPerSecond") ? rate(sum("bytesPerSecond")) : "nothing written now"}` : ""}` : " "}</p></div>
      <nav class="tabs row" aria-label=${name}><a class="btn" href=${link("topic", { name })} aria-current=${isRecords ? undefined : "page"}>Partitions</a><a class="btn" href=${link("topic", { name, tab: "records" })} aria-current=${isRecords ? "page" : undefined}>Records</a></nav></div>
    ${isGone ? html`<section class="panel"><p class="empty">${data ? "This topic has been deleted." : html`There is no topic <b>${name}</b>.`} <a href=${link("history", { q: name })}>What happened to it</a></p></section>` : html`<${Trouble} of=${error} atMs=${atMs}/>`}
    ${id && id !== first.id ? html`<section class="panel"><p class="edge">This topic was deleted and made again while you looked: it is another one.</p></section>` : ""}
    ${
      isGone
        ? ""
        : isRecords
          ? html`<${Records} name=${name} partitions=${partitions.length} values=${values}/>`
          : html`
      <${Findings} all=${(health.data?.findings || []).filter(each => each.topic === name)}/>
      <div class="cols">${topic ? html`<${Partitions} name=${name} partitions=${partitions} usage=${usage} onGrow=${() => open("grow")}/>` : html`<section class="panel"><table><tbody><${Waiting} columns="6"/></tbody></table></section>`}
        <div class="stack"><${ReadBy} name=${name}/>${topic && html`<${Settings} configs=${topic.configs || []} onOpen=${open}/>`}</div></div>`
    }
    ${dialog === "change" && html`<${Change} name=${name} configs=${topic.configs} onClose=${close}/>`}
    ${dialog === "grow" && html`<${Grow} name=${name} now=${partitions.length} onClose=${close}/>`}
    ${dialog === "delete" && html`<${Delete} name=${name} sizeBytes=${sum("sizeBytes")} written=${sum("bytesPerSecond")} onClose=${close}/>`}`;
}
