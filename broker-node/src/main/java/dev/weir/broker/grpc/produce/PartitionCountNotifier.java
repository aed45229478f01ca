// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.TopicPartitions;
import dev.weir.broker.net.TopicRefs;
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

/// Tells producers and readers when their topic has another number of partitions. A producer that
/// went on by the old one would send a key's records elsewhere than all others do; a reader would
/// never read the new ones.
///
/// It is said on the streams that are open anyway, and only where something has changed: a watch of
/// the metadata in every client would cost a node as many streams again, each with all that happens
/// in the cluster, and a number in every receipt would reach a producer that sends seldom one
/// record too late.
///
/// **Threading:** any thread. Who is told is told on the executor, or on the thread that asked.
public final class PartitionCountNotifier implements ImageListener {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionCountNotifier.class);

    /// Topics whose deletion a stream remembers, so that it hears of their return.
    private static final int MAX_DELETED_TOPICS = 100;

    private final Supplier<ClusterImage> image;
    private final Executor executor;
    private final Set<Subscriber> subscribers = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /// @param image the node's newest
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
                LOG.debug("clients hear nothing more: the node stops", closing);
            }
        }
    }

    private void notifySubscribers() {
        isScheduled.set(false);
        subscribers.forEach(Subscriber::checkForChanges);
    }

    /// One stream that wants to know.
    public final class Subscriber implements AutoCloseable {

        private final Consumer<TopicPartitions> listener;

        /// Also guards `isClosed`.
        private final Map<String, TopicPartitions> lastSent = new HashMap<>();

        private boolean isClosed;

        /// @param listener takes what is said, in any order: the metadata offset tells the newest
        public Subscriber(Consumer<TopicPartitions> listener) {
            this.listener = listener;
        }

        /// The client takes a topic to have so many partitions.
        public void track(String topic, int partitions) {
            TopicPartitions current;
            synchronized (lastSent) {
                // A request may still be worked on when its stream has ended.
                if (isClosed || lastSent.containsKey(topic)) {
                    return;
                }
                // Before the image is looked at: what changes after that is heard.
                subscribers.add(this);
                var newest = image.get();
                var found = newest.topics().topic(topic).orElse(null);
                if (found == null) {
                    return;
                }
                current = toMessage(found, newest.offset());
                lastSent.put(topic, current);
            }
            if (current.getPartitions() != partitions) {
                listener.accept(current);
            }
        }

        private void checkForChanges() {
            var updates = new ArrayList<TopicPartitions>();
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
                        var current = toMessage(found, newest.offset());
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

    private static boolean isSame(TopicImage topic, TopicPartitions previous) {
        return topic.partitions().size() == previous.getPartitions()
                && TopicRefs.bytes(topic.topicId()).equals(previous.getTopicId());
    }

    private static TopicPartitions toMessage(TopicImage topic, long metadataOffset) {
        return TopicPartitions.newBuilder()
                .setTopic(topic.name())
                .setTopicId(TopicRefs.bytes(topic.topicId()))
                .setPartitions(topic.partitions().size())
                .setMetadataOffset(metadataOffset)
                .build();
    }
}
