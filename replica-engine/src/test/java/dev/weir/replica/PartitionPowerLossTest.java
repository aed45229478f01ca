// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.shell.PartitionFixture;
import dev.weir.replica.shell.TestBatches;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// Tests that a single-replica partition loses no acknowledged record in a power loss.
///
/// Runs random interleavings of produce requests, retries, flushes, ticks, durability changes,
/// reads and power losses. The model maps offset to value for every record that was acknowledged
/// with durability `fsync` or returned to a reader.
class PartitionPowerLossTest {

    private static final int STEPS = 400;
    private static final long PRODUCER_ID = 7;

    /// The values acknowledged with durability `fsync`, by offset, across all restarts.
    private final TreeMap<Long, String> acknowledged = new TreeMap<>();

    private final TreeMap<Long, String> consumed = new TreeMap<>();

    /// The values sent, by sequence number. `offsets` has their offsets once they are acknowledged.
    private final Map<Integer, String> sent = new HashMap<>();

    private final Map<Integer, Long> offsets = new HashMap<>();

    private SplittableRandom random = new SplittableRandom(0);
    private PartitionFixture fixture = PartitionFixture.leading();
    private Durability durability = Durability.FSYNC;
    private int epoch = 1;
    private int nextSequence;
    private int losses;
    private boolean weakened;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    void acknowledgedRecordsSurviveEveryPowerLoss(long seed) {
        random = new SplittableRandom(seed);
        for (var step = 0; step < STEPS; step++) {
            try {
                act();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ", step " + step, e);
            }
        }
        powerLoss(CrashPolicy.none());
        assertThat(acknowledged).as("records acknowledged with seed %d", seed).isNotEmpty();
        assertThat(losses).as("power losses with seed %d", seed).isPositive();
    }

    private void act() {
        switch (random.nextInt(20)) {
            case 0, 1, 2, 3, 4, 5 -> produceNext();
            case 6, 7 -> produceAgain();
            case 8, 9, 10, 11 -> {
                if (!fixture.flushes.isEmpty()) {
                    fixture.runFlush();
                }
            }
            case 12, 13 -> fixture.runWorkers();
            case 14 -> fixture.tick();
            case 15, 16 -> readAll();
            case 17 -> {
                // Keep this rare, because a durability below `fsync` suspends the guarantee under
                // test.
                if (random.nextInt(6) == 0) {
                    changeDurability();
                }
            }
            case 18 -> fixture.settle();
            default -> {
                if (random.nextInt(4) == 0) {
                    powerLoss(CrashPolicy.random(random.nextLong()));
                }
            }
        }
        var status = fixture.partition.status();
        assertThat(status.highWatermark()).isLessThanOrEqualTo(status.logEndOffset());
        assertThat(status.offlineReason()).isEmpty();
    }

    /// Sends the producer's next batch, unless five are already in flight.
    private void produceNext() {
        if (nextSequence - firstUnacknowledged() >= 5) {
            return;
        }
        var sequence = nextSequence++;
        sent.put(sequence, "v" + sequence + "." + "x".repeat(random.nextInt(600)));
        send(sequence);
    }

    /// Resends one of the last five batches, whether or not it was acknowledged.
    private void produceAgain() {
        if (nextSequence > 0) {
            send(Math.max(0, nextSequence - 1 - random.nextInt(5)));
        }
    }

    private int firstUnacknowledged() {
        var sequence = 0;
        while (offsets.containsKey(sequence)) {
            sequence++;
        }
        return sequence;
    }

    private void send(int sequence) {
        var value = sent.get(sequence);
        var current = fixture;
        fixture.partition.produce(
                TestBatches.command(
                        TestBatches.sequenced(PRODUCER_ID, 0, sequence, value), Acks.ALL),
                outcome -> onOutcome(current, sequence, outcome));
    }

    private void onOutcome(PartitionFixture from, int sequence, ProduceOutcome outcome) {
        assertThat(from).as("the response must come from the running partition").isSameAs(fixture);
        switch (outcome) {
            case ProduceOutcome.Accepted(var receipt) -> {
                var known = offsets.putIfAbsent(sequence, receipt.baseOffset());
                if (known != null) {
                    assertThat(receipt.baseOffset()).as("sequence %d", sequence).isEqualTo(known);
                }
                if (receipt.durability() == Durability.FSYNC) {
                    acknowledged.put(receipt.baseOffset(), sent.get(sequence));
                }
            }
            // If the log lost an unacknowledged batch, later batches have a sequence gap.
            case ProduceOutcome.OutOfOrderSequence _, ProduceOutcome.UnknownProducerId _ -> {}
            case ProduceOutcome rejected ->
                    throw new AssertionError("unexpected rejection: " + rejected);
        }
    }

    private void readAll() {
        long offset = 0;
        for (var value : fixture.read(0)) {
            assertThat(offset).isLessThan(fixture.partition.status().highWatermark());
            var before = consumed.put(offset, value);
            if (before != null) {
                assertThat(value).as("offset %d changed", offset).isEqualTo(before);
            }
            offset++;
        }
        check(acknowledged, offset);
    }

    private void check(TreeMap<Long, String> promised, long end) {
        promised.forEach(
                (offset, value) -> {
                    assertThat(offset)
                            .as("an acknowledged record must be readable")
                            .isLessThan(end);
                    assertThat(consumed.get(offset)).as("offset %d", offset).isEqualTo(value);
                });
    }

    private void changeDurability() {
        var before = fixture.partition.status().highWatermark();
        durability = durability == Durability.FSYNC ? Durability.REPLICATED : Durability.FSYNC;
        weakened |= durability == Durability.REPLICATED;
        fixture.lead(epoch, durability);
        assertThat(fixture.partition.status().highWatermark()).isGreaterThanOrEqualTo(before);
    }

    /// Simulates a power loss and a restart. `policy` decides which unflushed data survives.
    private void powerLoss(CrashPolicy policy) {
        losses++;
        SimulatedDisk disk = fixture.disk.crashed(policy);
        epoch++;
        fixture = new PartitionFixture(disk);
        fixture.lead(epoch, durability);
        var end = fixture.partition.status().logEndOffset();
        assertThat(fixture.partition.status().highWatermark()).isEqualTo(end);
        for (var promised : acknowledged.entrySet()) {
            assertThat(promised.getKey())
                    .as("an acknowledged record must survive a power loss")
                    .isLessThan(end);
        }
        if (weakened) {
            // Records written with durability `replicated` may be lost, because the only replica
            // lost power.
            consumed.tailMap(end, true).clear();
            offsets.values().removeIf(offset -> offset >= end);
        } else if (!consumed.isEmpty()) {
            assertThat(consumed.lastKey())
                    .as("a consumed record must survive a power loss")
                    .isLessThan(end);
        }
        readAll();
        resend();
        weakened = durability == Durability.REPLICATED;
    }

    /// Resends all unacknowledged batches in order.
    private void resend() {
        List<Integer> unacknowledged = new ArrayList<>();
        for (var sequence = 0; sequence < nextSequence; sequence++) {
            if (!offsets.containsKey(sequence)) {
                unacknowledged.add(sequence);
            }
        }
        for (var sequence : unacknowledged) {
            send(sequence);
            fixture.settle();
        }
        assertThat(offsets.keySet())
                .as("all resent batches are acknowledged")
                .containsAll(unacknowledged);
    }
}
