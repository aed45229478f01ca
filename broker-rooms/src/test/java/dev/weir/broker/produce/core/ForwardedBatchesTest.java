// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.produce.core.ForwardEffect.Timer;
import dev.weir.broker.produce.core.ForwardedBatches.Refusal;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.Receipt;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// The order of forwarded batches, an event at a time. How it looks from outside is in
/// `ForwardedProduceTest`; what leaders may do meanwhile, in the simulator.
class ForwardedBatchesTest {

    private static final Receipt RECEIPT =
            new Receipt(0, 1, 0, Durability.FSYNC, List.of(1), List.of(1), false, Receipt.NO_TIME);

    private final ForwardedBatches<String, String> batches = new ForwardedBatches<>();
    private final List<ForwardEffect.Send<String, String>> sent = new ArrayList<>();
    private final List<String> heard = new ArrayList<>();
    private final Now now = new Now();

    private static final class Now implements Moment<String> {
        long nowMs = 50_000;
        Leadership leader = new Leadership.Led(1, 0);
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

    private void carryOut(List<ForwardEffect<String, String>> effects) {
        carryOut(effects, send -> batches.onSent(send, now));
    }

    private void carryOut(
            List<ForwardEffect<String, String>> effects,
            Function<ForwardEffect.Send<String, String>, List<ForwardEffect<String, String>>>
                    shell) {
        for (var effect : effects) {
            switch (effect) {
                case ForwardEffect.Send<String, String> send -> {
                    sent.add(send);
                    carryOut(shell.apply(send));
                }
                case ForwardEffect.Stored<String, String>(var batch, _) ->
                        heard.add(batch.request() + " stored");
                case ForwardEffect.Refused<String, String>(var batch, var failure) ->
                        heard.add(batch.request() + " " + failure);
                case ForwardEffect.Dropped<String, String>(var batch) ->
                        heard.add(batch.request() + " dropped");
                case ForwardEffect.Wake<String, String> _ -> {}
            }
        }
    }

    private void forward(String name, int producerId) {
        var terms = new ForwardedBatch.Terms(producerId, now.nowMs + 1_000, false);
        var batch = new ForwardedBatch<>("p", name, terms, now.nowMs);
        carryOut(batches.onBatch(batch, now));
    }

    private List<String> namesSent() {
        return sent.stream().map(send -> send.batch().request()).toList();
    }

    @Test
    void aBatchWithoutASequenceIsAnsweredOnceWhenItsDeadlinePassesOnItsWay() {
        forward("a", -1);

        now.nowMs += 1_000;
        carryOut(batches.onTimer(Timer.WATCH, now));

        assertThat(heard).containsExactly("a UNKNOWN");
    }

    @Test
    void anAnswerToAnEarlierAttemptIsNone() {
        forward("a", 7);
        now.leader = new Leadership.Led(2, 1);
        now.nowMs += 301;
        carryOut(batches.onTimer(Timer.WATCH, now));
        assertThat(namesSent()).containsExactly("a", "a");

        carryOut(batches.onRefused(sent.getFirst().requestId(), Refusal.FINAL, -1, now));
        assertThat(heard).isEmpty();

        carryOut(batches.onStored(sent.getLast().requestId(), RECEIPT, now));
        assertThat(heard).containsExactly("a stored");
    }

    @Test
    void aSmallBatchDoesNotPassOneThatTheStreamDoesNotTakeYet() {
        now.isLocal = true;
        forward("large", 7);
        forward("small", 7);
        assertThat(sent).isEmpty();

        now.isLocal = false;
        carryOut(batches.onReady(now), batches::onHeld);
        assertThat(namesSent()).containsExactly("large");

        carryOut(batches.onReady(now));
        carryOut(batches.onStored(sent.getLast().requestId(), RECEIPT, now));
        assertThat(namesSent()).containsExactly("large", "large", "small");
    }

    @Test
    void afterTheSenderIsGoneNothingIsSent() {
        now.leader = new Leadership.Nobody(0);
        forward("a", 7);

        carryOut(batches.onClose());
        now.leader = new Leadership.Led(1, 0);
        forward("b", 7);

        assertThat(heard).containsExactly("a dropped", "b dropped");
        assertThat(sent).isEmpty();
    }
}
