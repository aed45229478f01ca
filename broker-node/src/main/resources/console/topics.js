// All topics: found at once, sorted and cut by the node.
import { html, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { By, Choice, Dialog, link, Pages, Search, show, State, Trouble, useSteady, Waiting } from "./parts.js";
import { ago, count, rate, several, shell, size } from "./words.js";

const MAX = 100;
const KINDS = [
  ["", "All"],
  ["TOPIC_FILTER_UNHEALTHY", "Not well"],
  ["TOPIC_FILTER_NO_CONSUMERS", "No reader"],
  ["TOPIC_FILTER_IDLE", "Idle 30 days"],
];

export const Health = ({ of }) =>
  of.offlinePartitions
    ? html`<${State} is="broken">${of.offlinePartitions} of ${of.partitions} not led</>`
    : of.underReplicatedPartitions
      ? html`<${State} is="degraded">${of.underReplicatedPartitions} of ${of.partitions} behind</>`
      : html`<span class="soft">all</span>`;

export function Topics({ values }) {
  const [isMaking, setMaking] = useState(false);
  const { q = "", kind = "", by = "", up, skip = "0" } = values;
  const request = {
    nameContains: q.trim(),
    filter: kind || undefined,
    order: by || undefined,
    ascending: !!up,
    skip: Number(skip) || 0,
    max: MAX,
  };
  const { data, error, atMs, again } = useCall("ClusterStatusService/SearchTopics", request);
  const topics = useSteady(data && (data.topics || []), "name", JSON.stringify(request));
  const sort = (order, isUp) => show({ by: order, up: isUp ? 1 : "", skip: "" }),
    sorted = { is: by, isUp: !!up, onSort: sort };
  return html`
    <div class="head"><div><h1>Topics</h1><p>${data ? `${several(data.totalTopics, "topic")}, ${several(data.totalPartitions, "partition")}, ${size(data.totalBytes)} in one copy` : " "}</p></div>
      <button class="go" onClick=${() => setMaking(true)}>New topic</button></div>
    <${Trouble} of=${error} atMs=${atMs}/>
    <section class="panel">
      <search class="row"><${Search} value=${q} hint="Filter by name" label="Filter topics by name" onInput=${text => show({ q: text, skip: "" })}/>
        <${Choice} is=${kind} onChoose=${next => show({ kind: next, skip: "" })} all=${KINDS.map(([value, name], i) => [value, name, data && count(data.countsByFilter?.[i])])}/></search>
      <table id="topics"><thead><tr>
        <${By} ...${sorted} order="TOPIC_ORDER_NAME" class="fill">Topic</><${By} ...${sorted} order="TOPIC_ORDER_PARTITIONS" class="n opt">Partitions</><th>In sync</th>
        <${By} ...${sorted} order="" class="n">Size</><${By} ...${sorted} order="TOPIC_ORDER_WRITTEN" class="n opt">Written</>
        <${By} ...${sorted} order="TOPIC_ORDER_GROUPS" class="n opt">Groups</><${By} ...${sorted} order="TOPIC_ORDER_LAST_WRITE" class="n opt">Last write</>
      </tr></thead><tbody>${
        topics
          ? topics.map(
              each => html`<tr key=${each.name}>
        <th scope="row" class="fill"><a href=${link("topic", { name: each.name })}>${each.name}</a></th><td class="n opt">${count(each.partitions)}</td><td><${Health} of=${each}/></td>
        <td class="n">${each.sizeBytes === undefined ? html`<span class="soft" title="Nobody has used it since its nodes started">at rest</span>` : size(each.sizeBytes)}</td><td class="n opt">${rate(each.bytesPerSecond)}</td>
        <td class="n opt">${each.groups ? count(each.groups) : "–"}</td><td class="n opt">${each.lastWriteMs ? ago(each.lastWriteMs) : "–"}</td></tr>`,
            )
          : html`<${Waiting} columns="7"/>`
      }</tbody></table>
      ${
        topics && !topics.length
          ? q || kind
            ? html`<p class="empty">No topic ${kind ? "is like that" : "has"} ${q ? html`“<b>${q}</b>” in its name` : ""}.</p>`
            : html`<div class="empty stack"><p>No topics yet.</p><button class="go" onClick=${() => setMaking(true)}>New topic</button><code>weir topic create orders --partitions 6</code></div>`
          : ""
      }
      <${Pages} skip=${request.skip} max=${MAX} shown=${topics?.length || 0} matches=${data?.matches || 0} onSkip=${n => show({ skip: n || "" }, true)}/>
    </section>
    ${
      isMaking &&
      html`<${NewTopic} onClose=${() => {
        setMaking(false);
        again();
      }}/>`
    }`;
}

const KEEPS = [
  ["", "as the cluster does"],
  ["86400000", "1 day"],
  ["604800000", "7 days"],
  ["2592000000", "30 days"],
  ["-1", "for ever"],
  ["compact", "the newest of each key"],
];

function NewTopic({ onClose }) {
  const [name, setName] = useState(""),
    [partitions, setPartitions] = useState("6"),
    [replicas, setReplicas] = useState(""),
    [keep, setKeep] = useState("");
  const configs = keep === "compact" ? { "cleanup.policy": "compact" } : keep ? { "retention.ms": keep } : {};
  const command = [
    "weir topic create",
    shell(name || "NAME"),
    "--partitions",
    partitions || 0,
    ...(replicas ? ["--replication-factor", replicas] : []),
    ...Object.entries(configs).map(([k, v]) => `--config ${k}=${v}`),
  ].join(" ");
  const isName = /^[\w.-]{1,249}$/.test(name);
  const make = async () => {
    await call("AdminService/CreateTopic", {
      name,
      partitions: Number(partitions),
      replicationFactor: Number(replicas),
      configs,
    });
    location.hash = link("topic", { name });
  };
  const number = (value, set, label, hint, advice) =>
    html`<label>${label} <small>${advice}</small><input inputmode="numeric" pattern="[0-9]*" value=${value} placeholder=${hint} onInput=${e => set(e.target.value.trim())}/></label>`;
  return html`<${Dialog} title="New topic" action=${name ? `Make ${name}` : "Make it"} isReady=${isName && /^\d+$/.test(partitions) && /^\d*$/.test(replicas)} command=${command} run=${make} onClose=${onClose}>
    <label>Name <input value=${name} autocomplete="off" spellcheck="false" onInput=${e => setName(e.target.value)}/></label>
    ${name && !isName ? html`<p data-s="degraded">A name has letters, digits, dots, hyphens and underscores, and nothing else.</p>` : ""}
    ${number(partitions, setPartitions, "Partitions", "", "as many as programs are to read at once; more can be added")}
    ${number(replicas, setReplicas, "Replicas", "3, or as many as there are nodes", "each on another node")}
    <label class="row">Keeps records <select value=${keep} onChange=${e => setKeep(e.target.value)}>${KEEPS.map(([value, text]) => html`<option value=${value}>${text}</option>`)}</select></label>
  </>`;
}
