// Shows why a group does not deliver records, as `weir explain` does.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { Time } from "./components.js";
import { Dialog } from "./dialog.js";
import { commandLine, commandOption, nodeTime, second, sentence } from "./format.js";
import { parseOffset } from "./parse.js";

const STATUS_BY_CODE = {
  FINDING_CODE_POSSIBLE_DATA_LOSS: "degraded",
  FINDING_CODE_SHARE_DEAD_LETTERS_FAILING: "degraded",
  FINDING_CODE_SHARE_RECORDS_FAILING: "degraded",
  FINDING_CODE_GROUP_RECORDS_EXPIRING: "degraded",
  FINDING_CODE_GROUP_RECORDS_REMOVED: "degraded",
  FINDING_CODE_GROUP_PARTITIONS_UNAVAILABLE: "unknown",
};

export function DeliveryFindings({ findings }) {
  const toItem = each => html`<li key=${each.cause} data-status=${STATUS_BY_CODE[each.code] ?? "idle"}>
    <div><h2>${sentence(each.cause)}</h2><p>${sentence(each.advice)}</p></div></li>`;
  return html`<ol class="findings">${findings.map(toItem)}</ol>`;
}

function inputProblem({ topic, partition, offset }) {
  if (!topic) return "Enter a topic.";
  if (!/^\d{1,9}$/.test(partition)) return "Enter the number of a partition.";
  return parseOffset(offset).problem;
}

function Explanation({ findings, error, atMs }) {
  if (error) return html`<p data-status="unknown">The record's state is unknown: ${error.message}</p>`;
  return html`<div class="panel" tabindex="0"><${DeliveryFindings} findings=${findings}/>
    <p class="note">As of <${Time} ms=${atMs} as=${second}/></p></div>`;
}

// The dialog that explains one record. It begins with the start offset of the partition `initial`, if there is one.
export function ExplainRecord({ name, topics, initial, onClose }) {
  const [input, setInput] = useState({
    topic: initial?.topic ?? "",
    partition: String(initial?.partition ?? 0),
    offset: initial?.committedOffset ?? "0",
  });
  const problem = inputProblem(input);
  const { topic } = input;
  const partition = Number(input.partition);
  const offset = String(parseOffset(input.offset).value);
  const command =
    !problem && commandLine("weir explain record", [topic, String(partition), offset], commandOption("--group", name));
  const run = async ({ signal }) => {
    const request = { topic: { name: topic }, partition, offset, group: name };
    const { findings, error } = await call("ExplainService/ExplainRecord", request, signal).catch(error => ({ error }));
    if (signal.aborted) return {};
    return {
      note: html`<div role="status"><${Explanation} findings=${findings} error=${error} atMs=${nodeTime()}/></div>`,
    };
  };
  const field = (key, label, attributes) => html`<label>${label}
    <input name=${key} value=${input[key]} autocomplete="off" ...${attributes}
      onInput=${e => setInput({ ...input, [key]: e.target.value.trim() })}/></label>`;
  return html`<${Dialog} title=${`Explain a record in ${name}`} action="Explain" close="Close" stop="Stop" problem=${problem}
      command=${command} run=${run} onClose=${onClose}>
    <div class="row">
      ${field("topic", "Topic", { list: "topics" })}
      ${field("partition", "Partition", { inputmode: "numeric", size: 6 })}
      ${field("offset", "Offset", { inputmode: "numeric", size: 12 })}
      <datalist id="topics">${topics.map(each => html`<option value=${each}/>`)}</datalist>
    </div>
  </>`;
}
