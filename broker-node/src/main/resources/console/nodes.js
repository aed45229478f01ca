// The nodes page: which nodes are safe to stop, their disks and versions, and the metadata quorum.
import { html, useState } from "./preact.js";
import { call, isDenied, useCall } from "./api.js";
import { Bar, DeniedPage, Status, Time, ErrorBanner, link, SkeletonRows, FailureNote } from "./components.js";
import { Dialog } from "./dialog.js";
import { NodeState, DiskUsage, isDecommissioned, leaderCount, nodeRate } from "./overview.js";
import { Decommission } from "./plans.js";
import { count, plural, size } from "./format.js";
import { ActionButton } from "./permissions.js";

const formatList = ids => (ids.length < 2 ? ids.join("") : `${ids.slice(0, -1).join(", ")} and ${ids.at(-1)}`);
const unknownOn = ids => `unknown on ${ids.length === 1 ? "node" : "nodes"} ${formatList(ids)}`;

function stopAdvice(nodes) {
  const safe = nodes.filter(each => each.serving && each.safeToStop && !each.stopReason).map(each => each.nodeId),
    withCaveat = nodes.filter(each => each.serving && each.safeToStop && each.stopReason),
    unsafe = nodes.filter(each => each.serving && !each.safeToStop);
  const first = safe.length
    ? `${safe.length === 1 ? "Node" : "Nodes"} ${formatList(safe)} can be stopped safely` +
      (safe.length > 1 ? ", one at a time." : ".")
    : `No node can be stopped ${withCaveat.length ? "without side effects" : "safely"} now.`;
  return [
    first,
    ...withCaveat.slice(0, 2).map(each => `Node ${each.nodeId} can be stopped, but ${each.stopReason}.`),
    ...unsafe.slice(0, 2).map(each => `Node ${each.nodeId} is not safe to stop: ${each.stopReason}.`),
  ].join(" ");
}

function SafeToStop({ node }) {
  if (!node.serving) return "–";
  if (!node.safeToStop) return html`<${Status} kind="degraded">no</>`;
  return node.stopReason ? html`<${Status} kind="degraded">yes, but</> ${node.stopReason}` : "yes";
}

// A node of an earlier version does not report how many leaderships can move.
function drainEffect({ leaderships = 0, movableLeaderships: movable }) {
  if (movable === 0 && leaderships > 0)
    return (
      `No leadership can move now: each of the node's ${plural(leaderships, "partition")} lacks an in-sync replica ` +
      "on a node that is serving and not drained."
    );
  const staying = leaderships - movable > 0 ? ` The other ${count(leaderships - movable)} cannot move now.` : "";
  return (
    `Leadership of up to ${plural(movable ?? leaderships, "partition")} moves to other nodes within seconds ` +
    `and stays there until you undo the drain.${staying} Clients see no errors, and no data moves.`
  );
}

function Drain({ node, onClose }) {
  const scope = { broker: node.nodeId },
    // The action must not turn into its opposite while the dialog is open.
    [isDrained] = useState(node.drained);
  const run = async () => {
    const change = isDrained ? { remove: ["leader.drain"] } : { set: { "leader.drain": "true" } };
    await call("AdminService/AlterConfigs", { scope, ...change });
    return { notice: isDrained ? `Undid the drain of node ${node.nodeId}.` : `Marked node ${node.nodeId} as drained.` };
  };
  return html`
    <${Dialog} title=${isDrained ? `Undo the drain of node ${node.nodeId}?` : `Drain node ${node.nodeId}?`}
    action=${isDrained ? "Undo drain" : `Drain node ${node.nodeId}`} focusCancel
    command=${`weir cluster drain ${node.nodeId}${isDrained ? " --undo" : ""}`} run=${run} onClose=${onClose}>
    <p>${
      isDrained
        ? "The node is drained. It will again lead the partitions for which it is the preferred leader."
        : drainEffect(node)
    }</p>
    ${
      !isDrained &&
      node.safeToStop &&
      node.stopReason &&
      html`<p data-status="degraded">Note that ${node.stopReason}.</p>`
    }
    ${
      !isDrained && !node.safeToStop
        ? html`<p data-status="degraded">The node will still not be safe to stop: ${node.stopReason}.</p>`
        : ""
    }</>`;
}

