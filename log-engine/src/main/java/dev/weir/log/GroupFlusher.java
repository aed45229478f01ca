// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.disk.Disk;
import dev.weir.log.disk.PooledDisk;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Flushes many logs of one data directory by flushing their whole file system. It owns the handle
/// of that volume, which is opened once there are many logs. Thread-safe.
final class GroupFlusher {

    /// The number of open logs at which flushes start to be grouped.
    static final int MIN_LOGS = 100;

    private final PooledDisk disk;
    private final Path path;
    private volatile Optional<Disk.Volume> volume = Optional.empty();

    /// Set by a group flush that finds the volume busy, and cleared by [#recheckVolume].
    private volatile boolean isVolumeBusy;

    GroupFlusher(PooledDisk disk, Path path) {
        this.disk = disk;
        this.path = path;
    }

    synchronized void onLogOpened(int openLogs) {
        if (openLogs == MIN_LOGS && volume.isEmpty()) {
            volume = disk.openSharedVolume(path);
        }
    }

    /// Returns whether [#flush] may be called.
    boolean isAvailable() {
        return volume.isPresent();
    }

    /// Returns whether logs should flush their own files for now; see [Disk.Volume#isBusy].
    boolean isVolumeBusy() {
        return isVolumeBusy;
    }

    /// Ends [#isVolumeBusy] if the volume is no longer busy. Must be called regularly.
    void recheckVolume() {
        isVolumeBusy = isVolumeBusy && volume.orElseThrow().isBusy();
    }

    /// See [LogDirectory#groupFlush].
    void flush(List<FlushTicket> tickets) {
        if (volume.orElseThrow().isBusy()) {
            isVolumeBusy = true;
            tickets.forEach(FlushTicket::run);
            return;
        }
        LogFlush.runAsGroup(
                tickets.stream().map(LogFlush.class::cast).toList(), disk, volume.orElseThrow());
    }

    /// Flushes the file system unless it is busy or not open, and returns whether it did.
    boolean tryFlushVolume() {
        var idle = volume.filter(it -> !it.isBusy());
        idle.ifPresent(Disk.Volume::flush);
        return idle.isPresent();
    }

    void close() {
        volume.ifPresent(Disk.Volume::close);
    }
}
