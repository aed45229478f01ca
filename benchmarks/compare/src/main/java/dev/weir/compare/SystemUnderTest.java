// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.util.List;

/// A cluster that runs, and the clients that load it. One thread.
interface SystemUnderTest {

    /// A topic to make.
    ///
    /// @param replicas how many copies, at least `minInSync` of them acknowledge
    /// @param isFsync whether an acknowledged record is on stable storage
    record TopicSpec(String name, int partitions, int replicas, int minInSync, boolean isFsync) {}

    /// A load as fast as it goes.
    ///
    /// @param recordSize bytes of a record's value
    /// @param group of which the consumer is the only member; empty: none
    record ThroughputWorkload(String topic, int recordSize, long records, String group) {
        ThroughputWorkload(String topic, int recordSize, long records) {
            this(topic, recordSize, records, "");
        }

        ThroughputWorkload withGroup(String newGroup) {
            return new ThroughputWorkload(topic, recordSize, records, newGroup);
        }

        double gigabytes() {
            return records * (double) recordSize / 1e9;
        }
    }

    /// A load of which each record's way is timed, from when it was due to when it was consumed.
    ///
    /// @param rate records a second, when not one in flight
    /// @param warmUpSeconds before `seconds` that count
    /// @param group of which the consumer is the only member; empty: none
    record LatencyWorkload(
            String topic,
            int partitions,
            int recordSize,
            boolean isOneInFlight,
            long rate,
            long warmUpSeconds,
            long seconds,
            String group) {}

    /// What a client process that ran to its end did.
    ///
    /// @param records acknowledged or consumed
    /// @param recordsPerSecond while it worked, its own start excluded
    /// @param cpuSeconds of its whole life
    record ThroughputResult(long records, double recordsPerSecond, double cpuSeconds) {}

    /// What a timed client measured, in milliseconds.
    ///
    /// @param records that were timed
    record LatencyResult(long records, double p50Ms, double p99Ms, double p999Ms, double maxMs) {}

    /// One word, in the table and in file names.
    String name();

    /// What runs, with version and JVM options, for whoever reads the figures later.
    String describe();

    /// The nodes' processes.
    List<Long> nodePids();

    /// Comes back when every partition has a leader and a full in-sync set.
    void createTopic(TopicSpec topic);

    /// Comes back when its files are gone.
    void deleteTopic(String topic);

    /// Committed records of all partitions, asked of the leaders now.
    long storedRecords(String topic);

    /// Runs a producer process.
    ThroughputResult produce(ThroughputWorkload load);

    /// Runs a consumer process, from the beginning, records decoded.
    ThroughputResult consume(ThroughputWorkload load);

    /// Where its clients connect.
    String bootstrap();

    /// Kills the process that leads a topic's first partition.
    ///
    /// @return starts it again, and comes back when all replicas are in sync
    Runnable killLeader(String topic);

    /// Runs a process that produces and consumes.
    LatencyResult latency(LatencyWorkload load);
}
