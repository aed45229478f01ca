// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.broker.kafka.KafkaCall;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.UUID;

/// What members say about themselves. Stateless.
final class GroupMemberFields {

    /// Longer names are cut: they are for people.
    private static final int MAX_NAME_LENGTH = 200;

    private GroupMemberFields() {}

    static String orEmpty(@Nullable String value) {
        return value == null ? "" : value;
    }

    static @Nullable String orNull(String orEmpty) {
        return orEmpty.isEmpty() ? null : orEmpty;
    }

    static ClassicRequest.MemberIdentity identity(
            String memberId, @Nullable String instanceId, int generation) {
        return new ClassicRequest.MemberIdentity(memberId, orEmpty(instanceId), generation);
    }

    /// The program's name.
    static String clientId(KafkaCall call) {
        return truncate(call.clientId());
    }

    private static String truncate(String name) {
        return name.length() > MAX_NAME_LENGTH ? name.substring(0, MAX_NAME_LENGTH) : name;
    }

    /// Where it calls from, as Kafka writes it.
    static String host(KafkaCall call) {
        return call.caller().address() instanceof InetSocketAddress address
                ? "/" + address.getAddress().getHostAddress()
                : "";
    }

    /// An id that never comes again, and tells people whose it is.
    static String newId(String instanceId, String clientId) {
        return truncate(instanceId.isEmpty() ? clientId : instanceId) + "-" + UUID.randomUUID();
    }
}
