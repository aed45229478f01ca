// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.PastChange;
import dev.weir.metadata.name.TopicName;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/// What happened to partitions, in one sentence however many there are.
final class PartitionWords {

    private final List<String> left = new ArrayList<>();
    private final List<String> joined = new ArrayList<>();
    private final List<String> led = new ArrayList<>();
    private final List<String> leaderless = new ArrayList<>();
    private final TreeSet<String> topics = new TreeSet<>();
    private final TreeSet<Integer> leavers = new TreeSet<>();
    private final TreeSet<Integer> joiners = new TreeSet<>();
    private final TreeSet<Integer> leaders = new TreeSet<>();

    private PartitionWords() {}

    static Optional<ChangeWords> of(List<MetadataRecord> records, PastChange change) {
        var words = new PartitionWords();
        for (var record : records) {
            if (record instanceof PartitionChanged changed) {
                var id = new TopicIdPartition(changed.topicId(), changed.partition());
                var name = ChangeWords.name(id.topicId(), change);
                var before = change.before().topics().partition(id);
                var after = change.after().topics().partition(id);
                if (name.isPresent() && before.isPresent() && after.isPresent()) {
                    words.add(
                            name.get(),
                            name.get() + "-" + id.partition(),
                            before.get(),
                            after.get());
                }
            }
        }
        return words.text()
                .map(text -> new ChangeWords(text, "", List.copyOf(words.topics), words.nodes()));
    }

    private void add(String topic, String name, PartitionState before, PartitionState after) {
        boolean isNews = false;
        if (!before.leader().equals(after.leader())) {
            isNews = true;
            if (after.leader().isPresent()) {
                led.add(name);
                leaders.add(after.leader().getAsInt());
            } else {
                leaderless.add(name);
            }
        }
        // Who looks for what happened is not helped by how the cluster's own topics follow.
        boolean isInternal = TopicName.isInternal(topic);
        for (int node : before.isr()) {
            if (!isInternal && !after.isr().contains(node)) {
                left.add(name);
                leavers.add(node);
                isNews = true;
            }
        }
        for (int node : after.isr()) {
            if (!isInternal && !before.isr().contains(node)) {
                joined.add(name);
                joiners.add(node);
                isNews = true;
            }
        }
        if (isNews) {
            topics.add(topic);
        }
    }

    private List<Integer> nodes() {
        var nodes = new TreeSet<>(leavers);
        nodes.addAll(joiners);
        nodes.addAll(leaders);
        return List.copyOf(nodes);
    }

    private Optional<String> text() {
        if (!leaderless.isEmpty()) {
            return Optional.of("Nobody leads " + partitions(leaderless));
        }
        if (!led.isEmpty()) {
            return Optional.of(
                    Words.sentenceStart(Words.nodes(leaders))
                            + (leaders.size() == 1 ? " leads " : " lead ")
                            + partitions(led)
                            + " now");
        }
        if (!left.isEmpty()) {
            return Optional.of(
                    Words.sentenceStart(Words.nodes(leavers))
                            + " left the ISR of "
                            + partitions(left));
        }
        if (!joined.isEmpty()) {
            return Optional.of(
                    Words.sentenceStart(Words.nodes(joiners))
                            + (joiners.size() == 1 ? " is" : " are")
                            + " in sync in "
                            + partitions(joined));
        }
        return Optional.empty();
    }

    private static String partitions(List<String> names) {
        return names.size() <= 2
                ? String.join(" and ", names)
                : Words.partitions((int) names.stream().distinct().count());
    }
}
