// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import java.util.Locale;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Decides whether an entry of the metadata history matches a search. A description abbreviates
/// long lists and does not name the kind of a change, so the search also looks at the records.
final class ChangeSearch {

    private ChangeSearch() {}

    /// @param entry has only the records that the caller may see
    /// @param substring in lower case; empty matches every entry
    static boolean matches(
            MetadataHistoryEntry entry, ChangeDescription description, String substring) {
        Predicate<String> contains = text -> text.toLowerCase(Locale.ROOT).contains(substring);
        return contains.test(description.text())
                || contains.test(description.detail())
                || description.topics().stream().anyMatch(contains)
                || description.nodes().stream().map(node -> "node " + node).anyMatch(contains)
                || entry.batch().author().stream()
                        .flatMap(by -> Stream.of(by.principal(), by.host(), by.protocol()))
                        .anyMatch(contains)
                || entry.batch().records().stream()
                        .flatMap(record -> terms(record, entry))
                        .anyMatch(contains);
    }

    /// Returns the kind of a record, and its subject unless the description always has that.
    private static Stream<String> terms(MetadataRecord record, MetadataHistoryEntry entry) {
        return switch (record) {
            case TopicCreated _, TopicDeleted _ -> Stream.of("topics");
            case ConfigSet _, ConfigRemoved _ -> Stream.of("configs", "settings");
            case PartitionCreated each ->
                    partition(each.topicId(), each.partition(), "partitions", entry);
            case PartitionChanged each ->
                    partition(
                            each.topicId(),
                            each.partition(),
                            hasNewLeader(each, entry) ? "partition leaders" : "partitions",
                            entry);
            case ReplicasChanged each ->
                    partition(each.topicId(), each.partition(), "partition reassignments", entry);
            case RecordsDeleted each ->
                    partition(each.topicId(), each.partition(), "records", entry);
            case LossAcknowledged each ->
                    partition(each.topicId(), each.partition(), "losses", entry);
            case SecurityRecord each ->
                    Stream.of(kind(each), SecurityChangeSummary.describe(each, entry));
            default -> Stream.empty();
        };
    }

    private static Stream<String> partition(
            UUID topicId, int partition, String kind, MetadataHistoryEntry entry) {
        return Stream.of(
                kind,
                ChangeDescription.name(topicId, entry)
                        .map(name -> name + "-" + partition)
                        .orElse(""));
    }

    private static boolean hasNewLeader(PartitionChanged record, MetadataHistoryEntry entry) {
        var id = new TopicIdPartition(record.topicId(), record.partition());
        return !entry.before()
                .topics()
                .partition(id)
                .map(PartitionState::leader)
                .equals(entry.after().topics().partition(id).map(PartitionState::leader));
    }

    private static String kind(SecurityRecord record) {
        return switch (record) {
            case SecurityRecord.AclCreated _, SecurityRecord.AclDeleted _ -> "ACLs";
            case SecurityRecord.QuotaSet _, SecurityRecord.QuotaRemoved _ -> "quotas";
            case SecurityRecord.CredentialSet _,
                    SecurityRecord.CredentialRemoved _,
                    SecurityRecord.UserBlocked _,
                    SecurityRecord.UserUnblocked _ ->
                    "users";
        };
    }
}
