// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.cluster.routing.model.PartitionCount;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.watch.ImageListener;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Notifies producers and consumers, on their open streams, when the partition count of a topic
/// that they use changes. With a stale count, a producer would route keys differently from other
/// producers, and a consumer would never read the new partitions.
///
/// Notifications are sent only on a change. A metadata watch per client would double a node's
/// streams and send every cluster event on each. A count in every produce response would reach an
/// infrequent producer one record too late.
///
/// Thread-safe. Listeners run on the executor, or on the thread that calls [Subscriber#track].
public final class PartitionCountNotifier implements ImageListener {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionCountNotifier.class);

    /// A stream keeps tracking deleted topics, to report their re-creation, as long as it tracks no
    /// more than this many topics.
    private static final int MAX_DELETED_TOPICS = 100;

    private final Supplier<ClusterImage> image;
    private final Executor executor;
    private final Set<Subscriber> subscribers = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    public PartitionCountNotifier(Supplier<ClusterImage> image, Executor executor) {
        this.image = image;
        this.executor = executor;
    }

    @Override
    public void onSnapshot(ClusterImage newest) {
        scheduleNotification();
    }

    @Override
    public void onDelta(ClusterImage newest, ImageDelta delta) {
        if (delta.records().stream().anyMatch(PartitionCreated.class::isInstance)) {
            scheduleNotification();
        }
    }

    private void scheduleNotification() {
        if (!subscribers.isEmpty() && isScheduled.compareAndSet(false, true)) {
            try {
                executor.execute(this::notifySubscribers);
            } catch (RejectedExecutionException closing) {
                LOG.debug(
                        "Not sending partition count updates because this node is shutting down",
                        closing);
            }
        }
    }

    private void notifySubscribers() {
        isScheduled.set(false);
        subscribers.forEach(Subscriber::checkForChanges);
    }

    /// Tracks the topics of one stream.
    public final class Subscriber implements AutoCloseable {

        private final Consumer<PartitionCount> listener;

        @GuardedBy("itself")
        private final Map<String, PartitionCount> lastSent = new HashMap<>();

        @GuardedBy("lastSent")
        private boolean isClosed;

        /// Creates a subscriber.
        ///
        /// @param listener receives the notifications, possibly out of order; the highest metadata
        ///   offset is the newest
        public Subscriber(Consumer<PartitionCount> listener) {
            this.listener = listener;
        }

        /// Starts tracking a topic that the client believes to have `partitions` partitions.
        /// Notifies it immediately if that is wrong.
        public void track(String topic, int partitions) {
            PartitionCount current;
            synchronized (lastSent) {
                // A request may still be in progress after its stream has ended.
                if (isClosed || lastSent.containsKey(topic)) {
                    return;
                }
                // Register before reading the image, so that no later change is missed.
                subscribers.add(this);
                var newest = image.get();
                var found = newest.topics().topic(topic).orElse(null);
                if (found == null) {
                    return;
                }
                current = countOf(found, newest.offset());
                lastSent.put(topic, current);
            }
            if (current.partitions() != partitions) {
                listener.accept(current);
            }
        }

        private void checkForChanges() {
            var updates = new ArrayList<PartitionCount>();
            synchronized (lastSent) {
                var newest = image.get();
                boolean isFull = lastSent.size() > MAX_DELETED_TOPICS;
                for (var entries = lastSent.entrySet().iterator(); entries.hasNext(); ) {
                    var entry = entries.next();
                    var previous = entry.getValue();
                    var found = newest.topics().topic(entry.getKey()).orElse(null);
                    if (found == null && isFull) {
                        entries.remove();
                    } else if (found != null && !isSame(found, previous)) {
                        var current = countOf(found, newest.offset());
                        entry.setValue(current);
                        updates.add(current);
                    }
                }
            }
            updates.forEach(listener);
        }

        @Override
        public void close() {
            synchronized (lastSent) {
                isClosed = true;
            }
            subscribers.remove(this);
        }
    }

    private static boolean isSame(TopicImage topic, PartitionCount previous) {
        return topic.partitions().size() == previous.partitions()
                && topic.topicId().equals(previous.topicId());
    }

    private static PartitionCount countOf(TopicImage topic, long metadataOffset) {
        return new PartitionCount(
                topic.name(), topic.topicId(), topic.partitions().size(), metadataOffset);
    }
}
