// @ts-check
// Recognizes dead letters among the records of a topic, and finds out which of them their groups have re-sent.
import { useEffect, useState } from "./preact.js";
import { poll } from "./api.js";
import { fromBase64, utf8 } from "./bytes.js";

/** @typedef {{ partition: number, record: { offset: string, headers?: { key?: string, value?: string }[] } }} Match */
/** @typedef {{ topicId: string, partition?: number, offset?: string }} ResendOffset */

// Each group costs one call.
const MAX_GROUPS = 20;

/**
 * @param {Match} match
 * @param {string} name
 */
function headerOf({ record }, name) {
  const value = record.headers?.findLast(each => each.key === `__dlq.errors.${name}`)?.value;
  return value === undefined ? undefined : utf8(fromBase64(value), true);
}

/**
 * Returns where a group's next re-send begins. That is undefined if it is unknown, and null if the group does not
 * re-send from `topic`, because it was deleted or has another dead-letter topic.
 * @param {string} group
 * @param {{ name: string, id?: string }} topic
 * @param {AbortSignal} signal
 * @returns {Promise<ResendOffset[] | null | undefined>}
 */
async function loadResendOffsets(group, topic, signal) {
  try {
    const { deadLetterTopic, resendOffsets = [] } = await poll(
      "ShareGroupService/DescribeShareGroup",
      { group },
      signal,
    );
    if (deadLetterTopic !== topic.name) return null;
    return resendOffsets.filter((/** @type {ResendOffset} */ each) => each.topicId === topic.id);
  } catch (error) {
    const { reason } = /** @type {{ reason?: string }} */ (error);
    return reason === "UNKNOWN_GROUP" || reason === "GROUP_TYPE_MISMATCH" ? null : undefined;
  }
}

/**
 * Returns the `groups` that may re-send dead letters among `matches`. `letterOf` returns the `reason` of a dead letter
 * and whether it `isResent`, which is undefined if that is unknown. For any other record, it returns undefined.
 * @param {{ name: string, id?: string }} topic
 * @param {Match[]} matches
 */
export function useDeadLetters(topic, matches) {
  const [positions, setPositions] = useState(new Map());
  const [version, setVersion] = useState(0);
  const names = [...new Set(matches.flatMap(each => headerOf(each, "group") ?? []))].sort().slice(0, MAX_GROUPS);
  useEffect(() => {
    if (!names.length) return;
    const controller = new AbortController();
    const { signal } = controller;
    Promise.all(names.map(name => loadResendOffsets(name, topic, signal))).then(
      all => signal.aborted || setPositions(new Map(names.map((name, i) => [name, all[i]]))),
    );
    return () => controller.abort();
  }, [JSON.stringify(names), topic.id, version]);
  /** @param {Match} match */
  const letterOf = match => {
    const group = headerOf(match, "group");
    if (group === undefined) return undefined;
    /** @type {ResendOffset[] | null | undefined} */
    const offsets = positions.get(group);
    const next = offsets?.find(each => (each.partition ?? 0) === match.partition)?.offset ?? 0;
    return {
      reason: headerOf(match, "message"),
      isResent: offsets ? BigInt(match.record.offset) < BigInt(next) : undefined,
    };
  };
  return {
    groups: names.filter(name => positions.get(name) !== null),
    letterOf,
    refresh: () => setVersion(version + 1),
  };
}
