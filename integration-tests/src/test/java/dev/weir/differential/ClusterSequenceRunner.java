// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.object;

import org.apache.kafka.common.protocol.ApiKeys;

import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.function.Consumer;

/// Runs generated request sequences against a Kafka and a Weir cluster to compare their responses.
/// The sequences run concurrently, in groups called rounds.
///
/// One possible step of a sequence is to move the coordinators to other nodes. All sequences share
/// the coordinators, so an immediate move would interrupt the other sequences at unpredictable
/// points. To keep runs reproducible, the move waits until every unfinished sequence of the round
/// has reached such a step.
///
/// A scenario must wait in both clusters for every asynchronous effect, such as a marker or an
/// expiry, before it compares anything that depends on that effect.
final class ClusterSequenceRunner {

    private static final int ROUND_SEQUENCES = 40;

    /// The kinds of sequence, which take turns.
    enum Scenario {
        TRANSACTIONS(cluster -> new TransactionalRecordGenerator(cluster).run(false)),
        LEGACY_TRANSACTIONS(cluster -> new TransactionalRecordGenerator(cluster).run(true)),
        TRANSACTION_TIMEOUT(cluster -> new TransactionalRecordGenerator(cluster).runTimeout()),
        REPLICAS(cluster -> new ReplicaRequestGenerator(cluster).run()),
        AUTOMATIC_CREATION(cluster -> new ReplicaRequestGenerator(cluster).runAutomaticCreation()),
        PATTERN(cluster -> new MembershipRequestGenerator(cluster).runPattern()),
        MIXED_GROUP(cluster -> new MembershipRequestGenerator(cluster).runMixed()),
        SESSION_TIMEOUT(cluster -> new MembershipRequestGenerator(cluster).runTimeout());

        private final Consumer<ClusterSequence> generator;

        Scenario(Consumer<ClusterSequence> generator) {
            this.generator = generator;
        }
    }

    private final DifferentialRunContext run;
    private final Map<Scenario, Integer> completed = new ConcurrentSkipListMap<>();

    ClusterSequenceRunner(DifferentialRunContext run) {
        this.run = run;
    }

    /// Waits until all nodes have joined and both internal topics exist.
    static void awaitReady(InetSocketAddress address) {
        try (var broker = new BrokerClient(address)) {
            broker.await(
                    "all nodes",
                    () -> {
                        try {
                            return broker.discoverNodes() == ClusterSequence.NODES.size()
                                    && ClusterSequence.NODES.stream()
                                            .allMatch(
                                                    node ->
                                                            JsonTreeUtils.hasSuccess(
                                                                    broker.call(
                                                                            node,
                                                                            ApiKeys
                                                                                    .INIT_PRODUCER_ID,
                                                                            2,
                                                                            object())));
                        } catch (UncheckedIOException _) {
                            return false;
                        }
                    });
            ClusterSequence.groupCoordinator("key").node(broker);
            ClusterSequence.transactionCoordinator("key").node(broker);
        }
    }

    /// Runs the sequences, and returns how many of each scenario ran to their end.
    Map<Scenario, Integer> run(long first, int count) throws Exception {
        try (var executor = Executors.newFixedThreadPool(ROUND_SEQUENCES)) {
            for (int done = 0; done < count; done += ROUND_SEQUENCES) {
                int size = Math.min(ROUND_SEQUENCES, count - done);
                var round =
                        new Phaser(size) {
                            @Override
                            protected boolean onAdvance(int phase, int waiting) {
                                return waiting == 0 || !tryMoveCoordinators();
                            }
                        };
                var sequences = new ArrayList<Future<?>>();
                for (int i = 0; i < size; i++) {
                    long seed = first + done + i;
                    sequences.add(executor.submit(() -> runSequence(seed, round)));
                }
                for (var sequence : sequences) {
                    sequence.get();
                }
            }
        }
        return completed;
    }

    private void runSequence(long seed, Phaser round) {
        var scenario = Scenario.values()[Math.floorMod(seed, Scenario.values().length)];
        try (var sequence = new RequestSequence(run, seed);
                var cluster = new ClusterSequence(sequence, round)) {
            if (sequence.run(() -> scenario.generator.accept(cluster))) {
                completed.merge(scenario, 1, Integer::sum);
            }
        } finally {
            round.arriveAndDeregister();
        }
    }

    /// Reports a failure instead of throwing it, which would leave the other sequences waiting.
    private boolean tryMoveCoordinators() {
        for (var address : List.of(run.kafka(), run.weir())) {
            try (var broker = new BrokerClient(address)) {
                broker.discoverNodes();
                PartitionLeaders.move(broker, "__consumer_offsets");
                PartitionLeaders.move(broker, "__transaction_state");
            } catch (RuntimeException | AssertionError e) {
                run.report().failed("coordinator move", e.toString());
                return false;
            }
        }
        return true;
    }
}
