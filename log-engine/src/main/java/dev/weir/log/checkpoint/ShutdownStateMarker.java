// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.checkpoint;

import dev.weir.log.disk.Disk;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// The `running-marker` file of a data directory, which records the incarnation (process instance)
/// that uses the directory, the boot ID, and whether the shutdown was clean. At startup it
/// distinguishes a clean shutdown from a process crash and a machine crash, and lets the controller
/// detect a directory that was restored from an older copy.
///
/// ```
/// start:     previousShutdown() → markStarted() → register and report both results
///                               → registration confirmed → markRunning()
/// shutdown:  everything flushed → markClean()
/// ```
///
/// If the clean flag is not set, the previous process crashed, and the stored boot ID is compared
/// with the current one. If they are equal, the machine kept running and the page cache survived.
/// Otherwise the machine has restarted, and unflushed writes may be lost.
///
/// A new process reports this result when it registers with the controller. Suppose that it
/// overwrote the boot ID at once, and then crashed before it had registered. The next process would
/// find the current boot ID, and the controller would never learn that the machine had restarted. A
/// process therefore leaves the incarnation, the clean flag and the boot ID unchanged until its
/// registration is confirmed. Nothing is appended before then, so the earlier result still
/// describes the logs after a second crash.
///
/// The controller recognizes a directory that was restored from an older copy because its marker
/// lacks the incarnation that the controller last registered. The controller may, however, register
/// a process that dies before it receives the confirmation. So that such a directory does not count
/// as restored, each process adds its incarnation to a list in the file before it registers.
///
/// The payload of the `ChecksummedFrame` of kind `RUNM` is big-endian: the incarnation (128 bits),
/// the directory ID (128 bits), the clean flag (int8, 0 or 1), the length of the boot ID (int16),
/// the boot ID (UTF-8), the number of incarnations started since (int16, -1 if unknown; absent in
/// files of earlier Weir versions), and each of those incarnations (128 bits).
///
/// Not thread-safe: the caller must serialize calls.
public final class ShutdownStateMarker {

    public static final String FILE = "running-marker";

    private static final int VERSION = 1;
    private static final int FIXED_BYTES = 4 * Long.BYTES + Byte.BYTES + 2 * Short.BYTES;

    /// The maximum number of consecutive starts without a confirmed registration that are recorded.
    /// Beyond that, the incarnation that registered last is unknown.
    private static final int MAX_STARTED = 200;

    /// The placeholder for a directory that no confirmed incarnation has used.
    private static final UUID NO_INCARNATION = new UUID(0, 0);

    /// A boot ID that matches no real boot, so that the previous run counts as a machine crash.
    private static final BootId UNKNOWN_BOOT = new BootId("unknown");

    private final CheckpointFile file;
    private final UUID directoryId;
    private final BootId bootId;

    /// @param directoryId the ID of the directory; a marker with a different ID is not trusted
    /// @param bootId the boot ID of the running system
    public ShutdownStateMarker(Disk disk, Path directory, UUID directoryId, BootId bootId) {
        this.file = new CheckpointFile(disk, directory, FILE, "RUNM", VERSION);
        this.directoryId = directoryId;
        this.bootId = bootId;
    }

    /// The content of the marker file.
    ///
    /// @param incarnation the last confirmed process that used the directory
    /// @param directoryId the ID of the directory
    /// @param bootId the boot ID at the time
    /// @param clean whether that process flushed everything when it stopped
    /// @param startedIncarnations the incarnations that have started since and may have registered;
    ///   empty if unknown
    public record Marker(
            UUID incarnation,
            UUID directoryId,
            BootId bootId,
            boolean clean,
            Optional<List<UUID>> startedIncarnations) {

        boolean hasNeverRun() {
            return incarnation.equals(NO_INCARNATION) && clean;
        }
    }

    /// How the last run on this directory ended.
    public enum PreviousShutdown {
        /// No incarnation has ever had a confirmed registration with this directory.
        NEVER_RAN,
        /// The process shut down after flushing everything.
        CLEAN,
        /// The process crashed without a reboot, so its file writes are still in the page cache.
        PROCESS_CRASH,
        /// The machine was rebooted or the marker is not trustworthy, so unflushed writes may be
        /// lost.
        MACHINE_CRASH
    }

    /// Returns how the last confirmed run ended. The result does not change until [#markRunning].
    public PreviousShutdown previousShutdown() {
        return switch (file.read()) {
            case CheckpointFile.ReadOutcome.Missing _ -> PreviousShutdown.NEVER_RAN;
            case CheckpointFile.ReadOutcome.Corrupt _ -> PreviousShutdown.MACHINE_CRASH;
            case CheckpointFile.ReadOutcome.Present(_, var payload) ->
                    decode(payload).map(this::classify).orElse(PreviousShutdown.MACHINE_CRASH);
        };
    }

