// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.FetchCommand;
import dev.weir.replica.FetchOutcome;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Reads of other nodes' replicas, over the simulated network, for what is damaged on this one.
///
/// Whoever mends waits for a copy, and nothing here can wait: it is told that there is none, and
/// looks again when the copy has come.
final class SimCopies {

    private static final int DEADLINE_MS = 2_000;
    private static final int KEPT_MS = 1_000;

    private record Question(int fromNode, TopicIdPartition partition, long offset, int bytesMax) {}

    private record Answer(long atMs, CompletableFuture<ByteBuffer> bytes) {}

    private final Simulation simulation;
    private final SimNode node;
    private final long life;
    private final Map<Question, Answer> answers = new HashMap<>();
    private final Set<Question> asked = new HashSet<>();
    private Runnable onCopy = () -> {};
    private boolean isMending;

    SimCopies(Simulation simulation, SimNode node) {
        this.simulation = simulation;
        this.node = node;
        this.life = node.life();
    }

    /// @param told that a copy has come, or cannot be had
    void onCopy(Runnable told) {
        onCopy = told;
    }

    /// Runs something that wants to wait for copies.
    void mending(Runnable look) {
        var nowMs = simulation.engine().nowMs();
        answers.values().removeIf(answer -> nowMs - answer.atMs() > KEPT_MS);
        isMending = true;
        try {
            look.run();
        } finally {
            isMending = false;
        }
    }

    CompletableFuture<ByteBuffer> read(
            int fromNode, TopicIdPartition partition, long offset, int bytesMax) {
        var question = new Question(fromNode, partition, offset, bytesMax);
        if (!isMending) {
            simulation.counters().readsOfOtherCopies++;
            return ask(question);
        }
        var answer = answers.get(question);
        if (answer != null) {
            return answer.bytes();
        }
        if (asked.add(question)) {
            var bytes = ask(question);
            bytes.whenComplete(
                    (_, _) -> {
                        asked.remove(question);
                        answers.put(question, new Answer(simulation.engine().nowMs(), bytes));
                        onCopy.run();
                    });
        }
        return CompletableFuture.failedFuture(new IllegalStateException("not yet"));
    }

    private CompletableFuture<ByteBuffer> ask(Question question) {
        var answer = new CompletableFuture<ByteBuffer>();
        var from = simulation.node(question.fromNode());
        var request = Net.Parcel.of(from, "read copy", () -> give(from, question, answer));
        simulation.net().datagram(node.id(), from.id(), Net.LANE_CONTROL, request);
        simulation
                .engine()
                .on(node, DEADLINE_MS, "copy deadline", () -> fail(answer, "no answer in time"));
        return answer;
    }

    private void give(SimNode from, Question question, CompletableFuture<ByteBuffer> answer) {
        var broker = from.broker();
        if (broker == null || !broker.serves()) {
            return;
        }
        broker.storage()
                .local(question.partition())
                .ifPresent(
                        local ->
                                local.fetch(
                                        new FetchCommand(
                                                question.offset(),
                                                question.bytesMax(),
                                                OptionalInt.empty(),
                                                false,
                                                true),
                                        outcome -> send(from, outcome, answer)));
    }

    private void send(SimNode from, FetchOutcome outcome, CompletableFuture<ByteBuffer> answer) {
        Runnable arrival;
        if (outcome instanceof FetchOutcome.Data(var slice, _, _, _)) {
            var source = slice.buffer();
            var bytes = ByteBuffer.allocate(source.remaining()).put(source).flip();
            slice.release();
            arrival =
                    bytes.hasRemaining()
                            ? () -> answer.complete(bytes.asReadOnlyBuffer())
                            : () -> fail(answer, "nothing committed there");
        } else {
            arrival = () -> fail(answer, outcome.toString());
        }
        var parcel =
                Net.Parcel.of(
                        node,
                        "copy",
                        () -> {
                            if (node.life() == life) {
                                arrival.run();
                            }
                        });
        simulation.net().datagram(from.id(), node.id(), Net.LANE_CONTROL, parcel);
    }

    private static void fail(CompletableFuture<ByteBuffer> answer, String reason) {
        answer.completeExceptionally(new IllegalStateException(reason));
    }
}
