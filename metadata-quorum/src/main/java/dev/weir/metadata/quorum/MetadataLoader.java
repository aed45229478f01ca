// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.diskspace.Ballast;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.ControllerEventLoop;
import dev.weir.metadata.history.FileMetadataHistory;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.log.MetadataLogListener;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.watch.ImagePublisher;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/// Applies committed metadata log entries to the cluster image and passes the results to the
/// history, the image subscribers and the controller.
///
/// Each entry goes to the history first, then to the published image, then to the controller. A
/// command's effect is therefore visible in the image when its response is sent, and every
/// published image can be found in the history.
///
/// Runs on the log's apply thread, except for [#onLeadershipLost].
final class MetadataLoader implements MetadataLogListener {

    private final FileMetadataHistory history;
    private final RecentBatches recent;
    private final Ballast ballast;
    private final ImagePublisher publisher;
    private final ControllerEventLoop controller;

    MetadataLoader(
            FileMetadataHistory history,
            RecentBatches recent,
            Ballast ballast,
            ImagePublisher publisher,
            ControllerEventLoop controller) {
        this.history = history;
        this.recent = recent;
        this.ballast = ballast;
        this.publisher = publisher;
        this.controller = controller;
    }

    @Override
    public ApplyStatus apply(long index, long term, byte[] bytes) {
        var batch = MetadataBatchCodec.decode(bytes);
        var result = publisher.image().apply(batch, term, index);
        var status =
                switch (result) {
                    case ApplyResult.Applied applied -> {
                        ballast.run(() -> addToHistory(index, term, bytes, applied));
                        recent.add(publisher.image(), index, term, bytes);
                        publisher.publish(applied.image(), applied.delta());
                        yield ApplyStatus.APPLIED;
                    }
                    case ApplyResult.Skipped _ -> ApplyStatus.SKIPPED;
                };
        controller.onApplied(term, index, batch, result);
        return status;
    }

    /// Flushes the history first, because the log that could replay it is purged once the snapshot
    /// is durable.
    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
        history.flush();
        ImageSnapshotCodec.write(publisher.image(), out);
    }

    @Override
    public void readSnapshot(InputStream in) throws IOException {
        var image = ImageSnapshotCodec.read(in);
        ballast.run(() -> history.resume(image));
        publisher.publish(image);
    }

    @Override
    public void onLeaderReady(long term) {
        controller.onLeaderReady(term, publisher.image());
    }

    @Override
    public void onLeadershipLost() {
        controller.onLeadershipLost();
    }

    private void addToHistory(long index, long term, byte[] bytes, ApplyResult.Applied applied) {
        var records = applied.delta().records();
        if (RemoteLogChanged.isAllOf(records)) {
            history.appendRemoteLogChanges(records, applied.image());
        } else {
            history.append(index, term, bytes, applied.image());
        }
    }
}
