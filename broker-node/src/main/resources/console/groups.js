// The list of consumer groups and share groups, sorted by lag.
import { html } from "./preact.js";
import { isSubjectToAcls, useCall } from "./api.js";
import {
  SortHeader,
  FilterButtons,
  groupLink,
  Pagination,
  SearchInput,
  setParams,
  Sparkline,
  Status,
  ErrorBanner,
  useStableOrder,
  SkeletonRows,
  MissingGroupsNote,
} from "./components.js";
import { ago, count, duration, plural } from "./format.js";
import { bounded, isExact, lowerBound, measurementText } from "./measurement.js";

const PAGE_SIZE = 100;
const FALLING_BEHIND = "GROUP_FILTER_FALLING_BEHIND";
// The number of GROUP_FILTER_UNKNOWN_PROGRESS. Its count covers all pages of the list.
const UNKNOWN_PROGRESS_NUMBER = 3;
// `number` is that of the API's GroupFilter. An optional filter is offered only if it has matches.
const FILTERS = [
  { value: "", label: "All", number: 0 },
  { value: FALLING_BEHIND, label: "Falling behind", number: 1 },
  { value: "GROUP_FILTER_EMPTY", label: "Empty", number: 2 },
  { value: "GROUP_FILTER_SHARE", label: "Share groups", number: 4, isOptional: true },
  { value: "GROUP_FILTER_SHARE_PROBLEM", label: "Share groups with problems", number: 5, isOptional: true },
];
const SHARE_PROBLEMS = {
  DEAD_LETTERS_FAILING: "dead letters failing",
  GROUP_LAGGING: "lagging",
  GROUP_WITHOUT_MEMBERS: "no workers",
  SHARE_GROUP_STALLED: "stalled",
  SHARE_RECORDS_FAILING: "records failing",
  SHARE_RECORDS_GIVEN_UP: "records discarded",
  SHARE_RECORDS_REMOVED: "records lost",
};
const STATES = {
  GROUP_STATE_EMPTY: ["idle", "empty"],
  GROUP_STATE_RECONCILING: ["healthy", "rebalancing"],
  GROUP_STATE_STABLE: ["healthy", "stable"],
};

// A lagging group has old records to read, even if their number does not grow.
const behindLabel = group => (group.fallingBehind ? "falling behind" : group.lagging && "lagging");

// Such a group may be falling behind without being reported as such.
const hasUnknownProgress = group => group.members > 0 && !behindLabel(group) && !isExact(group.measuredLag);

export const ShareProblems = ({ codes }) =>
  codes && html`<${Status} kind="degraded">${codes.map(code => SHARE_PROBLEMS[code] ?? code).join(", ")}</>`;

export const GroupState = ({ group }) => {
  if (group.shareProblemCodes) return html`<${ShareProblems} codes=${group.shareProblemCodes.slice(0, 1)}/>`;
  const [kind, label] = behindLabel(group)
    ? ["degraded", behindLabel(group)]
    : STATES[group.state] || ["unknown", "unknown"];
  return html`<${Status} kind=${hasUnknownProgress(group) ? "unknown" : kind}>${label}</>`;
};

function filterCount(data, { value, number }) {
  const isUndecided = value === FALLING_BEHIND && data.countsByFilter?.[UNKNOWN_PROGRESS_NUMBER] > 0;
  return bounded(data.countsByFilter?.[number] || 0, isExact(data.measuredMatches) && !isUndecided);
}
const totalText = data =>
  measurementText(filterCount(data, FILTERS[0]), n => plural(n, "group"), "An unknown number of groups");

// A sparkline has no space for a note, so lower bounds are gaps too.
const trendOf = group => (group.measuredTrend || []).map(lag => (isExact(lag) ? lowerBound(lag) : null));

export function Groups({ values }) {
  const { q = "", kind = "", by = "", up, skip = "0" } = values;
  const request = {
    nameContains: q.trim(),
    filter: kind || undefined,
    order: by || undefined,
    ascending: !!up,
    skip: Number(skip) || 0,
    max: PAGE_SIZE,
  };
  const { data, error, atMs, key } = useCall("ClusterStatusService/SearchGroups", request),
    groups = useStableOrder(data && (data.groups || []), "group", key);
  const filters = FILTERS.filter(
    each => !each.isOptional || each.value === kind || data?.countsByFilter?.[each.number],
  );
  const sortProps = {
    currentOrder: by,
    isAscending: !!up,
    onSort: (order, isAscending) => setParams({ by: order, up: isAscending ? 1 : "", skip: "" }),
  };
  return html`
    <div class="page-header"><div><h1>Groups</h1>
      <p>${data ? `${totalText(data)}${by ? "" : ", sorted by time lag, with empty groups last"}` : " "}</p></div></div>
    <${ErrorBanner} error=${error} atMs=${atMs}/>
    <section class="panel">
      <search class="row">
        <${SearchInput} value=${q} hint="Filter by group or topic" label="Filter groups by group or topic"
        onInput=${text => setParams({ q: text, skip: "" })}/>
        <${FilterButtons} selected=${kind} onChoose=${next => setParams({ kind: next, skip: "" })}
          options=${filters.map(each => [each.value, each.label, data && measurementText(filterCount(data, each))])}/>
          </search>
      <table><thead><tr><${SortHeader} ...${sortProps} order="GROUP_ORDER_NAME">Group</><th>State</th>
        <th class="n wide-only">Members</th><th class="fill wide-only">Topics</th>
        <${SortHeader} ...${sortProps} order="" class="n">Time lag</><th class="wide-only">Last hour</th>
        <${SortHeader} ...${sortProps} order="GROUP_ORDER_LAG" class="n wide-only">Lag</>
        <th class="n wide-only">Last commit</th></tr></thead>
      <tbody>${
        groups
          ? groups.map(
              each => html`<tr key=${each.group}>
        <th scope="row"><a class="clip" title=${each.group}
          href=${groupLink(each)}>${each.group}${each.share && html` <small>share group</small>`}</a></th>
        <td class="wrap"><${GroupState} group=${each}/></td>
        <td class="n wide-only">${count(each.members)}</td>
          <td class="fill wide-only">${(each.topics || []).join(", ")}</td>
        <td class="n">${measurementText(each.measuredLagMs, duration)}</td>
        <td class="wide-only"><${Sparkline} values=${trendOf(each)} label="Lag, last hour"/></td>
          <td class="n wide-only">${measurementText(each.measuredLag)}</td>
          <td class="n wide-only">${each.share ? "–" : ago(each.lastCommitMs)}</td></tr>`,
            )
          : html`<${SkeletonRows} columns="8"/>`
      }</tbody></table>
      <${MissingGroupsNote} data=${data}/>
      ${
        groups && !groups.length && isExact(data.measuredMatches)
          ? html`<div class="empty stack">${
              q || kind
                ? html`<p>No groups ${kind === FALLING_BEHIND && "are known to "}match.</p>`
                : html`
                  <p>
                  ${isSubjectToAcls() ? "There are no groups that you may describe." : "No groups yet."}${" "}
                  A group is created when its first member joins.</p><code>weir consume orders --group billing</code>`
            }</div>`
          : ""
      }
      <${Pagination} skip=${request.skip} max=${PAGE_SIZE} shown=${groups?.length || 0} matches=${data?.matches || 0}
        isPartial=${!isExact(data?.measuredMatches)} onSkip=${n => setParams({ skip: n || "" }, true)}/>
    </section>`;
}
