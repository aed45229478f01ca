// All groups, by how far they are behind.
import { html } from "./preact.js";
import { useCall } from "./api.js";
import { By, Choice, link, Pages, Search, show, Spark, State, Trouble, useSteady, Waiting } from "./parts.js";
import { ago, count, duration, several } from "./words.js";

const MAX = 100;
const KINDS = [
  ["", "All"],
  ["GROUP_FILTER_FALLING_BEHIND", "Falls behind"],
  ["GROUP_FILTER_EMPTY", "Empty"],
];
const STATES = {
  GROUP_STATE_EMPTY: ["idle", "empty"],
  GROUP_STATE_RECONCILING: ["well", "reconciling"],
  GROUP_STATE_STABLE: ["well", "stable"],
};
export const GroupState = ({ of }) => {
  const [is, word] = of.fallingBehind ? ["degraded", "falls behind"] : STATES[of.state] || ["unknown", "not known"];
  return html`<${State} is=${is}>${word}</>`;
};

// A lag of zero in some partitions says nothing about those without a committed offset or a leader.
const isLagUnknown = group => group.unknownLagPartitions > 0 && !Number(group.lag || 0);

export function Groups({ values }) {
  const { q = "", kind = "", by = "", up, skip = "0" } = values;
  const request = {
    nameContains: q.trim(),
    filter: kind || undefined,
    order: by || undefined,
    ascending: !!up,
    skip: Number(skip) || 0,
    max: MAX,
  };
  const { data, error, atMs } = useCall("ClusterStatusService/SearchGroups", request),
    groups = useSteady(data && (data.groups || []), "group", JSON.stringify(request));
  const sorted = { is: by, isUp: !!up, onSort: (order, isUp) => show({ by: order, up: isUp ? 1 : "", skip: "" }) };
  return html`
    <div class="head"><div><h1>Groups</h1><p>${data ? `${several(data.countsByFilter?.[0], "group")}${by ? "" : ", the furthest behind first, empty ones last"}` : " "}</p></div></div>
    <${Trouble} of=${error} atMs=${atMs}/>
    <section class="panel">
      <search class="row"><${Search} value=${q} hint="Filter by group or topic" label="Filter groups by group or topic" onInput=${text => show({ q: text, skip: "" })}/>
        <${Choice} is=${kind} onChoose=${next => show({ kind: next, skip: "" })} all=${KINDS.map(([value, name], i) => [value, name, data && count(data.countsByFilter?.[i])])}/></search>
      <table><thead><tr><${By} ...${sorted} order="GROUP_ORDER_NAME">Group</><th>State</th><th class="n opt">Members</th><th class="fill opt">Reads</th><${By} ...${sorted} order="" class="n">Behind</><th class="opt">Last hour</th><${By} ...${sorted} order="GROUP_ORDER_LAG" class="n opt">Unread</><th class="n opt">Last commit</th></tr></thead>
      <tbody>${
        groups
          ? groups.map(
              each => html`<tr key=${each.group}>
        <th scope="row"><a class="clip" title=${each.group}
          href=${link("group", { name: each.group })}>${each.group}</a></th>
        <td><${GroupState} of=${each}/></td>
        <td class="n opt">${count(each.members)}</td><td class="fill opt">${(each.topics || []).join(", ")}</td><td class="n">${isLagUnknown(each) ? "unknown" : duration(each.lagMs)}</td>
        <td class="opt"><${Spark} values=${(each.trend || []).map(Number)} label="unread, last hour"/></td><td class="n opt">${isLagUnknown(each) ? "unknown" : count(each.lag)}</td><td class="n opt">${ago(each.lastCommitMs)}</td></tr>`,
            )
          : html`<${Waiting} columns="8"/>`
      }</tbody></table>
      ${groups && !groups.length ? html`<div class="empty stack">${q || kind ? html`<p>No group is like that.</p>` : html`<p>No groups yet. One begins when its first member reads.</p><code>weir consume orders --group billing</code>`}</div>` : ""}
      <${Pages} skip=${request.skip} max=${MAX} shown=${groups?.length || 0} matches=${data?.matches || 0} onSkip=${n => show({ skip: n || "" }, true)}/>
    </section>`;
}
