// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import dev.weir.api.internal.v1.ShareLogVersion;
import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.log.epoch.LeaderEpochHistory;

import java.util.ArrayList;
import java.util.Optional;

/// Converts a [LogVersion] to and from the message that share groups store and send with their
/// scans. Stateless.
public final class LogVersionCodec {

    private LogVersionCodec() {}

    /// Encodes a version.
    public static ShareLogVersion encode(LogVersion version) {
        var message = ShareLogVersion.newBuilder().setLeaderEpoch(version.leaderEpoch());
        for (var entry : version.epochs().entries()) {
            message.addEpochs(entry.leaderEpoch()).addStartOffsets(entry.startOffset());
        }
        version.lastBatch()
                .ifPresent(
                        batch ->
                                message.setBatchOffset(batch.baseOffset())
                                        .setBatchCrc(batch.crc()));
        return message.build();
    }

    /// Decodes a version.
    ///
    /// @param isPresent false if the enclosing message has only `leaderEpoch`, as share records
    ///   that an earlier version stored do
    public static LogVersion decode(boolean isPresent, ShareLogVersion message, int leaderEpoch) {
        if (!isPresent) {
            return LogVersion.inEpoch(leaderEpoch);
        }
        var entries = new ArrayList<LeaderEpochHistory.Entry>();
        for (int i = 0; i < message.getEpochsCount(); i++) {
            entries.add(
                    new LeaderEpochHistory.Entry(message.getEpochs(i), message.getStartOffsets(i)));
        }
        return new LogVersion(
                message.getLeaderEpoch(),
                new LeaderEpochHistory(entries),
                message.hasBatchOffset()
                        ? Optional.of(
                                new LogVersion.Batch(
                                        message.getBatchOffset(), message.getBatchCrc()))
                        : Optional.empty());
    }
}
