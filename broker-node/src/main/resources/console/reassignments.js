// The reassignments page: progress, disk usage, the throttle, and nodes that are joining or leaving.
import { html, useState } from "./preact.js";
import { call, isDenied, useCall } from "./api.js";
import {
  Bar,
  DeniedPage,
  ErrorBanner,
  Findings,
  link,
  Pagination,
  setParams,
  Time,
  FailureNote,
} from "./components.js";
import { Dialog, succeeded } from "./dialog.js";
import { disk, NodeState } from "./overview.js";
import { Balance, Decommission, ElectLeaders, replicaChange } from "./plans.js";
import { commandOption, count, duration, plural, rate, size, UNLIMITED } from "./format.js";
import { isExact, lowerBound, measurementText } from "./measurement.js";
import { parseRate } from "./parse.js";
import { ActionButton } from "./permissions.js";
import { expectedConfig, useShown } from "./shown.js";

const PAGE_SIZE = 50,
  POLL_MS = 2000,
  THROTTLE_KEY = "replica.catchup.bytes.per.second";

const partitionName = each => `${each.topic}-${each.partition || 0}`;
const share = ({ measuredCopiedBytes, measuredTotalBytes }) =>
  isExact(measuredTotalBytes) ? lowerBound(measuredCopiedBytes) / Math.max(1, lowerBound(measuredTotalBytes)) : 0;
const amount = bytes => measurementText(bytes, size, "an unknown amount");
const copied = each =>
  `${amount(each.measuredCopiedBytes)} of ${measurementText(each.measuredTotalBytes, size, "data")}`;

function title({ totalPartitions, remainingMs, measuredTotalBytes }) {
  if (!totalPartitions) return "No partition is being reassigned";
  const time =
    isExact(measuredTotalBytes) && Number(remainingMs) >= 1000 ? `, about ${duration(remainingMs)} left` : "";
  return `${plural(totalPartitions, "partition is", "partitions are")} being reassigned${time}`;
}

// Returns the bytes that a node has yet to receive, and those that it will delete.
function pendingBytes(nodeId, reassignments) {
  let incoming = 0,
    outgoing = 0;
  for (const { originalReplicas, targetReplicas, totalBytes = 0, copiedBytes = 0 } of reassignments) {
    const added = targetReplicas.filter(node => !originalReplicas.includes(node));
    if (added.includes(nodeId)) incoming += (totalBytes - copiedBytes) / added.length;
    if (originalReplicas.includes(nodeId) && !targetReplicas.includes(nodeId))
      outgoing += totalBytes / (added.length || 1);
  }
  return { incoming, outgoing };
}

function DiskRow({ node, reassignments }) {
  const [total, free] = disk(node),
    used = total - free,
    { incoming, outgoing } = pendingBytes(node.nodeId, reassignments),
    kept = Math.max(0, used - outgoing);
  const text = bytes => (total ? size(bytes) : "unknown"),
    isForecastKnown = reassignments
      .filter(each => each.targetReplicas.includes(node.nodeId) !== each.originalReplicas.includes(node.nodeId))
      .every(each => isExact(each.measuredTotalBytes)),
    forecast = bytes => (isForecastKnown ? text(bytes) : "unknown"),
    bar = (kind, from, bytes) =>
      html`<rect class=${kind} x=${(100 * from) / total + "%"} width=${(100 * bytes) / total + "%"} height="100%"/>`;
  return html`<tr><th scope="row">${node.nodeId}</th><td><${NodeState} node=${node}/></td>
    <td class="n wide-only">${count(node.replicas)}</td>
    <td class="fill wide-only">${
      total > 0 &&
      html`<svg class="bar" aria-hidden="true">${bar("", 0, kept)}${bar("off", kept, used - kept)}
        ${bar("next", used, incoming)}</svg>`
    }</td>
    <td class="n wide-only">${text(used)}</td><td class="n">${forecast(kept + incoming)}</td>
      <td class="n wide-only">${forecast(used + incoming)}</td></tr>`;
}

