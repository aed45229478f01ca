// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.group.classic.core.ClassicRequest;

import org.jspecify.annotations.Nullable;

import java.util.UUID;

/// Helpers that convert a group member's identifying fields (member id, instance id, client id and
/// host) between Kafka's and Weir's representations. Stateless.
public final class GroupMemberFields {

    /// The length to which names are truncated. They are only informational.
    private static final int MAX_NAME_LENGTH = 200;

    private GroupMemberFields() {}

    /// Converts an optional field of a request.
    public static String orEmpty(@Nullable String value) {
        return value == null ? "" : value;
    }

    /// Converts an optional field of a response.
    public static @Nullable String orNull(String orEmpty) {
        return orEmpty.isEmpty() ? null : orEmpty;
    }

    static ClassicRequest.MemberIdentity identity(
            String memberId, @Nullable String instanceId, int generation) {
        return new ClassicRequest.MemberIdentity(memberId, orEmpty(instanceId), generation);
    }

    /// Returns the request's client id, truncated to [#MAX_NAME_LENGTH] characters.
    public static String clientId(KafkaCall call) {
        return truncate(call.clientId());
    }

    private static String truncate(String name) {
        return name.length() > MAX_NAME_LENGTH ? name.substring(0, MAX_NAME_LENGTH) : name;
    }

    /// Returns the client's address in Kafka's format, such as `/10.0.0.1`, or an empty string if
    /// it has no IP address.
    public static String host(KafkaCall call) {
        var host = call.caller().host();
        return host.isEmpty() ? "" : "/" + host;
    }

    /// Generates a unique member id, prefixed with the instance id or client id so that operators
    /// can recognize the member.
    static String newId(String instanceId, String clientId) {
        return truncate(instanceId.isEmpty() ? clientId : instanceId) + "-" + UUID.randomUUID();
    }
}
