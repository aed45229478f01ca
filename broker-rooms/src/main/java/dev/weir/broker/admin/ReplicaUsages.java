// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.Principal;
import dev.weir.broker.security.TopicKey;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// What the replicas of a topic take of their nodes' disks. Stateless.
///
/// @param nodeId of this node
/// @param partitions this node's replicas
public record ReplicaUsages(
        int nodeId, MetadataSource metadata, PartitionRegistry partitions, Access access) {

    /// One replica.
    public record Replica(int partition, int nodeId, Partition.Usage usage) {}

    /// What nodes said.
    ///
    /// @param replicas by partition, then by node; those that cannot be opened are missing
    /// @param silent nodes that did not answer
    public record Answer(List<Replica> replicas, List<Integer> silent) {}

    /// How another node is asked for its own replicas.
    @FunctionalInterface
    public interface Others {

        /// @return empty if it does not answer in time
        CompletableFuture<Optional<List<Replica>>> ask(
                int nodeId, UUID topicId, Principal principal);
    }

    /// Asks all nodes that have replicas of a topic; for another node only this one.
    ///
    /// @throws dev.weir.broker.error.ApiException as [Access#topic]
    public CompletionStage<Answer> of(TopicKey key, Caller caller, Others others) {
        var topic = access.topic(metadata.image(), key, caller, Operation.DESCRIBE);
        var here = here(topic).thenApply(Optional::of);
        if (caller.isForwarded()) {
            return here.thenApply(replicas -> new Answer(replicas.orElseThrow(), List.of()));
        }
        var asked = new TreeMap<Integer, CompletableFuture<Optional<List<Replica>>>>();
        for (var node : nodes(topic)) {
            asked.put(
                    node,
                    node == nodeId ? here : others.ask(node, topic.topicId(), caller.principal()));
        }
        return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> together(asked));
    }

    /// This node's replicas of a topic.
    public record OfTopic(TopicImage topic, List<Replica> replicas) {}

    /// What all replicas of this node take; of topics that the caller may see.
    public CompletionStage<List<OfTopic>> ofNode(Caller caller) {
        var asked = new ArrayList<CompletableFuture<OfTopic>>();
        for (var topic : metadata.image().topics().all()) {
            if (access.mayDescribeTopic(caller, topic.name())) {
                asked.add(here(topic).thenApply(replicas -> new OfTopic(topic, replicas)));
            }
        }
        return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> asked.stream().map(CompletableFuture::join).toList());
    }

    private static TreeSet<Integer> nodes(TopicImage topic) {
        var nodes = new TreeSet<Integer>();
        topic.partitions().forEach(state -> nodes.addAll(state.replicas()));
        return nodes;
    }

    private static Answer together(
            TreeMap<Integer, CompletableFuture<Optional<List<Replica>>>> asked) {
        var replicas = new ArrayList<Replica>();
        var silent = new ArrayList<Integer>();
        asked.forEach(
                (node, answer) ->
                        answer.join().ifPresentOrElse(replicas::addAll, () -> silent.add(node)));
        replicas.sort(
                Comparator.comparingInt(Replica::partition).thenComparingInt(Replica::nodeId));
        return new Answer(replicas, silent);
    }

    private CompletableFuture<List<Replica>> here(TopicImage topic) {
        var found = new TreeMap<Integer, CompletableFuture<Optional<Partition.Usage>>>();
        for (var number = 0; number < topic.partitions().size(); number++) {
            var partition = partitions.find(new TopicIdPartition(topic.topicId(), number));
            if (partition.isPresent()) {
                found.put(number, partition.get().usage());
            }
        }
        return CompletableFuture.allOf(found.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            var replicas = new ArrayList<Replica>();
                            found.forEach(
                                    (number, usage) ->
                                            usage.join()
                                                    .map(u -> new Replica(number, nodeId, u))
                                                    .ifPresent(replicas::add));
                            return replicas;
                        });
    }
}
