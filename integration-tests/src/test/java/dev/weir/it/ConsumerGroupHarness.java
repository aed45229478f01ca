// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Runs the members of one consumer group, each on its own thread, and checks two invariants: a
/// partition has at most one live owner, and a new owner starts at or after the last acknowledged
/// commit.
final class ConsumerGroupHarness implements AutoCloseable {

    private final ConnectionConfig connection;
    private final String group;
    private final String topic;
    private final List<Member> members = new ArrayList<>();

    /// The values that any member has read.
    private final Set<String> seen = ConcurrentHashMap.newKeySet();

    /// The highest offset of each partition whose commit was acknowledged.
    private final Map<TopicPartition, Long> committed = new ConcurrentHashMap<>();

    /// The owner of each partition, according to the members' rebalance callbacks.
    private final Map<TopicPartition, Member> readers = new ConcurrentHashMap<>();

    private final Queue<String> violations = new ConcurrentLinkedQueue<>();

    ConsumerGroupHarness(ConnectionConfig connection, String group, String topic) {
        this.connection = connection;
        this.group = group;
        this.topic = topic;
    }

    Member join() {
        var member = new Member();
        members.add(member);
        return member;
    }

    Set<String> seen() {
        return seen;
    }

    /// Returns the number of partitions that have an owner.
    int owned() {
        return readers.size();
    }

    int ownedBy(Member member) {
        return (int) readers.values().stream().filter(member::equals).count();
    }

    void assertNoViolations() {
        assertThat(violations).isEmpty();
    }

    @Override
    public void close() {
        List.copyOf(members).forEach(Member::leave);
    }

    /// A group member with its own client and polling thread.
    final class Member implements ConsumerRebalanceListener {

        private final WeirClient client = WeirClient.connect(connection);
        private final Consumer consumer =
                client.consumer(
                        ConsumerConfig.builder(group).topics(topic).manualCommit().build(), this);
        private final Map<TopicPartition, Long> expected = new HashMap<>();
        private final Thread thread = Thread.ofPlatform().name("member").start(this::run);
        private volatile boolean isStopping;
        private volatile boolean isDead;

        private void run() {
            while (!isStopping && !isDead) {
                try {
                    var records = consumer.poll(Duration.ofMillis(200));
                    if (records.isEmpty()) {
                        continue;
                    }
                    var partition = records.getFirst().partition();
                    long from = records.getFirst().record().offset();
                    var minOffset = expected.remove(partition);
                    if (minOffset != null && from < minOffset) {
                        violations.add(
                                partition
                                        + " begins at "
                                        + from
                                        + " after a commit of "
                                        + minOffset);
                    }
                    for (var record : records) {
                        seen.add(new String(record.record().valueBytes()));
                    }
                    long next = records.getLast().record().offset() + 1;
                    var _ =
                            consumer.commitAsync(Map.of(partition, next))
                                    .thenRun(() -> committed.merge(partition, next, Math::max));
                } catch (ClientException e) {
                    if (!isDead && !isStopping) {
                        violations.add("a poll failed: " + e);
                    }
                }
            }
            if (isStopping) {
                consumer.close();
                client.close();
            }
        }

        @Override
        public void onPartitionsAssigned(Set<TopicPartition> partitions) {
            for (var partition : partitions) {
                expected.put(partition, committed.getOrDefault(partition, 0L));
                var other = readers.put(partition, this);
                if (other != null && other != this && !other.isDead) {
                    violations.add(partition + " has two owners");
                }
            }
        }

        @Override
        public void onPartitionsRevoked(Set<TopicPartition> partitions) {
            partitions.forEach(partition -> readers.remove(partition, this));
        }

        @Override
        public void onPartitionsLost(Set<TopicPartition> partitions) {
            partitions.forEach(partition -> readers.remove(partition, this));
        }

        /// Disconnects without leaving the group, as a killed process does.
        void crash() {
            isDead = true;
            members.remove(this);
            client.close();
        }

        /// Leaves the group gracefully and waits for the polling thread to exit.
        void leave() {
            isStopping = true;
            members.remove(this);
            consumer.wakeup();
            try {
                thread.join(Duration.ofSeconds(60));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
