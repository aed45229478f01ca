// The overview page: cluster health, traffic, recent changes and nodes.
import { html, useState } from "./preact.js";
import { isDenied, useCall } from "./api.js";
import {
  Bar,
  DeniedNote,
  Findings,
  groupLink,
  link,
  Sparkline,
  Status,
  Time,
  ErrorBanner,
  SkeletonRows,
  FailureNote,
  MissingGroupsNote,
} from "./components.js";
import { Chart } from "./charts.js";
import { mergePartitionChanges } from "./changes.js";
import { count, rate, plural, size } from "./format.js";
import { bounded, isExact, measurementText } from "./measurement.js";

// Sums the 30-second traffic samples of all nodes, as measurements in MB/s.
export function traffic(nodes) {
  const sums = new Map();
  for (const node of nodes)
    for (const each of node.traffic || []) {
      const time = Math.round(Number(each.endMs) / 30000) * 30,
        sum = sums.get(time) || [0, 0, 0];
      sums.set(time, [
        sum[0] + Number(each.writtenBytes || 0) / 1e6,
        sum[1] + Number(each.readBytes || 0) / 1e6,
        sum[2] + 1,
      ]);
    }
  const all = [...sums].sort((a, b) => a[0] - b[0]);
  // Omit the newest interval until every node has reported it.
  if (all.length > 1 && all.at(-1)[1][2] < all.at(-2)[1][2]) all.pop();
  const column = i => all.map(([, sum]) => bounded(sum[i], sum[2] >= nodes.length));
  return { times: all.map(([t]) => t), written: column(0), read: column(1) };
}
const formatRate = measurement => measurementText(measurement, megabytes => `${size(megabytes * 1e6)}/s`);

// Formats a field of a node's latest traffic sample.
export const nodeRate = (node, field) => (node.traffic ? rate(node.traffic.at(-1)[field]) : "unknown");

// The metadata names an unresponsive node as a leader until the controller fences it.
export const leaderCount = node => (node.serving && !node.version ? "unknown" : count(node.leaderships));

function Traffic({ nodes }) {
  const [hovered, setHovered] = useState(),
    { times, written, read } = traffic(nodes),
    i = hovered ?? times.length - 1;
  return html`<section class="panel">
    <header><h2>Traffic</h2>
      <span><i class="legend a"></i>Bytes in <b>${formatRate(written[i])}</b></span>
      <span><i class="legend"></i>Bytes out <b>${formatRate(read[i])}</b></span>
      <small class="wide-only">MB/s, last hour</small></header>
    <${Chart} minScale="0.1" times=${times} onPoint=${setHovered}
      label="Current traffic: ${formatRate(written.at(-1))} in and ${formatRate(read.at(-1))} out"
      series=${[
        { label: "Bytes out", color: "border", values: read },
        { label: "Bytes in", color: "accent", values: written },
      ]}/>
  </section>`;
}

const SERVING_STATES = { MEMBERSHIP_JOINING: "joining", MEMBERSHIP_DECOMMISSIONING: "leaving" };
const servingState = node => SERVING_STATES[node.membership] || (node.drained ? "drained" : "serving");
export const isDecommissioned = node => node.membership === "MEMBERSHIP_DECOMMISSIONED";
export const NodeState = ({ node }) =>
  isDecommissioned(node)
    ? html`<${Status} kind="idle">decommissioned</>`
    : node.serving
      ? html`<${Status} kind=${node.version ? "healthy" : "unknown"}>
        ${node.version ? servingState(node) : "unresponsive"}</>`
      : html`<${Status} kind="broken">
        fenced${Number(node.fencedSinceMs) > 0 ? html`, <${Time} ms=${node.fencedSinceMs}/>` : ""}</>`;
// Returns the total and free bytes of a node. The total is 0 if that of any directory is unknown.
export const disk = node =>
  (node.directories?.every(each => each.totalBytes) ? node.directories : []).reduce(
    (sum, each) => [sum[0] + Number(each.totalBytes || 0), sum[1] + Number(each.freeBytes || 0)],
    [0, 0],
  );
export const DiskUsage = ({ total, free }) => (total ? `${size(total - free)} of ${size(total)}` : "unknown");

const LAGGING_GROUPS_SHOWN = 3;

// The node sorts findings by severity. Only the groups with the most lag are shown, so that they do not fill the page.
function ClusterFindings({ findings = [] }) {
  const hidden = new Set(findings.filter(each => each.group !== undefined).slice(LAGGING_GROUPS_SHOWN));
  return html`<${Findings} findings=${findings.filter(each => !hidden.has(each))}>
    ${
      hidden.size > 0 &&
      html`<p class="note">
      <a href=${link("groups")}>${plural(hidden.size, "more group is", "more groups are")} lagging</a></p>`
    }
  </>`;
}

const Notices = ({ notices }) =>
  notices &&
  html`<section class="panel" aria-label="Notices"><ol class="findings">${notices.map(
    each => html`<li key=${each.title} data-status="idle"><div>
      <h2>${
        /REASSIGN|DECOMMISSION/.test(each.code) ? html`<a href=${link("reassignments")}>${each.title}</a>` : each.title
      }</h2>
      <p>${each.detail} ${each.command && html`<code>${each.command}</code>`}</p></div></li>`,
  )}</ol></section>`;

