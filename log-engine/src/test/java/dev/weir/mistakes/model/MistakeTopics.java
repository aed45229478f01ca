// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import java.util.Map;

/// The topics to which the workloads of the tests of operator mistakes write.
public final class MistakeTopics {
    public static final String PLAIN = "plain";
    public static final String COMPACTED = "compacted";
    public static final String TRANSACTIONAL = "transactional";

    /// Settings with which a topic removes tombstones and markers within a step.
    public static final Map<String, String> FAST_COMPACTION =
            Map.of(
                    "cleanup.policy", "compact",
                    "segment.ms", "100",
                    "max.compaction.lag.ms", "100",
                    "delete.retention.ms", "100");

    private MistakeTopics() {}
}
