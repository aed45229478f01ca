// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.util.List;

/// A running Weir or Kafka cluster that is being benchmarked, together with the clients that
/// generate its load. Not thread-safe.
interface SystemUnderTest {

    /// The specification of a topic to create.
    ///
    /// @param replicas the replication factor
    /// @param minInSync the value of `min.insync.replicas`
    /// @param isFsync whether records are on stable storage when they are acknowledged
    record TopicSpec(String name, int partitions, int replicas, int minInSync, boolean isFsync) {}

    /// A workload that runs as fast as possible.
    ///
    /// @param recordSize the size of each record value in bytes
    /// @param group the group of which the consumer is the only member, or empty for none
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

    /// A workload that times each record from its scheduled send time until it is consumed.
    ///
    /// @param rate records per second; ignored if `isOneInFlight`
    /// @param warmUpSeconds the unmeasured time before the measured `seconds`
    /// @param group the group of which the consumer is the only member, or empty for none
    record LatencyWorkload(
            String topic,
            int partitions,
            int recordSize,
            boolean isOneInFlight,
            long rate,
            long warmUpSeconds,
            long seconds,
            String group) {}

    /// A workload that writes records at a fixed rate in transactions, and reads the committed
    /// ones.
    ///
    /// @param rate records per second
    /// @param intervalMs the time from the beginning of a transaction to its commit
    /// @param warmUpSeconds the time before the measured `seconds` in which latency is not measured
    record TransactionWorkload(
            String topic,
            int partitions,
            int recordSize,
            long rate,
            long intervalMs,
            long warmUpSeconds,
            long seconds) {
        double gigabytes() {
            return rate * (warmUpSeconds + seconds) * (double) recordSize / 1e9;
        }
    }

    /// The latencies of a [TransactionWorkload], in milliseconds.
    ///
    /// @param transactions the number of commits timed
    record TransactionResult(
            long transactions,
            double commitP50Ms,
            double commitP99Ms,
            double endToEndP50Ms,
            double endToEndP99Ms) {}

    /// The result of a completed throughput client process.
    ///
    /// @param records the number of records acknowledged or consumed
    /// @param recordsPerSecond the throughput, excluding process startup
    /// @param cpuSeconds the total CPU time of the process
    record ThroughputResult(long records, double recordsPerSecond, double cpuSeconds) {}

    /// The latencies that a client measured, in milliseconds.
    ///
    /// @param records the number of records timed
    record LatencyResult(long records, double p50Ms, double p99Ms, double p999Ms, double maxMs) {}

    /// Returns a one-word name for tables and file names.
    String name();

    /// Describes the software, with its version and JVM options, for the report.
    String describe();

    /// Returns the process ids of the nodes.
    List<Long> nodePids();

    /// Closes the connections that this object has to the nodes.
    default void closeClients() {}

    /// Creates a topic and waits until every partition has a leader and a complete ISR.
    void createTopic(TopicSpec topic);

    /// Deletes a topic and waits until its files are removed.
    void deleteTopic(String topic);

    /// Queries the leaders for the total number of committed records in a topic.
    long storedRecords(String topic);

    /// Runs a producer process.
    ThroughputResult produce(ThroughputWorkload load);

    /// Runs a consumer process that reads from the beginning and decodes every record.
    ThroughputResult consume(ThroughputWorkload load);

    /// Returns the bootstrap addresses.
    String bootstrap();

    /// Kills a node and waits until its process has exited.
    ///
    /// @return an action that starts the node again, without waiting until it is ready
    Runnable kill(int node);

    /// Kills the leader of a topic's first partition.
    ///
    /// @return an action that restarts the node and waits until all replicas are in sync
    Runnable killLeader(String topic);

    /// Runs a process that produces and consumes, and returns the measured latencies.
    LatencyResult latency(LatencyWorkload load);

    /// Returns the launcher of the workloads that exist only for Kafka's clients.
    KafkaClientLauncher kafkaClients();
}
