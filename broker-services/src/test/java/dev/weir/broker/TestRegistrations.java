// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.common.Endpoint;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Builds the registrations of nodes whose details do not matter to a test.
public final class TestRegistrations {

    private TestRegistrations() {}

    /// Returns a node's first registration, whose number is the node id. It leaves the node fenced.
    public static BrokerRegistered of(int nodeId) {
        return of(nodeId, nodeId);
    }

    /// Returns the registration of a new process of the node.
    public static BrokerRegistered of(int nodeId, long number) {
        return of(nodeId, number, 1);
    }

    /// Like [#of(int, long)], for a version that supports the feature levels up to `maxLevel`.
    public static BrokerRegistered of(int nodeId, long number, int maxLevel) {
        var endpoint = new Endpoint("localhost", 9400);
        return new BrokerRegistered(
                new BrokerRegistration(
                        nodeId,
                        new UUID(number, nodeId),
                        number,
                        endpoint,
                        endpoint,
                        Optional.empty(),
                        List.of(new UUID(0, nodeId)),
                        1,
                        maxLevel));
    }
}
