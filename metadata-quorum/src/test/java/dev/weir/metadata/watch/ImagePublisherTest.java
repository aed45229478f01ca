// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.history.AppliedBatchGenerator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageWatchEvent.DropReason;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests how [ImagePublisher] delivers snapshots and deltas to listeners and watches.
class ImagePublisherTest {

    private final AppliedBatchGenerator batches = new AppliedBatchGenerator();
    private final ImagePublisher publisher = new ImagePublisher();
    private final AtomicInteger signals = new AtomicInteger();

    @Test
    void newListenerGetsSnapshotThenDeltas() {
        apply(2);
        var events = new ArrayList<String>();

        publisher.subscribe(recording(events));
        apply(2);

        assertThat(events).containsExactly("snapshot 3", "delta 5", "delta 7");
    }

    @Test
    void closedSubscriptionGetsNoEvents() {
        var events = new ArrayList<String>();

        publisher.subscribe(recording(events)).close();
        apply(1);

        assertThat(events).containsExactly("snapshot 0");
    }

    @Test
    void rejectsOlderImage() {
        apply(3);

        assertThatThrownBy(() -> publisher.publish(batches.imageAt(3)))
                .isInstanceOf(IllegalStateException.class);
        assertThat(publisher.image().offset()).isEqualTo(5);
    }

    @Test
    void watchGetsSnapshotThenDeltas() {
        apply(2);

        var watch = publisher.watch(OptionalLong.empty(), signals::incrementAndGet);
        apply(2);

        assertThat(drain(watch)).containsExactly("snapshot 3", "delta 5", "delta 7");
    }

    @Test
    void resumedWatchWaitsForItsOffset() {
        apply(2);

        var watch = publisher.watch(OptionalLong.of(6), signals::incrementAndGet);
        apply(1);
        var before = drain(watch);
        apply(2);

        assertThat(before).isEmpty();
        assertThat(drain(watch)).containsExactly("snapshot 7", "delta 9");
    }

    @Test
    void signalsOnlyWhenQueueWasEmpty() {
        var watch = publisher.watch(OptionalLong.empty(), signals::incrementAndGet);
        apply(5);
        drain(watch);
        apply(5);

        assertThat(signals).hasValue(2);
    }

    @Test
    void dropsSlowWatchWithReason() {
        var slow = publisher.watch(OptionalLong.empty(), signals::incrementAndGet);
        var other = publisher.watch(OptionalLong.empty(), signals::incrementAndGet);

        for (var i = 0; i < QueuedImageWatch.MAX_EVENTS; i++) {
            apply(1);
            drain(other);
        }

        assertThat(slow.poll()).contains(new ImageWatchEvent.Dropped(DropReason.TOO_SLOW));
        assertThat(slow.poll()).isEmpty();
        apply(1);
        assertThat(slow.poll()).isEmpty();
        assertThat(drain(other)).hasSize(1);
    }

    @Test
    void installedSnapshotReplacesQueuedEvents() {
        var watch = publisher.watch(OptionalLong.empty(), signals::incrementAndGet);
        apply(2);
        batches.generate(3, applied -> {});

        publisher.publish(batches.image());

        assertThat(drain(watch)).containsExactly("snapshot 9");
    }

    @Test
    void closeDropsWatches() {
        var watch = publisher.watch(OptionalLong.empty(), signals::incrementAndGet);

        publisher.close();

        assertThat(watch.poll()).contains(new ImageWatchEvent.Dropped(DropReason.CLOSING));
        assertThat(publisher.watch(OptionalLong.empty(), signals::incrementAndGet).poll())
                .contains(new ImageWatchEvent.Dropped(DropReason.CLOSING));
    }

    @Test
    void imageAtLeastCompletesWithFirstMatchingImage() {
        var early = publisher.imageAtLeast(3).toCompletableFuture();
        var late = publisher.imageAtLeast(100).toCompletableFuture();

        apply(1);
        assertThat(early).isNotDone();
        apply(1);

        assertThat(early.join().offset()).isEqualTo(3);
        assertThat(publisher.imageAtLeast(2).toCompletableFuture()).isCompleted();
        assertThat(late).isNotDone();
        publisher.close();
        assertThatThrownBy(late::join)
                .isInstanceOfAny(CompletionException.class, CancellationException.class);
    }

    private void apply(int count) {
        batches.generate(count, applied -> publisher.publish(applied.image(), applied.delta()));
    }

    private static List<String> drain(ImageWatch watch) {
        var events = new ArrayList<String>();
        for (var event = watch.poll(); event.isPresent(); event = watch.poll()) {
            events.add(
                    switch (event.get()) {
                        case ImageWatchEvent.Snapshot(var image) -> "snapshot " + image.offset();
                        case ImageWatchEvent.Delta(var image, var delta) ->
                                "delta " + delta.offset();
                        case ImageWatchEvent.Dropped(var reason) -> "dropped " + reason;
                    });
        }
        return events;
    }

    private static ImageListener recording(List<String> events) {
        return new ImageListener() {
            @Override
            public void onSnapshot(ClusterImage image) {
                events.add("snapshot " + image.offset());
            }

            @Override
            public void onDelta(ClusterImage image, ImageDelta delta) {
                events.add("delta " + delta.offset());
            }
        };
    }
}
