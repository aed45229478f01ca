// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.OptionalInt;
import java.util.OptionalLong;

/// The parameters of a request to fetch committed records from one partition.
///
/// @param offset the first offset to read
/// @param maxBytes the maximum size of the result, at least 1; the first batch is returned even if
///   it is larger
/// @param leaderEpoch the highest leader epoch that the client has seen; a replica with a lower
///   epoch rejects the fetch
/// @param waitForData `true` to delay the fetch until a record at or above `offset` is readable;
///   `false` to return an empty result immediately
/// @param allowFollower whether a follower may serve the fetch, up to its own high watermark
/// @param listsAborted with `READ_COMMITTED`, `true` to return the batches of aborted transactions
///   together with a list of these transactions, as Kafka's clients expect; `false` to remove them
/// @param receivedNs the `System.nanoTime` at which the node had received the request; empty for
///   now. With it, all partitions of a request can share one
///   [confirmation][ReplicaLinks#confirmLeadership]
/// @param owner is charged for downloads from the remote tier
/// @param isStreaming whether the reader fetches again after an empty result. Unless `waitForData`
///   is set, records that must be downloaded then give an empty result, so that they do not delay
///   the reader's other partitions. Any other fetch waits for the download
public record FetchParams(
        long offset,
        int maxBytes,
        OptionalInt leaderEpoch,
        boolean waitForData,
        boolean allowFollower,
        IsolationLevel isolation,
        boolean listsAborted,
        OptionalLong receivedNs,
        ResourceOwner owner,
        boolean isStreaming) {

    public FetchParams {
        if (maxBytes < 1) {
            throw new IllegalArgumentException("maxBytes must be at least 1, but is " + maxBytes);
        }
    }

    /// Creates the parameters of a fetch that has just been requested.
    public FetchParams(
            long offset,
            int maxBytes,
            OptionalInt leaderEpoch,
            boolean waitForData,
            boolean allowFollower,
            IsolationLevel isolation,
            boolean listsAborted) {
        this(
                offset,
                maxBytes,
                leaderEpoch,
                waitForData,
                allowFollower,
                isolation,
                listsAborted,
                OptionalLong.empty(),
                ResourceOwner.SYSTEM,
                false);
    }

    /// Creates the parameters of a fetch that only the leader may serve.
    public FetchParams(
            long offset,
            int maxBytes,
            OptionalInt leaderEpoch,
            boolean waitForData,
            IsolationLevel isolation) {
        this(offset, maxBytes, leaderEpoch, waitForData, false, isolation);
    }

    /// Creates the parameters of a fetch whose reader does not filter aborted batches itself.
    public FetchParams(
            long offset,
            int maxBytes,
            OptionalInt leaderEpoch,
            boolean waitForData,
            boolean allowFollower,
            IsolationLevel isolation) {
        this(offset, maxBytes, leaderEpoch, waitForData, allowFollower, isolation, false);
    }

    /// Returns these parameters with another owner.
    public FetchParams forOwner(ResourceOwner reader) {
        return with(reader, isStreaming);
    }

    /// Returns these parameters with another owner, and with [#isStreaming] set.
    public FetchParams forStream(ResourceOwner reader) {
        return with(reader, true);
    }

    private FetchParams with(ResourceOwner reader, boolean streams) {
        return new FetchParams(
                offset,
                maxBytes,
                leaderEpoch,
                waitForData,
                allowFollower,
                isolation,
                listsAborted,
                receivedNs,
                reader,
                streams);
    }
}