const NAMES_SHOWN = 10;

// The first topics or groups that the user may describe. `namesOf` returns pairs of a name and its URL.
function NameList({ title, method, page, namesOf }) {
  const { data, error } = useCall(method, { max: NAMES_SHOWN }, 0),
    names = data && namesOf(data),
    isComplete = data && (page === "topic" || isExact(data.measuredMatches));
  return html`<section class="panel">
    <header><h2>Your ${title}</h2> <a href=${link(title)}>All ${isComplete && count(data.matches)}</a></header>
    <table><tbody>${names?.map(
      ([name, href]) => html`<tr key=${name}><th scope="row" class="fill"><a href=${href}>${name}</a></th></tr>`,
    )}</tbody></table>
    ${page === "group" && html`<${MissingGroupsNote} data=${data}/>`}
    ${
      error
        ? html`<p class="note">${error.message}</p>`
        : isComplete && names?.length === 0 && html`<p class="note">There are no ${title} that you may describe.</p>`
    }
  </section>`;
}

// The overview for a user who may not describe the cluster.
const UserOverview = ({ error }) => html`
  <div class="page-header"><div><h1>Overview</h1><p>The topics and groups that you may describe</p></div></div>
  <div class="cols half">
    <${NameList} title="topics" page="topic" method="ClusterStatusService/SearchTopics"
      namesOf=${data => (data.topics || []).map(({ name }) => [name, link("topic", { name })])}/>
    <${NameList} title="groups" page="group" method="ClusterStatusService/SearchGroups"
      namesOf=${data => (data.groups || []).map(each => [each.group, groupLink(each)])}/>
  </div>
  <section class="panel"><header><h2>Cluster</h2></header>
    <${DeniedNote} error=${error} subject="its health, traffic and nodes"/></section>`;

export const Overview = ({ health }) =>
  isDenied(health.error)
    ? html`<${UserOverview} error=${health.error}/>`
    : html`<${ClusterOverview} health=${health}/>`;

function ClusterOverview({ health }) {
  const nodes = useCall("ClusterStatusService/DescribeNodes", {}, 15000),
    changes = useCall("ClusterStatusService/ListChanges", { max: 50 }, 30000);
  const { data, error, atMs } = health,
    nodeList = nodes.data?.nodes;
  return html`
    <div class="page-header"><div><h1>${error ? "The cluster's health is unknown" : data ? data.title : " "}</h1>
      <p>${(!error && data?.detail) || " "}</p></div></div>
    <${ErrorBanner} error=${error ?? nodes.error} atMs=${error ? atMs : nodes.atMs}/>
    <${ClusterFindings} findings=${data?.findings}/>
    <${Notices} notices=${data?.notices}/>
    <div class="cols">
      <${Traffic} nodes=${nodeList || []}/>
      <section class="panel"><header><h2>Recent changes</h2> <a href=${link("history")}>History</a></header>
        <ol class="log">${mergePartitionChanges(changes.data?.changes || [])
          .slice(0, 6)
          .map(
            each =>
              html`<li key=${each.metadataOffset}><${Time} ms=${each.timeMs}/>${" "}
                <span>${each.text.replace(/, \d+ partitions?, \d+ replicas?$/, "")}</span></li>`,
          )}</ol>
        <${FailureNote} error=${changes.error} subject="the latest changes"/>
      </section>
    </div>
    <section class="panel"><header><h2>Nodes</h2> <a href=${link("nodes")}>Nodes and disks</a></header>
      <table><thead><tr><th>Node</th><th>State</th><th class="wide-only">Role</th><th class="n wide-only">Leaders</th>
        <th class="n wide-only" title="Produced by the clients that are connected to this node">Bytes in</th>
        <th class="wide-only">Last hour</th><th class="fill wide-only">Disk</th><th class="n">Used</th></tr></thead>
      <tbody>${
        nodeList
          ? nodeList.map(node => {
              const [total, free] = disk(node),
                written = (node.traffic || []).map(each => Number(each.writtenBytes || 0));
              return html`<tr key=${node.nodeId}><th scope="row"><a href=${link("nodes")}>${node.nodeId}</a></th>
                <td><${NodeState} node=${node}/></td>
          <td class="wide-only">${node.controller ? "controller" : node.voter ? "voter" : "observer"}</td>
            <td class="n wide-only">${leaderCount(node)}</td>
          <td class="n wide-only">${nodeRate(node, "writtenBytes")}</td>
            <td class="wide-only"><${Sparkline} values=${written} label="Bytes in, last hour"/></td>
          <td class="fill wide-only">${total ? html`<${Bar} share=${1 - free / total}/>` : ""}</td>
            <td class="n"><${DiskUsage} total=${total} free=${free}/></td></tr>`;
            })
          : html`<${SkeletonRows} columns="8"/>`
      }</tbody></table>
    </section>`;
}
