// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.Comparator;
import java.util.UUID;

/// Identifies the holder of record locks: one gRPC stream, or one Kafka member's session on one
/// node.
///
/// @param incarnation the incarnation id of the node that the client is connected to
/// @param number never reused within the incarnation
/// @param isKafka whether Kafka's defaults apply, and the acknowledgements of a partition succeed
///   or fail together
public record ShareSessionId(UUID incarnation, long number, boolean isKafka)
        implements Comparable<ShareSessionId> {

    private static final Comparator<ShareSessionId> ORDER =
            Comparator.comparingLong(ShareSessionId::number)
                    .thenComparing(ShareSessionId::incarnation)
                    .thenComparing(ShareSessionId::isKafka);

    @Override
    public int compareTo(ShareSessionId other) {
        return ORDER.compare(this, other);
    }
}
