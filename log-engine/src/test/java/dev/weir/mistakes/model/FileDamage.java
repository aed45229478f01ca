// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/// Chooses a file of a machine's data directory, and deletes or corrupts it.
final class FileDamage {
    private static final String METADATA_GROUP = "metadata/.*";

    /// A group is chosen first, so that the many small files do not crowd out those with records.
    /// Repetitions are weights.
    private static final List<String> GROUPS =
            List.of(
                    "journal\\.wal",
                    "journal\\.wal",
                    "journal\\.wal",
                    "journal[^/]*",
                    ".*\\.log",
                    ".*\\.log",
                    "[^/]*-\\d+/.*",
                    "[^/]*",
                    METADATA_GROUP,
                    ".*");

    private static final List<String> GROUPS_WITHOUT_METADATA =
            GROUPS.stream().filter(group -> !group.equals(METADATA_GROUP)).toList();

    private static final int TAIL_BYTES = 32;

    private final MistakeRandom random;
    private final Consumer<String> trace;

    FileDamage(MistakeRandom random, Consumer<String> trace) {
        this.random = random;
        this.trace = trace;
    }

    /// Returns what was deleted, or empty if the machine has no files.
    Optional<Path> deleteAnyFile(MistakeTarget machine) {
        if (maybeLoseModelledMetadata(machine)) {
            return Optional.of(machine.metadataDir());
        }
        var chosen = choose(machine);
        chosen.ifPresent(
                file -> {
                    trace.accept(
                            "deleted "
                                    + file
                                    + " of "
                                    + machine
                                    + (machine.isRunning() ? " while it runs" : ""));
                    delete(machine.disk(), file);
                });
        return chosen;
    }

    /// Flips one bit of a stopped machine's file, most often among the last bytes that were
    /// written.
    void corruptAnyFile(MistakeTarget machine) {
        if (!maybeLoseModelledMetadata(machine)) {
            choose(machine).ifPresent(file -> corrupt(machine, file));
        }
    }

    /// If the metadata log is a model, any damage to it counts as its loss. It is chosen as often
    /// as its files would be.
    private boolean maybeLoseModelledMetadata(MistakeTarget machine) {
        if (machine.hasMetadataFiles()
                || machine.isRunning()
                || random.nextInt(GROUPS.size()) != 0) {
            return false;
        }
        trace.accept(machine + " loses its metadata log");
        machine.deleteMetadata();
        return true;
    }

    /// Returns a file that is not empty. The metadata of a running node is spared, because its
    /// crash would not be realistic: Ratis always closes normally.
    private Optional<Path> choose(MistakeTarget machine) {
        var disk = machine.disk();
        var files =
                StoredRecords.files(disk, machine.dataDir()).stream()
                        .filter(
                                file ->
                                        disk.status(file)
                                                .filter(it -> it.sizeBytes() > 0)
                                                .isPresent())
                        .filter(
                                file ->
                                        !machine.isRunning()
                                                || !file.startsWith(machine.metadataDir()))
                        .sorted()
                        .toList();
        var group =
                Pattern.compile(
                        random.pick(machine.hasMetadataFiles() ? GROUPS : GROUPS_WITHOUT_METADATA));
        var matching =
                files.stream()
                        .filter(
                                file ->
                                        group.matcher(machine.dataDir().relativize(file).toString())
                                                .matches())
                        .toList();
        var choices = matching.isEmpty() ? files : matching;
        return choices.stream().skip(random.nextIndex(choices.size())).findFirst();
    }

    /// Deletes a file durably, if it exists.
    static void delete(Disk disk, Path file) {
        try {
            if (disk.exists(file)) {
                disk.delete(file);
                disk.syncDirectory(Objects.requireNonNull(file.getParent()));
            }
        } catch (LogException.MissingFileException _) {
            // A running node has removed it meanwhile.
        }
    }

    private void corrupt(MistakeTarget machine, Path path) {
        var disk = machine.disk();
        var bytes = StoredRecords.read(disk, path);
        int used = bytes.length;
        while (used > 1 && bytes[used - 1] == 0) {
            used--;
        }
        int range = random.nextInt(3) == 0 ? used : Math.min(used, TAIL_BYTES);
        int position = used - 1 - random.nextIndex(range);
        bytes[position] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        trace.accept(
                "flipped a bit of byte %d of %d in %s of %s"
                        .formatted(position, used, path, machine));
        try (var file = disk.open(path)) {
            file.write(position, ByteBuffer.wrap(bytes, position, 1));
            file.flush();
        }
    }
}