    private PreviousShutdown classify(Marker marker) {
        if (!marker.directoryId().equals(directoryId)) {
            return PreviousShutdown.MACHINE_CRASH;
        }
        if (marker.hasNeverRun()) {
            return PreviousShutdown.NEVER_RAN;
        }
        if (marker.clean()) {
            return PreviousShutdown.CLEAN;
        }
        return marker.bootId().equals(bootId)
                ? PreviousShutdown.PROCESS_CRASH
                : PreviousShutdown.MACHINE_CRASH;
    }

    /// Returns the content of the marker, or empty if it is missing or corrupt.
    public Optional<Marker> read() {
        return switch (file.read()) {
            case CheckpointFile.ReadOutcome.Missing _, CheckpointFile.ReadOutcome.Corrupt _ ->
                    Optional.empty();
            case CheckpointFile.ReadOutcome.Present(_, var payload) -> decode(payload);
        };
    }

    /// Records that this incarnation is about to register. Must be called before the registration.
    /// Durable on return; does not change [#previousShutdown].
    ///
    /// @return the incarnations that may have been the last to register with this directory,
    ///   including this one; empty if they are unknown
    public List<UUID> markStarted(UUID incarnation) {
        var last = lastRun();
        var incarnations = new ArrayList<UUID>();
        last.startedIncarnations()
                .filter(started -> started.size() < MAX_STARTED)
                .ifPresent(
                        started -> {
                            incarnations.addAll(started);
                            incarnations.add(incarnation);
                        });
        write(
                new Marker(
                        last.incarnation(),
                        last.directoryId(),
                        last.bootId(),
                        last.clean(),
                        incarnations.isEmpty()
                                ? Optional.empty()
                                : Optional.of(List.copyOf(incarnations))));
        if (!incarnations.isEmpty() && !last.incarnation().equals(NO_INCARNATION)) {
            incarnations.add(last.incarnation());
        }
        return incarnations;
    }

    private Marker lastRun() {
        return switch (file.read()) {
            case CheckpointFile.ReadOutcome.Missing _ ->
                    new Marker(NO_INCARNATION, directoryId, bootId, true, Optional.of(List.of()));
            case CheckpointFile.ReadOutcome.Corrupt _ -> unknownRun();
            case CheckpointFile.ReadOutcome.Present(_, var payload) ->
                    decode(payload)
                            .filter(marker -> marker.directoryId().equals(directoryId))
                            .orElseGet(this::unknownRun);
        };
    }

    private Marker unknownRun() {
        return new Marker(NO_INCARNATION, directoryId, UNKNOWN_BOOT, false, Optional.empty());
    }

    /// Records that this incarnation is running. Call it after the registration that reported
    /// [#previousShutdown] is confirmed, and before anything is appended. Durable on return.
    public void markRunning(UUID incarnation) {
        write(new Marker(incarnation, directoryId, bootId, false, Optional.of(List.of())));
    }

    /// Records a clean shutdown, after everything has been flushed. Durable on return. An
    /// incarnation whose registration was never confirmed must not call this.
    public void markClean(UUID incarnation) {
        write(new Marker(incarnation, directoryId, bootId, true, Optional.of(List.of())));
    }

    private void write(Marker marker) {
        var boot = marker.bootId().value().getBytes(StandardCharsets.UTF_8);
        var started = marker.startedIncarnations().orElse(List.of());
        var payload =
                ByteBuffer.allocate(FIXED_BYTES + boot.length + started.size() * 2 * Long.BYTES);
        putId(payload, marker.incarnation());
        putId(payload, marker.directoryId());
        payload.put((byte) (marker.clean() ? 1 : 0)).putShort((short) boot.length).put(boot);
        payload.putShort((short) (marker.startedIncarnations().isEmpty() ? -1 : started.size()));
        started.forEach(incarnation -> putId(payload, incarnation));
        file.write(payload.array());
    }

    private static Optional<Marker> decode(ByteBuffer payload) {
        try {
            var incarnation = new UUID(payload.getLong(), payload.getLong());
            var directory = new UUID(payload.getLong(), payload.getLong());
            var clean = payload.get() == 1;
            var boot = new byte[Math.clamp(payload.getShort(), 0, payload.remaining())];
            payload.get(boot);
            var bootId = new BootId(new String(boot, StandardCharsets.UTF_8));
            return Optional.of(
                    new Marker(incarnation, directory, bootId, clean, decodeStarted(payload)));
        } catch (BufferUnderflowException | IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    private static Optional<List<UUID>> decodeStarted(ByteBuffer payload) {
        var count = payload.hasRemaining() ? payload.getShort() : 0;
        if (count < 0) {
            return Optional.empty();
        }
        var started = new ArrayList<UUID>();
        while (started.size() < count) {
            started.add(new UUID(payload.getLong(), payload.getLong()));
        }
        return Optional.of(started);
    }

    private static void putId(ByteBuffer payload, UUID id) {
        payload.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }
}