function Quorum({ health }) {
  const { current: data, error } = useCall("MetadataService/DescribeQuorum"),
    voters = data?.voters || [],
    end = Math.max(0, ...voters.map(each => Number(each.matchIndex || 0)), Number(data?.committedIndex || 0));
  const margin = health.error ? undefined : health.data?.quorum;
  const stateOf = id =>
    !margin
      ? ["unknown", "unknown"]
      : (margin.unavailableVoters || []).includes(id)
        ? ["broken", "not in contact"]
        : ["healthy", id === data.leaderId ? "leader, controller" : "follower"];
  const hasProgress = voters.every(each => each.matchIndex !== undefined);
  return html`<section class="panel"><header><h2>Metadata quorum</h2> <small>${
    voters.length
      ? `${(voters.length >> 1) + 1} of ${plural(voters.length, "voter")} required` +
        (margin ? `, ${margin.spareVoters || 0} more can fail` : "")
      : ""
  }</small></header>
    <table><thead><tr><th>Voter</th><th>State</th><th class="wide-only">Address</th>
      ${hasProgress ? html`<th class="n">Lag</th>` : ""}</tr></thead><tbody>${voters.map(
        each => html`<tr key=${each.nodeId}><th scope="row">${each.nodeId}</th>
      <td><${Status} kind=${stateOf(each.nodeId)[0]}>${stateOf(each.nodeId)[1]}</></td>
        <td class="wide-only">${each.address}</td>${
          hasProgress
            ? html`
            <td class="n">
            ${stateOf(each.nodeId)[0] === "healthy" ? count(Math.max(0, end - Number(each.matchIndex))) : "unknown"}
            </td>`
            : ""
        }</tr>`,
      )}</tbody></table><${FailureNote} error=${error} subject="the quorum"/></section>`;
}

const MAX_OWNERS = 10;

function ownerName({ user, address, clientId, system }) {
  if (user) return `user ${user}`;
  if (address) return clientId ? `client ${clientId} at ${address}` : `address ${address}`;
  return system ? "nodes and super users" : "unknown owner";
}

function holdingsOf({ nodeId, resources = [] }) {
  return resources.flatMap(({ resource, limitBytes, owners = [], clients = [] }) => {
    const toRow = each => ({ nodeId, resource, name: ownerName(each), bytes: Number(each.bytes || 0) });
    return [...owners, ...clients].map(toRow).map(row => ({ ...row, share: row.bytes / Number(limitBytes) }));
  });
}

function LargestOwners({ nodes }) {
  const rows = nodes.flatMap(holdingsOf).sort((a, b) => b.share - a.share);
  const unknown = nodes.filter(each => !each.resources).map(each => each.nodeId);
  const toRow = row =>
    html`<tr><th scope="row" class="fill" title=${row.name}>${row.name}</th><td>${row.resource}</td>
      <td class="n wide-only">${row.nodeId}</td><td class="n wide-only">${size(row.bytes)}</td>
      <td class="n">${Math.round(100 * row.share)}%</td></tr>`;
  return html`<section class="panel">
    <header><h2>Largest memory users</h2> <small>${unknown.length ? unknownOn(unknown) : ""}</small></header>
    <table><thead><tr><th class="fill">User or client</th><th>Limit</th><th class="n wide-only">Node</th>
      <th class="n wide-only">Holds</th><th class="n">Share</th></tr></thead>
      <tbody>${rows.slice(0, MAX_OWNERS).map(toRow)}</tbody></table></section>`;
}

const WARNING_SHARE = 0.8;

// Returns each limit as it is on the node that is closest to it, the monitored limits first.
function fullestLimits(nodes) {
  const byName = new Map();
  for (const { nodeId, limits = [] } of nodes) {
    for (const each of limits) {
      const share = Number(each.used || 0) / Number(each.limit || 1);
      if (share > (byName.get(each.name)?.share ?? -1)) byName.set(each.name, { ...each, nodeId, share });
    }
  }
  return [...byName.values()].sort((a, b) => !a.monitored - !b.monitored);
}

function LimitRow({ name, nodeId, unit, used = 0, limit = 0, share, monitored, remedy }) {
  const format = unit === "LIMIT_UNIT_BYTES" ? size : count;
  const percent = `${Math.floor(100 * share)}%`;
  return html`<tr><th scope="row" class="fill" title=${name}>${name}</th><td class="n">${nodeId}</td>
    <td class="n wide-only">${format(Number(used))}</td><td class="n">${format(Number(limit))}</td>
    <td class="n">${monitored && share >= WARNING_SHARE ? html`<${Status} kind="degraded">${percent}</>` : percent}</td>
      <td class="wide-only">${remedy}</td></tr>`;
}

function Limits({ nodes }) {
  const [showsAll, setShowsAll] = useState(false);
  const rows = fullestLimits(nodes).filter(row => showsAll || row.monitored);
  const unknown = nodes.filter(each => !each.limits).map(each => each.nodeId);
  return html`<section class="panel">
    <header><h2>Limits</h2> <small>${unknown.length ? unknownOn(unknown) : "on the fullest node"}</small>
    <button class="link" onClick=${() => setShowsAll(!showsAll)}>
      ${showsAll ? "Hide" : "Show"} caches and buffers</button></header>
    <table><thead><tr><th class="fill">Name</th><th class="n">Node</th><th class="n wide-only">Used</th>
      <th class="n">Limit</th><th class="n">Use</th><th class="wide-only">Remedy</th></tr></thead>
      <tbody>${rows.map(row => html`<${LimitRow} key=${row.name} ...${row}/>`)}</tbody></table></section>`;
}

