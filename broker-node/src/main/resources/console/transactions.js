// Names the open transactions that readers of committed records are waiting for.
import { html } from "./preact.js";
import { useCall } from "./api.js";

// Shorter transactions are normal, and a note about them would only flicker.
const MIN_OPEN_MS = 1000;
const MAX_PARTITIONS = 3;

function OpenTransaction({ topic, partition }) {
  const { current } = useCall("ExplainService/ExplainPartition", { topic: { name: topic }, partition });
  const finding = current?.findings?.find(each => each.code === "FINDING_CODE_TRANSACTION_OPEN");
  if (!(Number(finding?.durationMs) >= MIN_OPEN_MS)) return "";
  return html`<p class="note" data-status="degraded" role="status">
    ${topic}-${partition}: ${finding.cause}. See <code>${finding.command}</code></p>`;
}

// `partitions`, [{ topic, partition }], are those whose last stable offset was seen below their high watermark.
export const OpenTransactions = ({ partitions = [] }) =>
  partitions
    .slice(0, MAX_PARTITIONS)
    .map(
      ({ topic, partition = 0 }) =>
        html`<${OpenTransaction} key=${`${topic}-${partition}`} topic=${topic} partition=${partition}/>`,
    );
