// Shortens lists of metadata changes, for the Overview and History pages.

// Consecutive changes of the same kind are merged into one line, with a partition count. The pattern must match the
// texts of PartitionChangeSummary.java.
const PARTITION_CHANGE = /^(.+ (?:now leads?|joined the ISR of|left the ISR of)) (\S+-\d+)$/;
export function mergePartitionChanges(changes) {
  const lines = [];
  for (const each of changes) {
    const match = !each.author && PARTITION_CHANGE.exec(each.text),
      last = lines.at(-1),
      key = match && match[1];
    if (key && last?.key === key && !last.partitions.includes(match[2])) {
      last.partitions.push(match[2]);
      last.text = `${match[1]} ${last.partitions.length} partitions`;
      last.detail = last.partitions.join(", ");
    } else lines.push({ ...each, key, partitions: match ? [match[2]] : [] });
  }
  return lines;
}
