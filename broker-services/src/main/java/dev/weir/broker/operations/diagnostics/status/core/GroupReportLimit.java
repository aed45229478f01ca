// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Limits the memory that a node needs to collect the status of all consumer groups from their
/// coordinators.
///
/// The coordinators' own memory limits do not suffice: a group's report can be larger than its
/// state, and the collecting node can have a smaller heap. That node therefore gives each
/// coordinator a size limit, and the coordinator omits its largest groups until its report fits.
/// Stateless.
public final class GroupReportLimit {
    // The estimates include the GroupLag that is derived from a report.
    private static final int GROUP_BYTES = 700;
    private static final int MEMBER_BYTES = 160;
    private static final int PARTITION_BYTES = 96;
    private static final int OFFSET_BYTES = 112;
    private static final int SUBSCRIPTION_BYTES = 40;
    private static final int OWNER_BYTES = 64;
    private static final int SHARE_POSITION_BYTES = 88;

    private record Sized(GroupReport group, long bytes) {}

    private GroupReportLimit() {}

    /// Returns a node's part of `totalBytes`, by the partitions of the offsets topic that it leads.
    /// It gets the part of at least one partition, because the image may be out of date.
    public static long bytesOfNode(int nodeId, long totalBytes, ClusterImage image) {
        var topic = image.topics().topic(TopicNameValidator.CONSUMER_OFFSETS_TOPIC).orElse(null);
        if (topic == null) {
            return totalBytes;
        }
        long led = topic.partitions().stream().filter(state -> state.isLedBy(nodeId)).count();
        return totalBytes / Math.max(1, topic.partitions().size()) * Math.max(1, led);
    }

    /// Returns the smallest groups that together fit into `maxBytes`.
    static List<GroupReport> select(List<GroupReport> groups, long maxBytes) {
        var sized = new ArrayList<Sized>();
        groups.forEach(group -> sized.add(new Sized(group, heapBytes(group))));
        long bytes = sized.stream().mapToLong(Sized::bytes).sum();
        if (bytes <= maxBytes) {
            return groups;
        }
        sized.sort(Comparator.comparingLong(Sized::bytes));
        while (bytes > maxBytes && !sized.isEmpty()) {
            bytes -= sized.removeLast().bytes();
        }
        return sized.stream().map(Sized::group).toList();
    }

    private static long heapBytes(GroupReport group) {
        long bytes = GROUP_BYTES + textBytes(group.summary().group());
        bytes += (long) group.offsets().size() * (PARTITION_BYTES + OFFSET_BYTES);
        if (group.share().isPresent()) {
            bytes += (long) group.offsets().size() * SHARE_POSITION_BYTES;
        }
        for (var id : group.subscribed()) {
            bytes += SUBSCRIPTION_BYTES + (group.offsets().containsKey(id) ? 0 : PARTITION_BYTES);
        }
        for (var owner : group.owners().values()) {
            bytes += OWNER_BYTES + textBytes(owner);
        }
        for (var label : group.memberLabels().entrySet()) {
            bytes += MEMBER_BYTES + textBytes(label.getKey()) + textBytes(label.getValue());
        }
        return bytes;
    }

    private static long textBytes(String text) {
        return 2L * text.length();
    }
}
