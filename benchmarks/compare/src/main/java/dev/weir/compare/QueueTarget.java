// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.clients.QueueClient;

import org.apache.kafka.common.utils.Utils;

import java.util.List;
import java.util.UUID;

/// A cluster with a backlog of records and one kind of client, which the work queue benchmark
/// measures together.
///
/// Workers that run out of records would lower the result. A measurement is therefore suspended
/// before any partition is empty, and continues with new workers on a full backlog.
///
/// @param recordsPerPartition the full backlog of each partition, or of each RabbitMQ queue
record QueueTarget(String name, List<Long> nodePids, QueueClient client, int recordsPerPartition) {
    private static final double USABLE_BACKLOG_FRACTION = 0.9;
    private static final long POLL_INTERVAL_MS = 20;
    private static final int WEIR_OFFSETS_PARTITIONS = 24;
    private static final int KAFKA_OFFSETS_PARTITIONS = 50;

    /// A measurement that has lasted this part of its time is not continued on another backlog.
    private static final double SUFFICIENT_TIME_FRACTION = 0.8;

    /// The load of one measurement.
    ///
    /// @param settleMs the pause before workers start
    /// @param warmUpSeconds the unmeasured time after every worker has accepted its first record
    record Workload(
            int workers, int prefetch, long settleMs, double warmUpSeconds, double seconds) {}

    /// The totals of the measured time.
    ///
    /// @param unconfirmed the records whose acknowledgement failed, which `records` excludes
    record Totals(
            double seconds,
            long records,
            long unconfirmed,
            double nodeCpuSeconds,
            double clientCpuSeconds) {
        private Totals plusInterval(Totals start, Totals end) {
            return new Totals(
                    seconds + (end.seconds - start.seconds),
                    records + (end.records - start.records),
                    unconfirmed + (end.unconfirmed - start.unconfirmed),
                    nodeCpuSeconds + (end.nodeCpuSeconds - start.nodeCpuSeconds),
                    clientCpuSeconds + (end.clientCpuSeconds - start.clientCpuSeconds));
        }
    }

    /// Runs workers in this process until the workload's time has been measured.
    ///
    /// @throws ComparisonException if a worker fails, or the backlog does not outlast the warm-up
    Totals measure(Workload load) {
        var totals = new Totals(0, 0, 0, 0, 0);
        while (totals.seconds() < load.seconds() * SUFFICIENT_TIME_FRACTION) {
            var group = newGroupId();
            client.prepare(group);
            WaitUtils.settle(load.settleMs());
            try (var workers = new QueueWorkers(client, group, load.workers(), load.prefetch())) {
                WaitUtils.until(
                        "every worker of " + name + " has accepted a record",
                        () -> !hasBacklog(workers) || workers.areAllActive());
                runFor(workers, load.warmUpSeconds());
                if (!hasBacklog(workers)) {
                    throw new ComparisonException(
                            "%s used up a backlog of %d records per partition before the measurement: increase --records or --rabbitmq-records"
                                    .formatted(name, recordsPerPartition));
                }
                var start = readCounters(workers);
                runFor(workers, load.seconds() - totals.seconds());
                totals = totals.plusInterval(start, readCounters(workers));
            }
        }
        return totals;
    }

    /// Returns an unused id that both Weir and Kafka hash to partition 0 of the offsets topic. All
    /// groups then have the coordinator that was warmed up, like one that runs for a long time.
    private static String newGroupId() {
        while (true) {
            var id = "queue-" + UUID.randomUUID();
            int weirHash = Utils.toPositive(Utils.murmur2(Utils.utf8(id)));
            if (weirHash % WEIR_OFFSETS_PARTITIONS == 0
                    && id.hashCode() % KAFKA_OFFSETS_PARTITIONS == 0) {
                return id;
            }
        }
    }

    private void runFor(QueueWorkers workers, double seconds) {
        long startNs = System.nanoTime();
        while (hasBacklog(workers) && System.nanoTime() - startNs < seconds * 1e9) {
            WaitUtils.settle(POLL_INTERVAL_MS);
        }
    }

    private boolean hasBacklog(QueueWorkers workers) {
        return workers.maxAcceptedOfPartition() < recordsPerPartition * USABLE_BACKLOG_FRACTION;
    }

    private Totals readCounters(QueueWorkers workers) {
        return new Totals(
                System.nanoTime() / 1e9,
                workers.accepted(),
                workers.unconfirmed(),
                CpuTime.seconds(nodePids),
                CpuTime.ownSeconds());
    }
}
