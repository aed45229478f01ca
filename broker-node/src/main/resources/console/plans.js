// Dialogs that start reassignments. Each shows the node's plan first, by making the same call with `validateOnly`.
import { html, useContext, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { HasController, link, Scroller } from "./components.js";
import { Dialog } from "./dialog.js";
import { commandLine, commandOption, count, duration, plural, size } from "./format.js";
import { bounded, isExact, lowerBound, measurementText } from "./measurement.js";
import { parseCount } from "./parse.js";

const PARTITIONS_SHOWN = 50;

// Formats a change of replicas. If one node replaces another, only those two are named.
export function replicaChange(from = [], to = []) {
  const removed = from.filter(node => !to.includes(node)),
    added = to.filter(node => !from.includes(node));
  return removed.length && added.length
    ? `${removed.join(", ")} → ${added.join(", ")}`
    : `[${from.join(", ")}] → [${to.join(", ")}]`;
}

const beforeAfter = (before = 0, after = 0) => (before === after ? count(after) : `${count(before)} → ${count(after)}`);

function planSummary({ totalPartitions, measuredTotalBytes: bytes, minDurationMs, maxDurationMs }) {
  const partitions = `Reassigns ${plural(totalPartitions, "partition")}`;
  if (!isExact(bytes)) return `${partitions} and copies ${measurementText(bytes, size, "an unknown amount")} of data.`;
  if (!lowerBound(bytes)) return `${partitions}, with no data to copy.`;
  const [min, max] = [minDurationMs, maxDurationMs].map(ms => duration(Number(ms) || 1)),
    time = maxDurationMs === undefined ? `at least ${min}` : min === max ? min : `${min} to ${max}`;
  return `${partitions} and copies ${size(bytes.exact)}, which takes ${time} at the current throttle.`;
}

// One row per data directory. A node that did not respond has none.
const plannedNodeRows = (node, sizeText) =>
  (node.disks || [{}]).map(
    (disk, i) => html`<tr key=${node.nodeId + "/" + i}><th scope="row" title=${disk.path}>${node.nodeId}</th>
      <td class="n">${i ? "" : beforeAfter(node.replicasBefore, node.replicasAfter)}</td>
      <td class="n wide-only">${i ? "" : beforeAfter(node.leadersBefore, node.leadersAfter)}</td>
      <td class="n wide-only">${i ? "" : sizeText(node.incomingBytes)}</td>
      <td class="n wide-only">${disk.totalBytes ? sizeText(disk.usedBytesAfter) : "unknown"}</td>
      <td class="n">
        ${disk.totalBytes ? `${sizeText(disk.usedBytesPeak)} of ${size(disk.totalBytes)}` : "unknown"}</td></tr>`,
  );

function Plan({ plan }) {
  const shown = (plan.partitions || []).slice(0, PARTITIONS_SHOWN);
  const sizeText = (bytes = 0) => measurementText(bounded(bytes, isExact(plan.measuredTotalBytes)), size);
  return html`<p><b>${planSummary(plan)}</b></p>
    <${Scroller} label="Effect on the nodes"><table>
      <thead><tr><th>Node</th><th class="n">Replicas</th><th class="n wide-only">Preferred leaders</th>
        <th class="n wide-only">Receives</th><th class="n wide-only">Disk after</th>
          <th class="n">Disk peak</th></tr></thead>
      <tbody>${(plan.nodes || []).flatMap(node => plannedNodeRows(node, sizeText))}</tbody></table></>
    <details><summary>Partitions</summary><${Scroller} label="Partitions to reassign"><table>
      <thead><tr><th class="fill">Partition</th><th>Replicas</th><th class="n">To copy</th></tr></thead>
      <tbody>${shown.map(
        each => html`<tr><th scope="row" class="fill">${each.topic}-${each.partition || 0}</th>
          <td>${replicaChange(each.replicas, each.targetReplicas)}</td>
            <td class="n">${measurementText(each.measuredCopyBytes, size)}</td></tr>`,
      )}</tbody></table>
      ${
        plan.totalPartitions > shown.length &&
        html`<p class="note">and ${count(plan.totalPartitions - shown.length)} more</p>`
      }</></details>`;
}

// `request` is ignored while the input has a `problem`. A plan without partitions shows `emptyText`, and can be confirmed
// only with `allowEmpty`. `describe` adds content for the response.
function PlanDialog({ method, request, problem, emptyText, allowEmpty, describe, children, ...dialog }) {
  // Without a controller, each keystroke would occupy one of the node's few call slots until the call times out.
  const hasController = useContext(HasController),
    canPlan = hasController && !problem;
  const rpc = "ReassignmentService/" + method,
    preview = useCall(canPlan && rpc, { ...request, validateOnly: true }, 0);
  const { data, error } = canPlan && !preview.isOld ? preview : {},
    plan = data && !error ? data.plan || {} : undefined;
  const run = async () => {
    const { stage, waitingFor, plan: started } = await call(rpc, request);
    if (stage === "DECOMMISSION_STAGE_CHANGING_VOTERS")
      throw new Error(`The decommission is waiting for ${waitingFor}. Confirm again to retry.`);
    const total = started?.totalPartitions;
    const notice = total ? `Started to reassign ${plural(total, "partition")}.` : `Confirmed. ${emptyText}`;
    return { notice, url: link("reassignments") };
  };
  const obstacle =
    (!hasController && "No plan can be made until a controller is active.") ||
    problem ||
    error?.message ||
    (!plan && "Planning…") ||
    (!plan.totalPartitions && !allowEmpty && emptyText);
  return html`<${Dialog} ...${dialog} problem=${obstacle} run=${run}>
    ${children}
    ${plan && (plan.totalPartitions ? html`<${Plan} plan=${plan}/>` : allowEmpty && html`<p>${emptyText}</p>`)}
    ${plan?.warnings?.map(warning => html`<p data-status="degraded">${warning}</p>`)}
    ${plan && describe?.(data)}
  </>`;
}

export const Balance = ({ onClose }) => html`
  <${PlanDialog} title="Balance the cluster" action="Start balancing" focusCancel method="BalanceCluster" request=${{}}
      emptyText="No partition needs to be reassigned." command="weir cluster balance" onClose=${onClose}>
    <p>Spreads replicas and leaders evenly over the live nodes and their racks. Clients keep working.</p>
  </>`;

const targetVoters = ({ targetVoters }) =>
  targetVoters &&
  html`<p>The node is a voter of the metadata quorum. The voters become ${targetVoters.join(", ")}.</p>`;

// Starts the decommission of a node that the user chooses, or continues that of `nodeId`.
export function Decommission({ nodes = [], nodeId, onClose }) {
  const [chosen, choose] = useState(nodeId ?? ""),
    verb = nodeId ? "Continue to decommission" : "Decommission";
  return html`<${PlanDialog} title=${nodeId ? `${verb} node ${nodeId}?` : "Decommission a node"}
    action=${chosen ? `${verb} node ${chosen}` : verb}
      isDestructive method="DecommissionNode" request=${{ nodeId: Number(chosen) }} allowEmpty
      problem=${!chosen && "Choose a node."}
      emptyText="No further partition needs to be reassigned." describe=${targetVoters}
      command=${`weir cluster decommission ${chosen || "ID"} --no-wait`} onClose=${onClose}>
    ${
      !nodeId &&
      html`<label class="row">Node <select value=${chosen} onChange=${e => choose(e.target.value)}>
        <option value="">Choose…</option>
        ${nodes.map(each => html`<option value=${each.nodeId}>${each.nodeId} at ${each.address}</option>`)}</select>
          </label>`
    }
    <p>Reassigns the node's replicas to other nodes and takes it out of the metadata quorum. Once it is decommissioned
      and has stopped, it cannot rejoin with its old data.</p>
  </>`;
}

export const replicationFactor = (partition = {}) =>
  (partition.replicas || []).length - (partition.addedReplicas || []).length;

export function ChangeReplicationFactor({ name, topicId, current, onClose }) {
  const [text, setText] = useState(String(current)),
    { value: factor, problem } = parseCount(text);
  return html`<${PlanDialog} title=${`Change the replication factor of ${name}`}
      action=${problem ? "Change" : `Change to ${factor}`} problem=${problem}
      method="ChangeReplicationFactor" request=${{ topic: { id: topicId }, replicationFactor: factor }}
      emptyText="The topic already has this replication factor, or is being reassigned to it."
      command=${commandLine("weir topic alter", name, "--replication-factor", factor ?? "N")}
        onClose=${onClose}>
    <label>Replication factor <input inputmode="numeric" value=${text}
      onInput=${e => setText(e.target.value)}/></label>
    ${
      factor < current &&
      html`<p data-status="degraded">The removed replicas are deleted, and the topic tolerates fewer failures.</p>`
    }
  </>`;
}

export function ReassignPartition({ name, topicId, partitions, onClose }) {
  const finalReplicas = i => (partitions[i].targetReplicas || partitions[i].replicas).join(",");
  const [partition, setPartition] = useState(0),
    [text, setText] = useState(finalReplicas(0));
  const isValid = /^\s*\d{1,9}([\s,]+\d{1,9})*\s*$/.test(text),
    targetReplicas = isValid ? text.match(/\d+/g).map(Number) : [];
  const choose = e => {
    setPartition(Number(e.target.value));
    setText(finalReplicas(Number(e.target.value)));
  };
  return html`<${PlanDialog} title=${`Reassign a partition of ${name}`} action=${`Reassign partition ${partition}`}
      method="ReassignPartitions"
      request=${{ partitions: [{ topic: { id: topicId }, partition, targetReplicas }] }}
      problem=${!isValid && "Enter node ids, separated by commas."}
      emptyText="The partition already has these replicas, or is being reassigned to them."
      command=${commandLine(
        "weir cluster reassign",
        name,
        `--partition ${partition} --to ${targetReplicas.join(",") || "NODES"}`,
      )} onClose=${onClose}>
    <label class="row">Partition <select value=${partition} onChange=${choose}>
      ${partitions.map((_, i) => html`<option value=${i}>${i}</option>`)}</select></label>
    <label>Target replicas <small>node ids, with the preferred leader first</small>
      <input value=${text} autocomplete="off" onInput=${e => setText(e.target.value)}/></label>
  </>`;
}

// Runs a preferred leader election for the partitions of topic `name`, or for all topics.
export function ElectLeaders({ name, topicId, partitions = [], onClose }) {
  const run = async () => {
    const response = await call("AdminService/ElectLeaders", {
      type: "ELECTION_TYPE_PREFERRED",
      partitions: partitions.map((_, partition) => ({ topic: { id: topicId }, partition })),
    });
    const elected = response.elected?.length;
    return { result: elected ? `Changed the leader of ${plural(elected, "partition")}.` : "No leader was changed." };
  };
  return html`<${Dialog} title=${`Elect the preferred leaders of ${name ?? "all topics"}?`}
      action="Elect leaders" command=${"weir cluster elect-leaders" + (name ? " " + commandOption("--topic", name) : "")}
      run=${run} onClose=${onClose}>
    <p>Each partition's first replica becomes its leader, if it is live and in sync. No data moves.</p>
  </>`;
}
