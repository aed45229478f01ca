// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.sim.CrashPolicy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.SplittableRandom;

/// Tests that readers of a log with transactions see exactly the committed records. It applies
/// random operations to a leader and two followers, and checks each replica against an in-memory
/// list of all writes. The replicas compact and delete records at different times, and a follower
/// may copy batches from either of the other replicas.
class TransactionalLogModelTest {

    private static final int STEPS = 300;
    private static final int PRODUCERS = 3;

    /// The producer that keeps its epoch across transactions.
    private static final int LEGACY_PRODUCER = 0;

    private enum Kind {
        DATA,
        COMMIT,
        ABORT
    }

    /// One batch, whose offset is its index in the history.
    private record Written(Kind kind, long producerId, int epoch, String key) {}

    private final List<Written> history = new ArrayList<>();
    private final TransactionalReplica leader =
            new TransactionalReplica(TransactionalReplica.CONFIG, 256);
    private final List<TransactionalReplica> replicas =
            new ArrayList<>(
                    List.of(leader, new TransactionalReplica(), new TransactionalReplica()));
    private long highWatermark;

    /// Whether the log start has advanced, which may discard a producer's sequence numbers.
    private boolean hasDeleted;

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void readersSeeExactlyTheCommittedRecords(int seed) {
        run(seed);
    }

    @Test
    @Tag("simulation")
    void readersSeeExactlyTheCommittedRecordsForManySeeds() {
        for (int seed = 0; seed < Integer.getInteger("seeds", 2_000); seed++) {
            new TransactionalLogModelTest().run(seed);
        }
    }

    private void run(int seed) {
        var random = new SplittableRandom(seed);
        for (int step = 0; step < STEPS; step++) {
            try {
                if (random.nextInt(5) < 3) {
                    write(random);
                } else {
                    verify(change(random, seed % 2 == 0));
                }
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ", step " + step + ": " + e, e);
            }
        }
        for (int producer = 0; producer < PRODUCERS; producer++) {
            end(producer, random.nextBoolean());
        }
        leader.flush();
        highWatermark = history.size();
        for (var replica : replicas) {
            replica.follow(leader);
            assertThat(replica.lastStableOffset()).as("seed " + seed).isEqualTo(history.size());
            verify(replica);
        }
    }

    private void write(SplittableRandom random) {
        int producer = random.nextInt(PRODUCERS);
        var key = "k" + random.nextInt(16);
        switch (random.nextInt(6)) {
            case 0 -> {
                leader.put(key);
                history.add(new Written(Kind.DATA, -1, -1, key));
            }
            case 1, 2 -> end(producer, random.nextInt(3) > 0);
            default -> {
                int epoch = epoch(producer);
                int sequence =
                        (int)
                                history.stream()
                                        .filter(
                                                it ->
                                                        it.kind == Kind.DATA
                                                                && it.producerId == producer
                                                                && it.epoch == epoch)
                                        .count();
                if (!hasDeleted) {
                    assertThat(leader.log.checkSequence(producer, (short) epoch, sequence, 1, 0))
                            .isEqualTo(new SequenceCheck.InOrder());
                }
                leader.write(producer, epoch, sequence, key);
                history.add(new Written(Kind.DATA, producer, epoch, key));
            }
        }
    }

    private void end(int producer, boolean isCommit) {
        int epoch = epoch(producer) + (producer == LEGACY_PRODUCER ? 0 : 1);
        leader.end(producer, epoch, isCommit);
        history.add(new Written(isCommit ? Kind.COMMIT : Kind.ABORT, producer, epoch, ""));
    }

    private int epoch(int producer) {
        return history.stream()
                .filter(it -> it.producerId == producer)
                .mapToInt(Written::epoch)
                .max()
                .orElse(0);
    }

    /// Applies one operation other than a write, and returns the replica that it changed.
    private TransactionalReplica change(SplittableRandom random, boolean mayDelete) {
        var replica = replicas.get(random.nextInt(replicas.size()));
        switch (random.nextInt(12)) {
            case 0, 1 -> {
                leader.flush();
                highWatermark = random.nextLong(highWatermark, history.size() + 1);
                return leader;
            }
            case 2 -> replica.roll();
            case 3 -> {
                leader.log.truncateTo(Math.max(highWatermark, history.size() - random.nextInt(6)));
                replica = leader;
            }
            case 4 -> {
                long end = replica.log.logEndOffset();
                replica.reopenWithout(
                        List.of(".none", ".producers", ".sidecar", ".aborted")
                                .get(random.nextInt(4)));
                // Without its sidecar, the last segment gets back the batches that were truncated.
                replica.log.truncateTo(end);
            }
            case 5 -> replica.crash(CrashPolicy.random(random.nextLong()));
            case 6, 7 -> {
                replica.flush();
                replica.compact(highWatermark(replica), random.nextInt(8));
            }
            case 8 -> {
                if (mayDelete) {
                    delete(replica, random);
                }
            }
            default -> {
                if (replica != leader) {
                    var source = replicas.get(random.nextInt(replicas.size()));
                    replica.follow(source, highWatermark, random.nextInt(30));
                }
            }
        }
        history.subList((int) leader.log.logEndOffset(), history.size()).clear();
        return replica;
    }

    private void delete(TransactionalReplica replica, SplittableRandom random) {
        hasDeleted = true;
        long limit = Math.min(highWatermark(replica), replica.log.durableEndOffset());
        replica.log.advanceLogStart(
                replica.log.retentionStartOffset(random.nextLong(limit + 1), limit, 0));
        if (random.nextBoolean()) {
            replica.checkpointLogStart();
        }
    }

    private long highWatermark(TransactionalReplica replica) {
        return Math.min(highWatermark, replica.log.logEndOffset());
    }

    /// Returns the offset of the marker that ends the transaction of a batch, or `Long.MAX_VALUE`.
    private long markerOffset(int offset) {
        for (int i = offset + 1; i < history.size(); i++) {
            if (history.get(i).kind != Kind.DATA
                    && history.get(i).producerId == history.get(offset).producerId) {
                return i;
            }
        }
        return Long.MAX_VALUE;
    }

    private void verify(TransactionalReplica replica) {
        long start = replica.log.logStartOffset();
        long stable = replica.log.lastStableOffset(highWatermark(replica));
        long expectedStable = highWatermark;
        var committed = new ArrayList<Long>();
        var latest = new HashMap<String, Long>();
        for (int offset = (int) start; offset < expectedStable; offset++) {
            var written = history.get(offset);
            if (written.kind != Kind.DATA) {
                continue;
            }
            long marker = written.producerId < 0 ? offset : markerOffset(offset);
            if (marker >= highWatermark) {
                expectedStable = offset;
            } else if (history.get((int) marker).kind != Kind.ABORT) {
                committed.add((long) offset);
                latest.put(written.key, (long) offset);
            }
        }
        var read = replica.committed(stable, 300);
        assertThat(committed).containsAll(read);
        assertThat(stable).isLessThanOrEqualTo(expectedStable);
        if (replica == leader) {
            assertThat(stable).isEqualTo(expectedStable);
        }
        if (stable == expectedStable) {
            assertThat(read).containsAll(latest.values());
        }
    }
}
