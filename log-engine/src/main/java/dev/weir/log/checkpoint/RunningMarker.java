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

/// The file `running-marker` of a log directory: which incarnation uses it, under which boot of the
/// system, and whether that one stopped in good order. From it a start learns how the last run
/// ended, and the cluster whether the directory is an older copy.
///
/// ```
/// start:     previousStop() → markStarted() → register and report both
///                           → registration confirmed → markRunning()
/// shutdown:  everything flushed → markClean()
/// ```
///
/// What it says of the last run stays until the registration that reported it is confirmed: a
/// second crash in between must be reported as the first one was, and nothing was appended
/// meanwhile. But the controller may register a process that dies before it hears so. Therefore a
/// process writes its incarnation down before it registers.
///
/// Payload of the [ChecksummedFrame] of kind `RUNM`, big-endian: incarnation (128 bit), directory
/// id (128 bit), clean (int8, 0 or 1), length of the boot id (int16), boot id (UTF-8), number of
/// incarnations that started since (int16, -1: not known; earlier versions of Weir end before it),
/// each (128 bit).
///
/// **Threading:** the caller serialises the calls.
public final class RunningMarker {

    /// Name of the file.
    public static final String FILE = "running-marker";

    private static final int VERSION = 1;
    private static final int FIXED_BYTES = 4 * Long.BYTES + Byte.BYTES + 2 * Short.BYTES;

    /// Starts in a row without a confirmed registration that are written down; after more of them
    /// the directory cannot tell who registered.
    private static final int MAX_STARTED = 200;

    /// Of a directory that no confirmed incarnation has used.
    private static final UUID NO_INCARNATION = new UUID(0, 0);

    /// A boot that is none: what was not flushed may be gone.
    private static final BootId UNKNOWN_BOOT = new BootId("unknown");

    private final CheckpointFile file;
    private final UUID directoryId;
    private final BootId bootId;

    /// @param directoryId of the directory; a marker that names another one is not believed
    /// @param bootId of the running system
    public RunningMarker(Disk disk, Path directory, UUID directoryId, BootId bootId) {
        this.file = new CheckpointFile(disk, directory, FILE, "RUNM", VERSION);
        this.directoryId = directoryId;
        this.bootId = bootId;
    }

    /// What the marker says.
    ///
    /// @param incarnation of the process that used the directory last
    /// @param directoryId of the directory
    /// @param bootId of the system then
    /// @param clean whether everything was flushed when it stopped
    /// @param startedIncarnations incarnations that started since, and may have registered; empty
    ///   if that is not known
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
        /// No incarnation was ever confirmed on it.
        NEVER_RAN,
        /// Everything was flushed.
        CLEAN,
        /// The process died, the system went on: what it wrote is in the page cache.
        PROCESS_CRASH,
        /// The system went down too, or nothing reliable is known: what was not flushed may be
        /// gone.
        MACHINE_CRASH
    }

    /// How the last confirmed run ended. The answer stays the same until [#markRunning].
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

    /// The marker as it stands; empty if there is none or it cannot be read.
    public Optional<Marker> read() {
        return switch (file.read()) {
            case CheckpointFile.ReadOutcome.Missing _, CheckpointFile.ReadOutcome.Corrupt _ ->
                    Optional.empty();
            case CheckpointFile.ReadOutcome.Present(_, var payload) -> decode(payload);
        };
    }

    /// Says that this incarnation is about to register. To be called before it does. Durable on
    /// return; [#previousShutdown] stays what it is.
    ///
    /// @return incarnations of which one registered last with this directory, this one included;
    ///   empty if that is not known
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

    /// Says that this incarnation runs. To be called when its registration, which reported
    /// [#previousShutdown], is confirmed, and before anything is appended. Durable on return.
    public void markRunning(UUID incarnation) {
        write(new Marker(incarnation, directoryId, bootId, false, Optional.of(List.of())));
    }

    /// Says that this incarnation stopped and everything is flushed. Durable on return. Not to be
    /// called by an incarnation that was never confirmed.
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