const Disks = ({ nodes, error, reassignments, isPartial }) => html`
  <section class="panel"><header><h2>Disks</h2>
      <small class="row wide-only"><span><i class="legend a"></i>stays</span> <span>
        <i class="legend b"></i>leaves</span> <span><i class="legend"></i>arrives</span></small></header>
    <table><thead><tr><th>Node</th><th>State</th><th class="n wide-only">Replicas</th>
      <th class="fill wide-only">Used</th>
      <th class="n wide-only">Now</th><th class="n">After</th><th class="n wide-only">Peak</th></tr></thead>
      <tbody>${nodes.map(node => html`<${DiskRow} key=${node.nodeId} node=${node} reassignments=${reassignments}/>`)}
        </tbody></table>
    <${FailureNote} error=${error} subject="the disks"/>
    ${
      isPartial &&
      html`<p class="note">The forecast covers only the first ${plural(reassignments.length, "reassignment")}.</p>`
    }
  </section>`;

const throttleText = bytes => (bytes === UNLIMITED ? "unlimited" : `${size(bytes)}/s per node`);

function ChangeThrottle({ current, onClose }) {
  const scope = { cluster: true };
  const settings = useCall("AdminService/DescribeConfigs", { scope }, 0);
  const [config, onOutdated] = useShown(settings.current?.configs?.find(each => each.name === THROTTLE_KEY));
  const [text, setText] = useState(current === UNLIMITED ? "unlimited" : String(current / 1e6));
  const isReset = !text.trim();
  const parsed = parseRate(text, "MB"),
    value = parsed.value?.toString();
  const problem =
    (settings.isOld && "Loading the setting…") ||
    (!isReset && (parsed.problem || (value === (config?.value ?? current) && "This is the current throttle.")));
  const run = async () => {
    const change = isReset ? { remove: [THROTTLE_KEY] } : { set: { [THROTTLE_KEY]: value } };
    // An operator may be allowed to change the throttle but not to describe configs.
    const expected = config && [expectedConfig(config, "CLUSTER")];
    await call("AdminService/AlterConfigs", { scope, ...change, expected });
    return { notice: isReset ? "Reset the throttle to its default." : `Set the throttle to ${rate(value)}.` };
  };
  const option = isReset ? `--remove-config ${THROTTLE_KEY}` : `--config ${THROTTLE_KEY}=${value ?? "RATE"}`;
  return html`<${Dialog} title="Change the throttle" action=${isReset ? "Reset to default" : "Apply"} problem=${problem}
      command=${`weir cluster config ${option}`} run=${run} onOutdated=${onOutdated} onClose=${onClose}>
    <label>MB/s per node <small>or with a unit, or “unlimited”; clear the field for the default</small>
      <input value=${text} autocomplete="off" onInput=${e => setText(e.target.value)}/></label>
    <p>The change applies immediately to all replicas that are catching up, except on nodes that have their own limit. A
      replica never catches up if the throttle is below its write rate.</p>
  </>`;
}

const Throttle = ({ data, atMs, onChange }) => html`
  <section class="panel"><header><h2>Throttle</h2>
      <b>${throttleText(data.throttleBytesPerSecond)}</b></header>
    <div class="pad stack">
      <p class="muted">
        Limits how fast each node sends and receives existing records. In-sync replicas are never throttled.</p>
      ${
        isExact(data.progress?.measuredTotalBytes) &&
        Number(data.progress.remainingMs) > 0 &&
        html`<p>Expected to finish at <${Time} ms=${atMs + Number(data.progress.remainingMs)}/>.</p>`
      }
      <div><${ActionButton} action="ALTER_OPERATIONAL_CONFIGS" onClick=${onChange}>Change throttle…</></div></div>
  </section>`;

