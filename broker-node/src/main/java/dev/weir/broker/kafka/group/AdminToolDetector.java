// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.protocol.ApiMessage;

/// Detects whether a Kafka connection belongs to an admin tool, so that the audit log can record
/// the tool's offset resets.
///
/// In Kafka's protocol, a reset is the same request as the commit of a consumer that uses
/// `assign()`. However, tools first describe the group at its coordinator, to check that it has no
/// members, and consumers never do. A client also counts as a tool if it has the default client id
/// of Kafka's admin client. MirrorMaker does not count, because it copies ordinary commits.
///
/// Each connection has one instance. Not thread-safe: used only on the connection's event loop.
final class AdminToolDetector implements AutoCloseable {
    private static final String ADMIN_CLIENT_ID_PREFIX = "adminclient-";
    private static final String MIRROR_MAKER_CLIENT_ID_SUFFIX = "|checkpoint-target-admin";

    private boolean hasDescribedGroup;

    /// Wraps the handler of a request that describes groups, so that it marks the connection.
    static <Q extends ApiMessage> KafkaApiHandler<Q> observing(KafkaApiHandler<Q> describe) {
        return (request, call) -> {
            of(call).hasDescribedGroup = true;
            describe.handle(request, call);
        };
    }

    static boolean isAdminTool(KafkaCall call) {
        var clientId = call.clientId();
        return (of(call).hasDescribedGroup || clientId.startsWith(ADMIN_CLIENT_ID_PREFIX))
                && !clientId.endsWith(MIRROR_MAKER_CLIENT_ID_SUFFIX);
    }

    private static AdminToolDetector of(KafkaCall call) {
        return call.connectionAttribute(AdminToolDetector.class, AdminToolDetector::new);
    }

    @Override
    public void close() {}
}
