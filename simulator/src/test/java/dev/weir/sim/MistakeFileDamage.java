// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.disk.Disk;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Chooses files of a simulated data directory, and deletes or corrupts them.
final class MistakeFileDamage {
    /// A group is chosen first, so that the many small files do not crowd out those with records.
    /// Repetitions are weights.
    private static final List<Pattern> GROUPS =
            Stream.of(
                            "journal\\.wal",
                            "journal\\.wal",
                            "journal\\.wal",
                            "journal[^/]*",
                            ".*\\.log",
                            ".*\\.log",
                            "[^/]*-\\d+/.*",
                            "[^/]*",
                            ".*")
                    .map(group -> Pattern.compile(MistakeMachine.DATA + "/" + group))
                    .toList();

    private static final int TAIL_BYTES = 32;

    private MistakeFileDamage() {}

    /// Returns a file that is not empty, if the disk has one.
    static Optional<Path> choose(Disk disk, SimulationEngine engine) {
        var files =
                StoredRecords.files(disk, MistakeMachine.DATA).stream()
                        .filter(file -> disk.status(file).orElseThrow().sizeBytes() > 0)
                        .sorted()
                        .toList();
        var group = GROUPS.get(engine.nextInt(GROUPS.size()));
        var matching = files.stream().filter(it -> group.matcher(it.toString()).matches()).toList();
        var choices = matching.isEmpty() ? files : matching;
        return choices.stream().skip(engine.nextInt(choices.size())).findFirst();
    }

    static void delete(Disk disk, Path file, SimulationEngine engine) {
        engine.trace("deleted " + file);
        disk.delete(file);
        disk.syncDirectory(Objects.requireNonNull(file.getParent()));
    }

    /// Deletes a file, or a directory with its contents.
    static void deleteTree(Disk disk, Path path) {
        if (disk.isDirectory(path)) {
            disk.list(path).forEach(entry -> deleteTree(disk, entry));
        }
        disk.delete(path);
    }

    /// Flips one bit, most often among the last bytes that were written.
    static void corrupt(Disk disk, Path path, SimulationEngine engine) {
        var bytes = StoredRecords.read(disk, path);
        int used = bytes.length;
        while (used > 1 && bytes[used - 1] == 0) {
            used--;
        }
        int range = engine.nextInt(3) == 0 ? used : Math.min(used, TAIL_BYTES);
        int position = used - 1 - engine.nextInt(range);
        bytes[position] ^= (byte) (1 << engine.nextInt(Byte.SIZE));
        engine.trace("flipped a bit of byte " + position + " of " + used + " in " + path);
        try (var file = disk.open(path)) {
            file.write(position, ByteBuffer.wrap(bytes, position, 1));
            file.flush();
        }
    }
}