// Cancels the reassignment `only`, or all of them.
function CancelReassignments({ only, progress, reassignments, onClose }) {
  const current = only ? reassignments.find(each => partitionName(each) === partitionName(only)) : progress;
  const run = async () => {
    const request = only ? { partitions: [{ topic: { name: only.topic }, partition: only.partition }] } : { all: true },
      response = await call("ReassignmentService/CancelReassignments", request);
    return succeeded(`Cancelled ${plural(response.cancelledPartitions, "reassignment")}.`, response.warnings);
  };
  return html`
    <${Dialog} title=${only ? `Cancel the reassignment of ${partitionName(only)}?` : "Cancel all reassignments?"}
      action=${only ? "Cancel reassignment" : "Cancel all"} close="Keep running" isDestructive
      command=${
        "weir cluster reassignments " +
        (only ? `${commandOption("--cancel", only.topic)} --partition ${only.partition || 0}` : "--cancel-all")
      }
      run=${run} onClose=${onClose}>
    <p>The original replicas stay, and the data copied so far (${amount(current?.measuredCopiedBytes)}) is deleted.${" "}
      Finished reassignments are not undone.</p>
  </>`;
}

async function cancelDecommission(nodeId) {
  await call("ReassignmentService/CancelDecommission", { nodeId });
  return { notice: `Cancelled the decommission of node ${nodeId}.` };
}

const CancelDecommission = ({ nodeId, onClose }) => html`
  <${Dialog} title=${`Cancel the decommission of node ${nodeId}?`} action="Cancel decommission" close="Keep running"
    focusCancel
      command=${`weir cluster decommission ${nodeId} --cancel`}
      run=${() => cancelDecommission(nodeId)} onClose=${onClose}>
    <p>The node becomes a normal node again. Replicas that have already been reassigned stay on their new nodes.</p>
  </>`;

// Only reads the stage. Advancing it needs a confirmation, or an open page could restart a cancelled decommission.
function DecommissioningNode({ nodeId, replicas, open }) {
  const { data, error } = useCall("ReassignmentService/DecommissionNode", { nodeId, validateOnly: true });
  const needsCall = !replicas || data?.plan?.totalPartitions > 0,
    waiting =
      error?.message ??
      ((replicas || data?.blocked) && data?.waitingFor ? `It is waiting for ${data.waitingFor}.` : "");
  return html`<li data-status=${error || data?.blocked ? "degraded" : "idle"}>
    <div><h2>Node ${nodeId} is being decommissioned</h2>
      <p>${
        replicas
          ? `It still has ${plural(replicas, "replica")}.`
          : "It has no replicas left, but do not switch it off before you finish the decommission."
      } ${waiting}</p></div>
    <span class="push row">
      ${
        needsCall &&
        html`<${ActionButton} action="OPERATE_CLUSTER" class="primary" onClick=${() => open(Decommission, { nodeId })}>
          ${replicas ? "Continue…" : "Finish…"}</>`
      }
      <${ActionButton} action="OPERATE_CLUSTER" onClick=${() => open(CancelDecommission, { nodeId })}>
        Cancel decommission…</></span></li>`;
}

function Membership({ node: { nodeId, membership, replicas }, open }) {
  if (membership === "MEMBERSHIP_DECOMMISSIONING")
    return html`<${DecommissioningNode} nodeId=${nodeId} replicas=${replicas} open=${open}/>`;
  return membership === "MEMBERSHIP_JOINING"
    ? html`<li data-status="idle"><div><h2>Node ${nodeId} is joining</h2>
      <p>It has not been assigned its share of the replicas yet.</p></div></li>`
    : html`<li data-status="healthy"><div><h2>Node ${nodeId} can be switched off</h2>
      <p>It is decommissioned, and is removed as soon as it stops.</p></div></li>`;
}

const Progress = ({ each }) =>
  each.state === "REASSIGNMENT_STATE_COPYING"
    ? html`<td class="assignment" title=${each.waitingFor && `Waiting for ${each.waitingFor}`}>
      <${Bar} share=${share(each)}/></td>`
    : each.state === "REASSIGNMENT_STATE_BLOCKED"
      ? html`<td class="assignment"><span data-status="degraded">blocked</span>, waiting for ${each.waitingFor}</td>`
      : html`<td class="assignment muted">queued, waiting for ${each.waitingFor}</td>`;

