// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The Linux block device that holds a directory.
///
/// @param number the major and minor device number, such as `254:0`
record BlockDevice(String number) {
    private static final int SECTOR_BYTES = 512;

    /// The writes of all processes since boot.
    ///
    /// @param requests the number of completed requests, including those that flush the cache
    record Writes(long requests, long bytes) {}

    /// @throws ComparisonException if the directory is not on a block device
    static BlockDevice of(Path directory) {
        try {
            long device = (Long) Files.getAttribute(directory, "unix:dev");
            var found =
                    new BlockDevice(
                            (device >> 8 & 0xfff) + ":" + (device & 0xff | device >> 12 & 0xfff00));
            var _ = found.writes();
            return found;
        } catch (IOException e) {
            throw new ComparisonException("cannot find the device of " + directory, e);
        }
    }

    Writes writes() {
        var file = Path.of("/sys/dev/block", number, "stat");
        try {
            var fields = Files.readString(file).strip().split(" +");
            return new Writes(Long.parseLong(fields[4]), Long.parseLong(fields[6]) * SECTOR_BYTES);
        } catch (IOException e) {
            throw new ComparisonException("cannot read " + file + ": use --dir on a local disk", e);
        }
    }
}
