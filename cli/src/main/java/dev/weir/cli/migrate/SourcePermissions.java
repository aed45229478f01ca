// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.MetadataRequest;

import java.util.List;
import java.util.UUID;

/// Finds out whether the source's ACLs may hide topics or groups from the user of a migration.
///
/// Kafka leaves those out of its lists without an error. It checks the permission for a name before
/// its existence, so only a user who may describe all names is not denied a random one. An ACL that
/// denies single names remains undetected. Not thread-safe.
final class SourcePermissions {

    private final SourceClusterClient source;
    private final List<String> unusedName = List.of(UUID.randomUUID() + "-weir-migrate");

    SourcePermissions(SourceClusterClient source) {
        this.source = source;
    }

    boolean mayHideTopics() {
        var request = new MetadataRequest.Builder(unusedName, /* allowAutoTopicCreation= */ false);
        return ((MetadataResponseData) source.sendToAnyBroker(request))
                .topics().stream()
                        .anyMatch(
                                each ->
                                        each.errorCode()
                                                == Errors.TOPIC_AUTHORIZATION_FAILED.code());
    }

    boolean mayHideGroups() {
        // Kafka's Admin would look for a coordinator, which can create the topic of the offsets.
        var request =
                new DescribeGroupsRequest.Builder(
                        new DescribeGroupsRequestData().setGroups(unusedName));
        return ((DescribeGroupsResponseData) source.sendToAnyBroker(request))
                .groups().stream()
                        .anyMatch(
                                each ->
                                        each.errorCode()
                                                == Errors.GROUP_AUTHORIZATION_FAILED.code());
    }
}
