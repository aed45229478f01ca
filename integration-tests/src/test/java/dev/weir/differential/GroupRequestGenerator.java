// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

import java.util.Map;

/// Generates the requests that apply to groups of both protocols and to groups without members:
/// offsets, descriptions, listing and deletion. None of them blocks.
final class GroupRequestGenerator {

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final SequenceTopicTracker topics;
    private final String group;

    /// Metadata that is too long is only sent to an existing group, because Kafka would create the
    /// group in memory although it stores nothing.
    private boolean hasOffsets;

    /// The identity with which offsets are committed and fetched.
    ///
    /// @param epoch the generation or member epoch, as a number or a symbol
    record Identity(String memberId, @Nullable String instanceId, Object epoch) {
        static final Identity NO_MEMBER = new Identity("", null, -1);
    }

    GroupRequestGenerator(RequestSequence sequence, SequenceTopicTracker topics) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.topics = topics;
        group = sequence.name(choices.oneOf("group", "group", "a b/그룹"));
    }

    String group() {
        return group;
    }

    /// Returns the group or, as a boundary case, one that does not exist.
    String groupOrUnknown() {
        return choices.usually(
                group,
                sequence.name("unknown"),
                sequence.name("unknown"),
                sequence.name(300),
                sequence.name("a\tb"));
    }

    /// Runs a sequence for a group without members.
    void run() {
        topics.create("a", choices.between(1, 3), Map.of());
        for (int i = 0; i < 30; i++) {
            any(Identity.NO_MEMBER);
        }
    }

    void any(Identity identity) {
        switch (choices.between(0, 11)) {
            case 0, 1, 2, 3 -> commit(identity);
            case 4, 5, 6 -> fetchOffsets(identity);
            case 7 -> deleteOffsets();
            case 8 -> describe(ApiKeys.DESCRIBE_GROUPS, groupOrUnknown());
            case 9 -> describe(ApiKeys.CONSUMER_GROUP_DESCRIBE, groupOrUnknown());
            case 10 -> listGroups();
            default -> {
                hasOffsets = false;
                sequence.exchange(
                        ApiKeys.DELETE_GROUPS,
                        object("groups_names", choices.listOf(groupOrUnknown())));
            }
        }
    }

    private void commit(Identity member) {
        var identity = choices.usually(member, Identity.NO_MEMBER);
        var target = topics.target();
        var partition =
                object(
                        "partition_index", target.partition(),
                        "committed_offset",
                                choices.usually(
                                        (long) choices.between(0, 99), -1L, -2L, Long.MAX_VALUE),
                        "committed_leader_epoch", choices.usually(choices.oneOf(-1, 0), 7, -2),
                        "committed_metadata",
                                choices.usually(
                                        choices.oneOf("", "note"),
                                        null,
                                        "m".repeat(4096),
                                        "é".repeat(4096),
                                        "m".repeat(hasOffsets ? 4097 : 1)));
        var name = groupOrUnknown();
        var response =
                sequence.exchange(
                        ApiKeys.OFFSET_COMMIT,
                        object(
                                "group_id",
                                name,
                                "generation_id_or_member_epoch",
                                choices.usually(identity.epoch(), -1, 1000),
                                "member_id",
                                choices.usually(identity.memberId(), "", "unknown"),
                                "group_instance_id",
                                choices.usually(identity.instanceId(), null, "unknown"),
                                "retention_time_ms",
                                choices.usually(-1L, 86_400_000L),
                                "topics",
                                topics.select(target, partition)));
        hasOffsets |= name.equals(group) && JsonTreeUtils.hasSuccess(response);
    }

    private void fetchOffsets(Identity identity) {
        var target = topics.target();
        boolean isMember = !identity.memberId().isEmpty() && choices.flag();
        var entry =
                object(
                        "group_id", groupOrUnknown(),
                        "member_id",
                                choices.usually(isMember ? identity.memberId() : null, "unknown"),
                        "member_epoch", choices.usually(isMember ? identity.epoch() : -1, 1000),
                        "topics",
                                choices.flag() ? null : topics.select(target, target.partition()));
        var body = entry.deepCopy().put("require_stable", choices.flag());
        body.set("groups", choices.usually(list(entry), list(entry, entry)));
        sequence.exchange(ApiKeys.OFFSET_FETCH, body);
    }

    private void deleteOffsets() {
        var target = topics.target();
        sequence.exchange(
                ApiKeys.OFFSET_DELETE,
                object(
                        "group_id",
                        groupOrUnknown(),
                        "topics",
                        topics.select(target, object("partition_index", target.partition()))));
    }

    void describe(ApiKeys api, String name) {
        var names = choices.listOf(name);
        sequence.exchange(
                api,
                object(
                        "groups",
                        names,
                        "group_ids",
                        names,
                        "include_authorized_operations",
                        choices.flag()));
    }

    private void listGroups() {
        sequence.exchange(
                ApiKeys.LIST_GROUPS,
                object(
                        "states_filter",
                                choices.flag()
                                        ? list()
                                        : list(
                                                choices.oneOf(
                                                        "Stable",
                                                        "Empty",
                                                        "empty",
                                                        "PreparingRebalance",
                                                        "Other",
                                                        "")),
                        "types_filter",
                                choices.flag()
                                        ? list()
                                        : list(
                                                choices.oneOf(
                                                        "classic", "Consumer", "share", "Other"))));
    }
}