function Partitions({ reassignments, total, skip, onCancel }) {
  const shown = reassignments.slice(skip, skip + PAGE_SIZE);
  return html`<section class="panel"><header><h2>Running and queued</h2>
      <small>${total > reassignments.length ? `the first ${count(reassignments.length)} of ${count(total)}` : ""}
        </small></header>
    <table><thead><tr><th>Partition</th><th class="wide-only">Replicas</th><th>Progress</th>
      <th class="n wide-only">Copied</th><td></td></tr></thead>
      <tbody>${shown.map(
        each => html`<tr key=${partitionName(each)}>
          <th scope="row"><a class="clip" href=${link("topic", { name: each.topic })}>${partitionName(each)}</a></th>
          <td class="wide-only">${replicaChange(each.originalReplicas, each.targetReplicas)}</td>
            <${Progress} each=${each}/>
          <td class="n wide-only">${each.measuredTotalBytes?.exact === "0" ? "–" : copied(each)}</td>
          <td class="n">
            <${ActionButton} action="OPERATE_CLUSTER" class="link"
            aria-label="Cancel the reassignment of ${partitionName(each)}" onClick=${() => onCancel(each)}>
            Cancel…</></td></tr>`,
      )}</tbody></table>
    <${Pagination} skip=${skip} max=${PAGE_SIZE} shown=${shown.length} matches=${reassignments.length}
      onSkip=${next => setParams({ skip: next || "" })}/>
  </section>`;
}

export function Reassignments({ values, health }) {
  const { data, error, atMs, refresh } = useCall("ReassignmentService/ListReassignments", {}, POLL_MS),
    described = useCall("ClusterStatusService/DescribeNodes"),
    nodes = described.current?.nodes || [],
    [dialog, setDialog] = useState();
  if (isDenied(error)) return html`<${DeniedPage} title="Reassignments" error=${error}/>`;
  const { reassignments = [], progress = {} } = data || {},
    total = progress.totalPartitions || 0,
    skip = values.skip > 0 && values.skip < reassignments.length ? Math.floor(values.skip) : 0;
  const open = (component, props) => setDialog({ component, props }),
    close = () => {
      setDialog();
      refresh();
    };
  return html`
    <div class="page-header"><div><h1>${data ? title(progress) : "Reassignments"}</h1>
        <p>${
          total
            ? `${copied(progress)} copied for the unfinished partitions.`
            : html`To add partitions, change a replication factor or reassign one partition, open the <a class="inline"
              href=${link("topics")}>topic</a>.`
        }</p></div>
      ${
        total > 0 &&
        html`<${ActionButton} action="OPERATE_CLUSTER" onClick=${() => open(CancelReassignments)}>Cancel all…</>`
      }</div>
    ${total > 0 && html`<${Bar} share=${share(progress)}/>`}
    <div class="row"><${ActionButton} action="OPERATE_CLUSTER" onClick=${() => open(Balance)}>Balance…</>
      <${ActionButton} action="OPERATE_CLUSTER" onClick=${() => open(Decommission)}>Decommission a node…</>
      <${ActionButton} action="OPERATE_CLUSTER" onClick=${() => open(ElectLeaders)}>Elect preferred leaders…</></div>
    <${ErrorBanner} error=${error} atMs=${atMs}/>
    <${Findings} findings=${health.data?.findings?.filter(each => each.code === "REASSIGNMENTS_BLOCKED")}/>
    ${
      data?.nodes &&
      html`<section class="panel" aria-label="Joining and leaving nodes"><ol class="findings">
        ${data.nodes.map(node => html`<${Membership} key=${node.nodeId} node=${node} open=${open}/>`)}</ol></section>`
    }
    ${
      data &&
      html`<div class="cols">
        <${Disks} nodes=${nodes} error=${described.error} reassignments=${reassignments}
        isPartial=${total > reassignments.length}/>
        <${Throttle} data=${data} atMs=${atMs}
          onChange=${() => open(ChangeThrottle, { current: data.throttleBytesPerSecond })}/></div>`
    }
    ${
      total > 0 &&
      html`<${Partitions} reassignments=${reassignments} total=${total} skip=${skip}
        onCancel=${only => open(CancelReassignments, { only })}/>`
    }
    ${
      dialog &&
      html`<${dialog.component} nodes=${nodes} progress=${progress} reassignments=${reassignments} ...${dialog.props}
        onClose=${close}/>`
    }`;
}
