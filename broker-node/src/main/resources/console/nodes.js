// Which node may be stopped now? And the disks.
import { html, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { Bar, Dialog, State, Time, Trouble, Waiting } from "./parts.js";
import { NodeState, Used } from "./overview.js";
import { count, rate, several } from "./words.js";

const listed = ids => (ids.length < 2 ? ids.join("") : `${ids.slice(0, -1).join(", ")} and ${ids.at(-1)}`);
function advice(nodes) {
  const may = nodes.filter(each => each.serving && each.safeToStop).map(each => each.nodeId),
    not = nodes.filter(each => each.serving && !each.safeToStop);
  const first = may.length
    ? `${may.length === 1 ? "Node" : "Nodes"} ${listed(may)} may be stopped now${may.length > 1 ? ", one at a time" : ""}.`
    : "No node may be stopped now.";
  return [first, ...not.slice(0, 2).map(each => `Node ${each.nodeId} not: ${each.stopReason}.`)].join(" ");
}

function Drain({ node, onClose }) {
  const scope = { broker: node.nodeId },
    { data } = useCall("AdminService/DescribeConfigs", { scope }, 0);
  const isOut = (data?.configs || []).some(each => each.name === "leader.drain" && each.value === "true");
  const run = () =>
    call(
      "AdminService/AlterConfigs",
      isOut ? { scope, remove: ["leader.drain"] } : { scope, set: { "leader.drain": "true" } },
    );
  return html`<${Dialog} title=${isOut ? `Let node ${node.nodeId} lead again?` : `Drain node ${node.nodeId}?`} action=${isOut ? "Let it lead" : `Drain node ${node.nodeId}`} isGrave isReady=${!!data} command=${`weir cluster drain ${node.nodeId}${isOut ? " --undo" : ""}`} run=${run} onClose=${onClose}>
    <p>${isOut ? "It was drained. Leaderships that are its own come back." : `${several(node.leaderships, "leadership")} go to other nodes within seconds, and stay away until you undo it. Clients see no error. No data moves.`}</p>
    ${!isOut && !node.safeToStop ? html`<p data-s="degraded">It may not be stopped then either: ${node.stopReason}.</p>` : ""}</>`;
}

function Quorum({ health }) {
  const { data } = useCall("MetadataService/DescribeQuorum"),
    voters = data?.voters || [],
    end = Math.max(0, ...voters.map(each => Number(each.matchIndex || 0)), Number(data?.committedIndex || 0));
  const margin = health.error ? undefined : health.data?.quorum;
  const stateOf = id =>
    !margin
      ? ["unknown", "unknown"]
      : (margin.unavailableVoters || []).includes(id)
        ? ["broken", "not in contact"]
        : ["well", id === data.leaderId ? "leads, controller" : "follows"];
  const known = voters.every(each => each.matchIndex !== undefined);
  return html`<section class="panel"><header><h2>Metadata quorum</h2> <small>${voters.length ? `${(voters.length >> 1) + 1} of ${several(voters.length, "voter")} must run${margin ? `, ${margin.spareVoters || 0} more may fail` : ""}` : ""}</small></header>
    <table><thead><tr><th>Voter</th><th>State</th><th class="opt">Address</th>${known ? html`<th class="n">Behind</th>` : ""}</tr></thead><tbody>${voters.map(
      each => html`<tr key=${each.nodeId}><th scope="row">${each.nodeId}</th>
      <td><${State} is=${stateOf(each.nodeId)[0]}>${stateOf(each.nodeId)[1]}</></td><td class="opt">${each.address}</td>${known ? html`<td class="n">${count(Math.max(0, end - Number(each.matchIndex)))}</td>` : ""}</tr>`,
    )}</tbody></table></section>`;
}

export function Nodes({ health }) {
  const { data, error, atMs, again } = useCall("ClusterStatusService/DescribeNodes"),
    nodes = data?.nodes || [],
    serving = nodes.filter(each => each.serving && each.version).length,
    [draining, drain] = useState();
  const versions = [...new Set(nodes.map(each => each.version).filter(Boolean))];
  return html`
    <div class="head"><div><h1>${data ? `${several(serving, "node")} ${serving === 1 ? "serves" : "serve"}${serving < nodes.length ? `, ${nodes.length - serving} ${nodes.length - serving === 1 ? "does" : "do"} not` : ""}` : " "}</h1><p>${data ? advice(nodes) : " "}</p></div></div>
    <${Trouble} of=${error} atMs=${atMs}/>
    <section class="panel"><header><h2>Nodes</h2></header><table><thead><tr><th>Node</th><th>State</th><th class="opt">Address</th><th class="opt">Rack</th><th class="n opt">Leads</th><th class="n opt">Replicas</th><th class="n opt" title="By the clients that are connected to it">Clients write</th><th class="n opt">Read</th><th class="opt">Up since</th><th>May stop</th><td></td></tr></thead>
      <tbody>${
        data
          ? nodes.map(each => {
              const now = (each.traffic || []).at(-1) || {};
              return html`<tr key=${each.nodeId}><th scope="row">${each.nodeId}</th><td><${NodeState} of=${each}/></td><td class="opt">${each.address}</td><td class="opt">${each.rack || "–"}</td>
        <td class="n opt">${count(each.leaderships)}</td><td class="n opt">${count(each.replicas)}</td><td class="n opt">${rate(now.writtenBytes)}</td><td class="n opt">${rate(now.readBytes)}</td><td class="opt">${each.startedMs ? html`<${Time} ms=${each.startedMs}/>` : "–"}</td>
        <td title=${each.stopReason}>${!each.serving ? "–" : each.safeToStop ? "now" : html`<${State} is="degraded">not now</>`}</td>
        <td class="n">${each.serving ? html`<button class="link" aria-label="Drain node ${each.nodeId}" onClick=${() => drain(each)}>Drain…</button>` : ""}</td></tr>`;
            })
          : html`<${Waiting} columns="11"/>`
      }</tbody></table></section>
    <section class="panel"><header><h2>Disks</h2></header><table><thead><tr><th>Node</th><th class="opt">Directory</th><th class="fill">Used</th><td></td></tr></thead>
      <tbody>${nodes.flatMap(each =>
        (each.directories || []).map(at => {
          const total = Number(at.totalBytes || 0),
            free = Number(at.freeBytes || 0);
          return html`<tr key=${each.nodeId + at.path}><th scope="row">${each.nodeId}</th><td class="opt"><code>${at.path}</code></td>
        <td class="fill">${total ? html`<${Bar} share=${1 - free / total}/>` : ""}</td><td class="n"><${Used} total=${total} free=${free}/></td></tr>`;
        }),
      )}</tbody></table></section>
    <div class="cols half"><${Quorum} health=${health}/>
      <section class="panel"><header><h2>Versions</h2> <small>${versions.length === 1 ? "all the same" : versions.length ? "not all the same" : ""}</small></header>
        <table><thead><tr><th>Version</th><th>Nodes</th></tr></thead><tbody>${versions.map(each => html`<tr><th scope="row">${each}</th><td>${listed(nodes.filter(n => n.version === each).map(n => n.nodeId))}</td></tr>`)}</tbody></table></section></div>
    ${
      draining &&
      html`<${Drain} node=${draining} onClose=${() => {
        drain();
        again();
      }}/>`
    }`;
}