export function Nodes({ health }) {
  const { data, error, atMs, refresh } = useCall("ClusterStatusService/DescribeNodes"),
    nodes = data?.nodes || [],
    members = nodes.filter(each => !isDecommissioned(each)),
    serving = members.filter(each => each.serving && each.version).length,
    [draining, setDraining] = useState(),
    [isDecommissioning, setDecommissioning] = useState(false);
  if (isDenied(error)) return html`<${DeniedPage} title="Nodes" error=${error}/>`;
  const unavailable = members.length - serving;
  const title = `${plural(serving, "node")} serving${unavailable ? `, ${unavailable} unavailable` : ""}`;
  const versionOf = node => node.version || "unknown";
  const versions = [...new Set(nodes.map(versionOf))];
  return html`
    <div class="page-header"><div><h1>${error ? "The state of the nodes is unknown" : data ? title : " "}</h1>
        <p>${data && !error ? stopAdvice(nodes) : " "}</p></div>
      <${ActionButton} action="OPERATE_CLUSTER" onClick=${() => setDecommissioning(true)}>Decommission a node…</></div>
    <${ErrorBanner} error=${error} atMs=${atMs}/>
    <section class="panel"><header><h2>Nodes</h2></header>
      <table><thead><tr><th>Node</th><th>State</th><th class="wide-only">Address</th><th class="wide-only">Rack</th>
      <th class="n wide-only">Leaders</th><th class="n wide-only">Replicas</th>
      <th class="n wide-only" title="Produced by the clients that are connected to this node">Bytes in</th>
      <th class="n wide-only">Bytes out</th><th class="wide-only">Up since</th><th class="wrap">Safe to stop</th>
      <td></td></tr></thead>
      <tbody>${
        data
          ? nodes.map(each => {
              return html`<tr key=${each.nodeId}>
                <th scope="row"><a class="inline" href=${link("node", { id: each.nodeId })}
          title="Configuration of node ${each.nodeId}">${each.nodeId}</a></th>
        <td><${NodeState} node=${each}/></td><td class="wide-only">${each.address}</td>
          <td class="wide-only">${each.rack || "–"}</td>
        <td class="n wide-only">${leaderCount(each)}</td><td class="n wide-only">${count(each.replicas)}</td>
          <td class="n wide-only">${nodeRate(each, "writtenBytes")}</td>
          <td class="n wide-only">${nodeRate(each, "readBytes")}</td>
          <td class="wide-only">${each.startedMs ? html`<${Time} ms=${each.startedMs}/>` : "unknown"}</td>
        <td class="assignment" title=${each.stopReason}>${error ? "unknown" : html`<${SafeToStop} node=${each}/>`}</td>
        <td class="n">${
          each.serving && !isDecommissioned(each)
            ? html`
              <${ActionButton} action="ALTER_OPERATIONAL_CONFIGS" class="link"
              aria-label="${each.drained ? "Undo drain of" : "Drain"} node ${each.nodeId}"
              onClick=${() => setDraining(each)}>${each.drained ? "Undo drain…" : "Drain…"}</>`
            : ""
        }</td></tr>`;
            })
          : html`<${SkeletonRows} columns="11"/>`
      }</tbody></table></section>
    <section class="panel"><header><h2>Disks</h2></header><table>
      <thead><tr><th>Node</th><th class="wide-only">Directory</th><th class="fill">Used</th><td></td></tr></thead>
      <tbody>${nodes.flatMap(each =>
        (each.directories || [{}]).map(directory => {
          const total = Number(directory.totalBytes || 0),
            free = Number(directory.freeBytes || 0);
          return html`<tr key=${each.nodeId + directory.path}><th scope="row">${each.nodeId}</th>
            <td class="wide-only"><code>${directory.path}</code></td>
        <td class="fill">${total ? html`<${Bar} share=${1 - free / total}/>` : ""}</td>
          <td class="n"><${DiskUsage} total=${total} free=${free}/></td></tr>`;
        }),
      )}</tbody></table></section>
    <div class="cols half"><${Quorum} health=${health}/>
      <section class="panel"><header><h2>Versions</h2> <small>${
        versions.includes("unknown")
          ? ""
          : versions.length === 1
            ? "same on all nodes"
            : versions.length
              ? "mixed versions"
              : ""
      }</small></header>
        <table><thead><tr><th>Version</th><th>Nodes</th></tr></thead><tbody>${versions.map(
          each =>
            html`<tr><th scope="row">${each}</th>
              <td>${formatList(nodes.filter(n => versionOf(n) === each).map(n => n.nodeId))}</td></tr>`,
        )}</tbody></table></section></div>
    <${Limits} nodes=${members}/>
    <${LargestOwners} nodes=${members}/>
    ${isDecommissioning && html`<${Decommission} nodes=${members} onClose=${() => setDecommissioning(false)}/>`}
    ${
      draining &&
      html`<${Drain} node=${nodes.find(each => each.nodeId === draining.nodeId) ?? draining} onClose=${() => {
        setDraining();
        refresh();
      }}/>`
    }`;
}
