// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.ClientException;
import dev.weir.testkit.Await;

import org.awaitility.core.ConditionFactory;

/// Lets a test poll a cluster until a condition holds. A failed client request counts as "not yet",
/// because the cluster may not respond while it recovers.
public final class ClusterAwait {

    private ClusterAwait() {}

    /// Like [Await#await(String)], but a [ClientException] counts as false, because a cluster may
    /// not respond while it recovers.
    public static ConditionFactory awaitCluster(String description) {
        return Await.await(description).ignoreExceptionsInstanceOf(ClientException.class);
    }
}
