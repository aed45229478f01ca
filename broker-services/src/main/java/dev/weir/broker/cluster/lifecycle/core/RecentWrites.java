// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.Heartbeat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Finds the partitions that were written recently, which a broker reports in its heartbeats
/// ([Heartbeat#writtenPartitions]) so that the controller fails them over first. It compares
/// periodic samples of the log end offsets, and so adds no work to an append.
///
/// Not thread-safe. Its memory use is proportional to the number of partitions in the latest
/// sample.
public final class RecentWrites {
    /// How long a partition is reported after a write.
    static final long WINDOW_MS = 5_000;

    private static final class Sample {
        long logEndOffset;
        long sampledMs;
        long reportUntilMs = Long.MIN_VALUE;
    }

    private Map<TopicIdPartition, Sample> samples = new LinkedHashMap<>();

    /// Records a replica's log end offset. Its first sample does not count as a write.
    public void sample(TopicIdPartition id, long logEndOffset, long nowMs) {
        var sample = samples.get(id);
        if (sample == null) {
            sample = new Sample();
            samples.put(id, sample);
        } else if (logEndOffset > sample.logEndOffset) {
            sample.reportUntilMs = nowMs + WINDOW_MS;
        }
        sample.logEndOffset = logEndOffset;
        sample.sampledMs = nowMs;
    }

    /// Forgets the partitions that were not sampled at `nowMs`, and returns those to report. If
    /// there are too many, the ones that have just been written take precedence.
    public List<TopicIdPartition> report(long nowMs) {
        if (samples.values().removeIf(sample -> sample.sampledMs != nowMs) && samples.isEmpty()) {
            // Releases the table.
            samples = new LinkedHashMap<>();
        }
        var written = new TreeSet<TopicIdPartition>();
        addReportedUntil(nowMs + WINDOW_MS, written);
        addReportedUntil(nowMs, written);
        return List.copyOf(written);
    }

    private void addReportedUntil(long timeMs, Set<TopicIdPartition> written) {
        for (var entry : samples.entrySet()) {
            if (written.size() == Heartbeat.MAX_WRITTEN_PARTITIONS) {
                return;
            }
            if (entry.getValue().reportUntilMs >= timeMs) {
                written.add(entry.getKey());
            }
        }
    }
}
