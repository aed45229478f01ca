// Is all well? If not, who has to act?
import { html, useState } from "./preact.js";
import { useCall } from "./api.js";
import { Bar, Findings, link, Spark, State, Time, Trouble, Waiting } from "./parts.js";
import { Chart } from "./charts.js";
import { folded } from "./history.js";
import { count, rate, several, size } from "./words.js";

// Samples of all nodes, half a minute each, added up.
export function traffic(nodes) {
  const sums = new Map();
  for (const node of nodes)
    for (const each of node.traffic || []) {
      const at = Math.round(Number(each.endMs) / 30000) * 30,
        sum = sums.get(at) || [0, 0, 0];
      sums.set(at, [
        sum[0] + Number(each.writtenBytes || 0) / 1e6,
        sum[1] + Number(each.readBytes || 0) / 1e6,
        sum[2] + 1,
      ]);
    }
  const all = [...sums].sort((a, b) => a[0] - b[0]);
  // The last half minute, until every node has told its part of it.
  if (all.length > 1 && all.at(-1)[1][2] < all.at(-2)[1][2]) all.pop();
  return { times: all.map(([t]) => t), written: all.map(([, v]) => v[0]), read: all.map(([, v]) => v[1]) };
}
const pace = v => (v === undefined ? "–" : v ? rate(v * 1e6) : "nothing");

function Traffic({ nodes }) {
  const [at, setAt] = useState(),
    { times, written, read } = traffic(nodes),
    i = at ?? times.length - 1;
  return html`<section class="panel">
    <header><h2>Traffic</h2>
      <span><i class="key a"></i>Written <b>${pace(written[i])}</b></span>
      <span><i class="key"></i>Read <b>${pace(read[i])}</b></span>
      <small class="opt">MB/s, last hour</small></header>
    <${Chart} least="0.1" times=${times} onPoint=${setAt} label="Written ${pace(written.at(-1))} and read ${pace(read.at(-1))} now"
      series=${[
        { label: "Read", colour: "edge", values: read },
        { label: "Written", colour: "accent", values: written },
      ]}/>
  </section>`;
}

export const NodeState = ({ of }) =>
  of.serving
    ? html`<${State} is=${of.version ? "well" : "unknown"}>${of.version ? "serving" : "no answer"}</>`
    : html`<${State} is="broken">fenced${Number(of.fencedSinceMs) > 0 ? html`, <${Time} ms=${of.fencedSinceMs}/>` : ""}</>`;
export const disk = node =>
  (node.directories || []).reduce(
    (sum, each) => [sum[0] + Number(each.totalBytes || 0), sum[1] + Number(each.freeBytes || 0)],
    [0, 0],
  );
export const Used = ({ total, free }) => (total ? `${size(total - free)} of ${size(total)}` : "not known");

const LATE_GROUPS_SHOWN = 3;

// The node sorts findings by severity. Only the worst late groups are shown, so that they do not fill the page.
function ClusterFindings({ all = [] }) {
  const hidden = new Set(all.filter(each => each.group !== undefined).slice(LATE_GROUPS_SHOWN));
  return html`<${Findings} all=${all.filter(each => !hidden.has(each))}>
    ${
      hidden.size > 0 &&
      html`<p class="edge">
      <a href=${link("groups")}>${several(hidden.size, "more group is", "more groups are")} behind</a></p>`
    }
  </>`;
}

export function Overview({ health }) {
  const nodes = useCall("ClusterStatusService/DescribeNodes", {}, 15000),
    changes = useCall("ClusterStatusService/ListChanges", { max: 50 }, 30000);
  const { data, error, atMs } = health,
    all = nodes.data?.nodes;
  return html`
    <div class="head"><div><h1>${error ? "The cluster's health is unknown" : data ? data.title : " "}</h1><p>${(!error && data?.detail) || " "}</p></div></div>
    <${Trouble} of=${error} atMs=${atMs}/>
    <${ClusterFindings} all=${data?.findings}/>
    <div class="cols">
      <${Traffic} nodes=${all || []}/>
      <section class="panel"><header><h2>Just changed</h2> <a href=${link("history")}>History</a></header>
        <ol class="log">${folded(changes.data?.changes || [])
          .slice(0, 6)
          .map(
            each =>
              html`<li key=${each.metadataOffset}><${Time} ms=${each.timeMs}/> <span>${each.text.replace(/, \d+ partitions?, \d+ replicas?$/, "")}</span></li>`,
          )}</ol>
      </section>
    </div>
    <section class="panel"><header><h2>Nodes</h2> <a href=${link("nodes")}>Nodes and disks</a></header>
      <table><thead><tr><th>Node</th><th>State</th><th class="opt">Role</th><th class="n opt">Leads</th><th class="n opt" title="By the clients that are connected to it">Clients write</th><th class="opt">Last hour</th><th class="fill opt">Disk</th><th class="n">Used</th></tr></thead>
      <tbody>${
        all
          ? all.map(node => {
              const [total, free] = disk(node),
                written = (node.traffic || []).map(each => Number(each.writtenBytes || 0));
              return html`<tr key=${node.nodeId}><th scope="row"><a href=${link("nodes")}>${node.nodeId}</a></th><td><${NodeState} of=${node}/></td>
          <td class="opt">${node.controller ? "controller" : node.voter ? "voter" : "stores only"}</td><td class="n opt">${count(node.leaderships)}</td>
          <td class="n opt">${rate(written.at(-1))}</td><td class="opt"><${Spark} values=${written} label="last hour"/></td>
          <td class="fill opt">${total ? html`<${Bar} share=${1 - free / total}/>` : ""}</td><td class="n"><${Used} total=${total} free=${free}/></td></tr>`;
            })
          : html`<${Waiting} columns="8"/>`
      }</tbody></table>
    </section>`;
}
