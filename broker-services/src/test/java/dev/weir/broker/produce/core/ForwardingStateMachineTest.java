// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.produce.core.ForwardEffect.Timer;
import dev.weir.broker.produce.core.ForwardingStateMachine.RejectionKind;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.ProduceReceipt;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Tests the ordering of forwarded produce batches, one event at a time. `ForwardedProduceTest`
/// covers forwarding end to end, and the simulator covers concurrent leader changes.
class ForwardingStateMachineTest {

    private static final ProduceReceipt RECEIPT =
            new ProduceReceipt(
                    0,
                    1,
                    0,
                    Durability.FSYNC,
                    List.of(1),
                    List.of(1),
                    false,
                    ProduceReceipt.NO_TIMESTAMP);

    private final ForwardingStateMachine<String, String> batches = new ForwardingStateMachine<>();
    private final List<ForwardEffect.Send<String, String>> sent = new ArrayList<>();
    private final List<String> outcomes = new ArrayList<>();
    private final FakeContext context = new FakeContext();

    private static final class FakeContext implements ForwardingContext<String> {
        long nowMs = 50_000;
        Leadership leader = new Leadership.Leader(1, 0);
        boolean isLocal;

        @Override
        public long nowMs() {
            return nowMs;
        }

        @Override
        public Leadership leader(String partition) {
            return leader;
        }

        @Override
        public boolean isLocal(String partition) {
            return isLocal;
        }
    }

    private void apply(List<ForwardEffect<String, String>> effects) {
        apply(effects, send -> batches.onSent(send, context));
    }

    private void apply(
            List<ForwardEffect<String, String>> effects,
            Function<ForwardEffect.Send<String, String>, List<ForwardEffect<String, String>>>
                    shell) {
        for (var effect : effects) {
            switch (effect) {
                case ForwardEffect.Send<String, String> send -> {
                    sent.add(send);
                    apply(shell.apply(send));
                }
                case ForwardEffect.Stored<String, String>(var batch, _) ->
                        outcomes.add(batch.request() + " stored");
                case ForwardEffect.Rejected<String, String>(var batch, var failure) ->
                        outcomes.add(batch.request() + " " + failure);
                case ForwardEffect.Dropped<String, String>(var batch) ->
                        outcomes.add(batch.request() + " dropped");
                case ForwardEffect.ScheduleTimer<String, String> _ -> {}
            }
        }
    }

    private void forward(String name, int producerId) {
        var options = new ForwardedBatch.Options(producerId, context.nowMs + 1_000, false);
        var batch = new ForwardedBatch<>("p", name, options, context.nowMs);
        apply(batches.onBatch(batch, context));
    }

    private List<String> namesSent() {
        return sent.stream().map(send -> send.batch().request()).toList();
    }

    @Test
    void unsequencedBatchFailsAsUnknownAtDeadline() {
        forward("a", -1);

        context.nowMs += 1_000;
        apply(batches.onTimer(Timer.WATCH, context));

        assertThat(outcomes).containsExactly("a UNKNOWN");
    }

    @Test
    void ignoresResponseToEarlierAttempt() {
        forward("a", 7);
        context.leader = new Leadership.Leader(2, 1);
        context.nowMs += 301;
        apply(batches.onTimer(Timer.WATCH, context));
        assertThat(namesSent()).containsExactly("a", "a");

        apply(batches.onRejected(sent.getFirst().requestId(), RejectionKind.FINAL, -1, context));
        assertThat(outcomes).isEmpty();

        apply(batches.onStored(sent.getLast().requestId(), RECEIPT, context));
        assertThat(outcomes).containsExactly("a stored");
    }

    @Test
    void smallBatchDoesNotOvertakeHeldBatch() {
        context.isLocal = true;
        forward("large", 7);
        forward("small", 7);
        assertThat(sent).isEmpty();

        context.isLocal = false;
        apply(batches.onReady(context), batches::onHeld);
        assertThat(namesSent()).containsExactly("large");

        apply(batches.onReady(context));
        apply(batches.onStored(sent.getLast().requestId(), RECEIPT, context));
        assertThat(namesSent()).containsExactly("large", "large", "small");
    }

    @Test
    void dropsBatchesAfterClose() {
        context.leader = new Leadership.NoLeader(0);
        forward("a", 7);

        apply(batches.onClose());
        context.leader = new Leadership.Leader(1, 0);
        forward("b", 7);

        assertThat(outcomes).containsExactly("a dropped", "b dropped");
        assertThat(sent).isEmpty();
    }
}
