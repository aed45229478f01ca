// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import static dev.weir.mistakes.MistakePlan.pick;

import dev.weir.testkit.FileTrees;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/// Injects a fault for [OperatorMistakesTest] by choosing files of a node and deleting or
/// corrupting them.
final class FileDamage {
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
                    "metadata/.*",
                    ".*");

    private static final int TAIL_BYTES = 32;

    private FileDamage() {}

    /// Returns one of the files that `isAllowed` accepts, or empty if there is none.
    static Optional<Path> choose(Path dataDir, SplittableRandom random, Predicate<Path> isAllowed) {
        var files =
                FileTrees.files(dataDir).stream()
                        .filter(file -> file.toFile().length() > 0)
                        .filter(isAllowed)
                        .toList();
        var group = pick(random, GROUPS);
        var matching =
                files.stream()
                        .filter(file -> dataDir.relativize(file).toString().matches(group))
                        .toList();
        var choices = matching.isEmpty() ? files : matching;
        // The number of files depends on timing, and must not affect the later choices.
        double fraction = random.nextDouble();
        return choices.isEmpty()
                ? Optional.empty()
                : Optional.of(choices.get((int) (fraction * choices.size())));
    }

    /// Flips one bit, most often among the last bytes that were written.
    ///
    /// @return a description of the change
    static String corrupt(Path file, SplittableRandom random) {
        var bytes = StoredRecords.read(file);
        int used = bytes.length;
        while (used > 1 && bytes[used - 1] == 0) {
            used--;
        }
        int range = random.nextInt(3) == 0 ? used : Math.min(used, TAIL_BYTES);
        int position = used - 1 - (int) (random.nextDouble() * range);
        bytes[position] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        FileTrees.unchecked(() -> Files.write(file, bytes));
        return "flipped a bit of byte %d of %d".formatted(position, used);
    }
}
