// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainClusterResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.HealthStatus;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicRef;
import dev.weir.it.ClientHistory.RecordId;
import dev.weir.it.FalseHealthDetector.Health;
import dev.weir.it.OutageTracker.Outage;

import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Polls every node for the cluster's health once a second and passes the responses to a
/// [FalseHealthDetector]. Every [VerifiableWorkload] has one.
///
/// It uses plain gRPC stubs and a new connection after every failure, so neither a client library
/// nor TCP delays a request after a fault has ended. Probes are part of the workload's history.
/// Thread-safe.
final class WorkloadHealthMonitor implements AutoCloseable {

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

    /// Sample counts, summed over all nodes.
    ///
    /// @param duringOutages the responses received during outages older than
    ///   [FalseHealthDetector#GRACE_PERIOD]
    record Counts(int green, int notGreen, int unanswered, int duringOutages) {}

    private final WorkloadRecorder recorder;
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean isClosed;

    // Guarded by this.
    private final int[] samples = new int[Health.values().length];
    private final Map<String, String> violationsByNode = new TreeMap<>();
    private int duringOutages;

    /// Starts one thread for each `HOST:PORT`.
    WorkloadHealthMonitor(Collection<String> addresses, WorkloadRecorder recorder) {
        this.recorder = recorder;
        for (var address : addresses) {
            threads.add(
                    Thread.ofPlatform()
                            .daemon()
                            .name("health-" + address)
                            .start(() -> monitor(address)));
        }
    }

    /// Returns whether `weir cluster health` would exit with 0, either with or without `--wait`.
    private static boolean isGreen(ExplainClusterResponse response) {
        return response.getStatus() == HealthStatus.HEALTH_STATUS_HEALTHY || response.getReady();
    }

    private void monitor(String address) {
        try (var node = new RemoteNode(address)) {
            var check = new FalseHealthDetector(node, recorder.outages(), System::nanoTime);
            while (!isClosed) {
                add(address, check.sample());
                LockSupport.parkNanos(INTERVAL.toNanos());
            }
        } catch (RuntimeException e) {
            recorder.error("health monitor of " + address + ": " + e);
        }
    }

    private synchronized void add(String address, FalseHealthDetector.Sample sample) {
        samples[sample.health().ordinal()]++;
        if (sample.isDuringOutage() && sample.health() != Health.UNANSWERED) {
            duringOutages++;
        }
        sample.violation()
                .map(text -> LocalTime.now() + " node " + address + ": " + text)
                .ifPresent(text -> violationsByNode.putIfAbsent(address, text));
    }

    synchronized Counts counts() {
        return new Counts(
                samples[Health.GREEN.ordinal()],
                samples[Health.NOT_GREEN.ordinal()],
                samples[Health.UNANSWERED.ordinal()],
                duringOutages);
    }

    /// Returns the first violation of each node.
    synchronized List<String> violations() {
        return List.copyOf(violationsByNode.values());
    }

    /// Cancels the requests in flight and waits for the threads.
    @Override
    public void close() {
        isClosed = true;
        threads.forEach(Thread::interrupt);
        awaitCluster("the health monitor stops")
                .until(() -> threads.stream().noneMatch(Thread::isAlive));
    }

    private final class RemoteNode implements FalseHealthDetector.Node, AutoCloseable {

        private final ManagedChannel channel;
        private final TopicRef topic = TopicRef.newBuilder().setName(recorder.topic()).build();

        RemoteNode(String address) {
            channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
        }

        @Override
        public Health health() {
            try {
                var response =
                        ExplainServiceGrpc.newBlockingStub(channel)
                                .withDeadline(deadline())
                                .explainCluster(ExplainClusterRequest.getDefaultInstance());
                return isGreen(response) ? Health.GREEN : Health.NOT_GREEN;
            } catch (StatusRuntimeException _) {
                // Drops the connection and its back-off.
                channel.enterIdle();
                return Health.UNANSWERED;
            }
        }

        /// A healthy cluster aborts a write that is in flight during a change of leader, because
        /// the write is not idempotent. Like any client, the probe then writes again, but it has
        /// only one deadline for all attempts.
        @Override
        public Optional<String> probe(Outage outage) {
            var deadline = deadline();
            while (true) {
                try {
                    return switch (outage.operation()) {
                        case WRITE -> write(outage.partition(), deadline);
                        case READ -> read(outage.partition());
                    };
                } catch (StatusRuntimeException e) {
                    if (e.getStatus().getCode() != Status.Code.ABORTED || deadline.isExpired()) {
                        return Optional.of(e.getMessage());
                    }
                    System.out.println(LocalTime.now() + " retrying a probe: " + e.getMessage());
                }
            }
        }

        /// Writes one record. Each probe has its own producer id, because a probe that timed out
        /// may be stored after a later one.
        private Optional<String> write(int partition, Deadline deadline) {
            var pending = recorder.send(partition, new RecordId(recorder.newClientId(), 0));
            var record = NewRecord.newBuilder().setValue(ByteString.copyFrom(pending.value()));
            var request =
                    AppendRequest.newBuilder()
                            .setTopic(topic)
                            .setPartition(partition)
                            .setRecords(RecordSet.newBuilder().addRecords(record))
                            .build();
            var response =
                    ProduceServiceGrpc.newBlockingStub(channel)
                            .withDeadline(deadline)
                            .append(request);
            pending.acknowledge(response.getPositions(0).getOffset());
            return Optional.empty();
        }

        private Optional<String> read(int partition) {
            var offset = recorder.outages().firstUnreadOffset(partition);
            var request =
                    ReadRequest.newBuilder()
                            .setTopic(topic)
                            .setPartition(partition)
                            .setStart(StartPosition.newBuilder().setOffset(offset))
                            .setMaxRecords(1)
                            .build();
            var response =
                    FetchServiceGrpc.newBlockingStub(channel)
                            .withDeadline(deadline())
                            .read(request);
            if (response.getRecordsCount() == 0) {
                return Optional.of("no record at the acknowledged offset " + offset);
            }
            var record = response.getRecords(0);
            recorder.read(
                    recorder.newClientId(),
                    partition,
                    record.getOffset(),
                    record.getValue().asReadOnlyByteBuffer());
            return Optional.empty();
        }

        private static Deadline deadline() {
            return Deadline.after(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
