// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.ClientException;
import dev.weir.testkit.Await;

import org.awaitility.core.ConditionFactory;

/// Waits for conditions on a cluster of processes.
public final class ClusterAwait {

    private ClusterAwait() {}

    /// Like [Await#await(String)], but a [ClientException] counts as false, because a cluster may
    /// not respond while it recovers.
    public static ConditionFactory awaitCluster(String description) {
        return Await.await(description).ignoreExceptionsInstanceOf(ClientException.class);
    }
}
